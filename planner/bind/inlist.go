package bind

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// inList binds x IN (a, b), where x is a value or a row.
func (p *exprContext) inList(e *ast.InList) (expr.Expr, error) {
	m := build(e.Span())
	var any []expr.Expr
	if t, ok := e.X.(*ast.Tuple); ok {
		x, err := p.exprs(t.Items)
		if err != nil {
			return nil, err
		}
		for _, item := range e.List {
			y, ok := rowItems(item)
			if !ok || len(y) != len(x) {
				return nil, diag.At(item.Span(), diag.Type, "each item of this IN list must have %d values, like the left side", len(x))
			}
			vals, err := p.exprs(y)
			if err != nil {
				return nil, err
			}
			any = append(any, p.b.allEqual(m, x, vals))
		}
	} else {
		args, err := p.exprs(append([]ast.Expr{e.X}, e.List...))
		if err != nil {
			return nil, err
		}
		op := ast.OpEq
		if e.Not {
			op = ast.OpNe
		}
		args = p.b.comparedValues(m, op, args...)
		for i, item := range args[1:] {
			if args[0].Type().ID() == arrow.INT64 && datatype.IsText(item.Type()) {
				args[i+1] = p.textForBigint(item)
			}
		}
		any = p.b.memberships(m, args[0], args[1:])
	}
	in := any[0]
	if len(any) > 1 {
		in = m.Call("or", any...)
	}
	if e.Not {
		in = m.Call("not", in)
	}
	return in, m.Err
}

// textForBigint prepares a string item of an IN list that is compared with a bigint. Constant expressions are folded, so that a long list remains a
// single lookup. A number outside the range of bigint becomes a decimal, because as a double it would compare equal to the largest bigints.
func (p *exprContext) textForBigint(item expr.Expr) expr.Expr {
	item = expr.Fold(item, p.b.env.Session)
	text, constant := item.(*expr.Literal)
	if !constant || expr.IsNull(text) {
		return item
	}
	if d, _ := datatype.ParseDouble([]byte(text.Value.ValueStr(0))); math.Abs(d) >= 1<<63 {
		if number, ok := asDecimal(text); ok && !expr.IsNull(number) {
			return number
		}
	}
	return item
}

// memberships returns conditions whose disjunction is equivalent to x IN (list).
func (b *binder) memberships(m *exprBuilder, x expr.Expr, list []expr.Expr) (any []expr.Expr) {
	if equal := b.equality(x); equal != "=" {
		for _, item := range list {
			any = append(any, m.Call(equal, x, item))
		}
		return any
	}
	for _, group := range splitList(x, list) {
		name := b.own("in")
		if len(group) == 1 && isTextColumnForBigint(x, group[0]) {
			name = "="
		}
		any = append(any, m.Call(name, append([]expr.Expr{x}, group...)...))
	}
	return any
}

// splitList groups the items of an IN list by the type in which each is compared with x. It splits the list only if the common type of all items could
// round numbers. Without the split, one double or very large number in the list would make the other items match nearby values too.
func splitList(x expr.Expr, list []expr.Expr) (groups [][]expr.Expr) {
	if expr.IsVolatile(x) || !rounds(inType(x, list...)) {
		return [][]expr.Expr{list}
	}
	index := map[string]int{} // of a group, by the name of its type
	for _, item := range list {
		name := ""
		if t := inType(x, item); t != nil {
			name = datatype.Name(t)
		}
		i, ok := index[name]
		if alone := isTextColumnForBigint(x, item); alone || !ok {
			i, groups = len(groups), append(groups, nil)
			if !alone {
				index[name] = i
			}
		}
		groups[i] = append(groups[i], item)
	}
	return groups
}

// inType returns the common type in which x IN (list) compares its operands, or nil if there is none.
func inType(x expr.Expr, list ...expr.Expr) arrow.DataType {
	bound, err := funcs.FindScalar("in").Bind(expr.Args(exactParams(append([]expr.Expr{x}, list...))))
	if err != nil || len(bound.Casts) < 2 { // the call itself reports the error
		return nil
	}
	return bound.Casts[1]
}

// rounds reports whether converting numbers to the common type t may lose digits.
func rounds(t arrow.DataType) bool {
	if d, ok := t.(*arrow.Decimal128Type); ok {
		return d.Precision == datatype.MaxPrecision
	}
	return t != nil && datatype.IsFloating(t)
}

// isTextColumnForBigint reports whether x is a bigint and item is a non-constant string. Only the = operator, not IN, compares these types exactly.
func isTextColumnForBigint(x, item expr.Expr) bool {
	_, constant := item.(*expr.Literal)
	return !constant && x.Type().ID() == arrow.INT64 && datatype.IsText(item.Type())
}
