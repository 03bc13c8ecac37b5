package fragment

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// window plans the window n, sending the rows of each window partition to the same task. conds are the filter conditions on its output. If only the
// first rows of each partition can satisfy them, tasks drop the remaining rows before the exchange, so the window does not have to sort those rows.
func (c *cutter) window(n *logical.Window, conds []expr.Expr) (*stageBuilder, error) {
	in, err := c.cut(n.Input)
	if err != nil {
		return nil, err
	}
	parts, err := c.toProtos(n.PartitionBy, in.columns())
	if err != nil {
		return nil, err
	}
	order, err := c.keysToProto(n.OrderBy, in.columns())
	if err != nil {
		return nil, err
	}
	first, by := firstRows(n, conds)
	if first > 0 && in.distribution != single && !in.satisfies(parts) {
		var node *winnowpb.Node
		in, node = c.on(in, in.fields)
		node.Op = &winnowpb.Node_Window{Window: &winnowpb.Window{PartitionBy: parts, OrderBy: order, First: first, FirstBy: by}}
	}
	if in.distribution != single {
		if len(parts) > 0 {
			in = c.hash(in, parts)
		} else {
			in = c.gather(in, nil)
		}
	}
	w := &winnowpb.Window{PartitionBy: parts, OrderBy: order, First: first, FirstBy: by}
	for _, call := range n.Calls {
		pb, err := c.windowCall(call, in.columns())
		if err != nil {
			return nil, err
		}
		w.Calls = append(w.Calls, pb)
	}
	if n.Pattern != nil {
		if w.Pattern, err = c.rowPattern(n.Pattern, in.fields); err != nil {
			return nil, err
		}
	}
	p, node := c.on(in, n.Fields())
	node.Op = &winnowpb.Node_Window{Window: w}
	return p, nil
}

// rankings are the window functions whose value depends only on earlier rows, and never decreases within a partition.
var rankings = map[string]winnowpb.Window_Ranking{
	"row_number": winnowpb.Window_ROW_NUMBER, "rank": winnowpb.Window_RANK, "dense_rank": winnowpb.Window_DENSE_RANK,
}

// firstRows returns the highest rank that a row of the window n can have if it satisfies conds, and the ranking function that computes this rank. The
// rank is known only if n computes nothing but ranking functions and a condition compares one of them with a constant. Otherwise it is 0.
func firstRows(n *logical.Window, conds []expr.Expr) (first int64, by winnowpb.Window_Ranking) {
	for _, call := range n.Calls {
		ranking, ok := rankings[strings.TrimPrefix(call.Name, dialect.Athena.Functions)]
		if !ok {
			return 0, 0
		}
		if most := upperBound(call.Out.ID, conds); most > 0 && (first == 0 || most < first) {
			first, by = most, ranking
		}
	}
	return first, by
}

// upperBound returns the greatest positive value that conds allow for an integer column, or 0 if none is known.
func upperBound(id uint32, conds []expr.Expr) int64 {
	first := int64(0)
	for _, cond := range conds {
		c, ok := cond.(*expr.Call)
		if !ok || len(c.Args) != 2 {
			continue
		}
		col, ok := c.Args[0].(*expr.Column)
		if !ok || col.ID != id {
			continue
		}
		most, ok := expr.IntOf(c.Args[1])
		switch {
		case !ok:
			continue
		case c.Name == "<":
			most--
		case c.Name != "<=" && c.Name != "=":
			continue
		}
		if most > 0 && (first == 0 || most < first) {
			first = most
		}
	}
	return first
}

func (c *cutter) windowCall(call logical.WindowCall, fields logical.Schema) (*winnowpb.WindowCall, error) {
	args, err := c.toProtos(call.Args, fields)
	if err != nil {
		return nil, err
	}
	start, err := c.frameBound(call.Frame.Start, fields)
	if err != nil {
		return nil, err
	}
	end, err := c.frameBound(call.Frame.End, fields)
	if err != nil {
		return nil, err
	}
	pb := &winnowpb.WindowCall{
		Name: call.Name, Args: args, Distinct: call.Distinct, IgnoreNulls: call.IgnoreNulls,
		Type: typeName(call.Out),
		Frame: &winnowpb.Frame{Unit: winnowpb.Frame_Unit(call.Frame.Unit), Start: start, End: end,
			Exclude: winnowpb.Frame_Exclude(call.Frame.Exclude)},
	}
	if call.Filter != nil {
		if pb.Filter, err = c.toProto(call.Filter, fields); err != nil {
			return nil, err
		}
	}
	return pb, nil
}

func (c *cutter) frameBound(b logical.FrameBound, fields logical.Schema) (*winnowpb.Frame_Bound, error) {
	pb := &winnowpb.Frame_Bound{Kind: winnowpb.Frame_Bound_Kind(b.Kind)}
	if b.Offset != nil {
		e, err := c.toProto(b.Offset, fields)
		if err != nil {
			return nil, err
		}
		pb.Offset = e
	}
	return pb, nil
}
