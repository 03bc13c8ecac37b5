package expr

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

func TestMemosEqualCopiedRows(t *testing.T) {
	r, c := rand.New(rand.NewSource(1)), timeless()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	c.Mem = mem
	dictionaries := []arrow.Record{repeatingBatch(r, 20), repeatingBatch(r, 150), repeatingBatch(r, 900)}
	for range scaletest.Count(t, 600) {
		m := exprMaker{t, r, [][]int{{0}, {2}, {0, 1}}[r.Intn(3)], map[string][]Expr{}}
		plain := []Expr{m.make("bool", 3), m.make("text", 3), m.make("text", 2), m.make("int", 2)}
		fast := slices.Clone(plain)
		Prepare(fast)
		c.Budget = []*budget.Budget{nil, budget.New(0), budget.New(0), budget.New(memoPart * 2000)}[r.Intn(4)]
		dictionary := dictionaries[0]
		for range 6 {
			if r.Intn(3) == 0 {
				dictionary = dictionaries[r.Intn(len(dictionaries))]
			}
			rows, reached := make([]int32, 200), 1+r.Int31n(int32(dictionary.NumRows()))
			for i := range rows {
				rows[i] = r.Int31n(reached)
			}
			selected := vec.Select(mem, dictionary, rows)
			compareEvaluations(t, c, fast, plain, selected, vec.TakeRecord(memory.DefaultAllocator, dictionary, rows))
			selected.Release()
		}
	}
}

// compareEvaluations checks the prepared expressions on a selection against the plain ones on a copy of its rows. The
// first expression is a condition.
func compareEvaluations(t *testing.T, c *funcs.Ctx, fast, plain []Expr, selected, copied arrow.Record) {
	t.Helper()
	passed, err := EvalBool(c, fast[0], selected)
	wantPassed, plainErr := EvalBool(timeless(), plain[0], copied)
	if err != nil || plainErr != nil || !slices.Equal(passed, wantPassed) {
		t.Fatalf("%s: rows %v, %v; want %v, %v", Print(plain[0]), passed, err, wantPassed, plainErr)
	}
	var common Common
	defer common.Done()
	for i, e := range fast {
		values, places, err := common.EvalSelected(c, e, selected)
		want, plainErr := EvalArray(timeless(), plain[i], copied)
		if err != nil || plainErr != nil {
			t.Fatalf("%s: %v, %v", Print(plain[i]), err, plainErr)
		}
		got := values
		if places != nil {
			got = vec.Take(memory.DefaultAllocator, values, places)
		}
		if !array.Equal(got, want) {
			t.Fatalf("%s: %v, want %v", Print(plain[i]), got, want)
		}
		values.Release()
	}
}

// Each case evaluates a function for two batches that select the first entries of a dictionary of 1,000.
func TestEntriesAreComputedOnce(t *testing.T) {
	names := array.NewStringBuilder(memory.DefaultAllocator)
	for i := range 1000 {
		names.Append(fmt.Sprint("entry ", i, "."))
	}
	schema := arrow.NewSchema([]arrow.Field{{Type: datatype.String}}, nil)
	dictionary := array.NewRecord(schema, []arrow.Array{names.NewArray()}, 1000)
	for _, c := range []struct {
		name               string
		reached, thenMore  int
		failsOn, warnsOf   string
		limit              int64
		computed           []int
		warnings, failures int
	}{
		{name: "few entries", reached: 100, computed: []int{100}},
		{name: "most entries", reached: 600, computed: []int{1000}},
		{name: "a few more", reached: 100, thenMore: 10, computed: []int{100, 10}},
		{name: "many more", reached: 100, thenMore: 500, computed: []int{100, 900}},
		{name: "no room", reached: 100, limit: 10000, computed: []int{100, 100}},
		{name: "an error in no row", reached: 600, failsOn: "entry 700.", computed: []int{1000, 600}},
		{name: "a warning in no row", reached: 600, warnsOf: "entry 700.", computed: []int{1000, 600}},
		{name: "an error", reached: 100, failsOn: "entry 7.", computed: []int{100, 100}, failures: 2},
		{name: "a warning", reached: 100, warnsOf: "entry 7.", computed: []int{100, 100}, warnings: 2},
	} {
		var computed []int
		call := *must(t)(NewCall("upper", []Expr{&Column{T: datatype.String}}, diag.Span{})).(*Call)
		kernel := call.Kernel
		call.Kernel = func(ctx *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
			computed = append(computed, n)
			all := strings.Join(texts(args[0].Array), "")
			if c.failsOn != "" && strings.Contains(all, c.failsOn) {
				return nil, diag.Errorf(diag.BadValue, "bad")
			}
			if c.warnsOf != "" && strings.Contains(all, c.warnsOf) {
				ctx.Warn(warning.Overflow.New("odd"))
			}
			return kernel(ctx, args, n)
		}
		e, ctx, warnings, failures := prepared(&call), timeless(), 0, 0
		ctx.Budget, ctx.Warn = budget.New(c.limit), func(warning.Warning) { warnings++ }
		for _, reached := range []int{c.reached, c.reached + c.thenMore} {
			rows := make([]int32, 2000)
			for i := range rows {
				rows[i] = int32(i % reached)
			}
			if _, err := EvalArray(ctx, e, vec.Select(ctx.Mem, dictionary, rows)); err != nil {
				failures++
			}
		}
		if !slices.Equal(computed, c.computed) || warnings != c.warnings || failures != c.failures {
			t.Errorf("%s: computed %v with %d warnings and %d errors, want %v, %d and %d",
				c.name, computed, warnings, failures, c.computed, c.warnings, c.failures)
		}
		if isKept := c.limit+int64(c.warnings+c.failures) == 0; isKept != (ctx.Budget.Used() > 0) {
			t.Errorf("%s: %d bytes are charged", c.name, ctx.Budget.Used())
		}
	}
}
