package fragment

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// join plans the join n. The right side is broadcast if a broadcast is allowed and has been chosen. Otherwise rows of both sides with equal keys are
// sent to the same task, or all rows to one task if there are no keys.
func (c *cutter) join(n *logical.Join) (*stageBuilder, error) {
	left, err := c.cut(n.Left)
	if err != nil {
		return nil, err
	}
	right, err := c.cut(n.Right)
	if err != nil {
		return nil, err
	}
	if !n.Broadcast {
		left = c.narrowFor(n, left)
	}
	right = c.narrowFor(n, right)
	pb, err := c.joinKeys(n, left.columns(), right.columns())
	if err != nil {
		return nil, err
	}
	// Rows of the left side that are already partitioned by the keys stay in their tasks, and the right side is sent to them, even if it is
	// small.
	_, partitioned := left.hashKeys(pb.LeftKeys)
	inPlace := partitioned && !slices.Contains(pb.Reduce, true)
	switch {
	case left.distribution == single && right.distribution == single:
	case n.Kind.ByLeftRow() && left.distribution != single && (n.Broadcast && !inPlace || len(pb.LeftKeys) == 0 || needsWholeRight(n)):
		right = c.exchange(right, &winnowpb.Output{Kind: winnowpb.Output_BROADCAST}, nil, left.distribution)
		pb.BroadcastRight = true
	case needsWholeRight(n):
		left, right = c.inOneTask(left), c.inOneTask(right)
	default:
		left, right = c.copartition(left, right, pb.LeftKeys, pb.RightKeys)
	}
	if n.Keep != nil {
		pb.Output = keptColumns(n, left, right)
	}
	out := c.over(n.Fields(), &winnowpb.Node{Op: &winnowpb.Node_Join{Join: pb}}, left, right)
	out.partitioning = joinPartitioning(n, pb, left, right)
	return out, nil
}

// narrowFor drops the columns of an input that the join n neither reads nor returns, such as those that only the
// filter of a scan has needed. They would be copied, sent and held for nothing.
func (c *cutter) narrowFor(n *logical.Join, in *stageBuilder) *stageBuilder {
	if in.root.GetScan() == nil && in.root.GetFilter() == nil { // other operators have been pruned
		return in
	}
	read, returned := map[uint32]bool{}, logical.Output(n)
	for _, cond := range n.On {
		for _, id := range expr.Columns(cond) {
			read[id] = true
		}
	}
	var fields []logical.Field
	project := &winnowpb.Project{}
	for i, f := range in.fields {
		if read[f.ID] || returned.Has(f.ID) {
			fields, project.Exprs = append(fields, f), append(project.Exprs, column(i, f))
		}
	}
	if len(fields) == 0 || len(fields) == len(in.fields) {
		return in
	}
	out, node := c.on(in, fields)
	node.Op = &winnowpb.Node_Project{Project: project}
	return out
}

// keptColumns returns the indexes of the columns that n returns, given its inputs.
func keptColumns(n *logical.Join, left, right *stageBuilder) []uint32 {
	first, rest := left.fields, right.fields
	switch n.Kind {
	case logical.RightSemi, logical.RightAnti:
		first, rest = right.fields, nil
	case logical.Mark:
		_, rest = n.Joined()
	}
	kept := n.Fields()
	indexes, offset := make([]uint32, 0, len(kept)), 0
	for _, fields := range [][]logical.Field{first, rest} {
		for i := range fields {
			if len(indexes) < len(kept) && kept[len(indexes)].ID == fields[i].ID {
				indexes = append(indexes, uint32(offset+i))
			}
		}
		offset += len(fields)
	}
	return indexes
}

// needsWholeRight reports whether each left row of the join n must see the whole right side. This is the case if a single NULL on the right side affects
// the result for all rows.
func needsWholeRight(n *logical.Join) bool {
	return n.Kind == logical.NullAwareAnti || n.Kind == logical.Mark && !n.Exists
}

// joinKeys splits ON into equalities between the sides, which become keys, and other conditions.
func (c *cutter) joinKeys(n *logical.Join, left, right logical.Schema) (*winnowpb.Join, error) {
	pb := &winnowpb.Join{Kind: winnowpb.Join_Kind(n.Kind), AllPairs: n.AllPairs}
	if n.Exists {
		pb.Kind = winnowpb.Join_EXISTS
	}
	var reduced expr.Set
	for _, col := range n.Reduces {
		reduced.Add(col)
	}
	var rest []expr.Expr
	for _, cond := range n.On {
		l, r, nullSafe, ok := equality(cond, left, right)
		if !ok || expr.IsTentative(cond) {
			rest = append(rest, cond)
			continue
		}
		if !nullSafe && !needsWholeRight(n) {
			l, r = guardedKey(l, n.On, left), guardedKey(r, n.On, right)
		}
		if l.Type().ID() != r.Type().ID() { // such as bigint = string: the keys only find candidates, and the condition is checked again
			var err error
			if l, r, err = commonKeys(l, r); err != nil {
				return nil, err
			}
			rest = append(rest, cond)
		}
		lk, err := c.toProto(l, left)
		if err != nil {
			return nil, err
		}
		rk, err := c.toProto(r, right)
		if err != nil {
			return nil, err
		}
		pb.LeftKeys, pb.RightKeys = append(pb.LeftKeys, lk), append(pb.RightKeys, rk)
		pb.NullSafe = append(pb.NullSafe, nullSafe)
		pb.Reduce = append(pb.Reduce, reduced.Has(l))
	}
	cond, err := and(rest)
	if err != nil || cond == nil {
		return pb, err
	}
	pb.Residual, err = c.toProto(cond, logical.SchemaOf(slices.Concat(left.Fields(), right.Fields())))
	return pb, err
}

// guardedKey returns a key that is NULL for the rows that the conditions on its own side reject, if it can fail.
func guardedKey(key expr.Expr, on []expr.Expr, side logical.Schema) expr.Expr {
	if !expr.CanFail(key) {
		return key
	}
	var guards []expr.Expr
	for _, cond := range on {
		if within(cond, side) && !expr.IsVolatile(cond) {
			guards = append(guards, expr.Tentative(cond))
		}
	}
	if len(guards) == 0 {
		return key
	}
	whens := []expr.When{{Cond: expr.All(guards), Then: key}}
	return &expr.Case{Whens: whens, Else: expr.Null(key.Type()), T: key.Type(), At: key.Span()}
}

// commonKeys casts the two sides of an equality to a common type, so that equal values have equal keys. Some unequal values also get equal keys, such as
// large numbers that round to the same double.
func commonKeys(l, r expr.Expr) (expr.Expr, expr.Expr, error) {
	t, err := funcs.CommonCompare(l.Type(), r.Type())
	if err != nil {
		return nil, nil, err
	}
	if l, err = expr.NewCast(l, t, l.Span()); err != nil {
		return nil, nil, err
	}
	r, err = expr.NewCast(r, t, r.Span())
	return l, r, err
}

// equality returns the sides of cond if it is l = r or l <=> r, and one side reads only left columns and the other only right columns.
func equality(cond expr.Expr, left, right logical.Schema) (l, r expr.Expr, nullSafe, ok bool) {
	call, isCall := cond.(*expr.Call)
	if !isCall || (call.Name != "=" && call.Name != "<=>") || len(call.Args) != 2 {
		return nil, nil, false, false
	}
	nullSafe = call.Name == "<=>"
	a, b := call.Args[0], call.Args[1]
	switch {
	case within(a, left) && within(b, right):
		return a, b, nullSafe, true
	case within(a, right) && within(b, left):
		return b, a, nullSafe, true
	}
	return nil, nil, false, false
}

// within reports whether e reads at least one column, and reads only columns in fields.
func within(e expr.Expr, fields logical.Schema) bool {
	return fields.Covers(e) && len(expr.Columns(e)) > 0
}
