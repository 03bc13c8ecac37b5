package wire

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// EachMessage calls f with m and all messages in it, in the order of their fields, until f returns false.
func EachMessage(m proto.Message, f func(proto.Message) bool) {
	_ = protorange.Options{Stable: true}.Range(m.ProtoReflect(), func(at protopath.Values) error { // there is no error but the end
		if in, ok := at.Index(-1).Value.Interface().(protoreflect.Message); ok && !f(in.Interface()) {
			return protorange.Terminate
		}
		return nil
	}, nil)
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
