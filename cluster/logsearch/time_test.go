package logsearch

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// outcome returns the rows and warnings of the last statement, or the first error.
func outcome(t *testing.T, c client.Client, statements ...string) (text string) {
	for _, sql := range statements {
		res, err := run(t.Context(), c, sql)
		if err != nil {
			return err.Error()
		}
		text = fmt.Sprint(res.rows, res.Stats.GetWarnings())
	}
	return text
}

func TestEventTimes(t *testing.T) {
	logs, err := txtar.ParseFile("../../testdata/eventtime/logs.txtar")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	c := client.Embedded{Conn: enginetest.Connect(t, dir)}
	for i, f := range logs.Files {
		title, definition, declared := strings.Cut(f.Name, " | ")
		name, clock, _ := strings.Cut(title, " ")
		lines := strings.SplitAfter(string(f.Data), "\n")
		text := string(f.Data) + strings.Repeat(lines[len(lines)-2], 4)
		enginetest.Write(t, dir, txtar.File{Name: "logs/" + name, Data: []byte(text)})
		create := fmt.Sprintf("create temporary table t%d like file '%s/logs/%s'", i, dir, name)
		if declared {
			columns, _, _ := strings.Cut(definition, " tblproperties")
			create = fmt.Sprintf("create temporary external table t%d %s location '%s/logs/%s'%s",
				i, columns, dir, name, definition[len(columns):])
		}
		created := outcome(t, c, "set winnow.dialect=hive", create)
		clock, zoned := strings.CutSuffix(clock, "Z")
		for zone, hour := range map[string]string{"UTC": "10", "Asia/Tokyo": "19"} {
			at, want := "2024-05-01 "+clock, "[[5]]"
			if zoned {
				at = "2024-05-01 " + hour + clock[2:]
			} else if clock == "none" {
				at, want = "2024-05-01", `no column "$time"`
			}
			sql := fmt.Sprintf("select count(*) from t%d where `$time` between timestamp '%s' and timestamp '%[2]s'", i, at)
			for _, dialect := range []string{"hive", "athena"} {
				got := outcome(t, c, "set winnow.dialect="+dialect, "set time zone '"+zone+"'", sql)
				if !strings.Contains(got, want) {
					t.Errorf("%s in %s, %s: %s\n%s", title, zone, dialect, got, created)
					break
				}
			}
		}
	}
}

func TestTimeInSQL(t *testing.T) {
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/dt=2024-05-01/a", Data: []byte("2024-05-01T10:00:00Z,1\n")})
	enginetest.Write(t, dir, txtar.File{Name: "t/dt=2024-06-01/a", Data: []byte("2024-06-01T10:00:00Z,2\n")})
	enginetest.Write(t, dir, txtar.File{Name: "s/syslog",
		Data: []byte("May  1 10:00:00 web sshd[7]: a\nNov  1 10:00:00 web sshd[7]: b\n")})
	c := client.Embedded{Conn: enginetest.Connect(t, dir)}
	const first, files = "[[2024-05-01 19:00:00]] []", " row format delimited fields terminated by ',' location '$DIR/t'"
	for _, step := range [][2]string{
		{"set time zone 'Asia/Tokyo'; create external table t (ts timestamp, n int) partitioned by (dt date)" + files +
			"; select min(`$time`) from t", first},
		{"explain select n from t where `$time` >= '2024-06-01 09:00:00'", "ts >= TIMESTAMP '2024-06-01 00:00:00'"},
		{"create view v as select ts as seen, n from t where n > 0; select min(`$time`) from v", first},
		{"create view u as select * from v union all select ts, 3 from t; select min(`$time`) from u", first},
		{"create view own as select `$time` as x from v; select min(`$time`) from own", first},
		{"create view j as select v.* from v join (select 1 as n) o on v.n = o.n; select `$time` from j", first},
		{"select * from v where `$time` = (select max(`$time`) from u)", "[[2024-06-01 10:00:00 2]]"},
		{"create view bare as select n from t; select `$time` from bare", `no column "$time"`},
		{"create table p stored as parquet as select `$time` as ts from t; select min(`$time`) from p", first},
		{"create external table days (a string) partitioned by (dt date)" + files +
			"; explain select a from days where `$time` >= '2024-06-01'", "partitions 1/"},
		{"alter table t set tblproperties ('winnow.time.event'='tz')", `"tz" is not a column`},
		{"alter table t set tblproperties ('winnow.time.event'='ts'); alter table t change ts x timestamp; " +
			"select min(`$time`) from t", first},
		{"select count(*) from '$DIR/s' where time >= '2024-05-01 13:00:00'", "cannot be compared with a date"},
		{"select count(*) from '$DIR/s' where time between date '2024-05-01' and now()", "cannot be compared with a date"},
		{"select count(*) from '$DIR/s' where time >= 'Nov'", "[[1]]"},
		{"select max(`$time`) from '$DIR/s'", "or the modification time"},
		{"set winnow.rules.off=eventtime,prunepartitions,prunecolumns,pushdown; select `$time` from t where n = 1", first},
	} {
		got := outcome(t, c, strings.Split(strings.ReplaceAll(step[0], "$DIR", dir), "; ")...)
		if !strings.Contains(got, step[1]) {
			t.Errorf("%s: got %s, want %s", step[0], got, step[1])
		}
	}
}

func TestPrunesByTime(t *testing.T) {
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/dt=2024-05-01/a", Data: []byte("2024-05-01 10:00:00\n")})
	enginetest.Write(t, dir, txtar.File{Name: "plain/a", Data: []byte("2024-05-01 10:00:00\n")})
	c := client.Embedded{Conn: enginetest.Connect(t, dir)}
	created := outcome(t, c, "create external table plain (ts timestamp) location '"+dir+"/plain'",
		"create external table t (ts timestamp) partitioned by (dt string) location '"+dir+"/t' "+
			"tblproperties ('winnow.time.column'='ts')", "create view v as select ts from t")
	for name, want := range map[string]bool{"t": true, "v": true, "plain": false} {
		table, err := Open(t.Context(), c, "", name)
		if err != nil {
			t.Fatal(err, created)
		}
		if got, err := table.PrunesByTime(t.Context(), c); got != want || err != nil {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

// TestNamedPaths: the query for context records names its files, so other folders of an archive are not listed.
func TestNamedPaths(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"a/b/1": "x\n", "a/b/2": "y\n", "a-/1": "z\n", "a/c/noticed.gz": ""} {
		enginetest.Write(t, dir, txtar.File{Name: "t/" + name, Data: []byte(text)})
	}
	got := outcome(t, client.Embedded{Conn: enginetest.Connect(t, dir)},
		"create external table t (s string) location '"+dir+"/t' tblproperties ('recursive'='true')",
		"select s from t where `$path` in ('"+dir+"/t/a/b/1', '"+dir+"/t/a-/1') order by s")
	if got != "[[x] [z]] []" {
		t.Error(got)
	}
}

func TestConditionOnBatches(t *testing.T) {
	const batch = `{"messageType":"DATA_MESSAGE","logGroup":"g","logEvents":[{"timestamp":1500,"message":"a"}]}`
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "cw/a", Data: []byte(batch)})
	c := client.Embedded{Conn: enginetest.Connect(t, dir)}
	like := " like file '" + dir + "/cw'"
	got := outcome(t, c, "create temporary table cw"+like, "create table kept"+like)
	for where, want := range map[string]string{"size(logevents) = 1": batch, "message = 'a'": "1970-01-01 00:00:01.5"} {
		table, err := Open(t.Context(), c, "", "cw")
		if err != nil {
			t.Fatal(err, got)
		}
		table.CheckTime(t.Context(), c, where)
		sql, err := Search{Where: where}.Records([]*Table{table})
		if got := outcome(t, c, sql); err != nil || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, %v; want %s", where, got, err, want)
		}
	}
	_, err := run(t.Context(), c, "select logevents from kept")
	if d, ok := errors.AsType[*diag.Error](err); !ok || !strings.Contains(d.Hint, "by path") {
		t.Errorf("a permanent table gives no hint: %v", err)
	}
}
