package server

import (
	"strings"
	"testing"
	"time"
)

// TestStoredTextStaysVerbatim: ${…} in a view or scheduled query of Trino's or Athena's clients is text for all readers.
func TestStoredTextStaysVerbatim(t *testing.T) {
	t.Parallel()
	const text = "${env:PATH} ${hiveconf:winnow.dialect} ${x}"
	for _, writer := range []string{"Trino", "Athena"} {
		n, _, _ := startHeld(t, 0)
		run := func(client, sql string) string {
			rows, err := clients[client](t, n, sql)
			if err != nil {
				t.Fatalf("%s: %s: %v", client, sql, err)
			}
			return rows
		}
		run(writer, "create view v as select '"+text+" v' s")
		run("HTTP", "create table texts (s string); insert overwrite table texts select * from v")
		run(writer, "create scheduled query q every 1 day disabled as insert into texts select '"+text+" ${run.name}'")
		run("HTTP", "alter scheduled query q every 2 hours; alter scheduled query q execute")
		n.stopScheduler() // a new one looks for due runs at once
		n.stopScheduler = startScheduler(n.engine, n.log)
		for run("Trino", "select 1 from information_schema.scheduled_executions where end_time is not null") == "" {
			time.Sleep(10 * time.Millisecond)
		}
		if got := run("HTTP", "select * from texts"); !strings.Contains(got, text+" v") || !strings.Contains(got, text+" q") {
			t.Errorf("%s: got %s", writer, got)
		}
	}
}

func TestUndefinedVariableRemovesNoRows(t *testing.T) {
	t.Parallel()
	n, _, _ := startHeld(t, 0)
	if _, err := clients["HTTP"](t, n, `create table r (a int) partitioned by (d string); insert into r values (1, 'kept');
		create view v as select * from r where d = '${x}';
		create function f(s string) returns string language sql as 'concat(s, "${x}")'`); err != nil {
		t.Fatal(err)
	}
	const refused = "has no value, so nothing was changed"
	for _, client := range []string{"Trino", "Athena"} {
		for sql, want := range map[string]string{
			"delete from r where d >= '${x}'":                                                   refused,
			"delete from r where d >= '${hivevar:x}'":                                           refused,
			"delete from r where d >= '${hiveconf:x}'":                                          refused,
			"insert overwrite table r partition (d='kept') select a from v":                     refused,
			"insert overwrite table r select 2, f(d) from r":                                    refused,
			"create scheduled query q every 1 day as insert overwrite table r select 2, '${x}'": refused,
			"select ${env:PATH}": "never for Trino or Athena clients",
		} {
			if _, err := clients[client](t, n, sql); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %s: got %v, want %q", client, sql, err, want)
			}
		}
		if got, err := clients[client](t, n, "select f(d) from r"); err != nil || !strings.Contains(got, "kept${x}") {
			t.Errorf("%s: got %s, %v", client, got, err)
		}
	}
}
