package bind

import (
	"cmp"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// hypothetical rewrites a hypothetical-set aggregate such as rank(v, …) WITHIN GROUP (ORDER BY x, …). This example computes the rank that a row with the
// values v would have in its group. The rewritten expression counts the rows that sort before the hypothetical row. The result is nil for other calls.
func (p *exprContext) hypothetical(e *ast.Call) (ast.Expr, error) {
	name := e.Name.Name()
	if len(e.WithinGroup) == 0 || name != "rank" && name != "dense_rank" && name != "percent_rank" && name != "cume_dist" {
		return nil, nil
	}
	if len(e.Args) != len(e.WithinGroup) {
		return nil, diag.At(e.Span(), diag.Type, "%s takes a value for each of the %d expressions that WITHIN GROUP orders by, not %d", name, len(e.WithinGroup), len(e.Args))
	}
	if e.Distinct || len(e.OrderBy) > 0 || e.Nulls != ast.NullsUnsaid {
		return nil, diag.At(e.Span(), diag.Syntax, "%s cannot have DISTINCT, ORDER BY or IGNORE NULLS", name)
	}
	m := writer{e.Pos}
	var before, same []ast.Expr // conditions for rows before the values, and for rows whose first keys are equal to them
	for i, o := range e.WithinGroup {
		before = append(before, m.all(append(same[:i:i], m.before(o, e.Args[i], p.b.sortKey(nil, o).NullsFirst))))
		same = append(same, m.binary(ast.OpNullEq, o.Expr, e.Args[i]))
	}
	earlier := m.any(before)
	rows := func(where ast.Expr) *ast.Call {
		if where != nil && e.Filter != nil {
			where = m.all([]ast.Expr{e.Filter, where})
		}
		return &ast.Call{Pos: e.Pos, Name: m.name("count"), Star: true, Filter: cmp.Or(where, e.Filter), Over: e.Over}
	}
	fraction := func(some, all ast.Expr) ast.Expr {
		return m.binary(ast.OpDivide, &ast.Cast{Pos: e.Pos, X: some, Type: &ast.Type{Pos: e.Pos, Name: "double"}}, all)
	}
	switch name {
	case "rank":
		return m.binary(ast.OpAdd, rows(earlier), m.number("1")), nil
	case "dense_rank":
		key := m.call("struct")
		for _, o := range e.WithinGroup {
			key.Args = append(key.Args, o.Expr)
		}
		kinds := rows(earlier)
		kinds.Star, kinds.Distinct, kinds.Args = false, true, []ast.Expr{key}
		return m.binary(ast.OpAdd, kinds, m.number("1")), nil
	case "percent_rank": // 0 without rows
		return fraction(rows(earlier), m.call("greatest", rows(nil), m.number("1"))), nil
	default:
		upTo := m.any([]ast.Expr{earlier, m.all(same)})
		return fraction(m.binary(ast.OpAdd, rows(upTo), m.number("1")), m.binary(ast.OpAdd, rows(nil), m.number("1"))), nil
	}
}

// writer builds syntax tree expressions that all carry the same source span.
type writer struct{ ast.Pos }

// before returns the condition that a row sorts before a hypothetical row whose value for o.Expr is v.
func (w writer) before(o ast.OrderItem, v ast.Expr, nullsFirst bool) ast.Expr {
	op, null, other := ast.OpLt, v, o.Expr
	if o.Desc {
		op = ast.OpGt
	}
	if nullsFirst {
		null, other = o.Expr, v
	}
	return w.any([]ast.Expr{
		w.binary(op, o.Expr, v),
		w.all([]ast.Expr{&ast.Is{Pos: w.Pos, X: null, What: ast.IsNull}, &ast.Is{Pos: w.Pos, X: other, What: ast.IsNull, Not: true}}),
	})
}

func (w writer) name(s string) ast.QName {
	return ast.QName{Parts: []ast.Ident{{Pos: w.Pos, Name: s}}}
}

func (w writer) call(name string, args ...ast.Expr) *ast.Call {
	return &ast.Call{Pos: w.Pos, Name: w.name(name), Args: args}
}

func (w writer) binary(op ast.Op, l, r ast.Expr) ast.Expr {
	return &ast.Binary{Pos: w.Pos, Op: op, L: l, R: r}
}

func (w writer) number(digits string) ast.Expr {
	return &ast.Literal{Pos: w.Pos, Kind: ast.LitInt, Text: digits}
}

func (w writer) all(conds []ast.Expr) ast.Expr { return w.logical(ast.OpAnd, conds) }
func (w writer) any(conds []ast.Expr) ast.Expr { return w.logical(ast.OpOr, conds) }

func (w writer) logical(op ast.Op, conds []ast.Expr) ast.Expr {
	if len(conds) == 1 {
		return conds[0]
	}
	return &ast.Logical{Pos: w.Pos, Op: op, Args: conds}
}
