package sqldriver_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/engine"
	"github.com/winnowdb/winnow/cluster/engine/sqldriver"
	"github.com/winnowdb/winnow/cluster/server/flightsql"
)

func open(t *testing.T, dsn string) *sql.DB {
	t.Helper()
	db, err := sql.Open("winnow", dsn)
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

func exec(t *testing.T, db *sql.DB, statement string, args ...any) sql.Result {
	t.Helper()
	result, err := db.Exec(statement, args...)
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return result
}

// serve starts a server, and returns its address and a function that restarts it.
func serve(t *testing.T) (address string, restart func()) {
	db, err := engine.Open(engine.Config{})
	if err != nil {
		t.Fatal(err)
	}
	address, stop := "127.0.0.1:0", func() {}
	restart = func() {
		stop()
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		server := flightsql.NewServer(db.Instance().Coord, "test", nil)
		go server.Serve(l)
		address, stop = l.Addr().String(), server.Stop
	}
	restart()
	t.Cleanup(func() {
		stop()
		db.Close()
	})
	return address, restart
}

func bothWays(t *testing.T, parameters string, test func(*testing.T, *sql.DB)) {
	t.Run("embedded", func(t *testing.T) { test(t, open(t, parameters)) })
	t.Run("server", func(t *testing.T) {
		address, _ := serve(t)
		test(t, open(t, "grpc://"+address+parameters))
	})
}

func TestValues(t *testing.T) {
	cases := []struct{ expression, want string }{
		{"null", "VOID <nil> <nil>"},
		{"true", "BOOLEAN bool true"},
		{"1Y", "TINYINT int64 1"},
		{"-9223372036854775807L", "BIGINT int64 -9223372036854775807"},
		{"cast(0.5 as float)", "FLOAT float64 0.5"},
		{"cast('12345678901234567890.25' as decimal(30,2))", "DECIMAL string 12345678901234567890.25"},
		{"''", "STRING string "},
		{"cast('ü' as varchar(3))", "VARCHAR string ü"},
		{"unhex('00FF')", "BINARY []uint8 [0 255]"},
		{"date '2026-01-02'", "DATE time.Time 2026-01-02 00:00:00 +0100 CET"},
		{"timestamp '2026-07-01 12:00:00.123456789'", "TIMESTAMP time.Time 2026-07-01 12:00:00.123456789 +0200 CEST"},
		{"timestamp '2026-03-29 02:30:00'", "TIMESTAMP time.Time 2026-03-29 02:30:00 +0100 CET"}, // the clock skips it
		{"map(1, array('a', null))", `MAP string {"1":["a",null]}`},
		{"interval '1' day", "INTERVAL_DAY_TIME string 1 00:00:00.000000000"},
	}
	bothWays(t, "?time-zone=Europe/Berlin", func(t *testing.T, db *sql.DB) {
		for _, c := range cases {
			rows, err := db.Query("select " + c.expression)
			if err != nil {
				t.Fatal(err)
			}
			types, err := rows.ColumnTypes()
			var v any
			if err != nil || !rows.Next() || rows.Scan(&v) != nil || rows.Close() != nil {
				t.Fatalf("%s: %v, %v", c.expression, err, rows.Err())
			}
			if got := fmt.Sprintf("%s %T %v", types[0].DatabaseTypeName(), v, v); got != c.want || v != nil && fmt.Sprintf("%T", v) != types[0].ScanType().String() {
				t.Errorf("%s: got %s, to be scanned as %s; want %s", c.expression, got, types[0].ScanType(), c.want)
			}
		}
	})
}

// TestRoundTrip passes scanned values back as arguments, which must find their own row and no other.
func TestRoundTrip(t *testing.T) {
	bothWays(t, "?time-zone=America/Sao_Paulo", func(t *testing.T, db *sql.DB) {
		// On 2018-11-04 the clocks of São Paulo skipped midnight.
		exec(t, db, `create view v as select 1 id, cast('9007199254740992' as decimal(38,0)) m, 9007199254740992 n, date '2018-11-03' d
			union all select 2, cast('9007199254740993' as decimal(38,0)), 9007199254740993, date '2018-11-04'`)
		for id := 1; id <= 2; id++ {
			var m, d any
			if err := db.QueryRow("select m, d from v where id = ?", id).Scan(&m, &d); err != nil {
				t.Fatal(err)
			}
			var sums string
			err := db.QueryRow(`select array(sum(if(m = ?, id, 0)), sum(if(m in (?, 0), id, 0)), sum(if(n between ? and ?, id, 0)), sum(if(d = cast(? as date), id, 0)),
				sum(if(d = ?, id, 0))) from v`, m, m, m, m, d, d).Scan(&sums)
			if want := fmt.Sprintf("[%d,%[1]d,%[1]d,%[1]d,%[1]d]", id); err != nil || sums != want {
				t.Errorf("%v, %v: got %s, %v; want %s", m, d, sums, err, want)
			}
		}
	})
}

func TestWritesAndWarnings(t *testing.T) {
	bothWays(t, "?time-zone=Asia/Tokyo", func(t *testing.T, db *sql.DB) {
		exec(t, db, "create table t (s string, at timestamp)")
		at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
		if n, err := exec(t, db, "insert into t values (?, ?), (?, null)", "a'b", at, sql.NullString{}).RowsAffected(); n != 2 || err != nil {
			t.Errorf("%d rows, %v", n, err)
		}
		var back time.Time
		if err := db.QueryRow("select at from t where s = ? and at = ?", "a'b", at).Scan(&back); err != nil || !back.Equal(at) {
			t.Errorf("%v, %v", back, err)
		}

		exec(t, db, "create external table u (url string, status int) row format delimited fields terminated by ',' location '../testdata/logs/day=01'")
		var warnings []string
		var sum int
		ctx := sqldriver.WithWarnings(t.Context(), func(text string) { warnings = append(warnings, text) })
		if err := db.QueryRowContext(ctx, "select sum(status) from u").Scan(&sum); err != nil || sum != 700 || !strings.Contains(strings.Join(warnings, "\n"), "1 bad values in status") {
			t.Errorf("%d, %v, warnings %q", sum, err, warnings)
		}

		tx, err := db.Begin()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tx.Exec("insert into t values ('c', null)"); engine.ErrorKind(err) != "UNSUPPORTED" {
			t.Errorf("a write in a transaction: %v", err)
		}
		if err := tx.Rollback(); err != nil {
			t.Error(err)
		}
		if _, err := db.Exec("select ?", sql.Named("a", 1)); err == nil {
			t.Error("a named argument is accepted")
		}
	})
}

// TestRestart checks that no statement runs in a session that has lost its database.
func TestRestart(t *testing.T) {
	address, restart := serve(t)
	exec(t, open(t, "grpc://"+address), "create database web")
	db := open(t, "grpc://"+address+"/web")
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	restart()
	var name string
	for range 3 {
		if err := conn.QueryRowContext(t.Context(), "select current_database()").Scan(&name); engine.ErrorKind(err) != "UNAVAILABLE" {
			t.Errorf("the old session: %q, %v", name, err)
		}
	}
	conn.Close()
	if err := db.QueryRow("select current_database()").Scan(&name); err != nil || name != "web" {
		t.Errorf("the pool: %q, %v", name, err)
	}
}

func TestRefusedNames(t *testing.T) {
	for dsn, want := range map[string]string{
		"?memroy=1GiB":                      `unknown parameter "memroy"`,
		"?memory=much":                      "not a size",
		"?slots=0":                          "positive number",
		"?slots=1&slots=2":                  "twice",
		"?time-zone=Mars":                   "unknown time zone",
		"?dialect=cobol":                    "cobol",
		"?database=none":                    "none",
		"grpc://127.0.0.1:1?memory=1GiB":    "only to an embedded engine",
		"grpc://ann:se/cret@127.0.0.1:1":    "percent-encoded",
		"grpc:/ann:secret@127.0.0.1:1":      "write a folder",
		"127.0.0.1:1":                       "write a folder",
		":memory:":                          "write a folder",
		"grpc://ann:1?cret@127.0.0.1:1":     "percent-encoded",
		"postgres://ann:secret@127.0.0.1:1": "write a folder",
		"grpc://ann:secret@127.0.0.1:1":     "UNAVAILABLE",
	} {
		db, err := sql.Open("winnow", dsn)
		if err == nil {
			err = db.Ping()
			db.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "cret") {
			t.Errorf("%s: %v", dsn, err)
		}
	}
}

// endedLate is a context whose end comes too late to stop a statement.
type endedLate struct{ context.Context }

func (endedLate) Err() error { return context.Canceled }

func TestWriteThatOutlivesItsContext(t *testing.T) {
	bothWays(t, "", func(t *testing.T, db *sql.DB) {
		exec(t, db, "create table late (a int)")
		err := db.QueryRowContext(endedLate{context.Background()}, "insert into late values (1)").Scan()
		if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "has taken effect") {
			t.Errorf("got %v", err)
		}
		var n int
		if err := db.QueryRow("select count(*) from late").Scan(&n); err != nil || n != 1 {
			t.Errorf("got %d rows, %v", n, err)
		}
	})
}
