package join

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file turns the funcs.Implication of a condition into the parts of a lookup.

// implicationOf returns the call that e is, within any TRY, and its implication. The latter is nil if there is none.
func implicationOf(e expr.Expr) (*expr.Call, funcs.Implication) {
	call, ok := e.(*expr.Call)
	switch {
	case ok && call.Guarded() != nil:
		return implicationOf(call.Guarded())
	case ok && call.Traits().Implies != nil:
		return call, call.Traits().Implies(call)
	}
	return call, nil
}

// derived returns a call of a kernel that only lookups use, or its first argument if k is nil. Different kernels need
// different names, by which expr.Equal tells them apart.
func derived(name string, k funcs.Kernel, t arrow.DataType, args ...expr.Expr) expr.Expr {
	if k == nil {
		return args[0]
	}
	return &expr.Call{Name: "lookup " + name, Args: args, T: t, Kernel: k}
}

// addImplied adds to l what the functions in a condition over both sides imply.
func (a analyzer) addImplied(l *lookup, cond *expr.Call) {
	if isNullAsFalse := cond.Name == "coalesce" && len(cond.Args) == 2 && expr.IsFalse(cond.Args[1]); isNullAsFalse {
		if inner, ok := cond.Args[0].(*expr.Call); ok {
			cond = inner
		}
	}
	l.differences = slices.Concat(l.differences, a.differenceBounds(cond))
	call, implication := implicationOf(nonZeroPart(cond))
	switch i := implication.(type) {
	case funcs.Substring:
		text := derived("text", i.OfText, datatype.String, call.Args[i.Text])
		part := derived("part", i.OfPart, datatype.String, call.Args[i.Part:]...)
		areTexts := datatype.IsText(call.Args[i.Text].Type()) && datatype.IsText(call.Args[i.Part].Type())
		if l.substring == nil && areTexts && a.side(text) == leftSide && a.side(part) == rightSide {
			l.substring = &substring{text, a.overRight(part)}
		}
	case funcs.Element:
		list := derived("split", i.Split, datatype.Array(datatype.String), call.Args[i.List])
		a.addElement(l, list, call.Args[i.Value])
	case funcs.Range:
		least := derived("least", i.Least, funcs.RangeType(), call.Args[i.Limits])
		greatest := derived("greatest", i.Greatest, funcs.RangeType(), call.Args[i.Limits])
		value := derived("position", i.Position, funcs.RangeType(), guardedLike(cond, call.Args[i.Value]))
		if a.opposite(value, least) {
			l.within = []bound{a.atMost(least, value), a.atMost(value, greatest)}
		}
	}
}

// guardedLike returns TRY(e) if cond is a TRY, so that a malformed value has no candidates. Otherwise it returns e.
func guardedLike(cond *expr.Call, e expr.Expr) expr.Expr {
	if cond.Guarded() != nil {
		body := func([]*expr.Column) (expr.Expr, error) { return shifted(e, 0), nil }
		if guarded, err := expr.NewLambdaCall(cond.Name, nil, []expr.LambdaSource{{Body: body}}, cond.At); err == nil {
			return guarded
		}
	}
	return e
}

// opposite reports whether one of x and y reads only the left input, and the other only the right one.
func (a analyzer) opposite(x, y expr.Expr) bool {
	return min(a.side(x), a.side(y)) == leftSide && max(a.side(x), a.side(y)) == rightSide
}

// atMost returns the bound x <= y for values of opposite sides.
func (a analyzer) atMost(x, y expr.Expr) bound {
	if a.side(x) == leftSide {
		return bound{left: x, right: a.overRight(y), lower: true}
	}
	return bound{left: y, right: a.overRight(x)}
}

// nonZeroPart returns a value that is neither false nor 0 if cond is true: f for f > 0 or f = 1, and otherwise cond.
func nonZeroPart(cond *expr.Call) expr.Expr {
	if cond.Name == "istrue" {
		return cond.Args[0]
	}
	if len(cond.Args) != 2 {
		return cond
	}
	name, f, constant := cond.Name, cond.Args[0], cond.Args[1]
	if _, isFirst := f.(*expr.Literal); isFirst {
		name, f, constant = cmp.Or(mirrored[name], name), constant, f
	}
	n, isInt := expr.IntOf(constant)
	excludesZero := map[string]bool{"=": n != 0, "<>": n == 0, ">": n >= 0, ">=": n > 0}[name]
	if (isInt && excludesZero) || (name == "=" && expr.IsTrue(constant)) {
		return f
	}
	return cond
}
