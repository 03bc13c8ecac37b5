package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
)

// inferPredicates adds filters that are implied by other conditions to the inputs of a join. a = b and a > 1 imply b > 1, which can prune partitions on
// the other side. (l = 1 AND r = 2) OR (l = 3 AND r = 4) implies l = 1 OR l = 3.
func inferPredicates(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	f := &inferrer{meter: env.Meter, known: knowledge{}, joins: map[logical.Node]*facts{}}
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		if j, ok := n.(*logical.Join); ok {
			return f.join(*j), env.Meter.Err()
		}
		return n, nil
	})
}

type inferrer struct {
	meter *effort.Meter
	known knowledge
	joins map[logical.Node]*facts // of the joins that no other has taken over
}

// take returns the facts of n, which the caller may change.
func (f *inferrer) take(n logical.Node) *facts {
	if own := f.joins[n]; own != nil {
		delete(f.joins, n)
		return own
	}
	if filter, ok := n.(*logical.Filter); ok && f.joins[filter.Input] != nil {
		below := f.take(filter.Input)
		below.learn(expr.Conjuncts(filter.Conds...))
		return below
	}
	return newFacts(f.known.predicates(n))
}

// joinInput is a side of a join, with the classes of its columns that the join can tell something about.
type joinInput struct {
	*facts
	node    logical.Node
	output  logical.Schema
	touched []*class
}

// input returns n as a side of a join whose conditions read the given columns, and adds its equalities to same.
func (f *inferrer) input(n logical.Node, read []uint32, same *equivalences) joinInput {
	in := joinInput{facts: f.take(n), node: n, output: logical.Output(n)}
	seen := map[*class]bool{}
	for _, id := range slices.Concat(read, in.unsettled) {
		if !in.output.Has(id) {
			continue
		}
		c := in.classOf(id)
		same.unite(id, c.columns[0])
		if !seen[c] {
			seen[c] = true
			in.touched = append(in.touched, c)
		}
	}
	return in
}

func (f *inferrer) join(j logical.Join) logical.Node {
	on := expr.Conjuncts(j.On...)
	same := equalColumns(on)
	var read []uint32
	for _, e := range on {
		read = append(read, expr.Columns(e)...)
	}
	left, right := f.input(j.Left, read, same), f.input(j.Right, read, same)
	tests := append(left.tests(same), right.tests(same)...)
	for i, e := range on {
		if t, ok := asTest(e, i); ok {
			tests = append(tests, t)
		}
	}
	toLeft, toRight := mayFilter(j.Kind)
	if toLeft {
		j.Left = f.addInferred(left, tests, on, same)
	}
	if toRight {
		j.Right = f.addInferred(right, tests, on, same)
	}
	switch j.Kind {
	case logical.Inner:
		left.learn(on)
		left.learn(right.all.List())
		f.joins[&j] = left.facts
	case logical.Right:
		f.joins[&j] = right.facts
	case logical.Full:
	default:
		f.joins[&j] = left.facts
	}
	return &j
}

// tests returns the tests of the touched classes in their order, and adds their columns to same.
func (in joinInput) tests(same *equivalences) (tests []test) {
	for _, c := range in.touched {
		for _, t := range c.tests {
			same.unite(t.column, c.columns[0])
		}
		tests = append(tests, c.tests...)
	}
	slices.SortFunc(tests, func(a, b test) int { return a.order - b.order })
	return tests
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

// addInferred filters in by the tests of columns that equal its own, and by its parts of the ORs in on. It leaves out
// what in already satisfies.
func (f *inferrer) addInferred(in joinInput, tests []test, on []expr.Expr, same *equivalences) logical.Node {
	var add expr.Set
	put := func(e expr.Expr) {
		if !in.all.Has(e) && f.meter.Add(expr.Size(e, effort.MaxTerms)) == nil {
			add.Add(expr.Tentative(e))
		}
	}
	equal := map[uint32][]*class{}
	for _, c := range in.touched {
		root := same.find(c.columns[0])
		equal[root] = append(equal[root], c)
	}
	for _, t := range tests {
		for _, c := range equal[same.find(t.column)] {
			if c.passes(t) {
				continue
			}
			for _, id := range c.columns {
				if i := in.output.Index(id); i >= 0 && id != t.column && f.meter.Err() == nil {
					put(renamed(t.cond, t.column, in.output.Fields()[i]))
				}
			}
		}
	}
	for _, e := range on {
		if part := orOver(e, in.output); part != nil && !in.output.Covers(e) {
			put(part)
		}
	}
	in.unsettled = nil
	in.learn(add.List())
	return filtered(in.node, add.List())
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
func orOver(e expr.Expr, fields logical.Schema) expr.Expr {
	return weakenOr(e, func(c expr.Expr) (expr.Expr, bool) { return c, len(expr.Columns(c)) > 0 && fields.Covers(c) })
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

// knowledge remembers the predicates of the nodes that rename columns. A shared subtree is reached on many paths.
type knowledge map[logical.Node][]expr.Expr

// predicates returns conditions over the columns of n that are true for all its rows.
func (k knowledge) predicates(n logical.Node) []expr.Expr { return k.collect(nil, n) }

func (k knowledge) collect(list []expr.Expr, n logical.Node) []expr.Expr {
	if own, ok := k[n]; ok {
		return append(list, own...)
	}
	switch n := n.(type) {
	case *logical.Scan:
		return append(list, n.Filters...)
	case *logical.Filter:
		return k.collect(append(list, expr.Conjuncts(n.Conds...)...), n.Input)
	case *logical.Join:
		switch n.Kind {
		case logical.Inner:
			list = append(list, expr.Conjuncts(n.On...)...)
			return k.collect(k.collect(list, n.Left), n.Right)
		case logical.Right:
			return k.collect(list, n.Right)
		case logical.Full:
			return list
		}
		return k.collect(list, n.Left)
	case *logical.Sort, *logical.Limit, *logical.Window, *logical.Generate:
		return k.collect(list, n.Inputs()[0])
	case *logical.Project:
		k[n] = k.throughProjection(n.Input, n.Exprs, n.Out)
	case *logical.Aggregate:
		k[n] = k.throughProjection(n.Input, n.Keys, n.Out)
	case *logical.Shared:
		k[n] = k.throughProjection(n.Input, logical.Columns(n.Input.Fields()), n.Out)
	}
	list = append(list, k[n]...)
	if _, isShared := n.(*logical.Shared); !isShared && terms(k[n]) > maxRemembered {
		delete(k, n)
	}
	return list
}

// maxRemembered keeps a chain of projections from holding a copy of large predicates at each step.
const maxRemembered = 200

// throughProjection returns the known predicates of a projection's input, rewritten to refer to the projection's output columns. The projection computes
// exprs as the columns in out. A predicate is omitted if the projection drops one of its columns.
func (k knowledge) throughProjection(in logical.Node, exprs []expr.Expr, out []logical.Field) []expr.Expr {
	to := map[uint32]logical.Field{}
	for i, e := range exprs {
		if col, ok := e.(*expr.Column); ok {
			to[col.ID] = out[i]
		}
	}
	var kept expr.Set
	for _, e := range k.predicates(in) {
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
			kept.Add(moved)
		}
	}
	return kept.List()
}

// equivalences are sets of columns that are equal in every row.
type equivalences struct{ parent map[uint32]uint32 }

// equalColumns returns the equivalences that follow from conditions col = col. It ignores types in which equal values can differ, such as 0.0
// and -0.0.
func equalColumns(known []expr.Expr) *equivalences {
	c := &equivalences{parent: map[uint32]uint32{}}
	for _, e := range known {
		if a, b, ok := equated(e); ok {
			c.unite(a, b)
		}
	}
	return c
}

// equated returns the columns of a condition col = col whose type is exact.
func equated(e expr.Expr) (_, _ uint32, ok bool) {
	call, ok := e.(*expr.Call)
	if !ok || call.Name != "=" {
		return 0, 0, false
	}
	a, aok := call.Args[0].(*expr.Column)
	b, bok := call.Args[1].(*expr.Column)
	if aok && bok && datatype.Equal(a.T, b.T) && exact(a.T) {
		return a.ID, b.ID, true
	}
	return 0, 0, false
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
	p, ok := c.parent[id]
	if !ok || p == id {
		return id
	}
	root := c.find(p)
	c.parent[id] = root
	return root
}

func (c *equivalences) equal(a, b uint32) bool { return c.find(a) == c.find(b) }

func (c *equivalences) unite(a, b uint32) { c.parent[c.find(a)] = c.find(b) }
