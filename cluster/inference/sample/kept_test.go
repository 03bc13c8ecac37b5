package sample

import (
	"fmt"
	"slices"
	"testing"

	"github.com/winnowdb/winnow/proto/diag"
)

func TestKeptCorrectionsAreBounded(t *testing.T) {
	for _, c := range []struct{ keys, bytes, kept, withRecords int }{
		{1, 10, keptCorrections, keptCorrections},
		{1, keptRecordBytes / 4, keptCorrections, 4},
		{keptChanges + 1, keptRecordBytes + 1, 1, 0},
	} {
		one := correction{Changes: map[string]change{}, Misfit: &diag.Misfit{Records: make([]byte, c.bytes)}}
		for key := range c.keys {
			one.Changes[fmt.Sprint(key)] = change{After: 1}
		}
		kept := withinLimits(slices.Repeat([]correction{one}, 1000))
		withRecords := slices.DeleteFunc(kept, func(c correction) bool { return c.Misfit == nil })
		if len(kept) != c.kept || len(withRecords) != c.withRecords {
			t.Errorf("%+v: %d are kept, %d with records", c, len(kept), len(withRecords))
		}
	}
}
