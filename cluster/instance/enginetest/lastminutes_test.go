package enginetest_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// writeRecent writes a log with an event every 10 minutes for 20 hours. The last is age old, and the file one minute.
func writeRecent(t *testing.T, dir, name string, age time.Duration, line func(time.Time) string) {
	last := time.Now().Add(-age).UTC()
	if last.Second() == 0 { // a whole hour would count as a period
		last = last.Add(-time.Second)
	}
	var text []byte
	for i := 119; i >= 0; i-- {
		text = fmt.Appendln(text, line(last.Add(time.Duration(-10*i)*time.Minute)))
	}
	enginetest.Write(t, dir, txtar.File{Name: name, Data: text})
}

func writtenIn(hours int, format, layout string) func(time.Time) string {
	return func(at time.Time) string {
		return fmt.Sprintf(format, at.In(time.FixedZone("", hours*3600)).Format(layout))
	}
}

// wantAnswer checks the only row of a query, followed by the codes of its warnings.
func wantAnswer(t *testing.T, conn *coord.Conn, sql, want string) coord.Summary {
	t.Helper()
	rows, sum, err := enginetest.Rows(conn, sql)
	warnings := sum.Stats.WarningList().Grouped()
	if got := strings.TrimSpace(strings.TrimSpace(rows) + " " + warning.Join(warnings.Codes())); got != want || err != nil {
		t.Errorf("%s: got %q, want %q: %v %v", sql, got, want, warnings, err)
	}
	return sum
}

// lastMinutes has queries, or conditions on t, that count the events of the last 20 minutes.
var lastMinutes = map[string][]string{
	"hive": {
		"time > AGO", "`$time` > AGO", "time between AGO and current_timestamp", "not (AGO >= time)",
		"date_trunc('second', time) between AGO and now()", "now() - time < interval 20 minutes",
		"unix_timestamp(time) > unix_timestamp() - 1200", "time > from_unixtime(unix_timestamp() - 1200)",
		"date_diff('minute', time, now()) between 0 and 19", "to_epoch_milli(time) > to_epoch_milli(AGO)",
		"`$time_utc` > AGO", "time > (select AGO)", "time in (select time from t where time > AGO)",
		"exists (select 1 from t u where u.time = t.time and t.time > AGO)",
		"select count_if(time > AGO) from t",
		"select count(*) from v where seen > AGO",
		"select count(*) from (select time from t order by time desc limit 50) s where time > AGO",
		"select count(*) from (select time from t union select seen from v) s where time > AGO",
		"select count(*) from (select * from t where time > AGO intersect select * from t) s",
		"select sum(if(time > AGO, 1, 0)) over () from t limit 1",
		"case when length(cast(time as string)) > 1 then time + interval 1 second end between AGO and now()",
		"select count(*) from (select 1 from t group by time having max(time) > AGO) s",
		"select count(*) from (select 1 from t group by rollup(time) having time > AGO) s",
		"select count(*) from (select lead(time) over (order by time) x from t) s where x > AGO",
		"with c as (select time from t) select count(*) from c a join c b on a.time = b.time where b.time > AGO",
		"with p as (select AGO as since) select count(*) from t join p on time > since",
	},
	"athena": {
		"time > AGO", `"$time" > AGO`, "time between date_add('minute', -20, current_timestamp) and now()",
		"date_diff('minute', time, now()) < 20", "to_unixtime(time) > to_unixtime(now()) - 1200",
		"time > localtimestamp - interval '20' minute", "time > (AGO) at time zone 'UTC'",
		"from_iso8601_timestamp(time) > AGO",
	},
}

func countRecent(sql string) string {
	if !strings.HasPrefix(sql, "select") && !strings.HasPrefix(sql, "with") {
		sql = "select count(*) from t where " + sql
	}
	return strings.ReplaceAll(sql, "AGO", "now() - interval '20' minute")
}

func TestLastMinutes(t *testing.T) {
	t.Parallel()
	const nginx = `192.0.2.1 - - [%s] "GET / HTTP/1.1" 200 5 "-" "curl"`
	for zone, hours := range map[string]int{"Asia/Tokyo": 9, "-05:00": -5} {
		for name, line := range map[string]func(time.Time) string{
			"offset": writtenIn(hours, nginx, "02/Jan/2006:15:04:05 -0700"),
			"Z":      writtenIn(0, `{"time":"%s"}`, time.RFC3339),
			"local":  writtenIn(hours, "%s,000 ERROR failed", time.DateTime),
		} {
			t.Run(zone+" "+name, func(t *testing.T) {
				dir := t.TempDir()
				conn := enginetest.Connect(t, dir)
				writeRecent(t, dir, "t/app.log", time.Minute, line)
				wantAnswer(t, conn, "set time zone '"+zone+"'", "")
				wantAnswer(t, conn, "create external table t like file '"+dir+"/t'", "")
				wantAnswer(t, conn, "create view v as select time as seen from t", "")
				for dialect, queries := range lastMinutes {
					wantAnswer(t, conn, "set winnow.dialect="+dialect, "")
					for _, sql := range queries {
						wantAnswer(t, conn, countRecent(sql), "2")
					}
				}
			})
		}
	}
}

func TestLastMinutesOfOtherColumns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	now := time.Now().UTC().Add(-time.Minute)
	for day := range 10 {
		at := now.AddDate(0, 0, -day)
		const record = `{"time":%q,"text":%[1]q,"meta":{"seen":%[1]q},"ms":%d}` + "\n"
		enginetest.Write(t, dir, txtar.File{
			Name: "t/day=" + at.Format(time.DateOnly) + "/a.json",
			Data: fmt.Appendf(nil, record, at.Format(time.RFC3339), at.UnixMilli()),
		})
	}
	wantAnswer(t, conn, "create external table t (time timestamp, text string, meta struct<seen:timestamp>, ms timestamp) "+
		"partitioned by (day string) stored as jsonfile location '"+dir+"/t' "+
		"tblproperties ('winnow.time.column'='time', 'timestamp.formats'='millis', 'winnow.cache'='false')", "")
	wantAnswer(t, conn, "set time zone 'Asia/Tokyo'", "")
	for _, sql := range []string{
		"ms > AGO", "text > AGO", "cast(text as timestamp) > AGO", "meta.seen > AGO",
		"select count(*) from (select meta m from t limit 50) s where m.seen > AGO",
		"select count(*) from t lateral view explode(array(meta)) e as m where m.seen > AGO",
		"cast(get_json_object(`$raw`, '$.time') as timestamp) > AGO",
		// These have always been right.
		"time between to_utc_timestamp(AGO, 'JST') and to_utc_timestamp(now(), 'JST')",
		"from_utc_timestamp(time, 'JST') between AGO and now()",
		"to_epoch_milli(time) / 1000 between unix_timestamp() - 1200 and unix_timestamp()",
		"time > AGO and time = '" + now.Format(time.DateTime) + "'",
	} {
		wantAnswer(t, conn, countRecent(sql), "1")
	}
	wantAnswer(t, conn, countRecent("select time from t where time > AGO"), now.Format(time.DateTime))
	wantAnswer(t, conn, "create table copied as "+countRecent("select time from t where time > AGO"), "")
	wantAnswer(t, conn, "select * from copied", now.Format(time.DateTime))
	wantAnswer(t, conn, "set "+settings.PartitionFilter.Key+"=true", "")
	for _, dialect := range []string{"hive", "athena"} {
		wantAnswer(t, conn, "set winnow.dialect="+dialect, "")
		if files := wantAnswer(t, conn, countRecent("time > AGO"), "1").Stats.GetFiles(); files > 3 {
			t.Errorf("%s: %d files were read", dialect, files)
		}
	}
}

func TestUnconvertedTimesWarn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	writeRecent(t, dir, "t/app.log", time.Minute, writtenIn(0, `{"time":"%s"}`, time.RFC3339))
	wantAnswer(t, conn, "create external table t like file '"+dir+"/t'", "")
	absolute := "timestamp '" + time.Now().UTC().Add(-20*time.Minute).Format(time.DateTime) + "'"
	const count = "select count(*) from "
	const matches = count + "t match_recognize (order by time measures a.time as x pattern (a) define a as "
	for _, c := range []struct{ sql, inTheWest string }{
		{"time > greatest(now() - interval 1 day, " + absolute + ")", "2"},
		{"time > case when year(now()) > 2000 then " + absolute + " else now() end", "2"},
		{"time > (select max(x) from (select AGO x union all select " + absolute + ") s)", "2"},
		{count + "(select time from t intersect select time from t) s where time > AGO", "32"},
		{count + "(select time from t except select timestamp '2020-01-01 00:00:00') s where time > AGO", "32"},
		{count + "t lateral view explode(array(time)) e as x where x > AGO", "32"},
		{count + "(select collect_list(time) l from t) s lateral view explode(l) e as x where x > AGO", "32"},
		{matches + "time > AGO)", "32"},
		{matches + "true) where x > AGO", "32"},
	} {
		for zone, want := range map[string]string{"UTC": "2", "-05:00": c.inTheWest + " TIME_COLUMN"} {
			wantAnswer(t, conn, "set time zone '"+zone+"'", "")
			wantAnswer(t, conn, countRecent(c.sql), want)
		}
	}
}

func TestLogInAnotherZone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	unmarked := writtenIn(0, "%s,000 ERROR failed", time.DateTime)
	writeRecent(t, dir, "utc/app.log", time.Minute, unmarked)
	writeRecent(t, dir, "syslog/syslog", time.Minute, writtenIn(0, "%s web sshd[7]: opened", time.Stamp))
	writeRecent(t, dir, "quiet/app.log", 140*time.Minute, unmarked)
	writeRecent(t, dir, "copied/app.log", 72*time.Hour, unmarked)
	writeRecent(t, dir, "marked/app.log", 301*time.Minute, writtenIn(0, `{"time":"%s"}`, time.RFC3339))
	west := writtenIn(-5, "%s,000 ERROR failed", time.DateTime)
	writeRecent(t, dir, "hosts/web1.log", time.Minute, west)
	writeRecent(t, dir, "hosts/web2.log", time.Minute, unmarked)
	hole := strings.Repeat("\x00", 100_000)
	writeRecent(t, dir, "hole/app.log", time.Minute, func(at time.Time) (line string) {
		line, hole = hole+west(at), ""
		return line
	})
	writeRecent(t, dir, "tokens/a.json", -59*time.Minute, writtenIn(0, `{"expires_at":"%s"}`, time.DateTime))
	writeRecent(t, dir, "visits/a.json", -39*time.Minute, writtenIn(0, `{"start_time":"%s"}`, time.DateTime))
	for _, c := range []struct{ zone, log, condition, want string }{
		{"UTC", "utc", "time > AGO", "2"},
		{"Asia/Tokyo", "utc", "time > AGO", "0 TIME_COLUMN"},
		{"Asia/Kolkata", "syslog", "`$time` > AGO", "0 TIME_COLUMN"},
		{"-05:00", "utc", "`$time` > AGO", "32 TIME_COLUMN"},
		{"-05:00", "utc", "time between AGO and now()", "2 TIME_COLUMN"},
		{"-05:00", "utc", "time > now() - interval 7 days", "120"},
		{"-05:00", "utc", "time > '2020-01-01'", "120"},
		{"-05:00", "utc", "time > to_utc_timestamp(AGO, 'EST')", "2"},
		{"UTC", "hosts", "time > AGO", "2 TIME_COLUMN"},
		{"UTC", "hole", "time > AGO", "0 TIME_COLUMN"},
		{"UTC", "tokens", "expires_at > now()", "6"},
		{"UTC", "tokens", "expires_at > AGO", "8"},
		{"UTC", "visits", "start_time > now()", "4"},
		{"UTC", "visits", "start_time > AGO", "6"},
		{"-05:00", "utc", "time > now()", "30"},
		{"UTC", "quiet", "time > AGO", "0"},
		{"UTC", "copied", "time > AGO", "0"},
		{"UTC", "marked", "time > AGO", "0"},
	} {
		wantAnswer(t, conn, "set time zone '"+c.zone+"'", "")
		for range 3 { // later runs have statistics
			wantAnswer(t, conn, countRecent("select count(*) from '"+dir+"/"+c.log+"' where "+c.condition), c.want)
		}
	}
	wantAnswer(t, conn, "set time zone '-05:00'", "")
	wantAnswer(t, conn, "create external table t like file '"+dir+"/utc'", "")
	wantAnswer(t, conn, "tail 1 "+countRecent("select level from t where time > AGO"), "ERROR TIME_COLUMN")
	wantAnswer(t, conn, "alter table t set tblproperties ('winnow.time.event'='time; zone=UTC')", "")
	wantAnswer(t, conn, countRecent("time > AGO"), "2")
}

// The files are large enough for the column cache, and for chunks with and without times.
func TestTimelessRowsInRepeatedQueries(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	usual := strings.Repeat(`{"time":"2025-03-01T10:00:00Z","level":"info","msg":"served"}`+"\n", 5000)
	enginetest.Write(t, dir, txtar.File{Name: "t/a.json", Data: []byte(usual)})
	wantAnswer(t, conn, "create external table t like file '"+dir+"/t'", "")
	others := strings.Repeat(`{"ts":1750000000,"level":"error"}`+"\n"+`{"level":"error"}`+"\n"+`{"level":"info"}`+"\n", 7)
	enginetest.Write(t, dir, txtar.File{Name: "t/b.json", Data: []byte(usual + others + usual)})
	for range 3 {
		wantAnswer(t, conn, "select max(`$time`) from t", "2025-06-15 15:06:40")
		const newest = "select `$time`, level, msg from t order by 1 desc nulls last limit 1"
		wantAnswer(t, conn, "select level from ("+newest+") s where msg is null", "error UNKNOWN_COLUMNS")
	}
	for _, day := range []string{"01", "01", "02", "03", "04"} {
		sql := "select count(*) from t where level = 'error' and `$time` > '2025-04-" + day + "'"
		warnings := wantAnswer(t, conn, sql, "7 NOT_SEARCHED").Stats.WarningList().Grouped()
		if len(warnings) != 1 || warnings[0].Count != 7 || filepath.Base(warnings[0].File) != "b.json" {
			t.Errorf("%s: %#v", sql, warnings)
		}
	}
}

func TestTimeKeyOutsideTheSample(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	for n := range 12 {
		key := cmp.Or(map[int]string{4: "ts", 7: "@timestamp"}[n], "time")
		text := strings.Repeat(`{"`+key+`":"2025-03-01T10:00:00Z","level":"error","logger":"db","msg":"failed"}`+"\n", 50)
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("logs/s%02d/app.log", n), Data: []byte(text)})
	}
	wantAnswer(t, conn, "select count(*) from '"+dir+"/logs' where `$time` >= '2025-03-01'", "600")
	wantAnswer(t, conn, "select count(`$time`) from '"+dir+"/logs' where msg = 'failed'", "600")
}
