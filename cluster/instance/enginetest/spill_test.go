package enginetest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// spilling are queries whose operators hold all their rows: each is to work in a tenth of the memory that its
// rows take, and give the same rows.
var spilling = []struct{ name, sql string }{
	{"aggregate", "select k, count(*), sum(v), min(s) from a group by k"},
	{"distinct", "select distinct k, s from a"},
	{"count distinct", "select g, count(distinct s), count(distinct k), sum(v) from a group by g"},
	{"collect", "select k, size(collect_list(s)), size(collect_set(g)) from a group by k"},
	{"join", "select a.k, a.s, b.v from a join b on a.k = b.k"},
	{"outer join", "select a.k, b.s from a full join b on a.s = b.s"},
	{"semi join", "select k, s from a where s in (select s from b)"},
	{"sort", "select s, k, v from a order by s desc, v"},
	{"window", "select k, row_number() over (partition by g order by s), sum(v) over (partition by k order by s) from a"},
	{"row pattern", "select * from a match_recognize (partition by g order by s, v measures max(y.s) as m " +
		"all rows per match pattern (x y+) define x as v % 3 = 0, y as k > x.k and v % 5 > 0)"},
	{"set operation", "select k, s from a intersect select k, s from b"},
	{"rollup", "select g, k, count(*) from a group by g, k with rollup"},
}

// spillTables returns the configuration of an engine with the tables a and b.
func spillTables(t *testing.T) instance.Config {
	dir := t.TempDir()
	const rows = 40_000
	for table, step := range map[string]int{"a": 7, "b": 11} {
		var b bytes.Buffer
		for i := range rows {
			n := i * step % 30_011
			fmt.Fprintf(&b, "%d\tthe text of row %d\t%d\t%d\n", n, n*step, n%13, i)
		}
		if err := os.MkdirAll(filepath.Join(dir, table), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, table, "rows"), b.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	conn := enginetest.Connect(t, dir)
	for _, table := range []string{"a", "b"} {
		enginetest.SortedRows(t, conn, "create external table "+table+" (k int, s string, g int, v bigint) "+
			"row format delimited fields terminated by '\\t' location '"+filepath.Join(dir, table)+"'")
	}
	return enginetest.Config(dir)
}

// TestSpill compares the results of a query without and with enough memory.
func TestSpill(t *testing.T) {
	f := spillTables(t)
	answers := map[string]string{}
	for _, memory := range []string{"0", "300KiB"} {
		f.Memory = memory
		e := enginetest.Open(t, f, instance.Cluster{})
		conn := e.Connect()
		for _, q := range spilling {
			rows, sum, err := enginetest.Rows(conn, q.sql)
			if err != nil {
				t.Fatalf("%s with %s of memory: %v", q.name, memory, err)
			}
			if spilled := sum.Stats.SpilledBytes > 0; spilled != (memory != "0") {
				t.Errorf("%s with %s of memory: spilled: %t", q.name, memory, spilled)
			}
			got := enginetest.Sort(rows)
			if memory == "0" {
				answers[q.name] = got
			} else if got != answers[q.name] || got == "" {
				t.Errorf("%s with %s of memory: %d bytes of rows, not the %d without a limit", q.name, memory, len(got), len(answers[q.name]))
			}
		}
	}
}

// TestUnwatchedResultBeyondSpillLimit checks that a query by path streams the rows that it has no room to hold back.
func TestUnwatchedResultBeyondSpillLimit(t *testing.T) {
	dir := t.TempDir()
	for file := range 40 {
		var b bytes.Buffer
		for i := range 1000 {
			fmt.Fprintf(&b, `{"k":%d,"s":"the text of row %[1]d"}`+"\n", 1000*file+i)
		}
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("%02d.json", file), Data: b.Bytes()})
	}
	for _, c := range []struct {
		sql, room string
		fails     bool
	}{
		{sql: "select * from 'DIR'", room: "100000"},
		// The window spills again after its first rows, and finds that they have taken its room.
		{sql: "select k, s, lag(k) over (partition by k % 50 order by s) from 'DIR'", room: "2900000"},
		{sql: "select * from read_json('DIR', sample_size => -1)", room: "100000", fails: true},
	} {
		cfg := enginetest.Config(t.TempDir())
		cfg.Slots, cfg.Memory, cfg.SpillBytes = 1, "2MiB", c.room
		conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{HeldBytes: 1}))
		enginetest.SortedRows(t, conn, "set winnow.split.bytes=40000")
		text, st, err := conn.Parse(t.Context(), strings.Replace(c.sql, "DIR", dir, 1))
		if err != nil {
			t.Fatal(err)
		}
		res, err := conn.RunWith(t.Context(), coord.Options{Unwatched: true}, text, st)
		if c.fails && err == nil { // the plan can be the first to lack room, and its error then follows the held rows
			_, err = enginetest.ReadRows(res)
			defer res.Close()
		}
		if c.fails && diag.KindOf(err) == diag.Limit {
			continue
		}
		if err != nil || c.fails {
			t.Fatalf("%s: got the error %v", c.sql, err)
		}
		rows, err := enginetest.ReadRows(res)
		if got := strings.Count(rows, "\n"); errors.Join(err, res.Close()) != nil || got != 40_000 {
			t.Errorf("%s: got %d rows and %v", c.sql, got, err)
		}
	}
}

// TestSpillLimit checks that a query gives back all its bytes, whether it exceeds the limit or is cancelled.
func TestSpillLimit(t *testing.T) {
	f := spillTables(t)
	f.Memory, f.SpillBytes = "300KiB", "500000"
	e := enginetest.Open(t, f, instance.Cluster{})
	var onSpill atomic.Pointer[context.CancelFunc]
	var reachable sync.Map // or the garbage collector would close what a query has left open
	spill := e.Machine.Spill
	e.Machine.Spill = func() (sys.File, error) {
		if cancel := onSpill.Swap(nil); cancel != nil {
			(*cancel)()
		}
		file, err := spill()
		reachable.Store(file, true)
		return file, err
	}
	conn := enginetest.ConnectTo(t, e)
	for _, q := range spilling {
		_, _, err := enginetest.Rows(conn, q.sql)
		if diag.KindOf(err) != diag.Limit || !strings.Contains(err.Error(), "raise --spill-bytes") {
			t.Errorf("%s: got %v, want LIMIT with a hint", q.name, err)
		}

		ctx, cancel := context.WithCancel(t.Context())
		onSpill.Store(&cancel)
		res, err := conn.Query(ctx, q.sql)
		if err == nil {
			_, err = res.Next(ctx)
			err = errors.Join(err, res.Close())
		}
		if err == nil {
			t.Errorf("%s was not cancelled", q.name)
		}

		file, err := spill()
		if err != nil {
			t.Fatal(err)
		}
		_, err = file.Write(make([]byte, 450_000)) // all that one statement may hold
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatalf("after %s: %v", q.name, err)
		}
	}
}
