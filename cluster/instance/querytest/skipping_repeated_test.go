package querytest

import (
	"fmt"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestRepeatedQueriesReachTheCache counts the runs of a query until its plain local file is no longer read.
func TestRepeatedQueriesReachTheCache(t *testing.T) {
	var text []byte
	for i := range 20_000 {
		text = fmt.Appendf(text, "%d,%060d\n", i, i)
	}
	for _, c := range []struct {
		sql      string
		coldRuns int
	}{
		{"select max(n), max(s) from t", 2},
		{"select n from t where n > 19997 limit 5", 3},
		{"select sum(n) from t where n = '19000'", 2},
		{"select sum(n) from t where '7' > n and n <> '2' and n < '5.5'", 2},
	} {
		dir := t.TempDir()
		enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: text})
		conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(dir), instance.Cluster{}))
		enginetest.SortedRows(t, conn, "set hive.query.results.cache.nontransactional.tables.enabled=false")
		enginetest.SortedRows(t, conn,
			"create external table t (n int, s string) row format delimited fields terminated by ',' location '"+dir+"/t'")
		want := enginetest.SortedRows(t, conn, c.sql)
		for run := 1; run <= c.coldRuns; run++ {
			rows, summary, err := enginetest.Rows(conn, c.sql)
			if err != nil || enginetest.Sort(rows) != want {
				t.Fatalf("%s: got %q, %v; want %q", c.sql, rows, err, want)
			}
			if isCached := summary.Stats.FilesCached > 0; isCached != (run == c.coldRuns) {
				t.Errorf("%s: cached after %d runs: %t", c.sql, run, isCached)
			}
		}
	}
}
