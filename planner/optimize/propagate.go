package optimize

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// propagator performs constant propagation. It replaces join inputs that have at most one row by their computed values, and substitutes these values
// into the expressions above them. A join that only adds such a row is removed.
type propagator struct {
	rows   map[logical.Node]*logical.Values
	settle func(expr.Expr) expr.Expr // computes the constant parts of an expression that has got values
	shared map[uint32]logical.Node
}

// constants holds the values of columns that are the same in all rows, by their IDs.
type constants map[uint32]expr.Expr

func (p *propagator) plan(n logical.Node) logical.Node {
	p.shared = map[uint32]logical.Node{}
	return p.whole(n)
}

// whole is like node, but the returned plan has all columns of n, including the constant ones.
func (p *propagator) whole(n logical.Node) logical.Node {
	out, known := p.node(n)
	fields := n.Fields()
	if len(known) == 0 || len(out.Fields()) == len(fields) {
		return out
	}
	return &logical.Project{Input: out, Exprs: p.put(logical.Columns(fields), known), Out: fields}
}

// node returns the rewritten plan for n and the values of its constant columns. The plan may omit these columns, because a projection that added them
// between joins would prevent join reordering.
func (p *propagator) node(n logical.Node) (logical.Node, constants) {
	if values := p.rows[n]; values != nil {
		if len(values.Rows) == 1 {
			return values, constantsOf(values.Out, values.Rows[0])
		}
		return values, constantsOf(values.Out, nulls(values.Out))
	}
	switch n := n.(type) {
	case *logical.Filter:
		in, known := p.node(n.Input)
		return filtered(in, p.put(n.Conds, known)), known
	case *logical.Project:
		in, known := p.node(n.Input)
		c := *n
		c.Input, c.Exprs = in, p.put(n.Exprs, known)
		if len(known) == 0 {
			return &c, nil
		}
		return &c, constantsOf(c.Out, c.Exprs)
	case *logical.Join:
		if slices.Contains([]logical.JoinKind{logical.Inner, logical.Left, logical.Semi, logical.Anti}, n.Kind) {
			return p.join(n)
		}
	case *logical.Shared:
		if p.shared[n.ID] == nil {
			p.shared[n.ID] = p.whole(n.Input)
		}
		return n.With(p.shared[n.ID]), nil
	}
	return overInputs(n, p.whole), nil
}

func (p *propagator) join(n *logical.Join) (logical.Node, constants) {
	j := *n
	var left, right constants
	j.Left, left = p.node(n.Left)
	row := p.rows[n.Right]
	if j.Kind == logical.Left && (row == nil || len(j.On) > 0) { // its columns can be NULL instead of the constants
		j.Right, row = p.whole(n.Right), nil
	} else {
		j.Right, right = p.node(n.Right)
	}
	known := left
	if known == nil {
		known = constants{}
	}
	maps.Copy(known, right)
	j.On = p.put(n.On, known)
	other := j.Left
	if j.Kind == logical.Inner && row == nil {
		row, other = p.rows[n.Left], j.Right
	}
	switch {
	case row == nil || j.Kind == logical.Anti:
		if j.Kind == logical.Inner && len(known) > 0 { // fold sees in a filter that a condition is never true
			conds := j.On
			j.On = nil
			return filtered(&j, conds), known
		}
		return &j, known
	case len(row.Rows) == 0 && j.Kind != logical.Left:
		return filtered(other, []expr.Expr{expr.Bool(false)}), known
	}
	return filtered(other, j.On), known
}

// put returns exprs with the known columns replaced by their values.
func (p *propagator) put(exprs []expr.Expr, known constants) []expr.Expr {
	return logical.MapList(exprs, func(e expr.Expr) expr.Expr {
		if !slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return known[id] != nil }) {
			return e
		}
		return p.settle(expr.Rewrite(e, func(x expr.Expr) expr.Expr {
			if col, ok := x.(*expr.Column); ok && known[col.ID] != nil {
				return known[col.ID]
			}
			return x
		}))
	})
}

func constantsOf(fields []logical.Field, exprs []expr.Expr) constants {
	known := constants{}
	for i, e := range exprs {
		if isLiteral(e) {
			known[fields[i].ID] = e
		}
	}
	return known
}

func nulls(fields []logical.Field) []expr.Expr {
	out := make([]expr.Expr, len(fields))
	for i, f := range fields {
		out[i] = expr.Null(f.T)
	}
	return out
}
