package querytest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings"
)

// putParquet gives some hours a file with one row. Each day is a partition.
func (tr *tree) putParquet(columns string, hours ...int) {
	path := filepath.Join(tr.TempDir(), "a.parquet")
	enginetest.SortedRows(tr, tr.conn, fmt.Sprintf("copy (select %s) to %s", columns, ast.Quote(path)))
	data, err := os.ReadFile(path)
	if err != nil {
		tr.Fatal(err)
	}
	for _, hour := range hours {
		tr.put(fmt.Sprintf("day=%d/%02d.parquet", hour/24, hour%24), string(data))
	}
}

// newParquetHours is like newHours. The days 2 and 6 each have a file whose schema is not in the sample.
func newParquetHours(t *testing.T) *tree {
	tr := newTree(t, true)
	hours := make([]int, sampledHours)
	for i := range hours {
		hours[i] = i
	}
	tr.putParquet("1L v", hours...)
	tr.putParquet("1.5D v", 51)
	tr.putParquet("1L v, 7 rare", 150)
	tr.run("set winnow.cache=true")
	tr.run("set " + settings.ResultCache.Key + "=false")
	return tr
}

func TestParquetByPathSettles(t *testing.T) {
	const sample = 20 // downloads
	for _, c := range []struct {
		sql, has string
		scanned  int
	}{
		{"select sum(v) from 'ROOT'", "240.5", sampledHours},
		{"select sum(v) from 'ROOT' where day = 2", "24.5", 24},
		{"select max(rare) from 'ROOT'", "7", sampledHours},
		{"select * from 'ROOT' where v > 1", "rare: type=int32", sampledHours},
	} {
		t.Run(c.sql, func(t *testing.T) {
			tr := newParquetHours(t)
			cold, _, _ := tr.answer(c.sql)
			warm, downloads, _ := tr.answer(c.sql)
			if !strings.Contains(cold, c.has) || warm != cold || downloads > sample+c.scanned {
				t.Errorf("%d downloads, want at most %d, and %q\ngot  %s\nwant %s", downloads, sample+c.scanned, c.has, warm, cold)
			}
		})
	}
}

func TestFooterCorrectionsDoNotDependOnCache(t *testing.T) {
	const sum, day = "select sum(v) from 'ROOT'", " where day = 2"
	for _, c := range []struct {
		name, earlier, sql string
		columns            string // of a file that is written between the two
		hour               int
	}{
		{name: "another day", earlier: sum + day, sql: sum + " where day = 3"},
		{name: "fewer files", earlier: sum, sql: sum + " where day = 3"},
		{name: "more files", earlier: "select * from 'ROOT'" + day, sql: "select * from 'ROOT'"},
		{
			name: "a correction after a repeated search", earlier: "select max(rare) from 'ROOT' where day = 6",
			sql: "select * from (select max(rare) from 'ROOT' where day = 6) a, (" + sum + day + ") b",
		},
		{name: "a replaced file", earlier: sum, sql: sum, columns: "2L v", hour: 51},
		{name: "a new file", earlier: "select * from 'ROOT'", sql: "select * from 'ROOT'", columns: "2L v, 1 late", hour: 300},
	} {
		t.Run(c.name, func(t *testing.T) {
			tr := newParquetHours(t)
			tr.answer(c.earlier)
			if c.columns != "" {
				tr.putParquet(c.columns, c.hour)
			}
			first, _, _ := tr.answer(c.sql)
			second, _, _ := tr.answer(c.sql)
			tr.run("set winnow.cache=false")
			if want, _, _ := tr.answer(c.sql); first != want || second != want {
				t.Errorf("got  %s\nthen %s\nwant %s", first, second, want)
			}
		})
	}
}
