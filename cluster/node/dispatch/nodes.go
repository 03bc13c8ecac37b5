package dispatch

import (
	"slices"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// readers maps each stage ID to the IDs of the stages that read its output. A stage is listed once for each of its operators that reads the output.
func readers(plan *winnowpb.Plan) map[uint32][]uint32 {
	out := map[uint32][]uint32{}
	for _, s := range plan.Stages {
		for _, in := range inputs(s.Root) {
			out[in] = append(out[in], s.Id)
		}
	}
	return out
}

// withoutScans returns a copy of s without the partition lists of its scans. Tasks do not need the lists, because they receive their files as splits,
// and every task message would otherwise repeat them.
func withoutScans(s *winnowpb.Stage) *winnowpb.Stage {
	return &winnowpb.Stage{Id: s.Id, Root: s.Root, Schema: s.Schema, Output: s.Output, Tasks: s.Tasks, Limited: s.Limited}
}

func joins(n *winnowpb.Node) bool { return n.GetJoin() != nil || slices.ContainsFunc(n.Inputs, joins) }

// inputs returns the stages that n's operators read.
func inputs(n *winnowpb.Node) (out []uint32) {
	wire.EachNode(n, func(n *winnowpb.Node) {
		if x := n.GetExchange(); x != nil {
			out = append(out, x.Stage)
		}
	})
	return out
}
