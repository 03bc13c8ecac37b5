package expr

import (
	"errors"
	"math/rand"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

func TestSelectedRowsEqualCopiedRows(t *testing.T) {
	r, c := rand.New(rand.NewSource(1)), timeless()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	c.Mem = mem
	sources := []arrow.Record{repeatingBatch(r, 20), repeatingBatch(r, 20), repeatingBatch(r, 150)}
	for range 200 {
		m := exprMaker{t, r, [][]int{{0}, {2}, {0, 1}}[r.Intn(3)], map[string][]Expr{}}
		plain := m.make([]string{"bool", "int"}[r.Intn(2)], 1+r.Intn(3))
		fast := must(t)(FromProto(ToProto(plain)))
		for range 4 {
			source, rows := sources[r.Intn(len(sources))], make([]int32, 200)
			for i := range rows {
				rows[i] = r.Int31n(int32(source.NumRows()))
			}
			selected := vec.Select(mem, source, rows)
			got, err := EvalArray(c, fast, selected)
			want, plainErr := EvalArray(timeless(), plain, vec.TakeRecord(memory.DefaultAllocator, source, rows))
			if err != nil || plainErr != nil || !array.Equal(got, want) {
				t.Fatalf("%s: %v, %v; want %v, %v", Print(plain), got, err, want, plainErr)
			}
			got.Release()
			selected.Release()
		}
	}
}

// A cheap function is computed once for a dictionary, but an entry that no row has must neither fail nor warn.
func TestUnusedEntriesOfDictionaries(t *testing.T) {
	const entries = 30
	source := repeatingBatch(rand.New(rand.NewSource(1)), entries)
	for outcome, want := range map[string][]int{"none": {entries}, "error": {entries, 1, 1}, "warning": {entries, 1, 1}} {
		var seen []int
		length := *must(t)(NewCall("length", []Expr{&Column{Index: 2, T: datatype.String}}, diag.Span{})).(*Call)
		kernel := length.Kernel
		length.Kernel = func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
			if seen = append(seen, n); n == entries && outcome == "error" {
				return nil, errors.New("unused")
			}
			if n == entries && outcome == "warning" {
				c.Warn(warning.Overflow.New("unused"))
			}
			return kernel(c, args, n)
		}
		e, c := prepared(&length), timeless()
		c.Warn = func(w warning.Warning) { t.Error(w) }
		for range 2 {
			if _, err := EvalArray(c, e, vec.Select(c.Mem, source, make([]int32, 100))); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(seen, want) {
			t.Errorf("%s: computed for %v rows, want %v", outcome, seen, want)
		}
	}
}
