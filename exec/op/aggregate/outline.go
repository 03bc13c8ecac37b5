package aggregate

import (
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// pushOutline tells the input if the aggregation only counts and finds extremes.
func (s *aggSpec) pushOutline(pb *winnowpb.Aggregate, in op.Operator) {
	if s.partialInput {
		return
	}
	var o op.Outline
	for i, c := range pb.Calls {
		args, detail := s.calls[i].args, op.Extremes
		switch {
		case c.Distinct || c.Filter != nil || len(args) > 1:
			return
		case c.Name == "count":
			detail, o.Counts = op.Nulls, true
		case funcs.AggregateTraits(c.Name).Extreme == 0:
			return
		}
		for _, arg := range args {
			o.See(arg, detail)
		}
	}
	for _, key := range s.keys {
		o.See(key, op.Values)
	}
	op.PushOutline(in, o)
}
