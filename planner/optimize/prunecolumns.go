package optimize

import (
	"context"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// pruneColumns removes columns that are not used from scans and projections, and calls from aggregates and windows. A shared subtree keeps
// the columns that any use needs.
func pruneColumns(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return (&pruner{}).plan(n), nil
}

// pruneLineColumns removes the virtual columns that hold the text and the position of a line, if they are unused. It leaves all other columns in place.
// Columnar files do not have these two columns.
func pruneLineColumns(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	p := &pruner{only: set{}}
	_, err := rewrite(n, func(n logical.Node) (logical.Node, error) {
		if s, ok := n.(*logical.Scan); ok {
			for _, c := range s.Columns {
				p.only[c.Field.ID] = c.Source == logical.BlockOffset || c.Source == logical.Line
			}
		}
		return n, nil
	})
	return p.plan(n), err
}

func (p *pruner) plan(n logical.Node) logical.Node {
	shared := findShared(n)
	p.wanted, p.kept = map[uint32]set{}, map[uint32]set{}
	want := set{}
	for _, f := range n.Fields() {
		want[f.ID] = true
	}
	n = p.prune(n, want)
	for _, id := range shared.order {
		shared.inputs[id] = p.prune(shared.inputs[id], p.wanted[id])
	}
	for _, id := range slices.Backward(shared.order) { // a subtree may return the columns of another one
		shared.inputs[id] = p.narrow(shared.inputs[id])
		p.kept[id] = set{}
		for _, f := range shared.inputs[id].Fields() {
			p.kept[id][f.ID] = true
		}
	}
	return shared.put(p.narrow(n))
}

type set map[uint32]bool

// add adds the columns of es, which may be nil, to s, and returns s.
func (s set) add(es ...expr.Expr) set {
	s.lend(es...)
	return s
}

// lend is like add, but returns the new columns for remove. A walk down a plan thus needs no copy of s for each node.
func (s set) lend(es ...expr.Expr) (added []uint32) {
	for _, e := range es {
		for _, id := range expr.Columns(e) {
			if !s[id] {
				s[id] = true
				added = append(added, id)
			}
		}
	}
	return added
}

func (s set) remove(ids []uint32) {
	for _, id := range ids {
		delete(s, id)
	}
}

// hasAny reports whether s has one of the columns.
func (s set) hasAny(columns logical.Schema) bool {
	fields := columns.Fields()
	for id, in := range s { // the shorter of the two ends the search
		if len(fields) == 0 {
			break
		}
		if in && columns.Has(id) || s[fields[len(fields)-1].ID] {
			return true
		}
		fields = fields[:len(fields)-1]
	}
	return false
}

func (s set) keep(fields []logical.Field) []logical.Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f logical.Field) bool { return !s[f.ID] })
}

// pruner tracks two column sets per shared subtree ID: the columns that the subtree's uses need, and the columns that it has retained.
type pruner struct {
	wanted, kept map[uint32]set
	only         set // the columns that may be removed; nil: all
}

// narrow updates each use of a shared subtree in n to drop the columns that the subtree no longer returns.
func (p *pruner) narrow(n logical.Node) logical.Node {
	if s, ok := n.(*logical.Shared); ok {
		c := *s
		c.Out = nil
		for i, f := range s.Input.Fields() {
			if p.kept[s.ID][f.ID] {
				c.Out = append(c.Out, s.Out[i])
			}
		}
		return &c
	}
	return overInputs(n, p.narrow)
}

// prune removes unneeded columns from n. The result has at least the columns in want, in their original order.
func (p *pruner) prune(n logical.Node, want set) logical.Node {
	if p.only != nil {
		want = maps.Clone(want)
		for _, f := range n.Fields() {
			want[f.ID] = want[f.ID] || !p.only[f.ID]
		}
	}
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *logical.Scan:
		return pruneScan(n, want)
	case *logical.Values:
		return pruneValues(n, want)
	case *logical.Filter:
		return n.With(p.pruneFor(n.Input, want, n.Conds...))
	case *logical.Project:
		return p.project(n, want)
	case *logical.Aggregate:
		return p.aggregate(n, want)
	case *logical.GroupingSets:
		below := maps.Clone(want)
		for i, k := range n.Keys {
			below[k] = true
			below[n.Out[i].ID] = true
		}
		return n.With(p.prune(n.Input, below))
	case *logical.Join:
		return p.join(n, want)
	case *logical.Sort:
		return n.With(p.pruneFor(n.Input, want, keyExprs(n.Keys)...))
	case *logical.Window:
		return p.window(n, want)
	case *logical.Generate:
		return n.With(p.pruneFor(n.Input, want, n.Args...))
	case *logical.Transform:
		return n.With(p.prune(n.Input, set{}.add(n.Args...)))
	case *logical.Union:
		return p.union(n, want)
	case *logical.SampleRows:
		return n.With(p.pruneFor(n.Input, want, n.Sample.On...))
	case *logical.Limit, *logical.EnforceSingleRow:
		return n.With(p.prune(n.Inputs()[0], want))
	case *logical.Shared:
		wanted := set{}
		maps.Copy(wanted, p.wanted[n.ID])
		for i, f := range n.Input.Fields() {
			if want[n.Out[i].ID] {
				wanted[f.ID] = true
			}
		}
		p.wanted[n.ID] = wanted
		return n
	case *logical.SetOp, *logical.Write: // they use their columns by position
	}
	return p.whole(n)
}

// pruneFor is like prune, but also keeps the columns of es.
func (p *pruner) pruneFor(n logical.Node, want set, es ...expr.Expr) logical.Node {
	defer want.remove(want.lend(es...))
	return p.prune(n, want)
}

// join prunes the columns of the join n to those in want. It keeps at least one column, because a batch without columns has no rows.
func (p *pruner) join(n *logical.Join, want set) logical.Node {
	c := *n
	c.Keep = nil
	if all := c.Fields(); len(all) > 0 && !want.hasAny(logical.Output(&c)) {
		want = set{all[0].ID: true} // before the inputs are pruned: a shared one keeps the columns that its uses name
	}
	c.Left, c.Right = p.pruneFor(n.Left, want, n.On...), p.pruneFor(n.Right, want, n.On...)
	first, rest := c.Joined()
	width := len(first.Fields()) + len(rest)
	keep := make([]uint32, 0, width)
	for _, fields := range [][]logical.Field{first.Fields(), rest} {
		for i := range fields {
			if want[fields[i].ID] {
				keep = append(keep, fields[i].ID)
			}
		}
	}
	if 0 < len(keep) && len(keep) < width {
		c.Keep = keep
	}
	return &c
}

// whole keeps all columns of the inputs of n. Set operations and writes use them by position.
func (p *pruner) whole(n logical.Node) logical.Node {
	var in []logical.Node
	for _, c := range n.Inputs() {
		all := set{}
		for _, f := range c.Fields() {
			all[f.ID] = true
		}
		in = append(in, p.prune(c, all))
	}
	return n.With(in...)
}

func pruneScan(n *logical.Scan, want set) logical.Node {
	need := set{}.add(n.Filters...)
	needed := func(col logical.ScanColumn) bool { return want[col.Field.ID] || need[col.Field.ID] }
	if n.Sample != nil {
		need.add(n.Sample.On...)
	}
	for _, col := range n.Columns {
		if isComputed(col) && needed(col) {
			need.add(col.Value)
		}
	}
	c := *n
	c.Columns = slices.DeleteFunc(slices.Clone(n.Columns), func(col logical.ScanColumn) bool { return !needed(col) })
	return &c
}

func pruneValues(n *logical.Values, want set) logical.Node {
	out := &logical.Values{Rows: make([][]expr.Expr, len(n.Rows)), Out: want.keep(n.Out)}
	for i, row := range n.Rows {
		out.Rows[i] = keepExprs(row, n.Out, want)
	}
	return out
}

func keepExprs(es []expr.Expr, fields []logical.Field, want set) []expr.Expr {
	var out []expr.Expr
	for i, e := range es {
		if want[fields[i].ID] {
			out = append(out, e)
		}
	}
	return out
}

func (p *pruner) project(n *logical.Project, want set) logical.Node {
	exprs := keepExprs(n.Exprs, n.Out, want)
	return &logical.Project{Input: p.prune(n.Input, set{}.add(exprs...)), Exprs: exprs, Out: want.keep(n.Out), Barrier: n.Barrier}
}

// aggregate removes the calls of n whose results are not in want. It keeps all grouping keys, since they determine the groups.
func (p *pruner) aggregate(n *logical.Aggregate, want set) logical.Node {
	c := *n
	c.Calls = slices.DeleteFunc(slices.Clone(n.Calls), func(call logical.AggCall) bool { return !want[call.Out.ID] })
	need := set{}.add(n.Keys...)
	for _, call := range c.Calls {
		need.add(call.Args...).add(call.Filter)
	}
	c.Input = p.prune(n.Input, need)
	return &c
}

func (p *pruner) window(n *logical.Window, want set) logical.Node {
	c := *n
	c.Calls = slices.DeleteFunc(slices.Clone(n.Calls), func(call logical.WindowCall) bool { return !want[call.Out.ID] })
	c.Pattern = n.Pattern.Keep(want)
	if len(c.Calls) == 0 && c.Pattern == nil {
		return p.prune(n.Input, want)
	}
	read := slices.Concat(c.Pattern.Exprs(), n.PartitionBy, keyExprs(n.OrderBy))
	for _, call := range c.Calls {
		read = append(read, call.Exprs()...)
	}
	c.Input = p.pruneFor(n.Input, want, read...)
	return &c
}

// union prunes every input of n to the column positions that are in want. It adds a projection above an input that retains more columns.
func (p *pruner) union(n *logical.Union, want set) logical.Node {
	c := *n
	c.Out = want.keep(n.Out)
	c.In = make([]logical.Node, len(n.In))
	for i, in := range n.In {
		fields := in.Fields()
		var keep []logical.Field
		var exprs []expr.Expr
		mine := set{}
		for j, f := range n.Out {
			if want[f.ID] {
				keep = append(keep, fields[j])
				col := fields[j].Column(diag.Span{})
				exprs = append(exprs, col)
				mine[col.ID] = true
			}
		}
		pruned := p.prune(in, mine)
		if !slices.EqualFunc(pruned.Fields(), keep, func(a, b logical.Field) bool { return a.ID == b.ID }) {
			pruned = &logical.Project{Input: pruned, Exprs: exprs, Out: keep}
		}
		c.In[i] = pruned
	}
	return &c
}

func keyExprs(keys []logical.SortKey) []expr.Expr {
	out := make([]expr.Expr, len(keys))
	for i, k := range keys {
		out[i] = k.Expr
	}
	return out
}
