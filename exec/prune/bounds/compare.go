package bounds

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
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
		if b.exact && b.least.Const && has(b.least, 0) && t.looksUp(x) {
			mayHave = t.lookup(x, t.narrowed(b.least.Array, plainColumn(x).T))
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

// lookup returns a function that is false only for the zones in which Column.Has rules out that x equals one of the
// values. Those are a result of narrowed.
func (t *tester) lookup(x expr.Expr, values arrow.Array) func(zone int) bool {
	if values == nil || !t.looksUp(x) {
		return func(int) bool { return true }
	}
	c := t.column(plainColumn(x))
	return func(zone int) bool { return c.Has(zone, values) }
}

// looksUp reports whether x is a column with Column.Has.
func (t *tester) looksUp(x expr.Expr) bool {
	col := plainColumn(x)
	if col == nil {
		return false
	}
	c := t.column(col)
	return c != nil && c.Value == nil && c.Has != nil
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
