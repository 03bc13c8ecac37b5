package enginetest_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// The test counts the allocations of the process, so it does not run in parallel.
func TestRecursionCostsInProportionToItsSteps(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	enginetest.SortedRows(t, conn, "set winnow.max.recursion = 2000")
	for _, union := range []string{"union", "union all"} {
		perStep := func(steps uint64) uint64 {
			const sql = "with recursive r(n) as (select 1 %s select n + 1 from r where n < %d) select count(*) from r"
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			got := enginetest.SortedRows(t, conn, fmt.Sprintf(sql, union, steps))
			runtime.ReadMemStats(&after)
			if strings.TrimSpace(got) != fmt.Sprint(steps) {
				t.Fatalf("%s: got %s rows, want %d", union, got, steps)
			}
			return (after.Mallocs - before.Mallocs) / steps
		}
		if few, many := perStep(100), perStep(1100); many > few*3/2 {
			t.Errorf("%s: a step allocates %d objects among 100 steps, but %d among 1,100", union, few, many)
		}
	}
}
