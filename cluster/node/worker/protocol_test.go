package worker

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/servicepb"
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

// TestOwnFailures: under a newer coordinator an error of the plan is the worker's, and an error of the data is not. Its trouble quotes no query.
func TestOwnFailures(t *testing.T) {
	for _, c := range []struct {
		err         error
		same, newer bool
	}{
		{nil, false, false},
		{op.SpillError(errors.New("no space left")), true, true},
		{diag.Errorf(diag.Unknown, "no function secret"), false, true},
		{diag.Errorf(diag.BadValue, "secret is not a number"), false, false},
		{diag.Errorf(diag.Limit, "the value secret is too long"), false, false},
	} {
		for protocol, want := range map[uint32]bool{Protocol: c.same, Protocol + 1: c.newer} {
			own := (&query{opening: &winnowpb.Opening{Protocol: protocol}}).isOwn(c.err)
			if own != want || own && strings.Contains(Trouble(c.err), "secret") {
				t.Errorf("%v under protocol %d: own: %v, trouble: %s", c.err, protocol, own, Trouble(c.err))
			}
		}
	}
}

// TestProtocolIsPinned fails when something changes that nodes of neighbouring versions rely on. Read "The protocol between nodes" in
// CONTRIBUTING.md before you change the digests.
func TestProtocolIsPinned(t *testing.T) {
	const protocol, messages, partitioning = 12, "94b8096ad5fcb094", "5c4b43097f74c23e"
	h := sha256.New()
	for _, file := range []protoreflect.FileDescriptor{winnowpb.File_plan_proto, winnowpb.File_worker_proto} {
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(protodesc.ToFileDescriptorProto(file))
		if err != nil {
			t.Fatal(err)
		}
		h.Write(b)
	}
	if got := fmt.Sprintf("%.8x", h.Sum(nil)); got != messages || Protocol != protocol {
		t.Errorf("protocol %d has the messages %s; pinned are %d and %s", Protocol, got, protocol, messages)
	}

	methods := []string{
		servicepb.WorkerService_Work_FullMethodName, servicepb.WorkerService_Info_FullMethodName,
		servicepb.ExchangeService_Fetch_FullMethodName,
	}
	const pinned = "/winnow.v1.WorkerService/Work /winnow.v1.WorkerService/Info /winnow.v1.ExchangeService/Fetch"
	if got := strings.Join(methods, " "); got != pinned {
		t.Errorf("the methods are %s; pinned are %s", got, pinned)
	}

	h.Reset()
	var all []arrow.Array
	for _, c := range [][2]string{
		{"boolean", `[true, false, null]`}, {"int", `[1, -7, null]`}, {"bigint", `[1, -7, null]`}, {"double", `[1.5, -0.0, null]`},
		{"decimal(20,2)", `["1.25", "-7", null]`}, {"string", `["", "a text of more than sixteen bytes", null]`}, {"date", `[1, 20000, null]`},
		{"array<string>", `[["a", null], [], null]`},
	} {
		kind, err := datatype.Parse(c[0])
		if err != nil {
			t.Fatal(err)
		}
		col, _, err := array.FromJSON(memory.DefaultAllocator, kind, strings.NewReader(c[1]))
		if err != nil {
			t.Fatal(err)
		}
		defer col.Release()
		all = append(all, col)
		fmt.Fprint(h, new(hashtable.Keys).Hash([]arrow.Array{col}, col.Len()), new(hashtable.Keys).Hash(all, col.Len()))
	}
	if got := fmt.Sprintf("%.8x", h.Sum(nil)); got != partitioning {
		t.Errorf("the hashes of keys have the digest %s; pinned is %s", got, partitioning)
	}
}
