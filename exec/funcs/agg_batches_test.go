package funcs

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TestAggregatesOfLongBatches compares the shortcuts for long batches with the same rows as constants, one at a time.
func TestAggregatesOfLongBatches(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	text := func() string { return "prefixes"[:r.IntN(9)] + "\x00\x00aé"[:r.IntN(4)] + "é"[:2*r.IntN(2)] }
	number := func(least, n int64) func() string { return func() string { return fmt.Sprint(least + r.Int64N(n)) } }
	wide := func() string { return fmt.Sprint(r.IntN(99)-50, "0000000000000000000") }
	decimal := datatype.Decimal(25, 0)
	for _, c := range []struct {
		names string
		t     arrow.DataType
		value func() string
	}{
		{"min max", datatype.String, text},
		{"min_by max_by", datatype.Int, number(-5, 10)},
		{"min_by max_by", datatype.BigInt, number(math.MinInt64, 3)},
		{"min max min_by max_by", decimal, number(-5, 10)},
		{"min max min_by max_by", decimal, wide},
	} {
		const rows, groups = 303, 5
		ids, values, positions := make([]uint32, rows), make([]*string, rows), make([]*string, rows)
		for i := range rows {
			ids[i], values[i], positions[i] = r.Uint32N(groups-1), new(c.value()), new(fmt.Sprint(i))
		}
		for name := range strings.FieldsSeq(c.names) {
			args, cols := []Arg{{Type: c.t}}, []Vec{{Array: textvalue.Values(c.t, values)}}
			if strings.HasSuffix(name, "_by") {
				args, cols = []Arg{{Type: datatype.Int}, args[0]}, []Vec{{Array: textvalue.Values(datatype.Int, positions)}, cols[0]}
			}
			bound, err := FindAggregate(name).Bind(args)
			if err != nil {
				t.Fatal(err)
			}
			inSteps := func(step int) arrow.Array {
				state := bound.New(&Ctx{Mem: heap})
				state.Grow(groups)
				for from := 0; from < rows; from += step {
					var some []Vec
					for _, col := range cols {
						some = append(some, Vec{Array: array.NewSlice(col.Array, int64(from), int64(from+step)), Const: step == 1})
					}
					if err := state.Update(ids[from:from+step], some); err != nil {
						t.Fatal(err)
					}
				}
				result, err := bound.Result(state, heap)
				if err != nil {
					t.Fatal(err)
				}
				return result
			}
			for _, step := range []int{rows, rows / 3} {
				if got, want := inSteps(step), inSteps(1); !array.Equal(got, want) {
					t.Errorf("%s of %s: got %v, want %v", name, c.t, got, want)
				}
			}
		}
	}
}
