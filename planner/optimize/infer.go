package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// inferPredicates adds filters that are implied by other conditions to the inputs of a join. a = b and a > 1 imply b > 1, which can prune partitions on
// the other side. (l = 1 AND r = 2) OR (l = 3 AND r = 4) implies l = 1 OR l = 3.
func inferPredicates(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		j, ok := n.(*logical.Join)
		if !ok {
			return n, nil
		}
		toLeft, toRight := mayFilter(j.Kind)
		known := slices.Concat(knownPredicates(j.Left), knownPredicates(j.Right), expr.Conjuncts(j.On...))
		same := equalColumns(known)
		out := *j
		if toLeft {
			out.Left = addInferred(j.Left, known, same)
		}
		if toRight {
			out.Right = addInferred(j.Right, known, same)
		}
		return &out, nil
	})
}

// mayFilter reports which inputs of a join may lose unmatched rows without changing the result.
func mayFilter(k logical.JoinKind) (left, right bool) {
	switch k {
	case logical.Inner, logical.Semi:
		return true, true
	case logical.Left, logical.Anti:
		return false, true
	case logical.Right:
		return true, false
	}
	return false, false
}

// addInferred adds a filter on n with some of the given known conditions. It includes a condition only if the condition uses just the columns of n, and
// n does not already satisfy it.
func addInferred(n logical.Node, known []expr.Expr, same *equivalences) logical.Node {
	fields, have := n.Fields(), knownPredicates(n)
	var add []expr.Expr
	put := func(e expr.Expr) {
		if !expr.Contains(have, e) && !expr.Contains(add, e) {
			add = append(add, expr.Tentative(e))
		}
	}
	for _, e := range known {
		if expr.IsVolatile(e) {
			continue
		}
		if ids := expr.Columns(e); len(ids) == 1 {
			for _, f := range fields {
				if f.ID != ids[0] && same.equal(f.ID, ids[0]) {
					put(renamed(e, ids[0], f))
				}
			}
		}
		if !covers(fields, e) {
			if part := orOver(e, fields); part != nil {
				put(part)
			}
		}
	}
	return filtered(n, add)
}

func renamed(e expr.Expr, id uint32, to logical.Field) expr.Expr {
	return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		c, ok := x.(*expr.Column)
		if !ok || c.ID != id {
			return x
		}
		moved := to.Column(c.At)
		if to.Qualifier != "" {
			moved.Name = to.Qualifier + "." + to.Name
		}
		return moved
	})
}

// orOver returns the part of an OR that uses only fields, or nil if one of its branches has no such part.
func orOver(e expr.Expr, fields []logical.Field) expr.Expr {
	return weakenOr(e, func(c expr.Expr) (expr.Expr, bool) { return c, len(expr.Columns(c)) > 0 && covers(fields, c) })
}

// weakenOr derives a weaker condition from the OR expression e; the result is true whenever e is. It passes each conjunct of each branch to the
// callback, which either rejects the conjunct or returns its replacement. weakenOr returns nil if e is not an OR, or if the callback rejects all
// conjuncts of some branch.
func weakenOr(e expr.Expr, take func(expr.Expr) (expr.Expr, bool)) expr.Expr {
	branches := expr.Disjuncts(e)
	if len(branches) < 2 || expr.IsVolatile(e) {
		return nil
	}
	for i, b := range branches {
		var own []expr.Expr
		for _, c := range expr.Conjuncts(b) {
			if c, ok := take(c); ok {
				own = append(own, c)
			}
		}
		if len(own) == 0 {
			return nil
		}
		branches[i] = expr.All(own)
	}
	return expr.Tentative(expr.Any(branches))
}

// knownPredicates returns conditions over the columns of n that are true for all its rows.
func knownPredicates(n logical.Node) []expr.Expr {
	switch n := n.(type) {
	case *logical.Scan:
		return n.Filters
	case *logical.Filter:
		return append(expr.Conjuncts(n.Conds...), knownPredicates(n.Input)...)
	case *logical.Join:
		switch n.Kind {
		case logical.Inner:
			return slices.Concat(expr.Conjuncts(n.On...), knownPredicates(n.Left), knownPredicates(n.Right))
		case logical.Right:
			return knownPredicates(n.Right)
		case logical.Full:
			return nil
		}
		return knownPredicates(n.Left)
	case *logical.Project:
		return throughProjection(n.Input, n.Exprs, n.Out)
	case *logical.Aggregate:
		return throughProjection(n.Input, n.Keys, n.Out)
	case *logical.Shared:
		fields := n.Input.Fields()
		cols := make([]expr.Expr, len(fields))
		for i, f := range fields {
			cols[i] = f.Column(diag.Span{})
		}
		return throughProjection(n.Input, cols, n.Out)
	case *logical.Sort, *logical.Limit, *logical.Window, *logical.Generate:
		return knownPredicates(n.Inputs()[0])
	}
	return nil
}

// throughProjection returns the known predicates of a projection's input, rewritten to refer to the projection's output columns. The projection computes
// exprs as the columns in out. A predicate is omitted if the projection drops one of its columns.
func throughProjection(in logical.Node, exprs []expr.Expr, out []logical.Field) []expr.Expr {
	to := map[uint32]logical.Field{}
	for i, e := range exprs {
		if col, ok := e.(*expr.Column); ok {
			to[col.ID] = out[i]
		}
	}
	var list []expr.Expr
	for _, e := range knownPredicates(in) {
		whole := true
		moved := expr.Rewrite(e, func(x expr.Expr) expr.Expr {
			col, ok := x.(*expr.Column)
			if !ok {
				return x
			}
			f, ok := to[col.ID]
			whole = whole && ok
			return f.Column(col.At)
		})
		if whole {
			list = append(list, moved)
		}
	}
	return list
}

// equivalences are sets of columns that are equal in every row.
type equivalences struct{ parent map[uint32]uint32 }

// equalColumns returns the equivalences that follow from conditions col = col. It ignores types in which equal values can differ, such as 0.0
// and -0.0.
func equalColumns(known []expr.Expr) *equivalences {
	c := &equivalences{parent: map[uint32]uint32{}}
	for _, e := range known {
		call, ok := e.(*expr.Call)
		if !ok || call.Name != "=" {
			continue
		}
		a, aok := call.Args[0].(*expr.Column)
		b, bok := call.Args[1].(*expr.Column)
		if aok && bok && datatype.Equal(a.T, b.T) && exact(a.T) {
			c.unite(a.ID, b.ID)
		}
	}
	return c
}

// exact reports whether equal values of a type give the same result in every function. That is not so for 0.0 and -0.0, and for padded
// text.
func exact(t arrow.DataType) bool {
	switch t.ID() {
	case arrow.BOOL, arrow.INT8, arrow.INT16, arrow.INT32, arrow.INT64, arrow.DATE32, arrow.TIMESTAMP, arrow.DECIMAL128:
		return true
	}
	return datatype.Equal(t, datatype.String)
}

func (c *equivalences) find(id uint32) uint32 {
	for {
		p, ok := c.parent[id]
		if !ok || p == id {
			return id
		}
		id = p
	}
}

func (c *equivalences) equal(a, b uint32) bool { return c.find(a) == c.find(b) }

func (c *equivalences) unite(a, b uint32) { c.parent[c.find(a)] = c.find(b) }
