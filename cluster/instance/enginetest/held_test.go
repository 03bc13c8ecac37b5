package enginetest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// smallEngine returns an engine with the least memory for its process, and the given memory for a query.
func smallEngine(t *testing.T, memory string) *instance.Engine {
	cfg := enginetest.Config(t.TempDir())
	cfg.Memory, cfg.MaxMemory = memory, "128MB"
	return enginetest.Open(t, cfg, instance.Cluster{})
}

func TestRecursionSpills(t *testing.T) {
	t.Parallel()
	const wide = `with recursive r(step, n, s, t) as (
		select 1, n, repeat('x', 1000), array(timestamp '2020-01-01 00:00:00') from generate_series(1, 2000) g(n) `
	const counted = wide + "union all select step + 1, n, s, t from r where step < "
	for _, c := range []struct{ memory, sql, want string }{
		{"8MB", counted + "60) select count(*), sum(length(s)), max(t[0]) from r", "120000 | 120000000 | 2020-01-01 00:00:00"},
		{"8MB", counted + "3) select count(*) from r", "6000"},
		{"8MB", counted + "3) select count(*) from r a join r b on a.n = b.n and a.step < b.step where a.n > 1000", "3000"},
		{"8MB", wide + "union select step % 4 + 1, n, s, t from r) select count(*), sum(step) from r", "8000 | 20000"},
		{"1GB", `with recursive r(n, s) as (select n, string(n) from generate_series(1, 50000) g(n) union all
			select n + 50000, string(n + 50000) from r where n <= 100000) select count(distinct s) from r where s = string(n)`, "150000"},
	} {
		conn := enginetest.ConnectTo(t, smallEngine(t, c.memory))
		if got := enginetest.SortedRows(t, conn, c.sql); got != c.want+"\n" {
			t.Errorf("%s: got %q, want %q", c.sql, got, c.want)
		}
	}
}

func TestHeldRowsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	const rows = 30_000
	var lines []string
	for i := range rows {
		lines = append(lines, fmt.Sprintf("line%0200d\n", i))
	}
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "a.log", Data: []byte(strings.Join(lines, ""))})
	for _, taken := range []int64{0, 50e6} { // by another statement, so that memory is short
		e := smallEngine(t, "4MB")
		other := e.Base.Memory.Statement(func(err error) { t.Error(err) })
		other.Grow(taken)
		conn := enginetest.ConnectTo(t, e)
		enginetest.SortedRows(t, conn, "create external table t (s string) location '"+dir+"'")
		enginetest.SortedRows(t, conn, "set winnow.strict = true") // holds the first rows back
		for sql, last := range map[string]int{"tail 20001 select s from t": 20001, "select s from t order by s": rows} {
			if got, _, err := enginetest.Rows(conn, sql); got != strings.Join(lines[rows-last:], "") {
				t.Errorf("%s: got %d rows and the error %v, want the last %d", sql, strings.Count(got, "\n"), err, last)
			}
		}
		if other.Close(); e.Base.Memory.Used() != 0 {
			t.Errorf("%d bytes are still charged", e.Base.Memory.Used())
		}
	}
}

func TestUnreadStatementEndsWhenMemoryRunsOut(t *testing.T) {
	t.Parallel()
	for _, rows := range []int{1, 1e6} { // the plan has ended, or waits for its client
		e := smallEngine(t, "8MB")
		conn := enginetest.ConnectTo(t, e)
		enginetest.SortedRows(t, conn, "set winnow.strict = "+fmt.Sprint(rows == 1))
		res, err := conn.Query(t.Context(), fmt.Sprintf("select n from generate_series(1, %d) g(n)", rows))
		if err != nil {
			t.Fatal(err)
		}
		e.Coord.Tracker.Running()[0].Memory.Grow(1 << 30)
		for len(e.Coord.Tracker.Running()) > 0 {
			time.Sleep(time.Millisecond)
		}
		if _, err := res.Next(t.Context()); diag.KindOf(err) != diag.Limit || e.Base.Memory.Used() != 0 {
			t.Errorf("got the error %v, and %d bytes are charged", err, e.Base.Memory.Used())
		}
		res.Close()
		if got := enginetest.SortedRows(t, conn, "select error_kind from sys.queries where id = '"+res.ID+"'"); got != "LIMIT\n" {
			t.Errorf("the history has the error %q", got)
		}
	}
}

func TestWhatCannotSpillFails(t *testing.T) {
	t.Parallel()
	for _, script := range []string{
		`with recursive r(n, s) as (select n, rpad(n, 10000, 'x') from generate_series(1, 200) g(n)
			union select n + 200, rpad(n + 200, 10000, 'x') from r) select count(*) from r`,
		`create external table p (v int) partitioned by (a int, b int) location '` + t.TempDir() + `' tblproperties (
			'projection.enabled'='true', 'projection.a.type'='integer', 'projection.a.range'='1,1000',
			'projection.b.type'='integer', 'projection.b.range'='1,2000'); select * from p`,
		"set hivevar:v=«900000:x»«10:; set hivevar:v#=${v}»",
		"set hivevar:v=«20000:1, »1«10:; prepare p# from select ${v}»",
	} {
		e := smallEngine(t, "8MB")
		conn := enginetest.ConnectTo(t, e)
		var err error
		for sql := range strings.SplitSeq(writtenOut(script), "; ") {
			if _, _, err = enginetest.Rows(conn, sql); err != nil {
				break
			}
		}
		if diag.ReasonOf(err) != diag.TooLarge {
			t.Errorf("%s: got the error %v", script, err)
		}
		enginetest.SortedRows(t, enginetest.ConnectTo(t, e), "set hivevar:small=1")
	}
}
