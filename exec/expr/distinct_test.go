package expr

import (
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
)

func TestRunsShareCodes(t *testing.T) {
	for length, pays := range map[int]bool{1: false, 3: false, 11: true, 300: true} {
		b := array.NewDate32Builder(memory.DefaultAllocator)
		for i := range 1003 { // NULL hides the value of the run before it
			b.AppendValues([]arrow.Date32{arrow.Date32(i / length % 3 / 2)}, []bool{i/length%3 != 1})
		}
		firsts, codes := (&repeats{cost: funcs.TimeCost}).encode(b.NewArray())
		if (codes != nil) != pays {
			t.Errorf("runs of %d rows have codes: %t", length, !pays)
		}
		for i, code := range codes {
			if int(firsts[code]) != i-i%length {
				t.Fatalf("runs of %d rows: row %d has the value of row %d", length, i, firsts[code])
			}
		}
	}
}
