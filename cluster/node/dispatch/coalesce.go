package dispatch

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file lets one task read several adjacent partitions of a shuffle that has turned out small. Equal keys still meet
// in one task. The protocol has no such tasks, so it is only for an engine without workers.

// furtherTaskBytes is the input of a stage that justifies a further task once each slot has one. No slot is left idle,
// because a join or a function can do much work for few bytes.
const furtherTaskBytes = 256 << 10

// partitionsPerTask returns how many partitions each task of s reads. The inputs of s are complete.
func (q *Query) partitionsPerTask(s *stageState) uint32 {
	const leastMemory = 64 * furtherTaskBytes
	isShortOfMemory := 0 < q.cfg.MemoryBytes && q.cfg.MemoryBytes < leastMemory
	if s.Tasks < 2 || q.cfg.Remote != nil || !q.cfg.Splits.Balanced || isShortOfMemory {
		return 1
	}
	var bytes int64
	for _, in := range s.inputs {
		bytes += q.q.outputBytes(in)
	}
	tasks := max(1, bytes/furtherTaskBytes, int64(q.q.slots()))
	if each := int64(s.Tasks) / tasks; each > 1 && mayCoalesce(q.plan, s.Root) {
		return uint32(each)
	}
	return 1
}

// mayCoalesce reports whether the operators of a stage ignore the index of their task, and do little for few rows.
func mayCoalesce(plan *winnowpb.Plan, root *winnowpb.Node) bool {
	may := true
	wire.EachNode(root, func(n *winnowpb.Node) {
		switch op := n.Op.(type) {
		case *winnowpb.Node_Filter, *winnowpb.Node_Project, *winnowpb.Node_Join, *winnowpb.Node_Sort, *winnowpb.Node_Limit,
			*winnowpb.Node_Window, *winnowpb.Node_Union, *winnowpb.Node_SetOp, *winnowpb.Node_GroupingSets:
		case *winnowpb.Node_Aggregate:
			may = may && len(op.Aggregate.Always) == 0 // the index decides which task adds that group
		case *winnowpb.Node_Exchange:
			may = may && op.Exchange.Hashed == isShuffled(plan.Stages[op.Exchange.Stage])
		default:
			may = false
		}
	})
	return may && !seesTasks(root)
}

func isShuffled(s *winnowpb.Stage) bool { return s.Output.GetKind() == winnowpb.Output_HASH }

// coalescedInputs gives a task the partitions that follow its own, too.
type coalescedInputs struct {
	op.Inputs
	plan       *winnowpb.Plan
	partitions uint32 // for each task; the last task may have fewer
}

// Open implements op.Inputs.
func (in coalescedInputs) Open(
	ctx context.Context, stage, first uint32, schema *arrow.Schema, whole bool,
) (all []op.Operator, _ error) {
	end := first + 1
	if from := in.plan.Stages[stage]; isShuffled(from) {
		end = min(first+in.partitions, from.Output.Partitions)
	}
	for partition := first; partition < end; partition++ {
		readers, err := in.Inputs.Open(ctx, stage, partition, schema, whole)
		if err != nil {
			return nil, err // a reader holds nothing before its first batch
		}
		all = append(all, readers...)
	}
	return all, nil
}
