package decorrelate

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// PerValue decorrelates the subquery n by computing it once for each distinct combination of the values that it reads from the enclosing query. These
// values become an input of n, and every node above that input carries them as extra columns: as keys in aggregates and joins, and as partition keys in
// windows and limits. The conditions of the returned Subquery compare the extra columns with the columns of the enclosing query.
func PerValue(env Env, n logical.Node, outer OuterValues) (Subquery, error) {
	s := Subquery{Node: n, Width: len(n.Fields())}
	p := &perValue{decorrelator: decorrelator{env: env}, shared: map[uint32]*logical.Shared{}}
	for _, c := range OuterColumns(n) {
		if env.Further(c.ID) {
			s.Open = true
			continue
		}
		if p.columns == nil {
			p.first = c
		}
		p.columns = append(p.columns, logical.Field{ID: c.ID, Name: c.Name, T: c.T})
	}
	if len(p.columns) == 0 {
		return s, nil
	}
	sources := identities(p.columns)
	for _, e := range sources[len(p.columns):] {
		p.columns = append(p.columns, p.field("identity", e.Type()))
	}
	var ok bool
	if p.values, ok = outer(sources); !ok {
		return Subquery{}, diag.At(p.first.At, diag.Unsupported, "a subquery in this place can read %s of the enclosing query only in its WHERE", p.first.Name).
			WithHint("compute the enclosing rows in WITH, and put the subquery into the select list of a query over them")
	}
	p.id, p.m.At = env.NewID(), p.first.At
	out, err := p.node(n)
	if err != nil {
		return Subquery{}, err
	}
	s.Node = out.only(n.Fields())
	for i, source := range sources {
		if c, ok := source.(*expr.Column); ok {
			c.At = p.m.At
		}
		s.Conds = append(s.Conds, p.m.Call("<=>", out.keys[i].Column(p.m.At), source))
	}
	return s, p.m.Err
}

// perValue rewrites the plan of one subquery.
type perValue struct {
	decorrelator
	m       expr.Builder
	columns []logical.Field // of the enclosing query
	first   *expr.Column    // the first use of one of them, for messages
	values  logical.Node    // their distinct values
	id      uint32          // of values as a shared subtree
	// shared holds the rewritten shared subtrees by their old IDs. Their last columns are the keys.
	shared map[uint32]*logical.Shared
}

// keyed is a plan with extra key columns. In each row, the keys hold the enclosing query's values for which that row was computed.
type keyed struct {
	logical.Node
	keys []logical.Field // in the order of perValue.columns
}

// only returns a plan that outputs just fields, followed by the keys.
func (k keyed) only(fields []logical.Field) logical.Node {
	return passing(&logical.Project{Input: k.Node}, slices.Concat(fields, k.keys))
}

// newKeys returns a new key field for each column that the subquery reads from the enclosing query.
func (p *perValue) newKeys() []logical.Field {
	keys := make([]logical.Field, len(p.columns))
	for i, c := range p.columns {
		keys[i] = p.field(c.Name, c.T)
	}
	return keys
}

// all returns a plan with one row for each distinct combination of values that the subquery reads from the enclosing query.
func (p *perValue) all() keyed {
	keys := p.newKeys()
	return keyed{&logical.Shared{Input: p.values, ID: p.id, Out: keys}, keys}
}

// same returns one condition for each field of a, which is true if the field equals the corresponding field of b. NULL equals NULL.
func (p *perValue) same(a, b []logical.Field) []expr.Expr {
	conds := make([]expr.Expr, len(a))
	for i := range a {
		conds[i] = p.m.Call("<=>", a[i].Column(p.m.At), b[i].Column(p.m.At))
	}
	return conds
}

// depends reports whether n reads one of the outer columns.
func (p *perValue) depends(n logical.Node) bool {
	return slices.ContainsFunc(OuterColumns(n), func(c *expr.Column) bool { return logical.HasField(p.columns, c.ID) })
}

// over returns a copy of n that reads keys in place of the columns of the enclosing query.
func (p *perValue) over(n logical.Node, keys []logical.Field) logical.Node {
	return logical.MapExprs(n, func(e expr.Expr) expr.Expr { return logical.Renumber([]expr.Expr{e}, p.columns, keys)[0] })
}

// node rewrites n so that it produces its rows once for each distinct combination of values from the enclosing query. The result has the columns of n,
// in any order.
func (p *perValue) node(n logical.Node) (keyed, error) {
	if v, ok := n.(*logical.Values); ok && (len(v.Rows) == 1 || p.depends(n)) {
		return p.rows(v), nil
	}
	if !p.depends(n) {
		all := p.all()
		return keyed{&logical.Join{Kind: logical.Inner, Left: n, Right: all.Node}, all.keys}, nil
	}
	switch n := n.(type) {
	case *logical.Join:
		return p.join(n)
	case *logical.Union, *logical.SetOp:
		return p.set(n)
	case *logical.Shared:
		return p.sharedNode(n)
	case *logical.Limit:
		return p.limit(n)
	}
	in, err := p.node(n.Inputs()[0])
	if err != nil {
		return keyed{}, err
	}
	switch n := p.over(n.With(in.Node), in.keys).(type) {
	case *logical.Filter, *logical.Generate, *logical.GroupingSets, *logical.Sort:
		return keyed{n, in.keys}, nil
	case *logical.Project:
		return keyed{passing(n, in.keys), in.keys}, nil
	case *logical.Window:
		n.PartitionBy = append(n.PartitionBy, logical.Columns(in.keys)...)
		return keyed{n, in.keys}, nil
	case *logical.Aggregate:
		return p.aggregate(n, in.keys)
	}
	return keyed{}, diag.At(p.first.At, diag.Unsupported,
		"TRANSFORM or TABLESAMPLE over rows that depend on %s of the enclosing query is not supported", p.first.Name).
		WithHint("apply it to a table in WITH")
}

// rows rewrites the VALUES node n so that its rows are computed for each distinct combination of values from the enclosing query.
func (p *perValue) rows(n *logical.Values) keyed {
	keys := p.newKeys()
	union := &logical.Union{Out: slices.Concat(n.Out, keys)}
	for _, row := range n.Rows {
		all := p.all()
		one := &logical.Project{Input: all.Node, Exprs: logical.Renumber(row, p.columns, all.keys), Out: n.Out}
		if len(n.Rows) == 1 {
			return keyed{passing(one, all.keys), all.keys}
		}
		one.Out = nil
		for _, f := range n.Out {
			one.Out = append(one.Out, p.field(f.Name, f.T))
		}
		union.In = append(union.In, passing(one, all.keys))
	}
	return keyed{union, keys}
}

// aggregate adds inputKeys, the columns that hold the enclosing query's values, to the grouping keys of n. If n has a row
// even without input, the result has that row for every combination of these values.
func (p *perValue) aggregate(n *logical.Aggregate, inputKeys []logical.Field) (keyed, error) {
	own, total, keys := n.Fields(), slices.Clone(n.Always), p.newKeys()
	width := len(n.Keys)
	n.Keys, n.Out, n.Always = append(n.Keys, logical.Columns(inputKeys)...), slices.Concat(n.Out, keys), nil
	if width > 0 && total == nil {
		return keyed{n, keys}, nil
	}
	for _, c := range n.Calls {
		empty, err := p.overNothing(c)
		if err != nil {
			return keyed{}, err
		}
		total = append(total, empty)
	}
	all, found := p.all(), p.field("found", datatype.Bool)
	out := &logical.Project{Out: own}
	for i, f := range own {
		if f.ID = p.env.NewID(); i < width {
			n.Out[i] = f
		} else {
			n.Calls[i-width].Out = f
		}
		value := expr.Expr(f.Column(p.m.At))
		if !expr.IsNull(total[i]) {
			value = p.m.When(p.m.Call("isnull", found.Column(p.m.At)), total[i], value)
		}
		out.Exprs = append(out.Exprs, value)
	}
	marked := &logical.Project{Input: n, Exprs: []expr.Expr{expr.Bool(true)}, Out: []logical.Field{found}}
	groups := passing(marked, n.Fields())
	out.Input = &logical.Join{Kind: logical.Left, Left: all.Node, Right: groups, On: p.same(all.keys, keys)}
	return keyed{passing(out, all.keys), all.keys}, p.m.Err
}

func (p *perValue) limit(n *logical.Limit) (keyed, error) {
	sort := orderOf(n)
	in, err := p.node(sort.Input)
	if err != nil {
		return keyed{}, err
	}
	in.Node, err = p.limitEach(in.Node, logical.Columns(in.keys), p.over(sort, in.keys).(*logical.Sort).Keys, n)
	return in, err
}

// join rewrites the join n. It adds the enclosing query's values to only one side if that is sufficient. Otherwise it adds them to both sides, and only
// rows with the same values match.
func (p *perValue) join(n *logical.Join) (keyed, error) {
	j := *n
	onlyLeft := n.Kind.ByLeftRow() && !p.depends(n.Right)
	onlyRight := !onlyLeft && (n.Kind == logical.Inner || n.Kind == logical.Right) && !p.depends(n.Left)
	var left, right keyed
	var err error
	if !onlyRight {
		if left, err = p.node(n.Left); err != nil {
			return keyed{}, err
		}
		j.Left = left.Node
	}
	if !onlyLeft {
		if right, err = p.node(n.Right); err != nil {
			return keyed{}, err
		}
		j.Right, j.Broadcast = right.Node, false
	}
	keys := left.keys
	if onlyRight || n.Kind == logical.Right {
		keys = right.keys
	}
	j.On = logical.Renumber(n.On, p.columns, keys)
	if !onlyLeft && !onlyRight {
		j.On = append(j.On, p.same(left.keys, right.keys)...)
	}
	if n.Kind != logical.Full {
		return keyed{&j, keys}, p.m.Err
	}
	out := &logical.Project{Input: &j, Out: p.newKeys()}
	for i := range keys {
		out.Exprs = append(out.Exprs, p.m.Call("coalesce", left.keys[i].Column(n.At), right.keys[i].Column(n.At)))
	}
	return keyed{passing(out, n.Fields()), out.Out}, p.m.Err
}

// set rewrites the set operation n and appends the enclosing query's values as its last columns.
func (p *perValue) set(n logical.Node) (keyed, error) {
	inputs := slices.Clone(n.Inputs())
	for i, in := range inputs {
		k, err := p.node(in)
		if err != nil {
			return keyed{}, err
		}
		inputs[i] = k.only(in.Fields())
	}
	out := keyed{n.With(inputs...), p.newKeys()}
	switch c := out.Node.(type) {
	case *logical.Union:
		c.Out = slices.Concat(c.Out, out.keys)
	case *logical.SetOp:
		c.Out = slices.Concat(c.Out, out.keys)
	}
	return out, nil
}

// sharedNode rewrites a shared subtree once for all its uses.
func (p *perValue) sharedNode(n *logical.Shared) (keyed, error) {
	if p.shared[n.ID] == nil {
		in, err := p.node(n.Input)
		if err != nil {
			return keyed{}, err
		}
		p.shared[n.ID] = &logical.Shared{Input: in.only(n.Input.Fields()), ID: p.env.NewID()}
	}
	use, keys := *p.shared[n.ID], p.newKeys()
	use.Out, use.Follows = slices.Concat(n.Out, keys), n.Follows
	return keyed{&use, keys}, nil
}

// AtMostOneRow reports whether n never has more than one row.
func AtMostOneRow(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Project, *logical.Filter, *logical.Sort:
		return AtMostOneRow(n.Inputs()[0])
	case *logical.Limit:
		return n.Count == 0 || n.Count == 1 || AtMostOneRow(n.Input)
	case *logical.Aggregate:
		return len(n.Keys) == 0
	case *logical.Values:
		return len(n.Rows) == 1
	}
	return false
}
