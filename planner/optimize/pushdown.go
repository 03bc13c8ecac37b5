package optimize

import (
	"context"
	"slices"
	"sync"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// pushDown moves each conjunct of a filter as close to the scans as possible. Conjuncts that reach a scan become its filters, and those
// over both sides of an inner join become part of its ON. A shared subtree gets the disjunction of the conditions of all uses.
func pushDown(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return pushDownWith(env, n, func(wanted ...expr.Expr) []expr.Expr {
		if len(wanted) == 0 || expr.Contains(wanted, expr.Bool(true)) {
			return nil
		}
		return expr.Factor(expr.Any(wanted))
	})
}

// pushDownWith is pushDown with a function that combines the conditions of the uses of a shared subtree.
func pushDownWith(env *Env, n logical.Node, combine func(wanted ...expr.Expr) []expr.Expr) (logical.Node, error) {
	p := &pusher{wanted: map[uint32][]expr.Expr{}, session: env.Session, meter: env.Meter,
		known: knowledge{}, plain: map[expr.Expr][]uint32{}, further: env.pushesFurther}
	shared := findShared(n)
	n = p.push(n, nil)
	p.inShared = true
	for _, id := range shared.order {
		in := shared.inputs[id]
		conds := logical.MapList(combine(p.wanted[id]...), expr.Tentative)
		if len(conds) > 0 {
			conds = p.unknownTo(in, conds)
		}
		shared.inputs[id] = p.push(in, conds)
	}
	return shared.put(n), p.meter.Err()
}

// unknownTo returns those of conds that are not already known to be true for all rows of n. This keeps pushDown idempotent: each use of a shared subtree
// retains its conditions, so a second run would otherwise push them into the subtree again.
func (p *pusher) unknownTo(n logical.Node, conds []expr.Expr) []expr.Expr {
	return slices.DeleteFunc(conds, expr.SetOf(p.known.predicates(n)).Has)
}

// pusher holds the state of predicate pushdown. For each shared subtree, it collects the conditions of all uses, rewritten over the columns of the
// subtree.
type pusher struct {
	wanted   map[uint32][]expr.Expr
	session  *funcs.Session
	meter    *effort.Meter
	known    knowledge
	plain    map[expr.Expr][]uint32 // see plainColumns
	inShared bool                   // the nodes belong to a shared subtree
	further  bool                   // see pushFurther
}

// push pushes conds, which are conditions over the fields of n, as far down into n as possible. The resulting plan returns the rows of n that satisfy
// them.
func (p *pusher) push(n logical.Node, conds []expr.Expr) logical.Node {
	if p.meter.Err() != nil {
		return n
	}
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
		return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return e, logical.Output(n.Input).Covers(e) })
	case *logical.Sort:
		return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return e, n.Limit == 0 })
	case *logical.Union:
		return p.eachInput(n, conds, false)
	case *logical.SetOp:
		return p.eachInput(n, conds, true)
	case *logical.Shared:
		return p.sharedNode(n, conds)
	case *logical.GroupingSets:
		if p.further {
			return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return belowSets(n, e) })
		}
	case *logical.Values, *logical.Limit, *logical.Transform, *logical.EnforceSingleRow, *logical.SampleRows, *logical.Write:
		// The conditions stay above.
	}
	return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) { return e, false })
}

// innerFirst merges the conditions of filters, of which the first is the innermost. Outer ones are often the more
// selective, so they lead unless they are computed from values that inner ones may have to check.
func innerFirst(filters ...[]expr.Expr) (merged []expr.Expr) {
	rest := make([][]expr.Expr, len(filters))
	for i, conds := range slices.Backward(filters) {
		simple := 0
		for simple < len(conds) && cannotFail(conds[simple]) {
			simple++
		}
		merged = append(merged, conds[:simple]...)
		rest[i] = conds[simple:]
	}
	return append(merged, slices.Concat(rest...)...)
}

// aggregate pushes conditions on grouping keys below the aggregate n. For the group that exists even without input rows (n.Always), it evaluates the
// conditions immediately, and removes the group if one of them is not true.
func (p *pusher) aggregate(n logical.Aggregate, conds []expr.Expr) logical.Node {
	keys, value := logical.SchemaOf(n.Out), valuesOf(n.Out, n.Keys)
	return p.split(&n, conds, func(e expr.Expr) (expr.Expr, bool) {
		moved, ok := expr.Inline(e, value)
		if !ok || len(n.Keys) == 0 || !keys.Covers(e) || expr.IsVolatile(moved) || readsZones(e, &n) {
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
	known := sync.OnceValue(func() *expr.Set { return expr.SetOf(p.known.predicates(in[0])) })
	for i, c := range conds {
		if e := moved[i]; e != nil {
			if expr.IsTentative(stay.pass(c, someStay || dropsRows(n))) {
				e = expr.Tentative(e)
			}
			down = append(down, e)
			continue
		}
		stay = append(stay, c)
		if part := weakenOr(c, move); part != nil && len(in) == 1 && !known().Has(part) {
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
	if len(conds) > 0 && passesAll(n) && !slices.ContainsFunc(conds, expr.IsVolatile) {
		return p.renamings(n, conds)
	}
	value := valuesOf(n.Out, n.Exprs)
	return p.split(n, conds, func(e expr.Expr) (expr.Expr, bool) {
		if p.meter.Err() != nil {
			return e, false
		}
		moved, ok := expr.Inline(e, value)
		if ok && n.Barrier { // a warning would tell of hidden rows
			moved = expr.Unchecked(moved)
		}
		return moved, ok && !expr.IsVolatile(moved) && (!n.Barrier || cannotFail(moved))
	})
}

// passesAll reports whether n is a filter that can move, or a projection that only renames columns.
func passesAll(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Filter:
		return !slices.ContainsFunc(n.Conds, expr.IsVolatile)
	case *logical.Project:
		return !n.Barrier && allOf(n.Exprs, func(e expr.Expr) bool { _, ok := e.(*expr.Column); return ok })
	}
	return false
}

// renamings pushes conds through all nodes from n down for which passesAll holds, as in a chain of views. It rewrites
// each condition once, not at each projection.
func (p *pusher) renamings(n logical.Node, conds []expr.Expr) logical.Node {
	chain := []logical.Node{&logical.Filter{Conds: conds}}
	for ; passesAll(n); n = n.Inputs()[0] {
		chain = append(chain, n)
	}
	var filters [][]expr.Expr // over the columns of n, innermost first
	var projects []*logical.Project
	var fields []logical.Field
	var values []expr.Expr
	for _, link := range slices.Backward(chain) {
		switch link := link.(type) {
		case *logical.Filter:
			filters = append(filters, substituteAll(expr.Conjuncts(link.Conds...), fields, values))
		case *logical.Project:
			fields, values = link.Out, substituteAll(link.Exprs, fields, values)
			projects = append(projects, link)
		}
	}
	n = p.push(n, innerFirst(filters...))
	for _, project := range projects {
		n = project.With(n)
	}
	return n
}

func (p *pusher) scan(n *logical.Scan, conds []expr.Expr) logical.Node {
	c := *n
	var stay staying
	c.Filters = slices.Clone(n.Filters)
	computes := slices.ContainsFunc(n.Columns, isComputed)
	for _, e := range conds {
		if expr.IsVolatile(e) || n.Sample != nil {
			stay = append(stay, e)
			continue
		}
		e = stay.pass(e, false)
		if computes {
			e = onPartitionColumns(n, e)
		}
		c.Filters = append(c.Filters, e)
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
	size := terms(down)
	return filtered(overInputs(n, func(in logical.Node) logical.Node {
		if p.meter.Add(size) != nil {
			return in
		}
		return p.push(in, substituteAll(down, n.Fields(), logical.Columns(in.Fields())))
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

// maxPassedOn is the size of the largest OR that moves from one shared subtree into the next. Each of them combines
// the conditions of its uses with OR, so a chain would double the size at each step.
const maxPassedOn = 1000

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
	stays := func(c expr.Expr) bool {
		return expr.IsVolatile(c) || p.inShared && len(expr.Disjuncts(c)) > 1 && expr.Size(c, maxPassedOn) > maxPassedOn
	}
	if steady := slices.DeleteFunc(slices.Clone(conds), stays); len(steady) > 0 {
		all = substitute(expr.All(steady), n.Out, cols)
	}
	p.wanted[n.ID] = append(p.wanted[n.ID], all)
	return filtered(n, conds)
}

// join pushes each of conds into a side of the join n if filtering that side before the join does not change the result.
func (p *pusher) join(n *logical.Join, conds []expr.Expr) logical.Node {
	left, right := logical.Output(n.Left), logical.Output(n.Right)
	toLeft := make([]expr.Expr, 0, len(conds))
	var toRight []expr.Expr
	var on, stay staying
	inner := n.Kind == logical.Inner
	own := expr.Conjuncts(n.On...)
	for i, e := range own {
		guarded := needsGuard(e) && len(own) > 1 && !firstLink(n.Left, own[:i], e)
		switch {
		case expr.IsVolatile(e):
			on = append(on, e)
		case (inner || n.Kind == logical.Right || n.Kind == logical.Semi) && left.Covers(e):
			toLeft = append(toLeft, on.pass(e, guarded))
		case (inner || n.Kind == logical.Left || n.Kind == logical.Semi || n.Kind == logical.Anti || n.Exists) && right.Covers(e):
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
	someStay := keepsAll && slices.ContainsFunc(conds, func(e expr.Expr) bool { return !kept.Covers(e) })
	for i, e := range conds {
		if ids := p.plainColumns(e); inner && ids != nil && !slices.ContainsFunc(ids, right.Has) {
			toLeft = append(toLeft, e)
			continue
		}
		pass := func(removes bool) expr.Expr {
			if needsGuard(e) && firstLink(n, conds[:i], e) {
				return e
			}
			return stay.pass(e, removes)
		}
		switch {
		case expr.IsVolatile(e):
			stay = append(stay, e)
		case n.Kind != logical.Right && n.Kind != logical.Full && left.Covers(e):
			toLeft = append(toLeft, pass(!keepsAll || someStay))
		case (inner || n.Kind == logical.Right) && right.Covers(e):
			toRight = append(toRight, pass(!keepsAll || someStay))
		case inner:
			_, _, isKey := sides(e, left, right) // a key is computed for the rows without a match too
			on = append(on, pass(isKey))
		default:
			stay = append(stay, e)
		}
	}
	if n.Kind == logical.Full && p.further {
		toLeft = p.unknownTo(n.Left, belowFullJoin(n, 0, conds))
		toRight = p.unknownTo(n.Right, belowFullJoin(n, 1, conds))
	}
	c := *n
	c.On = withoutCopies(on)
	c.Left, c.Right = p.push(n.Left, toLeft), p.push(n.Right, toRight)
	return filtered(&c, stay)
}

// plainColumns returns the columns of cond, or nil if it is volatile or needs a guard. It remembers the answer, because
// the conditions of FROM a, b, … pass many joins.
func (p *pusher) plainColumns(cond expr.Expr) []uint32 {
	ids, known := p.plain[cond]
	if !known {
		if !expr.IsVolatile(cond) && !needsGuard(cond) {
			ids = expr.Columns(cond)
		}
		p.plain[cond] = ids
	}
	return ids
}
