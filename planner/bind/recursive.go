package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// readsItself splits a recursive CTE, which is a UNION whose second operand refers to c. It returns the first operand and the whole UNION. next is nil
// if c is not recursive.
func readsItself(c *cte) (first ast.QueryExpr, next *ast.SetOp) {
	if !c.def.Recursive {
		return nil, nil
	}
	union, ok := c.def.Query.Body.(*ast.SetOp)
	if !ok || union.Op != ast.Union {
		return nil, nil
	}
	reads := false
	ast.Walk(union.Right, func(n ast.Node) bool {
		if t, ok := n.(*ast.Table); ok && len(t.Name.Parts) == 1 && t.Name.Name() == c.def.Name.Name {
			reads = true
		}
		return !reads
	})
	if !reads {
		return nil, nil
	}
	return union.Left, union
}

// stepwise evaluates the recursive CTE c by iteration. Each step reads the rows that the previous step produced. With UNION, as opposed to UNION ALL,
// rows that were already produced are removed, so that cycles terminate.
func (b *binder) stepwise(c *cte, first ast.QueryExpr, union *ast.SetOp) (logical.Node, error) {
	if union.ByName {
		return nil, diag.At(union.Span(), diag.Unsupported, "WITH RECURSIVE does not support UNION BY NAME").WithHint("leave out BY NAME")
	}
	most := int(settings.MaxRecursion.Get(b.env.Session.Settings))
	start, err := b.body(first, queryCtx{with: c.with})
	if err != nil {
		return nil, err
	}
	fields := slices.Clone(start.Fields())
	for i, name := range c.def.Columns[:min(len(c.def.Columns), len(fields))] {
		fields[i].Name, fields[i].Title = name.Name, name.Typed
	}
	types := make([]arrow.DataType, len(fields))
	for i, f := range fields {
		types[i] = f.T
	}
	if !union.All {
		start = b.distinct(start)
	}
	var all []logical.Node
	for step := start; ; {
		if len(all) > most {
			return nil, diag.At(c.def.Name.Span(), diag.Limit, "recursive query %s did not finish within %d iterations", c.def.Name.Name, most).
				WithHint("the recursive part must eventually return no rows; winnow.max.recursion sets the limit")
		}
		rows, err := b.rows(step, c.def.Span())
		if err != nil {
			return nil, err
		}
		if rows.Value.(*array.List).ListValues().Len() == 0 {
			break
		}
		all = append(all, b.given(rows, fields))
		own := &cte{def: &ast.CTE{Pos: c.def.Pos, Name: c.def.Name}, id: b.id(), node: b.given(rows, fields)}
		with := &ctes{list: []*cte{own}, outer: c.with}
		if step, err = b.body(union.Right, queryCtx{with: with}); err != nil {
			return nil, err
		}
		if len(step.Fields()) != len(fields) {
			return nil, diag.At(union.Span(), diag.Type, "both sides of UNION must have the same number of columns, but they have %d and %d", len(fields), len(step.Fields()))
		}
		for i, f := range step.Fields() { // a step can have more digits of a second than the rows before it
			types[i] = funcs.WithRoomFor(types[i], f.T)
			fields[i].T = types[i]
		}
		if !slices.EqualFunc(all[0].Fields(), types, func(f logical.Field, t arrow.DataType) bool { return datatype.Equal(f.T, t) }) {
			for i := range all {
				if all[i], err = b.castTo(all[i], types, union.Span()); err != nil {
					return nil, err
				}
			}
		}
		if step, err = b.castTo(step, types, union.Right.Span()); err != nil {
			return nil, err
		}
		if !union.All {
			seen := &logical.Union{In: all, Out: b.renewed(fields)}
			step = &logical.SetOp{Left: step, Right: seen, Except: true, Out: b.renewed(fields)}
		}
	}
	return &logical.Union{In: all, Out: b.renewed(fields)}, nil
}

// renewed returns fields with new IDs.
func (b *binder) renewed(fields []logical.Field) []logical.Field {
	out := make([]logical.Field, len(fields))
	for i, f := range fields {
		f.ID = b.id()
		b.carry(f.ID, fields[i].Column(diag.Span{}))
		out[i] = f
	}
	return out
}

// rows executes the plan n during binding and returns its rows as a single literal, an array of structs.
func (b *binder) rows(n logical.Node, at diag.Span) (*expr.Literal, error) {
	if b.env.Rows == nil {
		return nil, diag.At(at, diag.Unsupported, "a query whose plan depends on the data, such as WITH RECURSIVE or a PIVOT without a list of values, is not allowed here")
	}
	n, err := b.finish(n)
	if err != nil {
		return nil, err
	}
	return b.env.Rows(n)
}

// given returns a plan that produces precomputed rows, which are passed as a literal array of structs.
func (b *binder) given(rows *expr.Literal, fields []logical.Field) logical.Node {
	return &logical.Generate{Input: single().node, Function: "inline", Args: []expr.Expr{rows}, Out: b.renewed(fields)}
}
