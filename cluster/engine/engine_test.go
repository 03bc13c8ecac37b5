package engine_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/engine"
	"github.com/winnowdb/winnow/cluster/server/flightsql"
)

// endless returns its first rows at once, and would run for hours.
const endless = "select a.i from (select posexplode(split(space(100000), ' ')) as (i, s)) a cross join (select posexplode(split(space(100000), ' ')) as (i, s)) b"

func open(t *testing.T, cfg engine.Config) *engine.DB {
	t.Helper()
	db, err := engine.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

// bothWays runs a test with an engine in this process, and with a server.
func bothWays(t *testing.T, test func(*testing.T, *engine.DB)) {
	t.Run("embedded", func(t *testing.T) { test(t, open(t, engine.Config{})) })
	t.Run("server", func(t *testing.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := flightsql.NewServer(open(t, engine.Config{}).Instance().Coord, "test", nil)
		go server.Serve(l)
		defer server.Stop()
		db := engine.OpenServer(engine.Server{Address: l.Addr().String()})
		defer db.Close()
		test(t, db)
	})
}

type querier interface {
	Query(context.Context, string, ...any) (*engine.Rows, error)
}

// text returns the result of a statement as JSON lines, or its error.
func text(q querier, sql string, args ...any) string {
	rows, err := q.Query(context.Background(), sql, args...)
	if err != nil {
		return err.Error()
	}
	defer rows.Close()
	var b strings.Builder
	for rows.Next() {
		if err := array.RecordToJSON(rows.Record(), &b); err != nil {
			return err.Error()
		}
	}
	if err := rows.Err(); err != nil {
		return err.Error()
	}
	return strings.TrimSpace(b.String())
}

func TestStatements(t *testing.T) {
	noon := time.Date(2026, 3, 1, 13, 0, 0, 0, time.FixedZone("", 3600))
	cases := []struct {
		sql  string
		args []any
		want string // the result, or the start of the error
	}{
		{"select ? a, ? b, ? c, ? d, ? e", []any{uint8(7), "it's ${x}; --", true, 1.5, nil}, `{"a":7,"b":"it's ${x}; --","c":true,"d":1.5,"e":null}`},
		{"select hex(?) a, ? = timestamp '2026-03-01 12:00:00' b", []any{[]byte{0, 255}, noon}, `{"a":"00FF","b":true}`},
		{"select timestamp '9999-12-31 23:59:59.123456' a, array(timestamp '2026-01-02 03:04:05') b", nil, `{"a":"9999-12-31 23:59:59.123456","b":["2026-01-02 03:04:05"]}`},
		{"create table t (n int, at timestamp)", nil, ""},
		{"insert into t values (?, ?)", []any{1, noon}, ""},
		{"select * from t limit ?", []any{5}, `{"at":"2026-03-01 12:00:00","n":1}`},
		{"show tables", nil, `{"tab_name":"t"}`},
		{"", nil, ""},
		{"select ?", nil, "TYPE"},
		{"select ?", []any{1, 2}, "TYPE: the statement has 1 parameters, but 2"},
		{"select 1", []any{1}, "TYPE: the statement has 0 parameters, but 1"},
		{"select ?", []any{[]int{1}}, "TYPE: argument 1 cannot be bound"},
		{"select lag(n, ?, 5) over (order by n) a from t", []any{1}, `{"a":5}`},
		{"create view v as select ? a", []any{1}, "UNSUPPORTED: a view, macro or function cannot"},
		{"select -0.05BD = ? a, 0L = ? b, 100L > ? c, 1L = ? d", []any{"-0.050", "000", "099.9", "1e0"}, `{"a":true,"b":true,"c":true,"d":true}`},
		{
			"select (9007199254740992, 1) = (?, 1) a, 9007199254740992 <=> ? b, case 9007199254740992 when ? then true else false end c, 9007199254740992 in (?, ?) d",
			[]any{"9007199254740993", "+9007199254740993", "9.007199254740993E15", "9007199254740993", ""}, `{"a":false,"b":false,"c":false,"d":null}`,
		},
		{
			"select y in (?, ?) a, y in (0.10000000000000000002BD, 5L) b, n in (?, ?) c, n in (?, ?) d, y in (0.10000000000000000001BD, 5L) e " +
				"from (select cast('0.10000000000000000001' as decimal(38,20)) y, 9007199254740992 n) t",
			[]any{"0.10000000000000000002", 5, "9007199254740993", "abc", 9007199254740993, 1.5}, `{"a":false,"b":false,"c":null,"d":false,"e":true}`,
		},
		{"create function f(x int) returns int language sql as 'x + ?'", nil, "UNSUPPORTED: function f: a stored definition cannot"},
		{"describe select ? a", []any{1}, `{"col_name":"a"`},
		{"select 1; select 2", nil, "SYNTAX"},
		{"use default", nil, "UNSUPPORTED: this statement only changes the session"},
		{"set winnow.dialect=athena", nil, "UNSUPPORTED: this statement only changes the session"},
		{"create temporary table u (n int)", nil, "UNSUPPORTED: this statement only changes the session"},
	}
	bothWays(t, func(t *testing.T, db *engine.DB) {
		for _, c := range cases {
			if got := text(db, c.sql, c.args...); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("%s\n got %s\nwant %s", c.sql, got, c.want)
			}
		}
	})
}

func TestSummary(t *testing.T) {
	bothWays(t, func(t *testing.T, db *engine.DB) {
		if _, err := db.Exec(t.Context(), "create external table t (url string, status int) row format delimited fields terminated by ',' location 'testdata/logs/day=02'"); err != nil {
			t.Fatal(err)
		}
		sum, err := db.Exec(t.Context(), "create table u as select * from t")
		if err != nil || sum.RowsWritten != 4 || !strings.Contains(strings.Join(sum.Warnings, "\n"), "status") {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// TestCancelAfterWrite checks that a write that is committed is not reported as cancelled.
func TestCancelAfterWrite(t *testing.T) {
	bothWays(t, func(t *testing.T, db *engine.DB) {
		ctx, cancel := context.WithCancel(t.Context())
		rows, err := db.Query(ctx, "create table t as select 1 n")
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		if rows.Next() || rows.Err() != nil || rows.Summary().RowsWritten != 1 {
			t.Errorf("%v, %+v", rows.Err(), rows.Summary())
		}
	})
}

// TestCancelDuringRemoteWrite cancels a write that the server has committed, before its answer.
func TestCancelDuringRemoteWrite(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	node, answer := open(t, engine.Config{}).Instance(), make(chan struct{})
	node.Machine.Fault = func(point string) error {
		if point == "catalog.changed" {
			cancel()
			<-answer
		}
		return nil
	}
	server := flightsql.NewServer(node.Coord, "test", nil)
	go server.Serve(l)
	defer server.GracefulStop() // the write still cleans up
	db := engine.OpenServer(engine.Server{Address: l.Addr().String()})
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		t.Fatal(err)
	}
	_, err = conn.Exec(ctx, "create table t as select 1 n")
	close(answer)
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "may have taken effect") {
		t.Errorf("got %v", err)
	}
}

func TestCancelAndClose(t *testing.T) {
	bothWays(t, func(t *testing.T, db *engine.DB) {
		conn, err := db.Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		start := func(ctx context.Context) *engine.Rows {
			rows, err := conn.Query(ctx, endless)
			if err != nil || !rows.Next() {
				t.Fatal(err)
			}
			return rows
		}
		ctx, cancel := context.WithCancel(t.Context())
		rows := start(ctx)
		if got := text(conn, "select 1"); !strings.HasPrefix(got, "CONFLICT") {
			t.Errorf("a second statement: %s", got)
		}
		cancel()
		if rows.Next() || !errors.Is(rows.Err(), context.Canceled) {
			t.Errorf("after cancel: %v", rows.Err())
		}

		rows = start(t.Context())
		closed := make(chan error)
		go func() { closed <- db.Close() }()
		for rows.Next() {
			rows.Record()
		}
		if err := <-closed; err != nil || !errors.Is(rows.Err(), engine.ErrClosed) {
			t.Errorf("after Close: %v, %v", err, rows.Err())
		}
		if _, err := db.Exec(t.Context(), "select 1"); !errors.Is(err, engine.ErrClosed) {
			t.Errorf("a statement after Close: %v", err)
		}
	})
}

// TestSeveralEngines runs two engines with their own warehouses and time zones, and two that share a warehouse, all at once.
func TestSeveralEngines(t *testing.T) {
	shared := t.TempDir()
	configs := []engine.Config{{TimeZone: "Asia/Tokyo"}, {TimeZone: "America/Lima"}, {Warehouse: shared, TimeZone: "UTC"}, {Warehouse: shared, TimeZone: "UTC"}}
	var dbs []*engine.DB
	var all sync.WaitGroup
	for _, cfg := range configs {
		db := open(t, cfg)
		dbs = append(dbs, db)
		if got := text(db, "create table if not exists t (url string)"); got != "" {
			t.Fatal(got)
		}
		for range 3 {
			all.Go(func() {
				if got := text(db, "insert into t select url from 'testdata/logs' where status = ?", 200); got != "" {
					t.Error(got)
				}
			})
		}
	}
	all.Wait()
	for i, rows := range []int{6, 6, 12, 12} {
		want := fmt.Sprintf(`{"n":%d,"zone":%q}`, rows, configs[i].TimeZone)
		if got := text(dbs[i], "select count(*) n, current_timezone() zone from t"); got != want {
			t.Errorf("engine %d: got %s, want %s", i, got, want)
		}
	}
}

// TestNothingGlobal checks what importing the package and running a query leave behind.
func TestNothingGlobal(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	db := open(t, engine.Config{Memory: "64MiB"})
	if got := text(db, "create table t as select 1 n"); got != "" {
		t.Fatal(got)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("temporary files: %v, %v", left, err)
	}
	flag.VisitAll(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			t.Errorf("the flag %s is registered", f.Name)
		}
	})
	percent := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(percent)
	if os.Getenv("GOGC") == "" && percent[0].Value.Uint64() != 100 || os.Getenv("GOMEMLIMIT") == "" && debug.SetMemoryLimit(-1) != 1<<63-1 {
		t.Errorf("GOGC is %d and GOMEMLIMIT is %d", percent[0].Value.Uint64(), debug.SetMemoryLimit(-1))
	}
}

func TestLostNanoseconds(t *testing.T) {
	bothWays(t, func(t *testing.T, db *engine.DB) {
		rows, err := db.Query(t.Context(), "select timestamp '2024-01-01 00:00:00.123456789' as at")
		if err != nil {
			t.Fatal(err)
		}
		for rows.Next() {
			rows.Record()
		}
		if got := rows.Summary().Warnings; len(got) != 1 || !strings.Contains(got[0], "cut to microseconds") {
			t.Errorf("warnings %q, error %v", got, rows.Err())
		}
	})
}
