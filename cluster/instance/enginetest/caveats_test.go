package enginetest_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/connectors/sheet"
)

// define replaces the scheduled query q. In sql, @ stands for the day of the run.
func (o *office) define(properties, sql string) {
	o.Helper()
	if res, err := o.root.Query(o.Context(), "drop scheduled query q"); err == nil {
		res.Close()
	}
	o.sql("create scheduled query q cron '0 6 * * *' properties ('notify'='ann@example.org', 'subject'='Traffic'" +
		properties + ") as " + strings.ReplaceAll(sql, "@", "${run.date}"))
}

func (o *office) wantSubject(what string, l letter, want string) {
	o.Helper()
	if l["subject"] != want {
		o.Errorf("%s: %q, want %q\n%s", what, l["subject"], want, l["text/plain"])
	}
}

func (o *office) hasWarningsSheet(book string) bool {
	f, err := excelize.OpenReader(strings.NewReader(book))
	if err != nil {
		o.Fatal(err)
	}
	defer f.Close()
	return slices.Contains(f.GetSheetList(), sheet.WarningsSheet)
}

func TestOneToleranceForAllReaders(t *testing.T) {
	o := newOffice(t)
	posts := make(chan string, 10)
	hooks := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		posts <- fmt.Sprint(string(body), err)
	}))
	defer hooks.Close()
	o.file("t/a", strings.Repeat("/,20\n", 996)+"/,timeout\n/\n\n/,1,2\n")
	o.sql(`create external table t (url string, ms int) row format delimited fields terminated by ',' location '$DIR/t';
		create external table book (ms double) stored by 'xlsx' location '$DIR/book.xlsx'`)
	for file, insert := range map[string]string{"q-2026-12-01-0600.xlsx": "", "book.xlsx": "insert into book "} {
		for _, c := range []struct{ share, subject, text string }{
			{"0.4%", "Traffic", "within the tolerance"}, {"0.3%", "Incomplete: Traffic", "may be wrong"},
		} {
			o.define(", 'attach'='xlsx', 'max.bad.rows'='"+c.share+"'", insert+"select avg(ms) as ms from t")
			o.sql(fmt.Sprintf("alter scheduled query q properties ('notify'='ann@example.org slack:%s %[1]s')", hooks.URL))
			l := o.run(1)
			l["slack"], l["webhook"] = <-posts, <-posts
			o.wantSubject(c.share, l, c.subject)
			for _, part := range []string{"text/plain", "text/html", "slack"} {
				o.want(l, part, "4 of 1,000 records", c.text, "!"+o.dir, "!BAD_VALUES")
			}
			o.want(l, "webhook", `"incomplete":true`, "BAD_VALUES", o.dir)
			if o.hasWarningsSheet(l[file]) != (c.subject != "Traffic") {
				t.Errorf("%s at %s differs from its email", file, c.share)
			}
			o.wantRows(o.root, "select distinct warnings like '%timeout%' from information_schema.scheduled_executions", "true\n")
		}
	}
	o.define(", 'max.bad.rows'='1%'", "insert into book select avg(ms) from t")
	o.wantSubject("an INSERT that reports only trouble", o.run(1), "")
}

// officeWithGap has files for the 1st, 2nd and 4th of December. The folders of the 3rd are empty or absent.
func officeWithGap(t *testing.T) *office {
	o := newOffice(t)
	for _, day := range []string{"01", "02", "04"} {
		date := "2026-12-" + day
		rows := date + " 00:10:00,1\n" + date + " 23:50:00,1\n"
		o.file("d/day="+date+"/a", rows)
		o.file("odd/p="+date+"/level=info/a", rows)
		o.file("flat/app-"+date+".csv", rows)
		for _, hour := range []string{"00", "23"} {
			o.file("h/year=2026/month=12/day="+day+"/hour="+hour+"/a", date+" "+hour+":30:00,1\n")
		}
	}
	o.file("d/day=2026-12-03/_SUCCESS", "")
	o.file("one/a", "2026-12-01 10:00:00,1\n")
	const daily, hourly = "partitioned by (day string)", "partitioned by (year string, month string, day string, hour string)"
	for _, table := range [][3]string{
		{"d", daily, "d'"}, {"h", hourly, "h'"}, {"flat", "", "flat'"}, {"one", "", "one'"},
		{"odd", "partitioned by (p string, level string)", "odd'"},
		{"timed", hourly, "h' tblproperties ('winnow.time.column'='ts')"},
		{"projected", daily, `d' tblproperties ('projection.enabled'='true', 'projection.day.type'='date',
			'projection.day.format'='yyyy-MM-dd', 'projection.day.range'='2026-01-01,2026-12-31')`},
	} {
		o.sql(fmt.Sprintf("create external table %s (ts timestamp, n int) %s row format delimited fields terminated by ',' "+
			"location '$DIR/%s", table[0], table[1], table[2]))
	}
	o.sql(`create table old (ts timestamp, n int) partitioned by (day string); create table blocked (n int);
		create table copied (ts timestamp, n int) partitioned by (day string); insert into copied select * from d`)
	return o
}

func TestPeriodsWithoutFilesAreMarked(t *testing.T) {
	o := officeWithGap(t)
	o.sql(`create external table texts (ts string, n int) row format delimited fields terminated by ',' location '$DIR/flat';
		set winnow.strict=true`)
	const inDay = " where ts >= '@' and ts < '${run.date + 1 day}'"
	for _, from := range []string{
		"d where day = '@'", "d where day = '@' and n > 5", "d where day >= '@' and day < '${run.date + 1 day}'",
		"h where concat_ws('-', year, month, day) = '@'", "projected where day = '@'", "copied where day = '@'",
		"odd where p = '@' and level = 'error'", "flat where `$path` like '%@%'", "'$DIR/d' where day = '@'",
		"timed" + inDay, "h" + inDay, "d" + inDay, "flat" + inDay, "copied" + inDay, "h where to_date(ts) = '@' and n > 5",
		"h where to_date(`$time`) = '@'", "d join one using (n) left join blocked using (n) where day = '@'",
		"one where n < (select count(*) from d where day = '@')", "(select * from d where day = '@' limit 1) x",
		"(select * from d union all select * from old) u where day = '@'", "texts where ts like '@%'",
		"(select count(*) from d where day = '@' union all select count(*) from one) u",
	} {
		o.define("", "select count(*) as n from "+from)
		for range 2 { // with caches
			o.wantSubject(from, o.run(2), "Traffic")
			l := o.run(3)
			o.wantSubject(from, l, "Incomplete: Traffic")
			o.want(l, "text/plain", "no files for the period", "!"+o.dir)
		}
	}
	for _, from := range []string{
		"blocked", "one" + inDay, "d where day <= '@'", "d where day > (select max(day) from copied)",
	} {
		o.define("", "select count(*) as n from "+from)
		o.wantSubject(from, o.run(3), "Traffic")
	}
	o.define("", "insert into old select * from d where day = '@' and n not in (select n from old where day = '@')")
	o.wantSubject("a target that lacks the day", o.run(2), "")
}

func TestMissingDaysAreMarked(t *testing.T) {
	o := officeWithGap(t)
	o.sql("insert into old select ts, n, '2026-12-03' from one; insert into copied select ts, n, null from one")
	week := func(column string) string {
		return " where " + column + " between '${run.date - 7 days}' and '${run.date + 2 days}'"
	}
	for _, from := range []string{
		"d" + week("day"), "projected" + week("day"), "copied" + week("day"), "odd" + week("p"), "flat" + week("ts"),
		"h" + week("ts"), "timed" + week("ts"), "h where year = 2026 and month = 12", "'$DIR/d'" + week("day"),
		"d" + week("day") + " and ts >= '2026-12-02'",
		"one join d using (n)" + week("day"), "(select * from d union all select * from copied) u" + week("day"),
	} {
		o.define("", "select count(*) as n from "+from)
		o.wantSubject(from, o.run(3), "Traffic")
		l := o.run(6)
		o.wantSubject(from, l, "Incomplete: Traffic")
		o.want(l, "text/plain", "no files for 2026-12-03, 2026-12-05.")
	}
	for _, from := range []string{
		"(select * from d union all select * from old) u" + week("day"), "d where day in ('2026-12-02', '2026-12-04')",
		"d" + week("day") + " and to_date(ts) = '2026-12-02'",
		"h where ts between '2026-12-01' and '2026-12-03'", "d where day < '@'",
	} {
		o.define("", "select count(*) as n from "+from)
		o.wantSubject(from, o.run(5), "Traffic")
	}
	o.wantSubject("the new day of a cumulative report", o.run(4), "Incomplete: Traffic")
}

func TestUsualDaysWithoutFilesAreQuiet(t *testing.T) {
	for days, want := range map[string]string{
		"03 04 07 08 09 10 11": "Traffic", "01 08": "Traffic", "03 04 07 08 09 11": "Incomplete: Traffic",
		"07": "Traffic",
	} {
		o := newOffice(t)
		for day := range strings.FieldsSeq(days) {
			o.file("t/day=2026-12-"+day+"/a", "1\n")
		}
		o.sql("create external table t (n int) partitioned by (day date) location '$DIR/t'")
		o.define("", "select count(*) from t where day >= '${run.date - 7 days}'")
		o.wantSubject(days, o.run(14), want)
	}
}

func TestPeriodsInFilesOfOtherTimesAreQuiet(t *testing.T) {
	o := officeWithGap(t)
	for _, day := range []int{1, 2, 4} { // the clock of the rows is two hours ahead
		o.file(fmt.Sprintf("local/day=2026-12-%02d/a", day),
			fmt.Sprintf("2026-12-%02d 02:10:00,1\n2026-12-%02d 01:50:00,1\n", day, day+1))
	}
	o.file("weekly/day=2026-11-23/a", "2026-11-23 10:00:00,1\n2026-11-29 10:00:00,1\n")
	o.file("weekly/day=2026-11-30/a", "2026-11-30 10:00:00,1\n2026-12-03 10:00:00,1\n")
	const declared = "tblproperties ('winnow.time.column'='ts', 'winnow.time.slack'='7d')"
	const hour, day = "ts >= '@ 01:00:00' and ts < '@ 02:00:00'", "to_date(ts) = '@'"
	const quiet, marked = "Traffic", "Incomplete: Traffic"
	for i, c := range []struct{ folder, properties, period, subject string }{
		{"local", "", hour, quiet}, {"local", declared, hour, quiet}, {"weekly", declared, day, quiet},
		{"local", "", day, marked}, {"local", declared, day, marked}, {"d", "", hour, marked}, {"d", declared, day, marked},
	} {
		o.sql(fmt.Sprintf("create external table t%d (ts timestamp, n int) partitioned by (day string) "+
			"row format delimited fields terminated by ',' location '$DIR/%s' %s", i, c.folder, c.properties))
		o.define("", fmt.Sprintf("select count(*) from t%d where %s", i, c.period))
		o.wantSubject(fmt.Sprint(c), o.run(3), c.subject)
	}
}

func TestFirstRunsWithoutFilesKeepRows(t *testing.T) {
	for name, properties := range map[string]string{"names": "", "headers": ", 'columns.mapping'='Requests,Date'"} {
		t.Run(name, func(t *testing.T) {
			o := officeWithGap(t)
			o.sql(`create external table book (n bigint, day date) stored by 'xlsx' location '$DIR/book.xlsx'
				tblproperties ('key.columns'='day'` + properties + `); insert into book values (99, '2026-12-03')`)
			o.define("", "insert into book select count(*), '@' from d where day = '@'")
			for day, want := range map[int]string{3: "was not changed", 5: "!was not changed"} {
				at := time.Date(2026, 12, day, 6, 0, 0, 0, time.UTC)
				if _, err := o.engine.Reports.Backfill(t.Context(), "q", at, at.Add(time.Hour), false); err != nil {
					t.Fatal(err)
				}
				o.want(o.runDue(), "text/plain", "no files for the period", want)
			}
			o.wantRows(o.root, "select * from book", "0 | 2026-12-05\n99 | 2026-12-03\n")
		})
	}
}

func TestPeriodsWithoutFilesRespectEmpty(t *testing.T) {
	o := officeWithGap(t)
	o.sql("create external table book (n bigint) stored by 'xlsx' location '$DIR/book.xlsx'")
	const count, rows = "select count(*) from d where day = '@'", "select n from d where day = '@'"
	const path, marked = "select count(*) from '$DIR/flat/app-@.csv'", "Incomplete: Traffic"
	for _, c := range []struct{ sql, empty, subject, state string }{
		{count, "skip", marked, "FINISHED"}, {count, "fail", marked, "FINISHED"},
		{rows, "write", marked, "FINISHED"}, {rows, "skip", "", "SKIPPED"}, {rows, "fail", "Failed: Traffic", "FAILED"},
		{path, "write", marked, "SKIPPED"}, {path, "skip", "", "SKIPPED"}, {path, "fail", "Failed: Traffic", "FAILED"},
	} {
		for _, insert := range []string{"", "insert into book "} {
			o.define(", 'max.bad.rows'='0', 'empty'='"+c.empty+"'", insert+c.sql)
			l := o.run(3)
			o.wantSubject(insert+c.sql+" "+c.empty, l, c.subject)
			o.want(l, "text/plain", "!"+o.dir)
			o.wantRows(o.root, "select state, incomplete, warnings like '%no files for the period%' "+
				"from information_schema.scheduled_executions", c.state+" | true | true\n")
		}
	}
	o.wantRows(o.root, "select distinct warning from read_xlsx('"+o.dir+"/book.xlsx', sheet => 'Data warnings')",
		"Data is missing: the table d has no files for the period of this report.\n")
}

func TestLoadsClaimNoRowCount(t *testing.T) {
	o := newOffice(t)
	o.file("in/a", "1\n")
	o.sql("create table t (n int)")
	o.define(", 'notify.on'='success'", "load data inpath '$DIR/in' into table t")
	var log, console strings.Builder
	o.engine.Reports.Log = slog.New(slog.NewTextHandler(&log, nil))
	l := o.run(1)
	o.engine.Reports.Console = &console
	o.run(2)
	l["log"], l["console"] = log.String(), console.String()
	o.want(l, "text/plain", "06:00: done.")
	o.want(l, "log", "FINISHED", "!rows=", "!2026-12-02")
	o.want(l, "console", "q of 2026-12-02 06:00: done\n")
}

func TestMailsHaveNoNeedlessExponents(t *testing.T) {
	o := newOffice(t)
	o.define("", "select 231407440 / 2 as n, 1 / 50000 as share, array(231407440 / 2) as list")
	o.want(o.run(1), "text/plain", "115,703,720", "0.00002", "[115703720.0]")
}

func TestRepeatedDaysInKeyedSheets(t *testing.T) {
	o := officeWithGap(t)
	o.sql(`create external table book (day string, n bigint) stored by 'xlsx' location '$DIR/book.xlsx'
		tblproperties ('key.columns'='day')`)
	o.define("", "insert into book select '@', sum(n) from d where day = '@'")
	o.run(2)
	third := time.Date(2026, 12, 3, 6, 0, 0, 0, time.UTC)
	if _, err := o.engine.Reports.Backfill(t.Context(), "q", third, third.Add(time.Hour), false); err != nil {
		t.Fatal(err)
	}
	o.wantSubject("the first run of a missing day", o.runDue(), "Incomplete: Traffic")
	o.file("d/day=2026-12-03/a", "2026-12-03 00:10:00,17\n")
	for _, day := range []int{2, 3, 3} {
		o.wantSubject("a whole day", o.run(day), "")
	}
	if err := os.RemoveAll(o.dir + "/d/day=2026-12-02"); err != nil {
		t.Fatal(err)
	}
	o.want(o.run(2), "text/plain", "no files for the period", "was not changed")
	o.wantRows(o.root, "select * from book", "2026-12-02 | 2\n2026-12-03 | 17\n")
	o.wantRows(o.root, "select day(`time`), warning like 'Resolved%' from read_xlsx('"+o.dir+
		"/book.xlsx', sheet => 'Data warnings')", "3 | false\n3 | true\n")
}

func TestDatedPathsWaitForTheirFiles(t *testing.T) {
	o := officeWithGap(t)
	o.define(", 'wait.quiet'='1h'", "select count(*) from '$DIR/flat/app-@.csv'")
	o.sql("alter scheduled query q execute")
	o.wantSubject("no files yet", o.runDue(), "")
	o.wantRows(o.root, "select state in ('FAILED', 'SKIPPED') from information_schema.scheduled_executions", "false\n")
}

// The third run would find the columns of both files in the cache, if the second had stored them.
func TestEachRunRecordsUnwrittenKeys(t *testing.T) {
	o := newOffice(t)
	o.file("raw/a", strings.Repeat("{\"n\":1}\n", 50_000)+"{\"n\":2,\"region\":\"eu\"}\n")
	o.file("raw/b", "{\"n\":3}\n")
	o.sql(`create external table raw (n int) stored as jsonfile location '$DIR/raw'; create table copy (n int);
		set winnow.strict = true;
		create scheduled query q cron '0 6 * * *' as insert overwrite table copy select * from raw where n > 1`)
	for day := 1; day <= 3; day++ {
		o.run(day)
		o.sql("select * from raw where n > 1")
	}
	o.wantRows(o.root, `select count(*) from information_schema.scheduled_executions
		where state = 'FINISHED' and warnings like '%"region"%' and not incomplete`, "3\n")
}

func TestWrongPatternFailsNoRun(t *testing.T) {
	o := newOffice(t)
	o.sql("set winnow.strict = true; create scheduled query q cron '0 6 * * *' properties ('notify'='ann@example.org') as select 1")
	err := o.engine.Reports.Schedules.ChangeSchedules(o.Context(), func(s schedule.State) error {
		q, err := schedule.Find(s, "q")
		if err != nil {
			return err
		}
		q.Statement, q.Props["subject"] = "select '${run.date | yyyy-mm-dd}'", "${run.date | YYYY-MM}" // as 0.4.0 accepted them
		return s.PutQuery(q)
	})
	if err != nil {
		t.Fatal(err)
	}
	o.want(o.run(2), "text/plain", "2026-00-02", "!incomplete")
	o.wantRows(o.root, `select count(*) from information_schema.scheduled_executions
		where warnings like '%write yyyy-MM-dd%year of the week%' and not incomplete`, "1\n")
}
