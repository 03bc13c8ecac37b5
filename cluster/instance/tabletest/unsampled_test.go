package tabletest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestTablesBeyondTheirSamples: one of 12 files, which is not among the first sampled, differs from the others.
func TestTablesBeyondTheirSamples(t *testing.T) {
	const (
		opened   = "opened"   // a temporary table
		streamed = "streamed" // likewise, but no rows are held back
		stored   = "stored"   // a permanent table
		outdated = "outdated" // likewise, but made before the odd file was written
	)
	files := map[string][2]string{
		"json":   {`{"id":1,"ms":5,"o":{"a":1},"m":{}}`, `{"stack":"s","id":2,"ms":1.5,"o":{"z":{"k":7},"a":2},"m":{"q":"x"}}`},
		"jsonl":  {`{"n":5,"o":[{"ok":true}]}`, `{"n":"90","o":[{"ok":"false"}]}`},
		"tsv":    {"id\tms\n1\t90\n1\t120", "id\tms\n2\t05"},
		"psv":    {"id|status\n1|200", "id|status\n2|TBD"},
		"ndjson": {`{"seen":"","o":[{"took":"-"}]}`, `{"seen":"2024-05-01T10:30:00Z","o":[{"took":"9.1"},{"took":"60.5"}]}`},
		"csv":    {"id,code,e\n1,4321,", "New Col,id,code,e\nx,2,04321,503"},
		"log":    {"level=info id=1 ms=5", "err=x level=error id=2 ms=1.5"},
	}
	for _, c := range []struct{ tables, format, sql, rows, warning string }{
		{opened + stored, "json", "select count(stack), sum(ms), max(o.z.k) from t", "1 56.5 7", ""},
		{opened, "json", "with x as (select * from t) select max(stack) from x", "s", ""},
		{opened, "json", "select * from t where id = 2", `2 1.5 {"a":2,"z":{"k":7}} {"q":"x"}`, "select *, stack"},
		{stored, "json", "select *, size(m) from t where id = 2", `2 1.5 {"a":2,"z":{"k":7}} {"q":"x"} s 1`, ""},
		{outdated, "json", "select * from t where id = 2", `2 NULL {"a":2} {"q":"x"}`, `such as "stack"`},
		{opened, "json", "select count(o.nowhere) from t", "0", "no field"},
		{opened, "json", "alter table t rename to r; select max(stack) from r", "s", ""},
		{opened, "json", "alter table t change column id id string; select sum(ms) from t", "55", "1.5"},
		{opened, "json", "analyze table t compute statistics for columns; select min(ms) from t", "1.5", ""},
		{opened, "json", "create table c as select o from t limit 0; insert into c select o from t; select count(o) from c", "12", ""},
		{streamed, "json", "select ms from t", strings.Repeat("5 ", 11) + "NULL", "1.5"},
		{streamed, "json", "select sum(ms), max(stack) from t", "56.5 s", ""},
		{opened + stored, "jsonl", "select sum(n), max(typeof(o)) from t", "145 array<struct<ok:boolean>>", ""},
		{opened + stored, "tsv", "select min(ms), max(ms) from t", "5 120", ""},
		{opened + stored, "psv", "select sum(status) from t", "2200", "count as NULL"},
		{opened + stored + outdated, "ndjson", "select count_if(seen between '2024-05-01 10' and '2024-05-01 11') from t", "1", ""},
		{opened + stored + outdated, "ndjson", "select max(v.took) from t lateral view explode(o) e as v", "9.1", "v.took as double"},
		{opened + stored, "log", "select max(err), sum(ms) from t", "x 56.5", ""},
		{opened + stored, "csv", "select count_if(code = 4321), count(e), max(`New Col`) from t", "12 1 x", ""},
		{opened + stored + outdated, "csv", "select count(*) from t where e = ''", "11", ""},
		{stored, "csv", "select *, typeof(id) from t where id = 2", "2 04321 503 x int", ""},
		{outdated, "csv", "select count(*) from t where e is null", "0", "nullif(e, '')"},
		{outdated, "csv", "select count(nullif(e, '')), max(e) from t", "1 503", ""},
	} {
		for _, table := range []string{opened, streamed, stored, outdated} {
			if !strings.Contains(c.tables, table) {
				continue
			}
			t.Run(table+" "+c.format, func(t *testing.T) {
				dir := t.TempDir()
				write := func(i int, text string) {
					enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("t/%02d.%s", i, c.format), Data: []byte(text + "\n")})
				}
				const oddFile = 9
				usual, odd := files[c.format][0], files[c.format][1]
				if table != outdated {
					write(oddFile, odd) // first, since the newest file is sampled
				}
				for i := range 12 {
					if i != oddFile {
						write(i, usual)
					}
				}
				cluster, kind := instance.Cluster{}, "external"
				if table == streamed {
					cluster.HeldBytes = -1
				}
				if table == opened || table == streamed {
					kind = "temporary"
				}
				conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(dir), cluster))
				enginetest.SortedRows(t, conn, fmt.Sprintf("create %s table t like file '%s/t'", kind, dir))
				if table == outdated {
					write(oddFile, odd)
				}
				var rows, warnings string
				for sql := range strings.SplitSeq(c.sql, "; ") {
					got, sum, err := enginetest.Rows(conn, sql)
					if err != nil {
						t.Fatalf("%s: %v", sql, err)
					}
					lines := strings.Split(strings.TrimSpace(got), "\n")
					slices.Sort(lines)
					rows = strings.ReplaceAll(strings.Join(lines, " "), " | ", " ")
					warnings = strings.Join(sum.Stats.GetWarnings(), "\n")
				}
				if rows != c.rows || !strings.Contains(warnings, c.warning) || (c.warning == "" && warnings != "") {
					t.Errorf("%s: got %q and warnings %q, want %q and %q", c.sql, rows, warnings, c.rows, c.warning)
				}
			})
		}
	}
}
