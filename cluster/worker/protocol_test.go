package worker

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestCompatible(t *testing.T) {
	for _, c := range []struct {
		a, b int
		want bool
	}{{Protocol, Protocol, true}, {Protocol, Protocol + 1, true}, {Protocol + 2, Protocol, false}, {firstMixing - 1, firstMixing, false}} {
		if Compatible(c.a, c.b) != c.want || Compatible(c.b, c.a) != c.want {
			t.Errorf("protocols %d and %d: want %v", c.a, c.b, c.want)
		}
	}
}

// TestUnknownPart: what a newer coordinator has added to a message is refused and named, at any depth.
func TestUnknownPart(t *testing.T) {
	stage := func(join *winnowpb.Join) *winnowpb.WorkRequest {
		n := &winnowpb.Node{Op: &winnowpb.Node_Join{Join: join}}
		return &winnowpb.WorkRequest{Stage: &winnowpb.Stage{Root: &winnowpb.Node{Inputs: []*winnowpb.Node{n}}}}
	}
	session := func(key string) *winnowpb.WorkRequest {
		return &winnowpb.WorkRequest{Opening: &winnowpb.Opening{Task: &winnowpb.Task{Session: &winnowpb.Session{Settings: map[string]string{key: "1"}}}}}
	}
	extended := &winnowpb.Join{}
	extended.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 1))
	for _, c := range []struct {
		req  *winnowpb.WorkRequest
		want string
	}{
		{stage(&winnowpb.Join{Kind: winnowpb.Join_FULL}), ""},
		{stage(extended), "a field of Join"},
		{stage(&winnowpb.Join{Kind: 99}), "a value of winnow.v1.Join.kind"},
		{session("winnow.strict"), ""},
		{session("my.variable"), ""},
		{session("winnow.later"), "the setting winnow.later"},
	} {
		if err := unknownPart(c.req); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: got %v, want %q", c.req, err, c.want)
		}
	}
}
