package worker

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Protocol is the version of the messages between nodes. Nodes whose versions differ by one can work together, so that a cluster can be upgraded node by
// node. CONTRIBUTING.md says when to increase it, and what must stay the same.
const Protocol = 12

// firstMixing is the lowest protocol version that can work together with an adjacent version.
const firstMixing = 10

// Compatible reports whether nodes of two versions of the protocol work together.
func Compatible(a, b int) bool { return a == b || min(a, b) >= firstMixing && max(a, b)-min(a, b) == 1 }

// unknownPart returns an error if a message from a newer coordinator contains a field, enum value or setting that this version does not know. Ignoring
// it could change the result.
func unknownPart(req proto.Message) (err error) {
	unknown := func(what string, name any) {
		err = diag.Errorf(diag.Protocol, "the query needs a newer version of winnow: this worker does not support %s %s", what, name).WithHint("upgrade the worker")
	}
	wire.EachMessage(req, func(m proto.Message) bool {
		r := m.ProtoReflect()
		if len(r.GetUnknown()) > 0 {
			unknown("a field of", r.Descriptor().Name())
		}
		r.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
			if f.Enum() != nil && !f.IsList() && f.Enum().Values().ByNumber(v.Enum()) == nil {
				unknown("a value of", f.FullName())
			}
			return true
		})
		if s, ok := m.(*winnowpb.Session); ok {
			for key := range s.Settings {
				if settings.Own(key) && settings.Find(key) == nil {
					unknown("the setting", key)
				}
			}
		}
		return err == nil
	})
	return err
}
