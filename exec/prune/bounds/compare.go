package bounds

import (
	"slices"
	"sort"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// ordered reports whether the SQL comparison operators order values of types a and b in the same way as vec.Compare.
func ordered(a, b arrow.DataType) bool {
	return datatype.Equal(a, b) && !datatype.IsNested(a) && !isTZ(a)
}

// below reports whether, in zone i, every value of a is less than every value of b. If orEqual is set, it tests for less than or equal.
func below(a, b *summary, i int, orEqual bool) bool {
	if !has(a.largest, i) || !has(b.least, i) {
		return false
	}
	order := vec.Compare(a.largest.Array, a.largest.At(i), b.least.Array, b.least.At(i))
	return order < 0 || orEqual && order == 0
}

// compare returns the possible truth values of the comparison x op y in each zone.
func (t *tester) compare(op string, x, y expr.Expr) []outcome {
	if !ordered(x.Type(), y.Type()) || hidesErrors(x, y) || hidesErrors(y, x) {
		return t.unknown()
	}
	if op == ">" || op == "<=" || op != "<" && op != ">=" && isConstant(x) {
		x, y = y, x
	}
	a, b := t.summarize(x), t.summarize(y)
	if a.promised && isNoTime(y) || b.promised && isNoTime(x) {
		return t.unknown()
	}
	values := func(i int) outcome { // of a < b
		return when(!below(&b, &a, i, true), isTrue) | when(!below(&a, &b, i, false), isFalse)
	}
	if op == "=" || op == "<>" || op == "<=>" {
		mayHave := func(int) bool { return true }
		if b.exact && b.least.Const && has(b.least, 0) {
			mayHave = t.lookup(x, b.least.Array, soughtValues(y))
		}
		values = func(i int) outcome {
			apart := below(&a, &b, i, false) || below(&b, &a, i, false) || !mayHave(i)
			return when(!apart, isTrue) | when(!below(&a, &b, i, true) || !below(&b, &a, i, true), isFalse)
		}
	}
	return t.each(func(i int) outcome {
		an, bn := a.null(i), b.null(i)
		var o outcome
		if an != All && bn != All {
			o = values(i)
		}
		switch op {
		case "<=>":
			return o | when(an != None && bn != None, isTrue) | when(an != None && bn != All || an != All && bn != None, isFalse)
		case "<>", "<=", ">=":
			o = o.not()
		}
		return o | when(an != None || bn != None, isNull)
	})
}

// withNaN returns out, the truth values of e if NaN is the largest number. If e compares by IEEE 754, it adds the value
// for NaN in the zones that may have one.
func (t *tester) withNaN(e *expr.Call, out []outcome) []outcome {
	if !e.IsIEEE() {
		return out
	}
	ofNaN := isFalse
	switch e.Operator() {
	case "<>":
		ofNaN = isTrue
	case "in":
		ofNaN |= isNull
	}
	for _, x := range e.Args {
		largest := t.summarize(x).largest
		for i := range out {
			out[i] |= when(!has(largest, i) || vec.IsNaN(largest.Array, largest.At(i)), ofNaN)
		}
	}
	return out
}

// hidesErrors reports whether a comparison has a computed expression (value) on one side and the NULL literal (other) on the other. Such a comparison is
// never true, but skipping its rows could hide an error in the computed expression.
func hidesErrors(value, other expr.Expr) bool {
	literal, ok := other.(*expr.Literal)
	_, isColumn := value.(*expr.Column)
	return ok && !isColumn && vec.IsNull(literal.Value, 0)
}

// isNoTime reports whether e is a string literal that cannot be a time, such as '-'. A query that compares a column with such a string is looking for
// the rows that violate Column.ISOTime.
func isNoTime(e expr.Expr) bool {
	s, ok := textOf(e)
	rest := strings.TrimLeft(s, "0123456789")
	year := len(s) - len(rest)
	return ok && (year != len("2006") || rest != "" && rest[0] != '-' && rest[0] != '%')
}

// lookup returns a function that tests a zone for possible matches. A match is a value of x that equals one of the given values and contains all of the
// given words. The function returns false only if Column.Has or Column.HasWords rules out a match. values may be nil.
func (t *tester) lookup(x expr.Expr, values arrow.Array, sought []words.Sought) func(zone int) bool {
	var c *Column
	col := plainColumn(x)
	if col != nil {
		c = t.column(col)
	}
	if c == nil || c.Value != nil {
		return func(int) bool { return true }
	}
	if values != nil && c.Has != nil {
		values = t.narrowed(values, col.T)
	}
	return func(zone int) bool {
		if values != nil && c.Has != nil && !c.Has(zone, values) {
			return false
		}
		return len(sought) == 0 || c.HasWords == nil || c.HasWords(zone, sought)
	}
}

// looksUp reports whether x is a column with Column.Has.
func (t *tester) looksUp(x expr.Expr) bool {
	col := plainColumn(x)
	if col == nil {
		return false
	}
	c := t.column(col)
	return c != nil && c.Has != nil
}

// covers reports whether the only value of v is within the bounds of zone i.
func (s *summary) covers(v arrow.Array, i int) bool {
	value := summary{least: funcs.Vec{Array: v, Const: true}, largest: funcs.Vec{Array: v, Const: true}}
	return !below(&value, s, i, false) && !below(s, &value, i, false)
}

// narrowed casts values to a column's type, and returns nil if the cast fails. A value that is out of range becomes a different value, which is harmless
// because no row can equal the original.
func (t *tester) narrowed(values arrow.Array, to arrow.DataType) arrow.Array {
	cast, err := expr.NewCast(&expr.Column{T: values.DataType()}, to, diag.Span{})
	if err != nil {
		return nil
	}
	v, err := t.eval(cast, []arrow.Array{values}, values.Len())
	if err != nil {
		return nil
	}
	return v.Array
}

// in returns the possible truth values of x IN (list) in each zone.
func (t *tester) in(x expr.Expr, list []expr.Expr) []outcome {
	s := t.summarize(x)
	found := make([]arrow.Array, 0, len(list))
	otherwise := isFalse
	for _, e := range list {
		v, ok := t.evaluate(e)
		switch {
		case !ok || !v.Const || !ordered(x.Type(), e.Type()) || s.promised && isNoTime(e) || hidesErrors(x, e):
			return t.unknown()
		case has(v, 0):
			found = append(found, v.Array)
		default:
			otherwise = isNull
		}
	}
	if len(found) == 0 {
		return t.each(func(int) outcome { return isNull })
	}
	if t.zones == 1 && !t.looksUp(x) { // one value decides, which saves sorting a long list
		at := max(0, slices.IndexFunc(found, func(v arrow.Array) bool { return s.covers(v, 0) }))
		found = found[at : at+1]
	}
	slices.SortFunc(found, func(a, b arrow.Array) int { return vec.Compare(a, 0, b, 0) })
	values := t.keep(vec.Concat(t.c.Mem, found))
	mayHave := t.lookup(x, values, soughtValues(list...))
	order := func(k int, bound funcs.Vec, i int) int { return vec.Compare(values, k, bound.Array, bound.At(i)) }
	return t.each(func(i int) outcome {
		first := 0 // the least value that is not below the zone
		if has(s.least, i) {
			first = sort.Search(len(found), func(k int) bool { return order(k, s.least, i) >= 0 })
		}
		inside := first < len(found) && (!has(s.largest, i) || order(first, s.largest, i) <= 0)
		always := inside && below(&s, &s, i, true)
		return (when(inside && s.null(i) != All && mayHave(i), isTrue) | when(!always, otherwise)).strict(s.null(i))
	})
}
