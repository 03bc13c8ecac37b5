//go:build unix

package dispatch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// simulation runs a query that scans, shuffles and gathers on workers that only pretend. The dispatcher is the real one, and its messages are
// encoded and decoded, but there is no network.
type simulation struct {
	workers, slots, splits int
	taskTime               time.Duration // on average
	killed                 int           // workers that die when half of the splits are done

	tasks   atomic.Int64 // attempts that have ended
	outputs atomic.Int64 // outputs that the last task of the shuffle was assigned to read
	atPeak  func()       // is called when the first task of the shuffle starts, unless it is nil
	peaked  atomic.Bool
}

const simulatedPartitions = 64

// simulatedWorker is the client of one worker.
type simulatedWorker struct {
	servicepb.WorkerServiceClient
	sim    *simulation
	doomed bool
}

func (w simulatedWorker) dead() bool { return w.doomed && w.sim.tasks.Load() > int64(w.sim.splits/2) }

func (w simulatedWorker) Work(ctx context.Context, _ ...grpc.CallOption) (servicepb.WorkerService_WorkClient, error) {
	return &simulatedStream{simulatedWorker: w, ctx: ctx, done: make(chan uint32, w.sim.slots), heartbeat: time.NewTicker(400 * time.Millisecond)}, nil
}

func (simulatedWorker) Info(context.Context, *winnowpb.InfoRequest, ...grpc.CallOption) (*winnowpb.InfoReply, error) {
	return &winnowpb.InfoReply{}, nil
}

type simulatedStream struct {
	grpc.ClientStream
	simulatedWorker
	ctx       context.Context
	done      chan uint32
	heartbeat *time.Ticker
}

func (s *simulatedStream) Send(req *winnowpb.WorkRequest) error {
	if _, err := proto.Marshal(req); err != nil || req.Run == nil {
		return err
	}
	for _, in := range req.Inputs {
		if s.sim.atPeak != nil && s.sim.peaked.CompareAndSwap(false, true) {
			s.sim.atPeak()
		}
		n := 0
		for _, h := range in.Holders {
			n += len(h.Outputs)
		}
		s.sim.outputs.Store(int64(n))
	}
	time.AfterFunc(s.sim.taskTime/2+rand.N(s.sim.taskTime), func() { s.done <- req.Run.Id<<1 | req.Run.Stage })
	return nil
}

// CloseSend is called if the query ends while the worker still has attempts.
func (*simulatedStream) CloseSend() error { return nil }

// simulatedDone is the end of a task of each stage, as it is sent. The tasks of the shuffle have no rows.
var simulatedDone = func() (encoded [2][]byte) {
	stats := &winnowpb.Stats{Files: 1, BytesRead: 64 << 20, BytesDecoded: 64 << 20, RowsRead: 1, CpuNanos: 1e8, PeakMemory: 1 << 24}
	for node := range uint32(4) {
		stats.Nodes = append(stats.Nodes, &winnowpb.NodeStats{Node: node, Name: "operator", Rows: 1000, Nanos: 1e6})
	}
	encoded[0], _ = proto.Marshal(&winnowpb.WorkReply{Done: &winnowpb.Done{Stats: stats, KeptBytes: 1 << 20}})
	encoded[1], _ = proto.Marshal(&winnowpb.WorkReply{Done: &winnowpb.Done{}})
	return encoded
}()

func (s *simulatedStream) Recv() (*winnowpb.WorkReply, error) {
	reply := &winnowpb.WorkReply{}
	if s.dead() {
		return nil, status.Error(codes.Unavailable, "connection refused")
	}
	select {
	case done := <-s.done:
		s.sim.tasks.Add(1)
		err := proto.Unmarshal(simulatedDone[done&1], reply)
		reply.Attempt = done >> 1
		return reply, err
	case <-s.heartbeat.C:
		return reply, nil
	case <-s.ctx.Done():
		return nil, s.ctx.Err()
	}
}

// listing returns the splits of a table with one file in each hour.
func (s *simulation) listing() *splits.Listing {
	l := &splits.Listing{Splits: make([]*winnowpb.Split, s.splits)}
	for i := range l.Splits {
		hour := fmt.Sprintf("year=%d/month=%02d/day=%02d/hour=%02d", 2000+i/8064, 1+i/672%12, 1+i/24%28, i%24)
		l.Splits[i] = &winnowpb.Split{Files: []*winnowpb.FileRange{{
			Path: "s3://logs/web/" + hour + "/part-00000.gz", Partition: hour, Etag: fmt.Sprintf("%032x", i), Size: 64 << 20, Length: 64 << 20,
		}}}
	}
	return l
}

// run runs the query, and checks that each split is counted once and has one output.
func (s *simulation) run(t testing.TB, listing *splits.Listing) {
	var members member.Fixed
	clients := map[string]simulatedWorker{}
	for i := range s.workers {
		name := fmt.Sprint("w", i)
		members, clients[name] = append(members, member.Worker{Name: name, Address: name, Slots: s.slots}), simulatedWorker{sim: s, doomed: i < s.killed}
	}
	machine := sys.Host(t.TempDir())
	remote := NewRemote("coordinator", worker.NewPeers(machine, nil))
	remote.client = func(address string) (servicepb.WorkerServiceClient, error) { return clients[address], nil }
	scan := &winnowpb.Node{Op: &winnowpb.Node_Scan{Scan: &winnowpb.Scan{}}}
	hashed := &winnowpb.Output{Kind: winnowpb.Output_HASH, Partitions: simulatedPartitions, Keys: []*winnowpb.Expr{{}}}
	plan := &winnowpb.Plan{Session: &winnowpb.Session{}, Stages: []*winnowpb.Stage{
		{Id: 0, Root: scan, Scans: []*winnowpb.ScanSource{{}}, Output: hashed},
		{Id: 1, Root: reading(0), Tasks: simulatedPartitions, Output: &winnowpb.Output{}},
		{Id: 2, Root: reading(1), Tasks: 1},
	}}
	q := New(plan, Config{
		Machine: machine, Members: members, Remote: remote, Runner: simulatedRoot{}, MaxAttempts: 50, NoWorkers: time.Minute,
		Listed: map[uint32]*splits.Listing{0: listing}, Memory: budget.New(0),
	})
	if err := q.Run(context.Background(), func(uint32, arrow.Record) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if p, n := q.Progress(), int64(s.splits); p.SplitsDone != s.splits || p.Stats.RowsRead != n || s.outputs.Load() != n {
		t.Errorf("of %d splits, %d are done, %d are counted, and %d are read by the shuffle", n, p.SplitsDone, p.Stats.RowsRead, s.outputs.Load())
	}
}

// simulatedRoot waits for the shuffle.
type simulatedRoot struct{}

func (simulatedRoot) Run(ctx context.Context, _ *winnowpb.Task, l *Local, _ worker.Emit) error {
	_, err := l.Inputs.Open(ctx, 1, 0, nil, true)
	return err
}

func TestSimulatedCluster(t *testing.T) {
	s := &simulation{workers: 50, slots: 4, splits: 5000, taskTime: time.Millisecond, killed: 5}
	s.run(t, s.listing())
}

// BenchmarkDispatch reports what the coordinator needs for each task of a query, apart from listing and the network. docs/speed.md has its
// measurements. Run it with -benchtime 1x.
func BenchmarkDispatch(b *testing.B) {
	for _, c := range []struct{ workers, killed int }{{10, 0}, {1000, 0}, {1000, 10}} {
		splits := 1000 * c.workers
		b.Run(fmt.Sprintf("workers=%d/splits=%d/killed=%d", c.workers, splits, c.killed), func(b *testing.B) {
			s := &simulation{workers: c.workers, killed: c.killed, slots: 8, splits: splits, taskTime: 200 * time.Millisecond}
			empty := liveBytes()
			listing := s.listing()
			listed, peak, measuring := liveBytes(), 0.0, 0.0
			s.atPeak = func() {
				before := cpuMicros(b)
				peak = liveBytes()
				measuring = cpuMicros(b) - before
			}
			before := cpuMicros(b)
			s.run(b, listing)
			b.ReportMetric((cpuMicros(b)-before-measuring)/float64(s.tasks.Load()), "cpu-µs/task")
			b.ReportMetric((peak-listed)/float64(s.splits), "B/task")
			b.ReportMetric((listed-empty)/float64(s.splits), "B/split")
			b.ReportMetric(float64(s.tasks.Load()), "tasks")
		})
	}
}

// liveBytes returns the size of the heap and the stacks after a collection.
func liveBytes() float64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc + m.StackInuse)
}

func cpuMicros(b *testing.B) float64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e3
}
