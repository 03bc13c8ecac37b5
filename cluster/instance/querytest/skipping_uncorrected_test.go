package querytest

import (
	"fmt"
	"strings"
	"testing"
)

// A temporary table with LOCATION is not corrected, so it writes the summaries that winnow PATH wrote in version 0.3.0.
func TestOpenedTableUsesUncorrectedSummaries(t *testing.T) {
	const (
		files  = 40
		record = `{"n":%d,"id":"a%[1]d","e":null,"o":{"s":"k%[1]d","e":null}}`
		row    = "n,id,e\n%d,\"a%[1]d\","
	)
	lateEscape := "n,id,e\n" + strings.Repeat(`1,"a",`+"\n", 40_000) + `1,"say \"hi\" twice",`
	for _, c := range []struct {
		file, usual, unsampled, where string
		skipped                       int64
	}{
		{"a.json", record, "", "n > 138", files - 1},
		{"a.json", record, "", "id = 'a107'", files - 1},
		{"a.json", record, "", "o.s = 'k107'", files - 1},
		{"a.csv", row, "", "n > 138", files - 1},
		{"a.json", record, `{"n":138.5}`, "n > 138", 0},
		{"a.json", record, `{"n":1,"e":10}`, "e > '9'", 0},
		{"a.json", record, `{"n":1,"o":{"e":10}}`, "o.e > '9'", 0},
		{"a.csv", row, "n,id,e\n1,a,10", "e > '9'", 0},
		{"a.csv", row, lateEscape, `id = 'say "hi" twice'`, 0},
	} {
		t.Run(c.file+" "+c.where, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
			for i := range files {
				r.write(fmt.Sprintf("t/%d%s", 100+i, c.file), fmt.Sprintf(c.usual+"\n", 100+i))
			}
			const open = "create temporary table t like file '$DIR/t'"
			earlier := r.coord.Connect("ann")
			r.run(earlier, open+" location '$DIR/t'")
			r.run(r.cached, open)
			r.run(r.plain, open)
			if c.unsampled != "" {
				r.write("t/113b"+c.file, c.unsampled+"\n")
			}
			r.run(earlier, "analyze table t compute statistics for columns")
			sql := "select n from t where " + c.where
			if got := r.skipped(sql); got != c.skipped {
				t.Errorf("skipped %d files, want %d", got, c.skipped)
			}
			if rows, _ := r.run(r.plain, sql); rows == "" {
				t.Error("the query has no rows")
			}
		})
	}
}
