package op

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TestShiftedFields adds a random field to random layouts. One that resembles its neighbours cannot be noticed.
func TestShiftedFields(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	oneOf := func(values ...string) func() string {
		return func() string { return values[r.IntN(len(values))] }
	}
	number := func(format string, limit int) func() string {
		return func() string { return fmt.Sprintf(format, r.IntN(limit)) }
	}
	kinds := []func() string{
		oneOf("200", "200", "404", "500"), oneOf("80", "443"), oneOf("GET", "POST"), oneOf("ann", "bob", "-"),
		oneOf("0", "1"), number("%d", 20), number("%d", 200), number("%d", 20000), number("0.%03d", 1000),
		number("10.0.0.%d", 256), number("/items/%d", 1000), number("2024-03-17 10:00:%02d", 60), number("%x", 1<<30),
	}
	file := func(layout []int, columns int) *winnowpb.Header {
		h := &winnowpb.Header{Separator: ',', Fields: int32(len(layout)), Columns: int32(columns)}
		for range 8 {
			var row []string
			for _, kind := range layout {
				row = append(row, kinds[kind]())
			}
			h.Rows = fmt.Appendln(h.Rows, strings.Join(row, ","))
		}
		return h
	}
	const cases = 1000
	falseAlarms, noticed := 0, 0
	for range cases {
		layout := make([]int, 2+r.IntN(8))
		for i := range layout {
			layout[i] = r.IntN(len(kinds))
		}
		warnsOfFieldAt := func(at int) bool {
			wider := slices.Insert(slices.Clone(layout), at, r.IntN(len(kinds)))
			_, found := shiftWarning(file(wider, len(layout)), file(layout, len(layout)))
			return found
		}
		if warnsOfFieldAt(len(layout)) {
			falseAlarms++
		}
		if warnsOfFieldAt(r.IntN(len(layout))) {
			noticed++
		}
	}
	t.Logf("of %d fields, %d inserted and %d appended ones cause a warning", cases, noticed, falseAlarms)
	if falseAlarms > 0 || noticed < cases*9/10 {
		t.Fail()
	}
}
