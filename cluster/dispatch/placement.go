package dispatch

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Workers return outputs up to smallOutput, until a stage has returned smallOutputs bytes. So a small query does not depend on a worker after its
// task has ended, nor on the network between two workers.
const (
	smallOutput  = 32 << 10
	smallOutputs = 256 << 10
)

// returnBytes decides the size up to which the worker returns the output of a.
func (a *attempt) returnBytes() *int64 {
	s := a.task.stage
	if s.returned {
		return nil
	}
	a.taken = min(smallOutput, s.allowance)
	s.allowance -= a.taken
	if a.task.committed {
		return proto.Int64(a.taken)
	}
	return proto.Int64(max(a.taken, a.task.cacheBytes))
}

// mustReturn reports whether the outputs of s must be stored on the coordinator, because a second run of a task might put other rows into a partition.
// If a worker lost such an output after some of its partitions had been read, rows would be lost or doubled. Assume that a task gets its rows in another
// order and other batches each time.
func mustReturn(s *winnowpb.Stage) bool {
	if out := s.GetOutput(); out.GetKind() == winnowpb.Output_HASH && len(out.Keys) == 0 {
		return true
	}
	varies := false
	wire.EachMessage(&winnowpb.Stage{Root: s.Root, Output: s.Output}, func(m proto.Message) bool {
		switch m := m.(type) {
		case *winnowpb.Node:
			varies = varies || !reproducible(m)
		case *winnowpb.Call:
			f := funcs.FindScalar(m.Name)
			varies = varies || f != nil && (f.Volatile || f.Outside)
		}
		return !varies
	})
	return varies
}

// reproducible reports whether the operator n returns the same rows for the same input rows in any order. Partial aggregates may differ between
// runs, but any run will do for each key.
func reproducible(n *winnowpb.Node) bool {
	switch op := n.Op.(type) {
	case *winnowpb.Node_Exchange, *winnowpb.Node_Values, *winnowpb.Node_Filter, *winnowpb.Node_Project, *winnowpb.Node_Join, *winnowpb.Node_Union,
		*winnowpb.Node_Generate, *winnowpb.Node_GroupingSets, *winnowpb.Node_EnforceSingleRow:
		return true
	case *winnowpb.Node_SetOp:
		return !slices.ContainsFunc(n.Schema, hasEqualVariants)
	case *winnowpb.Node_Scan:
		return op.Scan.Limit == 0
	case *winnowpb.Node_Sort:
		return op.Sort.Limit == 0
	case *winnowpb.Node_Aggregate:
		if phase := op.Aggregate.Phase; phase == winnowpb.Aggregate_PARTIAL || phase == winnowpb.Aggregate_MERGE {
			return true
		}
		return !slices.ContainsFunc(op.Aggregate.Calls, dependsOnOrder) && !slices.ContainsFunc(n.Schema, hasEqualVariants)
	}
	return false
}

// hasEqualVariants reports whether values of f can be equal and still differ for a function: 0.0 and -0.0, maps with their entries in another order,
// or one instant in two time zones. The key of a group, a minimum and a maximum are then the variant that has arrived first.
func hasEqualVariants(f *winnowpb.Field) bool {
	t, err := datatype.Parse(f.Type)
	return err != nil || typeHasEqualVariants(t)
}

func typeHasEqualVariants(t arrow.DataType) bool {
	switch t := t.(type) {
	case *arrow.MapType, *datatype.TimestampTZType, *datatype.TimeTZType:
		return true
	case arrow.NestedType:
		return slices.ContainsFunc(t.Fields(), func(f arrow.Field) bool { return typeHasEqualVariants(f.Type) })
	}
	return datatype.IsFloating(t)
}

// dependsOnOrder reports whether the value of an aggregate may depend on the order of its rows, as a sum of doubles does by its rounding.
func dependsOnOrder(call *winnowpb.AggCall) bool {
	switch call.Name {
	case "count", "count_if", "min", "max", "bool_and", "bool_or":
		return false
	case "sum":
		return call.Type != "bigint" && !strings.HasPrefix(call.Type, "decimal")
	}
	return true
}

// callsOutside reports whether n runs a command, or reads or writes through a service.
func callsOutside(n *winnowpb.Node) bool {
	return n.GetTransform() != nil || n.GetHandlerScan() != nil || n.GetWrite().GetHandler() != "" || slices.ContainsFunc(n.Inputs, callsOutside)
}
