package enginetest_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/planner/privileges"
)

// officeWithOutage has a record for each hour from the 1st to the 8th of December, of which all are errors until the
// 7th. The logs stop at 01:00 on the 9th.
func officeWithOutage(t *testing.T) *office {
	o := newOffice(t)
	for day := 1; day <= 9; day++ {
		date, level, hours := fmt.Sprintf("2026-12-%02d", day), "ERROR", 24
		if day >= 8 {
			level = "INFO"
		}
		if day == 9 {
			hours = 1
		}
		var lines, objects string
		for hour := range hours {
			at := fmt.Sprintf("%s %02d:30:00", date, hour)
			lines += fmt.Sprintf("%s,000 %s served\n", at, level)
			o.file(fmt.Sprintf("hourly/dt=%s/hour=%02d/a.log", date, hour), at+",000 "+level+" served\n")
			sent := time.Date(2026, 12, day, hour, 30, 0, 0, time.UTC).UnixMilli()
			objects += fmt.Sprintf(`{"time":"%s","paid":"%[1]s","level":"%s","sent":%d}`+"\n", at, level, sent)
		}
		for name, text := range map[string]string{
			"daily/dt=" + date + "/a.log": lines, "dated/app-" + date + ".log": lines,
			fmt.Sprintf("rotated/app.log.%d", 10-day): lines, "json/" + date + ".json": objects,
			fmt.Sprintf("parts/year=2026/month=12/day=%02d/severity=%s/a.log", day, level): lines,
		} {
			o.file(name, text)
			changed := time.Date(2026, 12, day, 23, 59, 0, 0, time.UTC) // nothing is cached of new files
			if err := os.Chtimes(filepath.Join(o.dir, name), changed, changed); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, table := range []string{"daily", "dated", "rotated", "parts", "json", "hourly"} {
		o.sql(fmt.Sprintf("create external table %s like file '$DIR/%[1]s'", table))
	}
	o.sql(`create table levels (level string); insert into levels values ('INFO'), ('ERROR')`)
	return o
}

// wantInput checks the record of the latest run.
func (o *office) wantInput(want string) {
	o.Helper()
	o.wantRows(o.root, "select state, input_records, incomplete from information_schema.scheduled_executions "+
		"order by scheduled_execution_id desc limit 1", want+"\n")
}

func TestLostLogsAreMarked(t *testing.T) {
	o := officeWithOutage(t)
	const inDay = " where time >= '@' and time < '${run.date + 1 day}'"
	for _, from := range []string{
		"daily where dt = '@'", "daily" + inDay, "dated" + inDay, "dated where `$path` like '%@%'",
		"rotated where to_date(time) = '@'", "rotated where to_date(`$time`) = '@'", "'$DIR/rotated'" + inDay,
		"rotated where year(time) = 2026 and month(time) = 12 and day(time) = ${run.date | d}",
		"'$DIR/dated/app-@.log' where true", "'$DIR/dated/*@*' where true", "'$DIR/daily' where dt = '@'",
		"parts where year = 2026 and month = 12 and day = ${run.date | d} and severity = 'ERROR'",
		"hourly where dt = '@' and hour >= '00'", "json where to_date(paid) = '@'", "(select * from daily where dt = '@' limit 5) first where true",
		"json where sent >= unix_timestamp(date '@') * 1000 and sent < (unix_timestamp(date '@') + 86400) * 1000",
		"rotated where (to_date(time) = '@' and level = 'ERROR' or to_date(time) = '2020-01-01' and level = 'WARN')",
	} {
		t.Log(from)
		o.define("", "select count(*) from "+from+" and level = 'ERROR'")
		o.run(1)
		o.run(2)
		for range 2 { // with caches
			o.wantSubject("a day without errors", o.run(8), "Traffic")
			o.wantInput("FINISHED | 24 | false")
			l := o.run(9)
			o.wantSubject("a day of one hour", l, "Incomplete: Traffic")
			o.want(l, "text/plain", "Data may be missing: this run found 1 record in", "about 24.", "!"+o.dir)
			o.wantInput("FINISHED | 1 | true")
		}
	}
}

func TestLostLogsReachAllReaders(t *testing.T) {
	o := officeWithOutage(t)
	posts := make(chan string, 20)
	hooks := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		posts <- fmt.Sprint(string(body), err)
	}))
	defer hooks.Close()
	o.sql(`create external table book (n bigint) stored by 'xlsx' location '$DIR/book.xlsx'; set winnow.strict=true`)
	const query = "select count(*) as n from rotated join levels using (level) where to_date(time) = '@'"
	for file, insert := range map[string]string{"q-2026-12-10-0600.xlsx": "", "book.xlsx": "insert into book "} {
		o.define(", 'attach'='xlsx', 'max.bad.rows'='0', 'time.limit'='1h'", insert+query)
		o.run(3)
		o.sql(fmt.Sprintf("alter scheduled query q properties ('notify'='ann@example.org slack:%s %[1]s')", hooks.URL))
		l := o.run(10)
		l["slack"], l["webhook"] = <-posts, <-posts
		for _, part := range []string{"text/plain", "text/html", "slack", "webhook"} {
			o.want(l, part, "found 0 records in the table rotated", "!levels")
		}
		o.want(l, "webhook", `"incomplete":true`, "LITTLE_INPUT")
		if !o.hasWarningsSheet(l[file]) {
			t.Errorf("%s has no warning", file)
		}
		o.wantInput("FINISHED | 2 | true")
	}
	o.wantRows(o.root, "select * from book order by n", "0\n24\n")

	o.define(", 'input.count'='any'", query)
	o.run(3)
	o.wantSubject("turned off", o.run(10), "Traffic")
	o.wantInput("FINISHED | NULL | false")
}

// TestLostLogsAreNotSkipped: the silence of such a report would tell its readers that there were no errors.
func TestLostLogsAreNotSkipped(t *testing.T) {
	o := officeWithOutage(t)
	o.define(", 'empty'='skip'", "select * from rotated where to_date(time) = '@' and level = 'ERROR'")
	o.run(1)
	o.run(2)
	o.wantSubject("a day without errors", o.run(8), "")
	l := o.run(9)
	o.wantSubject("a day of one hour", l, "Incomplete: Traffic")
	o.want(l, "text/plain", "Data may be missing: this run found 1 record in")
	o.wantInput("SKIPPED | 1 | true")

	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("an alert without rows has reached its webhook")
	}))
	defer hook.Close()
	o.sql(fmt.Sprintf("alter scheduled query q properties ('notify'='%s')", hook.URL))
	o.run(9)
	o.wantInput("SKIPPED | 1 | true")
}

func TestBackfillOfAnOpenPeriodIsQuiet(t *testing.T) {
	o := officeWithOutage(t)
	o.define("", "select count(*) from rotated where to_date(time) >= '@'")
	o.run(1)
	o.wantSubject("a week later", o.run(8), "Traffic")
}

func TestRestrictedUsersLearnNoAmounts(t *testing.T) {
	o := officeWithOutage(t)
	o.define("", "select count(*) from rotated where to_date(time) = '@'")
	o.sql("grant select (time) on rotated to ann; alter scheduled query q executed as 'ann'")
	o.run(2)
	o.want(o.run(9), "text/plain", "far fewer records than usual", "!24", "!rotated")
	o.wantInput("FINISHED | NULL | true")
}

func TestOnlyVisibleRowsAreInput(t *testing.T) {
	o := officeWithOutage(t)
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "early", "filter": "hour(time) < 1"},
		{"user": "others", "filter": "level = 'ERROR' and current_user() = 'others'"}, {}]}`))
	if err != nil {
		t.Fatal(err)
	}
	o.engine.Coord.Config().Rights().Rules = rules
	for _, period := range []string{"to_date(time) = '@'", "to_date(`$time`) = '@'"} {
		for _, c := range []struct {
			user    string
			day     int
			subject string
		}{{"early", 9, "Traffic"}, {"others", 8, "Incomplete: Traffic"}} {
			o.define("", "select count(*) from rotated where "+period)
			o.sql(fmt.Sprintf("grant select on rotated to %s; alter scheduled query q executed as '%[1]s'", c.user))
			o.run(1)
			o.run(2)
			o.wantSubject(c.user+": "+period, o.run(c.day), c.subject)
		}
	}
}

// TestShorterPeriodsAreQuiet: a period that begins again, as a month does, has less input for a good reason.
func TestShorterPeriodsAreQuiet(t *testing.T) {
	o := officeWithOutage(t)
	for day := 17; day <= 30; day++ {
		date := fmt.Sprintf("2026-11-%02d", day)
		lines := strings.Repeat(date+" 10:00:00,000 INFO served\n", 24)
		for _, name := range []string{"daily/dt=" + date + "/a.log", "rotated/old." + date} {
			o.file(name, lines)
		}
	}
	const line = "2026-12-01 10:00:00,000 INFO served\n"
	o.file("months/2026-11/a.log", strings.Repeat(line, 192))
	o.file("months/2026-12/a.log", strings.Repeat(line, 24))
	const month = "${run.date | yyyy-MM}"
	for _, from := range []string{
		"daily where dt like '" + month + "%' and dt <= '@'", "'$DIR/months/" + month + "'",
		"rotated where time >= '" + month + "-01' and time < '${run.date + 1 day}'",
	} {
		o.define("", "select count(*) from "+from)
		weekBefore := time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)
		if _, err := o.engine.Reports.Backfill(t.Context(), "q", weekBefore, weekBefore.Add(23*time.Hour), false); err != nil {
			t.Fatal(err)
		}
		o.runDue()
		o.wantInput("FINISHED | 192 | false")
		o.wantSubject(from, o.run(1), "Traffic")
		o.wantInput("FINISHED | 24 | false")
	}
}
