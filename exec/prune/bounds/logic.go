package bounds

import (
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
)

// outcome is the set of truth values (true, false, NULL) that a condition may have for the rows of a zone.
type outcome uint8

const (
	isTrue outcome = 1 << iota
	isFalse
	isNull
	unknown = isTrue | isFalse | isNull
)

// when returns o if ok is true, and the empty set otherwise.
func when(ok bool, o outcome) outcome {
	if ok {
		return o
	}
	return 0
}

// mapped returns the set that results from replacing true, false and NULL in o with ofTrue, ofFalse and ofNull.
func (o outcome) mapped(ofTrue, ofFalse, ofNull outcome) outcome {
	return when(o&isTrue != 0, ofTrue) | when(o&isFalse != 0, ofFalse) | when(o&isNull != 0, ofNull)
}

func (o outcome) not() outcome { return o.mapped(isFalse, isTrue, isNull) }

func (o outcome) and(p outcome) outcome {
	return o.mapped(p, isFalse, p.mapped(isNull, isFalse, isNull))
}

func (o outcome) or(p outcome) outcome { return o.not().and(p.not()).not() }

// strict returns the possible truth values of a predicate that yields NULL for a NULL input. The receiver holds the truth values for non-NULL inputs,
// and nulls states whether all, some or none of the inputs are NULL.
func (o outcome) strict(nulls Verdict) outcome {
	return when(nulls != All, o) | when(nulls != None, isNull)
}

// each returns the result of f for each zone.
func (t *tester) each(f func(i int) outcome) []outcome {
	out := make([]outcome, t.zones)
	for i := range out {
		out[i] = f(i)
	}
	return out
}

func (t *tester) unknown() []outcome { return t.each(func(int) outcome { return unknown }) }

// outcomes returns the values that the condition e may have in each zone.
func (t *tester) outcomes(e expr.Expr) []outcome {
	if v, ok := t.evaluate(e); ok {
		return t.truth(summary{least: v, largest: v, exact: true})
	}
	switch e := e.(type) {
	case *expr.Column:
		return t.truth(t.summarize(e))
	case *expr.Case:
		return t.branches(e)
	case *expr.Call:
		return t.call(e)
	}
	return t.unknown()
}

func (t *tester) call(e *expr.Call) []outcome {
	switch nameOf(e) {
	case "and":
		return t.connect(e.Args, outcome.and)
	case "or":
		return t.connect(e.Args, outcome.or)
	case "not":
		return t.mapped(e.Args[0], isFalse, isTrue, isNull)
	case "istrue":
		return t.mapped(e.Args[0], isTrue, isFalse, isFalse)
	case "isnottrue":
		return t.mapped(e.Args[0], isFalse, isTrue, isTrue)
	case "isfalse":
		return t.mapped(e.Args[0], isFalse, isTrue, isFalse)
	case "isnotfalse":
		return t.mapped(e.Args[0], isTrue, isFalse, isTrue)
	}
	return t.withWords(e, t.inAllAlternatives(e))
}

// alternative divides the rows into two kinds that one pair of bounds would describe badly or wrongly. It reports which
// kind the caller is to summarize now. ok is false if the rows are divided too often already.
func (t *tester) alternative() (second, ok bool) {
	const most = 4
	if t.asked == most {
		return false, false
	}
	second = t.choices>>t.asked&1 == 1
	t.asked++
	return second, true
}

// inAllAlternatives returns the values that a predicate may have for any combination of alternatives.
func (t *tester) inAllAlternatives(e *expr.Call) []outcome {
	out := make([]outcome, t.zones)
	for choices, depth := 0, 0; choices < 1<<depth; choices++ {
		t.choices, t.asked = choices, 0
		for i, o := range t.withNaN(e, t.predicate(e)) {
			out[i] |= o
		}
		depth = max(depth, t.asked)
	}
	return out
}

func (t *tester) predicate(e *expr.Call) []outcome {
	switch name := nameOf(e); name {
	case "isnull":
		return t.watchedNullTest(e, isTrue)
	case "isnotnull":
		return t.watchedNullTest(e, isFalse)
	case "=", "<=>", "<>", "<", "<=", ">", ">=":
		return t.compare(name, e.Args[0], e.Args[1])
	case "in":
		return t.in(e)
	case "like", "starts_with", "search", "contains":
		return t.match(e)
	}
	return t.unknown()
}

// watchedNullTest leaves the zones with empty strings to a test that gives advice about them.
func (t *tester) watchedNullTest(test *expr.Call, ofNull outcome) []outcome {
	out := t.nullTest(test.Args[0], ofNull)
	if !test.IsWatched() {
		return out
	}
	least := t.summarize(test.Args[0]).least
	for i := range out {
		out[i] |= when(has(least, i) && least.ValueStr(least.At(i)) == "", isTrue|isFalse)
	}
	return out
}

func (t *tester) connect(args []expr.Expr, op func(a, b outcome) outcome) []outcome {
	out := t.outcomes(args[0])
	for _, a := range args[1:] {
		for i, o := range t.outcomes(a) {
			out[i] = op(out[i], o)
		}
	}
	return out
}

func (t *tester) mapped(e expr.Expr, ofTrue, ofFalse, ofNull outcome) []outcome {
	out := t.outcomes(e)
	for i, o := range out {
		out[i] = o.mapped(ofTrue, ofFalse, ofNull)
	}
	return out
}

// nullTest returns, for each zone, the possible truth values of a test such as IS NULL. The test yields ofNull where e is NULL, and the opposite
// elsewhere.
func (t *tester) nullTest(e expr.Expr, ofNull outcome) []outcome {
	s := t.summarize(e)
	return t.each(func(i int) outcome { return when(s.null(i) != None, ofNull) | when(s.null(i) != All, ofNull.not()) })
}

// truth returns, for each zone, the possible truth values of the boolean expression that s summarizes.
func (t *tester) truth(s summary) []outcome {
	least, _ := s.least.Array.(*array.Boolean)
	largest, _ := s.largest.Array.(*array.Boolean)
	return t.each(func(i int) outcome {
		allTrue := least != nil && has(s.least, i) && least.Value(s.least.At(i))
		allFalse := largest != nil && has(s.largest, i) && !largest.Value(s.largest.At(i))
		return (when(!allFalse, isTrue) | when(!allTrue, isFalse)).strict(s.null(i))
	})
}

// branches returns the possible truth values of a CASE expression in each zone, considering only the branches that rows can reach.
func (t *tester) branches(e *expr.Case) []outcome {
	out := t.outcomes(e.Else)
	for k := len(e.Whens) - 1; k >= 0; k-- {
		then := t.outcomes(e.Whens[k].Then)
		for i, cond := range t.outcomes(e.Whens[k].Cond) {
			out[i] = cond.mapped(then[i], out[i], out[i])
		}
	}
	return out
}
