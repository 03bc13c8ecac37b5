package main

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// TestLossesAreCounted: every row counts, also if its value is constant or repeats.
func TestLossesAreCounted(t *testing.T) {
	conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{}))
	_, summary, err := enginetest.Rows(conn, `create table t (n int, d date, a array<tinyint>) as
		select 3000000000, concat('2024-02-', 29 + i % 2), array(i, 1) from (select explode(sequence(1, 20000)) as i) s`)
	counts := map[string]int64{}
	for _, w := range summary.Stats.WarningList().WithCode(warning.LossyCast) {
		counts[w.Table+"."+w.Column] += w.Count
	}
	if got := fmt.Sprint(counts); err != nil || got != "map[default.t.a:19873 default.t.d:10000 default.t.n:20000]" {
		t.Errorf("%s, %v", got, err)
	}
}

// TestInsertStoresWhatCastReturns checks all pairs of types.
func TestInsertStoresWhatCastReturns(t *testing.T) {
	conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{}))
	values := []string{"true", "300", "1.5", "1e30", "float(1)", "'x'", "'2024-01-01T01:00:00+02:00'", "binary('ab')",
		"date '2024-01-01'", "timestamp '2024-01-01 10:00:00'", "cast('2024-01-01' as timestamp with local time zone)",
		"timestamp '2024-01-01 10:00:00' at time zone 'Asia/Tokyo'", "interval '1' day"}
	types := []string{"boolean", "tinyint", "float", "double", "decimal(2,0)", "char(2)", "binary", "date", "timestamp"}
	for i, typ := range types {
		if _, _, err := enginetest.Rows(conn, fmt.Sprintf("create temporary table t%d (c %s)", i, typ)); err != nil {
			t.Fatal(err)
		}
		for _, value := range values {
			want, _, castErr := enginetest.Rows(conn, fmt.Sprintf("select cast(%s as %s)", value, typ))
			got, _, err := enginetest.Rows(conn, fmt.Sprintf("insert overwrite table t%d select %s", i, value))
			if err == nil {
				got, _, err = enginetest.Rows(conn, fmt.Sprintf("select c from t%d", i))
			}
			if got != want || diag.KindOf(err) != diag.KindOf(castErr) {
				t.Errorf("%s as %s: %q, %v; want %q, %v", value, typ, got, err, want, castErr)
			}
		}
	}
}
