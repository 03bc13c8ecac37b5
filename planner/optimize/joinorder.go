package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// orderJoins reorders chains of inner joins greedily. Among all pairs of inputs with an equality between them, it joins the pair with the fewest
// expected result rows, treats the result as a new input, and repeats. Inputs without an equality are joined last.
func orderJoins(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	measureJoined(ctx, env, n)
	o := &orderer{newEstimator(ctx, env), map[uint32]logical.Node{}}
	return o.node(n), nil
}

type orderer struct {
	*estimator
	shared map[uint32]logical.Node
}

func (o *orderer) node(n logical.Node) logical.Node {
	if o.env.Meter.Err() != nil {
		return n
	}
	if j, ok := n.(*logical.Join); ok && j.Kind == logical.Inner {
		return o.run(j)
	}
	if s, ok := n.(*logical.Shared); ok {
		if o.shared[s.ID] == nil {
			o.shared[s.ID] = o.node(s.Input)
		}
		return s.With(o.shared[s.ID])
	}
	return overInputs(n, o.node)
}

// flatten collects the inputs and conditions of a tree of inner joins, in the order in which they apply.
func flatten(n logical.Node, inputs []logical.Node, on []expr.Expr) ([]logical.Node, []expr.Expr) {
	j, ok := n.(*logical.Join)
	if !ok || j.Kind != logical.Inner {
		return append(inputs, n), on
	}
	inputs, on = flatten(j.Left, inputs, on)
	inputs, on = flatten(j.Right, inputs, on)
	return inputs, append(on, expr.Conjuncts(j.On...)...)
}

// maxReordered is the maximum number of inputs of a chain that is reordered. Longer ones stay as written.
const maxReordered = 64

func (o *orderer) run(j *logical.Join) logical.Node {
	inputs, on := flatten(j, nil, nil)
	if len(inputs) > maxReordered {
		return j
	}
	if later, ok := o.leftJoinLater(j, inputs, on); ok {
		return later
	}
	for i, in := range inputs {
		inputs[i] = o.node(in)
	}
	if len(inputs) == 2 {
		return j.With(inputs...)
	}
	g := o.graph(inputs, on)
	g.at = j.At
	for len(g.sets) > 1 {
		g.join(g.cheapest())
	}
	return inOrder(filtered(g.sets[0].node, g.unused()), j.Fields())
}

// leftJoinLater looks for a left join among the inputs of a chain of inner joins, and moves it above the chain. It does so only if the chain does not
// use the left join's right side and reduces the number of rows to be joined.
func (o *orderer) leftJoinLater(j *logical.Join, inputs []logical.Node, on []expr.Expr) (logical.Node, bool) {
	for _, in := range inputs {
		outer, ok := in.(*logical.Join)
		if !ok || outer.Kind != logical.Left || slices.ContainsFunc(slices.Concat(on, outer.On), expr.IsVolatile) {
			continue
		}
		right := outer.Right.Fields()
		if slices.ContainsFunc(expr.Columns(expr.All(append(on, expr.Bool(true)))), func(id uint32) bool { return logical.HasField(right, id) }) {
			continue
		}
		if before := o.of(outer.Left); !before.known || !o.keepsFew(inputs, on, before.rows) {
			continue
		}
		var without func(logical.Node) logical.Node
		without = func(n logical.Node) logical.Node {
			if inner, ok := n.(*logical.Join); ok && inner.Kind == logical.Inner {
				return overInputs(n, without)
			}
			if n == in {
				return outer.Left
			}
			return n
		}
		return inOrder(outer.With(o.node(without(j)), o.node(outer.Right)), j.Fields()), true
	}
	return nil, false
}

// keepsFew reports whether the inner join of inputs on the given conditions is expected to return at most rows/2 rows.
func (o *orderer) keepsFew(inputs []logical.Node, on []expr.Expr, rows float64) bool {
	g := o.graph(inputs, on)
	for len(g.sets) > 1 {
		g.join(g.cheapest())
	}
	return g.sets[0].rows <= rows/2
}

// inOrder returns n with its columns in the order of fields, which are the same columns.
func inOrder(n logical.Node, fields []logical.Field) logical.Node {
	if slices.EqualFunc(n.Fields(), fields, func(a, b logical.Field) bool { return a.ID == b.ID }) {
		return n
	}
	exprs := make([]expr.Expr, len(fields))
	for i, f := range fields {
		exprs[i] = f.Column(diag.Span{})
	}
	return &logical.Project{Input: n, Exprs: exprs, Out: fields}
}

// graph is a chain of inner joins that is being reordered.
type graph struct {
	sets  []joinSet
	conds []*joinPredicate
	at    diag.Span
}

// joinSet is a set of inputs that are already joined.
type joinSet struct {
	node   logical.Node
	inputs uint64 // a bit per input
	rows   float64
	base   float64 // rows of the largest table in it
}

// joinPredicate is a condition over several inputs.
type joinPredicate struct {
	cond     expr.Expr
	inputs   uint64  // the inputs that it reads, or that guard it
	share    float64 // the share of pairs that satisfy it, if it is not an equality
	equal    bool
	class    uint32  // equalities of the same class are about equal columns
	values   float64 // number of distinct values in the columns of the class
	measured bool    // values comes from statistics
	sampled  float64 // the result of sampledValues
	done     bool
}

func (o *orderer) graph(inputs []logical.Node, on []expr.Expr) *graph {
	g := &graph{}
	origin := map[uint32]int{}
	for i, in := range inputs {
		g.sets = append(g.sets, joinSet{in, 1 << i, o.of(in).rows, o.largestTable(in)})
		for _, f := range in.Fields() {
			origin[f.ID] = i
		}
	}
	same, all := equalColumns(on), &logical.Union{In: inputs} // all only leads to the origins of columns
	fewest := map[uint32]float64{}                            // number of distinct values by class
	for i, c := range on {
		t := &joinPredicate{cond: c, share: o.selectivity(all, c)}
		ids := expr.Columns(c)
		for _, id := range ids {
			t.inputs |= 1 << origin[id]
		}
		if needsGuard(c) {
			t.inputs |= guardingInputs(inputs, on[:i], c)
		}
		g.conds = append(g.conds, t)
		call, ok := c.(*expr.Call)
		if !ok || call.Name != "=" && call.Name != "<=>" || len(ids) < 2 || expr.IsTentative(c) {
			continue
		}
		l, r := expr.Columns(call.Args[0]), expr.Columns(call.Args[1])
		if len(l) != 1 || len(r) != 1 || origin[l[0]] == origin[r[0]] {
			continue
		}
		t.equal, t.class = true, same.find(l[0])
		a, b := inputs[origin[l[0]]], inputs[origin[r[0]]]
		t.values = o.keyValues(a, call.Args[0], b, call.Args[1])
		t.sampled = sampledValues(o.origin(a, call.Args[0]), o.origin(b, call.Args[1]))
		t.measured = o.origin(a, call.Args[0]).measured && o.origin(b, call.Args[1]).measured
		if v, ok := fewest[t.class]; !ok || t.values < v {
			fewest[t.class] = t.values
		}
	}
	for _, t := range g.conds {
		if !t.measured {
			t.values = min(fewest[t.class], corrected(fewest[t.class], t.sampled))
		}
	}
	return g
}

// cheapest returns the two sets to join next.
func (g *graph) cheapest() (a, b int) {
	best, bestConnected := 0.0, false
	for i := range g.sets {
		var neighbours uint64
		for _, t := range g.conds {
			if t.equal && t.inputs&g.sets[i].inputs != 0 {
				neighbours |= t.inputs
			}
		}
		for k := i + 1; k < len(g.sets); k++ {
			if bestConnected && neighbours&g.sets[k].inputs == 0 {
				continue
			}
			rows, connected := g.rows(g.sets[i], g.sets[k])
			if b == 0 || connected && !bestConnected || connected == bestConnected && rows < best {
				a, b, best, bestConnected = i, k, rows, connected
			}
		}
	}
	return a, b
}

// rows estimates the number of rows of a joined with b. connected reports whether there is an equality between them.
func (g *graph) rows(a, b joinSet) (rows float64, connected bool) {
	share, values := 1.0, 1.0
	seen := map[uint32]bool{}
	for _, t := range g.conds {
		if t.done || t.inputs&^(a.inputs|b.inputs) != 0 || t.inputs&^a.inputs == 0 || t.inputs&^b.inputs == 0 {
			continue
		}
		switch {
		case !t.equal:
			share *= t.share
		case !seen[t.class]:
			connected, seen[t.class] = true, true
			values *= t.values
		}
	}
	return atLeastOne(a.rows * b.rows * share / max(1, min(values, a.base, b.base))), connected
}

// join replaces sets a and b by their join.
func (g *graph) join(a, b int) {
	left, right := g.sets[a], g.sets[b]
	rows, _ := g.rows(left, right)
	if left.rows < right.rows {
		left, right = right, left
	}
	both := left.inputs | right.inputs
	var on []expr.Expr
	for _, t := range g.conds {
		if !t.done && t.inputs&^both == 0 {
			t.done = true
			on = append(on, t.cond)
		}
	}
	n := &logical.Join{Kind: logical.Inner, Left: left.node, Right: right.node, On: on, At: g.at}
	g.sets[a] = joinSet{n, both, rows, max(left.base, right.base)}
	g.sets = append(g.sets[:b], g.sets[b+1:]...)
}

// unused returns the conditions that no join has used.
func (g *graph) unused() []expr.Expr {
	var out []expr.Expr
	for _, t := range g.conds {
		if !t.done {
			out = append(out, t.cond)
		}
	}
	return out
}
