package bind

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file gives subqueries what they need from the enclosing query: its values, grouping keys and aggregates.

// valueRequests are projections of rows whose plan is not complete yet. supply gives them their input.
type valueRequests []valueRequest

type valueRequest struct {
	list []expr.Expr
	plan *logical.Project
}

// valuesLater returns a decorrelate.OuterValues that adds to wanted.
func (b *binder) valuesLater(wanted *valueRequests) decorrelate.OuterValues {
	return func(list []expr.Expr) (logical.Node, bool) {
		plan := &logical.Project{Input: single().node}
		for _, e := range list {
			plan.Out = append(plan.Out, b.field("", expr.Print(e), e.Type()))
		}
		*wanted = append(*wanted, valueRequest{slices.Clone(list), plan})
		return b.distinct(plan), true
	}
}

// supply makes the requests read rows, and returns the plan through which everything else must read them.
func (b *binder) supply(wanted valueRequests, rows logical.Node) logical.Node {
	if len(wanted) == 0 {
		return rows
	}
	id, fields := b.id(), rows.Fields()
	for _, w := range wanted {
		again := b.share(rows, id)
		again.Follows = true
		w.plan.Input, w.plan.Exprs = again, logical.Renumber(w.list, fields, again.Out)
	}
	return renamed(b.share(rows, id), fields)
}

// valuesOf returns the decorrelate.OuterValues of the rows of *n. If it is called, *n is replaced.
// It is not inlined, because each caller would get a copy of the closure.
//
//go:noinline
func (b *binder) valuesOf(n *logical.Node) decorrelate.OuterValues {
	return func(list []expr.Expr) (logical.Node, bool) {
		if !computable(list, (*n).Fields()) {
			return nil, false
		}
		var wanted valueRequests
		values, ok := b.valuesLater(&wanted)(list)
		*n = b.supply(wanted, *n)
		return values, ok
	}
}

// computable reports whether list reads only the given columns.
func computable(list []expr.Expr, fields []logical.Field) bool {
	missing := func(id uint32) bool { return !logical.HasField(fields, id) }
	return !slices.ContainsFunc(list, func(e expr.Expr) bool { return slices.ContainsFunc(expr.Columns(e), missing) })
}

// overKeys replaces the computed grouping keys in e by their columns. A subquery may use lower(a) although the groups
// have no column a.
func (g *grouping) overKeys(e expr.Expr) expr.Expr {
	if i := g.known.Index(e); i >= 0 && isComputed(e) && len(expr.Columns(e)) > 0 {
		return g.keys[i].out.Column(e.Span())
	}
	out, _ := mapChildren(e, func(x expr.Expr) (expr.Expr, error) { return g.overKeys(x), nil })
	return out
}

// computes reports whether id is the column of an aggregate of g, which may be nil.
func (g *grouping) computes(id uint32) bool {
	return g != nil && slices.ContainsFunc(g.calls, func(c logical.AggCall) bool { return c.Out.ID == id })
}

// groupsOf returns the grouping to which the aggregate call e belongs, or nil. That is the grouping of the innermost query
// whose columns it reads, provided that the subquery is in a clause that allows aggregates.
func (p *exprContext) groupsOf(e *ast.Call) *grouping {
	if p.scope.outer == nil || e.Star || p.groups != nil && hasSubquery(e) {
		return p.groups
	}
	for s := p.scope; s != nil; s = s.outer {
		if p.reads(s, e) {
			return cmp.Or(s.groups, p.groups)
		}
	}
	return p.groups
}

// reads reports whether e names a column of s itself, as opposed to the scopes around it.
func (p *exprContext) reads(s *scope, e ast.Expr) (found bool) {
	own := &scope{cols: s.cols, index: s.indexed()}
	ast.Walk(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Star:
			found = true
		case *ast.Name:
			_, _, known, err := own.resolve(n.Parts)
			inputs := p.b.synonymInputs(p.scope, n.Parts)
			isSynonym := inputs != nil && s.position(inputs[0].ID) >= 0
			found = found || known || err != nil || isSynonym
		}
		return !found
	})
	return found
}

// overAliases binds a subquery that can read the aliases of the select list.
func (s *block) overAliases(q *ast.Query, c queryCtx) (logical.Node, error) {
	c.outer = &scope{outer: c.outer}
	values := map[uint32]expr.Expr{}
	for _, it := range s.items {
		if it.alias != "" {
			f := s.field("", it.alias, it.raw.Type())
			c.outer.cols, values[f.ID] = append(c.outer.cols, column{Field: f}), it.raw
		}
	}
	n, err := s.query(q, c)
	if err != nil {
		return nil, err
	}
	for _, used := range decorrelate.OuterColumns(n) {
		x := values[used.ID]
		if x != nil && (s.windows.in(x) || expr.IsVolatile(x) || readsOneOf(x, marks(s.pending))) {
			return nil, diag.At(used.At, diag.Unsupported, "a subquery in ORDER BY cannot read the alias %s", used.Name).
				WithHint("sort in an enclosing query")
		}
	}
	return decorrelate.MapCorrelated(n, func(e expr.Expr) expr.Expr { return replaceColumns(e, values) }), nil
}

// replaceColumns returns e with the given values in place of columns, by their IDs.
func replaceColumns(e expr.Expr, values map[uint32]expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Column); ok && values[c.ID] != nil {
			return values[c.ID]
		}
		return x
	})
}
