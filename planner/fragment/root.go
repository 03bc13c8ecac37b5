package fragment

import (
	"slices"

	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// relieve returns n, a part of the root stage, in which all work that condenses or writes the rows of other stages is
// replaced by stages of one task. The coordinator then receives little more than the result.
func (c *cutter) relieve(n *winnowpb.Node) *winnowpb.Node {
	fitsWorker := contains(n, isExchange) && !contains(n, c.needsRoot)
	if !fitsWorker || !c.condenses(n) {
		for i, in := range n.Inputs {
			n.Inputs[i] = c.relieve(in)
		}
		return n
	}
	exchange := c.gather(&stageBuilder{root: n}, nil).root
	exchange.Schema = n.Schema
	return exchange
}

// condenses reports whether n may return less than it reads, and has no first rows that a client could get earlier.
func (c *cutter) condenses(n *winnowpb.Node) bool {
	switch {
	case isExchange(n), n.GetUnion() != nil, n.GetGenerate() != nil:
		return false
	case n.GetProject() != nil && !dropsColumn(n):
		return c.condenses(n.Inputs[0])
	}
	return !c.streams(n)
}

// dropsColumn reports whether a Project omits a column of its input, such as the key of a sort.
func dropsColumn(n *winnowpb.Node) bool {
	kept := map[uint32]bool{}
	for _, e := range n.GetProject().Exprs {
		if col, ok := e.Kind.(*winnowpb.Expr_Column); ok {
			kept[col.Column] = true
		}
	}
	return len(kept) < len(n.Inputs[0].Schema)
}

// streams reports whether n passes on the first rows of a stage while that is still running.
func (c *cutter) streams(n *winnowpb.Node) bool {
	switch op := n.Op.(type) {
	case *winnowpb.Node_Exchange:
		return len(op.Exchange.MergeBy) == 0 && c.plan.Stages[op.Exchange.Stage].Tasks != 1
	case *winnowpb.Node_Aggregate, *winnowpb.Node_Window, *winnowpb.Node_Sort, *winnowpb.Node_Write, *winnowpb.Node_SetOp:
		return false
	case *winnowpb.Node_Join: // one that keeps the rows of a list reads a whole log for them
		return logical.JoinKind(op.Join.Kind).ByLeftRow() && c.streams(n.Inputs[0])
	case *winnowpb.Node_Limit:
		return op.Limit.Offset == 0 && c.streams(n.Inputs[0])
	}
	return slices.ContainsFunc(n.Inputs, c.streams)
}

// needsRoot reports whether n uses the coordinator's files, commands or credentials, or is a LIMIT that can only stop
// its input by reading it while it is produced.
func (c *cutter) needsRoot(n *winnowpb.Node) bool {
	if n.GetLimit() != nil {
		in := n.Inputs[0]
		stopsItself := isExchange(in) && c.plan.Stages[in.GetExchange().Stage].Limited
		return n.GetLimit().Count >= 0 && !stopsItself && c.streams(in)
	}
	write := n.GetWrite()
	return write.GetFile() || write.GetHandler() != "" || n.GetHandlerScan() != nil || n.GetTransform() != nil
}

func isExchange(n *winnowpb.Node) bool { return n.GetExchange() != nil }

// contains reports whether is holds for n or an operator below it in its stage.
func contains(n *winnowpb.Node, is func(*winnowpb.Node) bool) bool {
	return is(n) || slices.ContainsFunc(n.Inputs, func(in *winnowpb.Node) bool { return contains(in, is) })
}
