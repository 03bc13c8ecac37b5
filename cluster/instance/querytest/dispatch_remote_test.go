package querytest

import (
	"context"
	"net"
	"testing"

	"google.golang.org/grpc"

	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// earlier is a node of a version that does not report its memory use.
type earlier struct {
	servicepb.UnimplementedWorkerServiceServer
}

func (earlier) Info(context.Context, *winnowpb.InfoRequest) (*winnowpb.InfoReply, error) {
	return &winnowpb.InfoReply{Name: "old", Slots: 2}, nil
}

// TestMemoryUsed: nodes report the memory that queries hold, even without slots; earlier versions and lost nodes report nothing.
func TestMemoryUsed(t *testing.T) {
	m := sys.Host(t.TempDir())
	peers := worker.NewPeers(m, func(context.Context, string) error { return nil })
	t.Cleanup(func() { peers.Close() })
	serve := func(s servicepb.WorkerServiceServer) string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := grpc.NewServer()
		servicepb.RegisterWorkerServiceServer(server, s)
		go server.Serve(l) // ends with the test
		t.Cleanup(server.Stop)
		return l.Addr().String()
	}
	account := budget.NewProcess(budget.Levels{}, nil)
	account.Statement(nil).Grow(4711)
	lost, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	lost.Close()
	for _, test := range []struct {
		name, address string
		want          int64
		ok            bool
	}{
		{"worker", serve(worker.NewServer(op.Env{Memory: account}, "a", "test", 2, peers)), 4711, true},
		{"coordinator", serve(worker.NewServer(op.Env{Memory: account}, "b", "test", 0, peers)), 4711, true},
		{"earlier version", serve(earlier{}), 0, false},
		{"lost", lost.Addr().String(), 0, false},
	} {
		got, ok := dispatch.NewRemote("", peers).MemoryUsed(t.Context(), test.address)
		if got != test.want || ok != test.ok {
			t.Errorf("%s: %d, %v; want %d, %v", test.name, got, ok, test.want, test.ok)
		}
	}
}
