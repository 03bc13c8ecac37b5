package coord

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
)

// InsertRows runs a single-row INSERT or CREATE TABLE AS for a batch of parameter rows, as one statement, so that all rows are written together.
//
// params is an SQL array literal with one struct per row, whose fields are the values of the ? marks. If parsed is any other kind of statement, it is not
// run and ok is false.
func (n *Conn) InsertRows(
	ctx context.Context, text string, parsed ast.Statement, params *expr.Literal,
) (res *Result, ok bool, err error) {
	fields := len(params.Type().(*arrow.ListType).Elem().(*arrow.StructType).Fields())
	var many ast.Statement
	switch st := parsed.(type) {
	case *ast.Insert:
		if q := forRows(st.Query, fields); q != nil && len(st.With) == 0 {
			all := *st
			all.Query, many = q, &all
		}
	case *ast.CreateTable:
		if q := forRows(st.As, fields); q != nil {
			all := *st
			all.As, many = q, &all
		}
	}
	if many == nil {
		return nil, false, nil
	}
	res, err = n.Run(ctx, text, many, params)
	return res, true, err
}

// forRows rewrites the single-row query q for batch execution. The new query takes an array as its first parameter, and returns one row for each
// element. forRows returns nil if q is nil or is not a simple single-row query.
func forRows(q *ast.Query, params int) *ast.Query {
	if q == nil || len(q.With) > 0 || len(q.OrderBy)+len(q.SortBy)+len(q.DistributeBy)+len(q.ClusterBy) > 0 || q.Limit != nil || q.Offset != nil {
		return nil
	}
	sel := &ast.Select{}
	switch body := q.Body.(type) {
	case *ast.Values:
		if len(body.Rows) != 1 {
			return nil
		}
		sel.Pos = body.Pos
		for _, e := range body.Rows[0] {
			sel.Items = append(sel.Items, ast.SelectItem{Pos: ast.Pos(e.Span()), Expr: e})
		}
	case *ast.Select:
		if body.From != nil || body.Where != nil || body.GroupBy != nil || body.Having != nil || body.Distinct || body.Transform != nil ||
			body.Qualify != nil || len(body.Windows) > 0 {
			return nil
		}
		sel.Pos, sel.Items = body.Pos, append([]ast.SelectItem{}, body.Items...)
	default:
		return nil
	}
	names := make([]ast.Ident, params)
	for i := range names {
		names[i] = ast.Ident{Pos: sel.Pos, Name: fmt.Sprintf("parameter %d", i+1)}
	}
	for i := range sel.Items {
		sel.Items[i].Expr = ast.RewriteExpr(sel.Items[i].Expr, func(e ast.Expr) ast.Expr {
			if p, ok := e.(*ast.Param); ok && p.Index < params {
				return &ast.Name{Pos: p.Pos, Parts: names[p.Index : p.Index+1]}
			}
			return e
		})
	}
	out := &ast.Query{Pos: q.Pos, Body: sel}
	if ast.CountParams(&ast.Insert{Query: out}) > 0 { // a subquery cannot use the rows
		return nil
	}
	inline := ast.QName{Pos: sel.Pos, Parts: []ast.Ident{{Pos: sel.Pos, Name: "inline"}}}
	sel.From = &ast.FuncTable{
		Pos: sel.Pos, Alias: ast.Ident{Pos: sel.Pos, Name: "parameters"}, Columns: names,
		Call: &ast.Call{Pos: sel.Pos, Name: inline, Args: []ast.Expr{&ast.Param{Pos: sel.Pos}}},
	}
	return out
}
