package wire

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// EachMessage calls f with m and all messages in it, in the order of their fields, until f returns false.
func EachMessage(m proto.Message, f func(proto.Message) bool) { eachMessage(m.ProtoReflect(), f) }

func eachMessage(m protoreflect.Message, f func(proto.Message) bool) bool {
	goesOn, fields := f(m.Interface()), m.Descriptor().Fields()
	for i := 0; goesOn && i < fields.Len(); i++ {
		switch field := fields.Get(i); {
		case field.Message() == nil || !m.Has(field):
		case field.IsMap():
			goesOn = field.MapValue().Message() == nil || eachValue(m.Get(field).Map(), f)
		case field.IsList():
			list := m.Get(field).List()
			for k := 0; goesOn && k < list.Len(); k++ {
				goesOn = eachMessage(list.Get(k).Message(), f)
			}
		default:
			goesOn = eachMessage(m.Get(field).Message(), f)
		}
	}
	return goesOn
}

func eachValue(m protoreflect.Map, f func(proto.Message) bool) bool {
	for _, v := range m.Range {
		if !eachMessage(v.Message(), f) {
			return false
		}
	}
	return true
}

// EachNode calls f with n and all operators below it.
func EachNode(n *winnowpb.Node, f func(*winnowpb.Node)) {
	f(n)
	for _, in := range n.Inputs {
		EachNode(in, f)
	}
}

// ScanNode returns the node of a stage that reads src.
func ScanNode(s *winnowpb.Stage, src *winnowpb.ScanSource) (found *winnowpb.Node) {
	EachNode(s.Root, func(n *winnowpb.Node) {
		if scan := n.GetScan(); scan != nil && scan.ScanId == src.ScanId {
			found = n
		}
	})
	return found
}

// ScanNodes returns the scans of the stages by ID.
func ScanNodes(stages ...*winnowpb.Stage) map[uint32]*winnowpb.Scan {
	scans := map[uint32]*winnowpb.Scan{}
	for _, stage := range stages {
		EachNode(stage.Root, func(n *winnowpb.Node) {
			if s := n.GetScan(); s != nil {
				scans[s.ScanId] = s
			}
		})
	}
	return scans
}
