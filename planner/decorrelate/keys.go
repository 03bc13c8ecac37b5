package decorrelate

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// equality splits a condition of the form inner = outer or inner <=> outer into its operator and operands. fields are the subquery's own columns. ok is
// false for other conditions.
func equality(cond expr.Expr, fields []logical.Field) (op string, inner, outer expr.Expr, ok bool) {
	c, isCall := cond.(*expr.Call)
	if !isCall || c.Name != "=" && c.Name != "<=>" {
		return "", nil, nil, false
	}
	isInner := func(e expr.Expr) bool { return free(e, fields) == nil && len(expr.Columns(e)) > 0 }
	isOuter := func(e expr.Expr) bool {
		return !slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return logical.HasField(fields, id) })
	}
	switch {
	case isInner(c.Args[0]) && isOuter(c.Args[1]):
		return c.Name, c.Args[0], c.Args[1], true
	case isInner(c.Args[1]) && isOuter(c.Args[0]):
		return c.Name, c.Args[1], c.Args[0], true
	}
	return "", nil, nil, false
}

// KeyBy adds the subquery side of each equality in conds to the grouping keys of n. It returns the conditions rewritten to refer to those keys. A
// condition that refers only to outer columns is unchanged.
func KeyBy(env Env, n *logical.Aggregate, conds []expr.Expr, outer OuterValues) ([]expr.Expr, error) {
	return (&decorrelator{env, outer}).keyBy(n, conds)
}

func (d *decorrelator) keyBy(n *logical.Aggregate, conds []expr.Expr) ([]expr.Expr, error) {
	var err error
	if n.Input, conds, err = d.tied(n.Input, conds); err != nil {
		return nil, err
	}
	fields := n.Input.Fields()
	var on []expr.Expr
	for _, cond := range conds {
		if !slices.ContainsFunc(expr.Columns(cond), func(id uint32) bool { return logical.HasField(fields, id) }) {
			on = append(on, cond)
			continue
		}
		op, inner, outer, _ := equality(cond, fields)
		name := "key"
		if c, ok := inner.(*expr.Column); ok {
			name = c.Name
		}
		f := d.field(name, inner.Type())
		n.Keys = append(n.Keys, inner)
		n.Out = append(n.Out, f)
		e, err := expr.NewCall(op, []expr.Expr{f.Column(inner.Span()), outer}, cond.Span())
		if err != nil {
			return nil, err
		}
		on = append(on, e)
	}
	return on, nil
}

// OuterValues returns a plan that produces the distinct values of the given columns in the enclosing query. The plan's fields are in the same order as
// the columns. ok is false if the enclosing query does not provide all of them.
type OuterValues func(columns []logical.Field) (values logical.Node, ok bool)

// tied rewrites conds so that every condition on the columns of n is an equality with columns of the enclosing query. To eliminate any other condition,
// it joins n with the distinct values of the outer columns that the condition uses, and returns equalities on those values instead.
func (d *decorrelator) tied(n logical.Node, conds []expr.Expr) (logical.Node, []expr.Expr, error) {
	fields := n.Fields()
	var out, rest []expr.Expr
	var columns []logical.Field
	for _, cond := range conds {
		reads := slices.ContainsFunc(expr.Columns(cond), func(id uint32) bool { return logical.HasField(fields, id) })
		if _, _, _, ok := equality(cond, fields); ok || !reads {
			out = append(out, cond)
			continue
		}
		rest = append(rest, cond)
		expr.Walk(cond, func(e expr.Expr) bool {
			if c, ok := e.(*expr.Column); ok && !logical.HasField(fields, c.ID) && !logical.HasField(columns, c.ID) {
				columns = append(columns, logical.Field{ID: c.ID, Name: c.Name, T: c.Type()})
			}
			return true
		})
	}
	if len(rest) == 0 {
		return n, conds, nil
	}
	if d.outer == nil {
		return nil, nil, notEquality(rest[0], fields)
	}
	values, ok := d.outer(columns)
	if !ok {
		return nil, nil, notEquality(rest[0], fields)
	}
	for i, f := range values.Fields() {
		same, err := expr.NewCall("<=>", []expr.Expr{f.Column(rest[0].Span()), columns[i].Column(rest[0].Span())}, rest[0].Span())
		if err != nil {
			return nil, nil, err
		}
		out = append(out, same)
	}
	return &logical.Join{Kind: logical.Inner, Left: n, Right: values, On: logical.Renumber(rest, columns, values.Fields())}, out, nil
}

func notEquality(cond expr.Expr, fields []logical.Field) error {
	err := diag.At(cond.Span(), diag.Unsupported, "this kind of correlated subquery can compare outer columns only with =, not %s", expr.Print(cond))
	if c := free(cond, fields); c != nil && err.Span == (diag.Span{}) {
		err.Span = c.At
	}
	return err
}

func (d *decorrelator) pullAggregate(n *logical.Aggregate) (Subquery, error) {
	in, err := d.pullUp(n.Input)
	if err != nil {
		return Subquery{}, err
	}
	fields := in.Node.Fields()
	out := *n
	out.Input = in.Node
	out.Keys, out.Out = slices.Clone(n.Keys), slices.Clone(n.Out)
	if len(in.Conds) == 0 {
		in.Node = &out
		return in, nil
	}
	if in.HavingPassed.ID != 0 {
		if len(n.Keys) > 0 {
			return Subquery{}, errStays
		}
		// If HAVING has removed the row, the calls must see no input.
		m := expr.Builder{}
		out.Calls = slices.Clone(n.Calls)
		for i, c := range n.Calls {
			passed := in.HavingPassed.Column(diag.Span{})
			if out.Calls[i].Filter = passed; c.Filter != nil {
				out.Calls[i].Filter = m.All([]expr.Expr{c.Filter, passed})
			}
		}
		if m.Err != nil {
			return Subquery{}, m.Err
		}
	}
	if len(n.Calls) == 0 && len(n.Keys) > 0 && in.EmptyGroup == nil {
		// For DISTINCT, additional key columns do not change the result.
		return Subquery{Node: &out, Conds: d.passThrough(&out, in.Conds, fields)}, nil
	}
	conds, err := d.keyBy(&out, in.Conds)
	if err != nil {
		return Subquery{}, err
	}
	res := Subquery{Node: &out, Conds: conds}
	if len(n.Keys) == 0 || in.EmptyGroup != nil {
		res.EmptyGroup = map[uint32]expr.Expr{}
		for i, key := range substitute(n.Keys, in.EmptyGroup) {
			res.EmptyGroup[n.Out[i].ID] = key
		}
		for _, c := range out.Calls {
			if res.EmptyGroup[c.Out.ID], err = d.overNothing(c, in.EmptyGroup); err != nil {
				return Subquery{}, err
			}
		}
	}
	return res, nil
}

// passThrough adds the subquery columns that conds refer to as grouping keys of n. It returns conds rewritten to refer to those keys.
func (d *decorrelator) passThrough(n *logical.Aggregate, conds []expr.Expr, fields []logical.Field) []expr.Expr {
	var from, to []logical.Field
	for _, c := range conds {
		for _, id := range expr.Columns(c) {
			i := slices.IndexFunc(fields, func(f logical.Field) bool { return f.ID == id })
			if i < 0 || logical.HasField(from, id) {
				continue
			}
			key := fields[i]
			key.ID = d.env.NewID()
			n.Keys, n.Out = append(n.Keys, fields[i].Column(diag.Span{})), append(n.Out, key)
			from, to = append(from, fields[i]), append(to, key)
		}
	}
	return logical.Renumber(conds, from, to)
}

// overNothing returns the value of the aggregate call c for an outer row that matches nothing. If row is nil, c is evaluated over no rows. Otherwise it
// is evaluated over that single row. This case arises because a nested aggregate produces a row even for empty input.
func (d *decorrelator) overNothing(c logical.AggCall, row map[uint32]expr.Expr) (expr.Expr, error) {
	f := funcs.FindAggregate(c.Name)
	bound, err := f.Bind(expr.Args(c.Args))
	if err != nil {
		return nil, diag.Place(err, c.At)
	}
	state := bound.New(&funcs.Ctx{Mem: memory.DefaultAllocator, Session: d.env.Session, Warn: d.env.Warn})
	state.Grow(1)
	if row != nil {
		if err := d.feedRow(state, c, row); err != nil {
			return nil, diag.Place(err, c.At)
		}
	}
	a, err := state.Final(memory.DefaultAllocator)
	if err != nil {
		return nil, diag.Place(err, c.At)
	}
	defer a.Release()
	return expr.NewLiteral(a, c.Out.T, c.At)
}

// feedRow adds a row of constant values to state.
func (d *decorrelator) feedRow(state funcs.State, c logical.AggCall, row map[uint32]expr.Expr) error {
	exprs := c.Args
	if c.Filter != nil {
		exprs = append(slices.Clone(exprs), c.Filter)
	}
	var args []funcs.Vec
	for i, e := range substitute(exprs, row) {
		lit, ok := expr.Fold(e, d.env.Session).(*expr.Literal)
		switch {
		case !ok:
			return diag.At(c.At, diag.Unsupported, "in a correlated subquery, %s over an aggregate can only use values that are the same for all rows, not %s", c.Name, expr.Print(exprs[i]))
		case i < len(c.Args):
			args = append(args, funcs.Vec{Array: lit.Value, Const: true})
		case !expr.IsTrue(lit):
			return nil
		}
	}
	return state.Update([]uint32{0}, args)
}

// pullLimit implements pullUp for a LIMIT. If the input has correlated conditions, it groups the rows by the subquery-side operands of those conditions
// and applies the limit to each group.
func (d *decorrelator) pullLimit(n *logical.Limit) (Subquery, error) {
	input, order := n.Input, []logical.SortKey(nil)
	if s, ok := input.(*logical.Sort); ok {
		if !canPull(s) {
			return Subquery{}, errStays
		}
		input, order = s.Input, s.Keys
	}
	in, err := d.pullUp(input)
	if err != nil {
		return Subquery{}, err
	}
	if len(in.Conds) == 0 {
		return Subquery{Node: n.With(n.Input), EmptyGroup: in.EmptyGroup}, nil
	}
	if in.EmptyGroup != nil {
		// There is one row, which LIMIT keeps.
		if n.Count > 0 && n.Offset == 0 {
			return in, nil
		}
		return Subquery{}, errStays
	}
	if in.Node, in.Conds, err = d.tied(in.Node, in.Conds); err != nil {
		return Subquery{}, err
	}
	in.Node, err = d.limitEach(in.Node, innerSides(in.Conds, in.Node.Fields()), order, n)
	return in, err
}

// limitEach applies the limit n to each group of rows of input with equal keys.
func (d *decorrelator) limitEach(input logical.Node, keys []expr.Expr, order []logical.SortKey, n *logical.Limit) (logical.Node, error) {
	w := &logical.Window{Input: input, OrderBy: order, PartitionBy: keys}
	rank := d.field("row_number", datatype.Int)
	w.Calls = []logical.WindowCall{{Name: "row_number", Out: rank, Frame: logical.Frame{Unit: logical.Rows, End: logical.FrameBound{Kind: logical.UnboundedFollowing}}}}
	m := expr.Builder{}
	at := rank.Column(diag.Span{})
	var keep []expr.Expr
	if n.Offset > 0 {
		keep = append(keep, m.Call(">", at, rankLimit(n.Offset)))
	}
	if n.Count >= 0 {
		keep = append(keep, m.Call("<=", at, rankLimit(n.Offset+min(n.Count, 1<<62))))
	}
	return &logical.Filter{Input: w, Conds: keep}, m.Err
}

// rankLimit returns n as a literal for comparison with row_number: an int if n fits, and otherwise a bigint.
func rankLimit(n int64) expr.Expr {
	if n <= math.MaxInt32 {
		return expr.Int(int32(n))
	}
	return expr.BigInt(n)
}

// innerSides returns the subquery-side operand of each equality in conds.
func innerSides(conds []expr.Expr, fields []logical.Field) []expr.Expr {
	var out []expr.Expr
	for _, c := range conds {
		if _, inner, _, ok := equality(c, fields); ok {
			out = append(out, inner)
		}
	}
	return out
}

func (d *decorrelator) pullWindow(n *logical.Window) (Subquery, error) {
	in, err := d.pullUp(n.Input)
	if err != nil {
		return Subquery{}, err
	}
	if in.EmptyGroup != nil {
		return Subquery{}, errStays
	}
	if in.Node, in.Conds, err = d.tied(in.Node, in.Conds); err != nil {
		return Subquery{}, err
	}
	out := *n
	out.Input = in.Node
	out.PartitionBy = append(slices.Clone(n.PartitionBy), innerSides(in.Conds, in.Node.Fields())...)
	in.Node = &out
	return in, nil
}
