package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// pushDown moves each conjunct of a filter as close to the scans as possible. Conjuncts that reach a scan become its filters, and those
// over both sides of an inner join become part of its ON. A shared subtree gets the disjunction of the conditions of all uses.
func pushDown(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	p := &pusher{wanted: map[uint32][]expr.Expr{}, session: env.Session}
	shared := findShared(n)
	n = p.push(n, nil)
	for _, id := range shared.order {
		in := shared.inputs[id]
		var conds []expr.Expr
		if wanted := p.wanted[id]; len(wanted) > 0 && !expr.Contains(wanted, expr.Bool(true)) {
			conds = unknownTo(in, logical.MapList(expr.Factor(expr.Any(wanted)), expr.Tentative))
		}
		shared.inputs[id] = p.push(in, conds)
	}
	return shared.put(n), nil
}

// unknownTo returns those of conds that are not already known to be true for all rows of n. This keeps pushDown idempotent: each use of a shared subtree
// retains its conditions, so a second run would otherwise push them into the subtree again.
func unknownTo(n logical.Node, conds []expr.Expr) []expr.Expr {
	have := knownPredicates(n)
	return slices.DeleteFunc(conds, func(c expr.Expr) bool { return expr.Contains(have, c) })
}

// pusher holds the state of predicate pushdown. For each shared subtree, it collects the conditions of all uses, rewritten over the columns of the
// subtree.
type pusher struct {
	wanted  map[uint32][]expr.Expr
	session *funcs.Session
}

// push pushes conds, which are conditions over the fields of n, as far down into n as possible. The resulting plan returns the rows of n that satisfy
// them.
func (p *pusher) push(n logical.Node, conds []expr.Expr) logical.Node {
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *logical.Filter:
		return p.push(n.Input, innerFirst(expr.Conjuncts(n.Conds...), conds))
	case *logical.Project:
		return p.project(n, conds)
	case *logical.Scan:
		return p.scan(n, conds)
	case *logical.Join:
		return p.join(n, conds)
	case *logical.Aggregate:
		return p.aggregate(*n, conds)
	case *logical.Window:
		return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) {
			return e, partitionOnly(n, e) && !readsZones(e, n.Input)
		})
	case *logical.Generate:
		return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return e, covers(n.Input.Fields(), e) })
	case *logical.Sort:
		return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return e, n.Limit == 0 })
	case *logical.Union:
		return p.eachInput(n, conds, false)
	case *logical.SetOp:
		return p.eachInput(n, conds, true)
	case *logical.Shared:
		return p.sharedNode(n, conds)
	case *logical.Values, *logical.GroupingSets, *logical.Limit, *logical.Transform, *logical.EnforceSingleRow, *logical.SampleRows, *logical.Write:
		// The conditions stay above.
	}
	return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return e, false })
}

// innerFirst merges the conditions of a node with those from above it. The latter are often the more selective, so they
// lead unless they are computed from values that the former may have to check.
func innerFirst(inner, outer []expr.Expr) []expr.Expr {
	simple := 0
	for simple < len(outer) && cannotFail(outer[simple]) {
		simple++
	}
	return slices.Concat(outer[:simple], inner, outer[simple:])
}

// aggregate pushes conditions on grouping keys below the aggregate n. For the group that exists even without input rows (n.Always), it evaluates the
// conditions immediately, and removes the group if one of them is not true.
func (p *pusher) aggregate(n logical.Aggregate, conds []expr.Expr) logical.Node {
	return p.split(&n, conds, func(e expr.Expr) (expr.Expr, bool) {
		moved, ok := inline(e, n.Out, n.Keys)
		if !ok || len(n.Keys) == 0 || !covers(n.Out, e) || expr.IsVolatile(moved) || readsZones(e, &n) {
			return e, false
		}
		if n.Always != nil {
			holds := expr.Fold(substitute(e, n.Out, n.Always), p.session)
			if !isLiteral(holds) {
				return e, false
			}
			if !expr.IsTrue(holds) {
				n.Always = nil
			}
		}
		return moved, true
	})
}

// split pushes some of conds into the only input of n and keeps the rest in a filter above n. The callback decides whether a condition can be pushed,
// and rewrites it for the input. For an OR that cannot be pushed, split may push a weaker condition derived from its branches.
func (p *pusher) split(n logical.Node, conds []expr.Expr, move func(expr.Expr) (expr.Expr, bool)) logical.Node {
	in := n.Inputs()
	if len(in) == 0 {
		return filtered(n, conds)
	}
	var down []expr.Expr
	var stay staying
	moved := logical.MapList(conds, func(c expr.Expr) expr.Expr {
		if e, ok := move(c); ok && !expr.IsVolatile(c) {
			return e
		}
		return nil
	})
	someStay := slices.Contains(moved, nil)
	for i, c := range conds {
		if e := moved[i]; e != nil {
			if expr.IsTentative(stay.pass(c, someStay || dropsRows(n))) {
				e = expr.Tentative(e)
			}
			down = append(down, e)
			continue
		}
		stay = append(stay, c)
		if part := weakenOr(c, move); part != nil && len(in) == 1 && !expr.Contains(knownPredicates(in[0]), part) {
			down = append(down, part)
		}
	}
	out := make([]logical.Node, len(in))
	for i, c := range in {
		out[i] = p.push(c, down)
	}
	return filtered(n.With(out...), stay)
}

func (p *pusher) project(n *logical.Project, conds []expr.Expr) logical.Node {
	return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) {
		moved, ok := inline(e, n.Out, n.Exprs)
		return moved, ok && !expr.IsVolatile(moved) && (!n.Barrier || cannotFail(moved))
	})
}

func (p *pusher) scan(n *logical.Scan, conds []expr.Expr) logical.Node {
	c := *n
	var stay staying
	c.Filters = slices.Clone(n.Filters)
	for _, e := range conds {
		if expr.IsVolatile(e) || n.Sample != nil {
			stay = append(stay, e)
		} else {
			c.Filters = append(c.Filters, onPartitionColumns(n, stay.pass(e, false)))
		}
	}
	c.Filters = withoutCopies(c.Filters)
	return filtered(&c, stay)
}

// partitionOnly reports whether e uses only PARTITION BY columns, so that it keeps or removes whole partitions.
func partitionOnly(n *logical.Window, e expr.Expr) bool {
	for _, id := range expr.Columns(e) {
		if !slices.ContainsFunc(n.PartitionBy, func(k expr.Expr) bool {
			col, ok := k.(*expr.Column)
			return ok && col.ID == id
		}) {
			return false
		}
	}
	return len(n.PartitionBy) > 0
}

// eachInput pushes conditions into all inputs of a set operation. compares is set for INTERSECT and EXCEPT: a row that
// does not satisfy a condition cannot cancel one that does, provided that the condition treats equal rows alike.
func (p *pusher) eachInput(n logical.Node, conds []expr.Expr, compares bool) logical.Node {
	var down []expr.Expr
	var stay staying
	for _, c := range conds {
		if expr.IsVolatile(c) || compares && tellsEqualsApart(c) {
			stay = append(stay, c)
		} else {
			down = append(down, stay.pass(c, compares))
		}
	}
	return filtered(overInputs(n, func(in logical.Node) logical.Node {
		columns := columnsOf(in.Fields())
		return p.push(in, logical.MapList(down, func(c expr.Expr) expr.Expr { return substitute(c, n.Fields(), columns) }))
	}), stay)
}

// tellsEqualsApart reports whether cond may differ for values that are equal, such as 0.0 and -0.0.
func tellsEqualsApart(cond expr.Expr) bool {
	inexact := false
	expr.Walk(cond, func(e expr.Expr) bool {
		col, ok := e.(*expr.Column)
		inexact = inexact || ok && !exact(col.T) && !datatype.IsText(col.T)
		return !inexact
	})
	return inexact && !cannotFail(cond)
}

// sharedNode keeps the filter above a shared subtree and records the conditions of this use.
func (p *pusher) sharedNode(n *logical.Shared, conds []expr.Expr) logical.Node {
	if n.Follows {
		return filtered(n, conds)
	}
	fields := n.Input.Fields()
	cols := make([]expr.Expr, len(fields))
	for i, f := range fields {
		cols[i] = f.Column(diag.Span{})
	}
	all := expr.Expr(expr.Bool(true))
	if steady := slices.DeleteFunc(slices.Clone(conds), expr.IsVolatile); len(steady) > 0 {
		all = substitute(expr.All(steady), n.Out, cols)
	}
	p.wanted[n.ID] = append(p.wanted[n.ID], all)
	return filtered(n, conds)
}

// join pushes each of conds into a side of the join n if filtering that side before the join does not change the result.
func (p *pusher) join(n *logical.Join, conds []expr.Expr) logical.Node {
	left, right := n.Left.Fields(), n.Right.Fields()
	var toLeft, toRight []expr.Expr
	var on, stay staying
	inner := n.Kind == logical.Inner
	own := expr.Conjuncts(n.On...)
	for i, e := range own {
		guarded := needsGuard(e) && len(own) > 1 && !firstLink(n.Left, own[:i], e)
		switch {
		case expr.IsVolatile(e):
			on = append(on, e)
		case (inner || n.Kind == logical.Right || n.Kind == logical.Semi) && covers(left, e):
			toLeft = append(toLeft, on.pass(e, guarded))
		case (inner || n.Kind == logical.Left || n.Kind == logical.Semi || n.Kind == logical.Anti || n.Exists) && covers(right, e):
			toRight = append(toRight, on.pass(e, guarded))
		default:
			on = append(on, e)
		}
	}
	keepsAll := slices.Contains([]logical.JoinKind{logical.Left, logical.Right, logical.Mark}, n.Kind)
	kept := left
	if n.Kind == logical.Right {
		kept = right
	}
	someStay := slices.ContainsFunc(conds, func(e expr.Expr) bool { return !covers(kept, e) })
	for i, e := range conds {
		pass := func(removes bool) expr.Expr {
			if needsGuard(e) && firstLink(n, conds[:i], e) {
				return e
			}
			return stay.pass(e, removes)
		}
		switch {
		case expr.IsVolatile(e):
			stay = append(stay, e)
		case n.Kind != logical.Right && n.Kind != logical.Full && covers(left, e):
			toLeft = append(toLeft, pass(!keepsAll || someStay))
		case (inner || n.Kind == logical.Right) && covers(right, e):
			toRight = append(toRight, pass(!keepsAll || someStay))
		case inner:
			_, _, isKey := sides(e, left, right) // a key is computed for the rows without a match too
			on = append(on, pass(isKey))
		default:
			stay = append(stay, e)
		}
	}
	c := *n
	c.On = withoutCopies(on)
	c.Left, c.Right = p.push(n.Left, toLeft), p.push(n.Right, toRight)
	return filtered(&c, stay)
}
