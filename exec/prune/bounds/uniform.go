package bounds

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Uniform reports for each zone whether each of the expressions is known to have one value in all its rows. Then any
// row within the bounds shows that value, and any error or warning. The other arguments are those of Test.
func Uniform(c *funcs.Ctx, all []expr.Expr, zones int, column func(*expr.Column) *Column) []bool {
	if zones == 0 || slices.ContainsFunc(all, expr.IsVolatile) {
		return make([]bool, zones)
	}
	t := newTester(c, zones, column)
	defer t.release()
	return t.allUniform(all)
}

func (t *tester) allUniform(all []expr.Expr) []bool {
	out := slices.Repeat([]bool{true}, t.zones)
	for _, e := range all {
		for i, isUniform := range t.uniform(e) {
			out[i] = out[i] && isUniform
		}
	}
	return out
}

// uniform does not let one branch of an OR or a CASE decide, since another may warn of some rows.
func (t *tester) uniform(e expr.Expr) []bool {
	if _, isColumn := e.(*expr.Column); isColumn {
		return t.hasEqualBounds(e)
	}
	out := t.allUniform(expr.Children(e))
	call, isCall := e.(*expr.Call)
	switch {
	case !isCall || !slices.Contains(out, false):
	case call.T.ID() == arrow.BOOL:
		for i, o := range t.inAllAlternatives(call) {
			out[i] = out[i] || o == isTrue || o == isFalse
		}
	default:
		for i, areEqual := range t.hasEqualBounds(call) {
			out[i] = out[i] || areEqual
		}
	}
	return out
}

// hasEqualBounds reports for each zone whether the bounds of e, in all alternatives, leave it only one value.
func (t *tester) hasEqualBounds(e expr.Expr) []bool {
	out := slices.Repeat([]bool{true}, t.zones)
	var first funcs.Vec
	for choices, depth := 0, 0; choices < 1<<depth; choices++ {
		t.choices, t.asked = choices, 0
		s := t.summarize(e)
		if choices == 0 {
			first = s.least
		}
		hasEqualVariants := s.anyZone || datatype.IsFloating(e.Type()) // such as 0.0 and -0.0
		for i := range out {
			isOne := s.null(i) == None && areEqual(first, s.least, i) && areEqual(first, s.largest, i)
			out[i] = out[i] && (s.exact || (isOne && !hasEqualVariants))
		}
		depth = max(depth, t.asked)
	}
	return out
}

func areEqual(a, b funcs.Vec, i int) bool {
	return has(a, i) && has(b, i) && vec.Compare(a.Array, a.At(i), b.Array, b.At(i)) == 0
}
