package querytest

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/proto/warning"
)

func TestWatchedColumnKeepsOtherSummaries(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	for i := range 6 {
		r.write(fmt.Sprintf("t/%d.csv", i), fmt.Sprintf("n,e\n%d,\n", i))
	}
	r.run(r.cached, "create external table t like file '$DIR/t' location '$DIR/t'")
	r.write("t/late.csv", "n,e\n0,7\n")
	r.run(r.cached, "analyze table t compute statistics for columns")
	for _, sql := range []string{"select n from t where n = 5", "select count(e) from t where n = 5"} {
		if got := r.skipped(sql); got != 6 {
			t.Errorf("%s: skipped %d files, want 6", sql, got)
		}
	}
	_, sum := r.run(r.cached, "select n from t where e is null")
	if len(sum.Stats.WarningList().WithCode(warning.BadValues)) == 0 {
		t.Errorf("the summaries hide the late value: %v", sum.Stats)
	}
}
