package worker

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Server is the gRPC service that runs tasks on behalf of remote coordinators.
type Server struct {
	servicepb.UnimplementedWorkerServiceServer
	// Log receives the failures that this worker has caused. It is set before the server is used.
	Log *slog.Logger
	// QueryBytes lowers the memory limit that coordinators give to their queries, unless it is 0. It is set like Log.
	QueryBytes int64
	// Listed checks that a coordinator is of this cluster, unless it is nil. It is set like Log.
	Listed Known

	base    op.Env
	name    string
	version string
	slots   int
	peers   *Peers

	fragments fragmentstore.Group

	mu       sync.Mutex    // held while draining is closed, or a query is added
	draining chan struct{} // closed when the worker takes no more queries
	queries  sync.WaitGroup

	downloads map[string]*downloads // mu guards it too
}

// NewServer returns the service of the node called name. With 0 slots it runs no tasks, and only reports information about the node.
func NewServer(base op.Env, name, version string, slots int, peers *Peers) *Server {
	return &Server{
		Log: slog.New(slog.DiscardHandler), base: base, name: name, version: version, slots: slots, peers: peers,
		draining: make(chan struct{}), downloads: map[string]*downloads{},
	}
}

// Info describes this worker.
func (s *Server) Info(ctx context.Context, req *winnowpb.InfoRequest) (*winnowpb.InfoReply, error) {
	info := &winnowpb.InfoReply{Name: s.name, Version: s.version, Protocol: Protocol, Slots: uint32(s.slots), Draining: s.isDraining()}
	if s.base.Memory != nil {
		info.MemoryUsed = proto.Int64(s.base.Memory.Used())
	}
	if address := req.GetCallBack(); address != "" {
		info.CallBackError = proto.String("")
		if err := s.callBack(ctx, address); err != nil {
			info.CallBackError = proto.String(err.Error())
		}
	}
	return info, nil
}

// CallBackTime is how long a node waits for a caller that has asked to be called back.
const CallBackTime = 2 * time.Second

// callBack checks the connection that tasks use to fetch from address. Peers dials only members of the cluster.
func (s *Server) callBack(ctx context.Context, address string) error {
	conn, err := s.peers.Conn(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, CallBackTime)
	defer cancel()
	_, err = servicepb.NewWorkerServiceClient(conn).Info(ctx, &winnowpb.InfoRequest{})
	return err
}

func (s *Server) isDraining() bool {
	select {
	case <-s.draining:
		return true
	default:
		return false
	}
}

// Drain refuses new queries. It waits until the running tasks have ended and their coordinators have taken over the outputs that are still needed,
// or until ctx ends.
func (s *Server) Drain(ctx context.Context) {
	s.mu.Lock()
	if !s.isDraining() {
		close(s.draining)
	}
	s.mu.Unlock()
	done := make(chan struct{})
	go func() {
		s.queries.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// enter registers a new running query. It returns false, and registers nothing, if the worker is draining.
func (s *Server) enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isDraining() {
		return false
	}
	s.queries.Add(1)
	return true
}

// Work runs the tasks of one query. The protobuf definition of WorkerService describes the protocol.
func (s *Server) Work(stream servicepb.WorkerService_WorkServer) error {
	if s.slots == 0 {
		return status.Error(codes.Unimplemented, "this node is not a worker and runs no tasks")
	}
	if !s.enter() {
		return status.Error(codes.Unavailable, "the worker is draining")
	}
	defer s.queries.Done()
	req, err := stream.Recv()
	if err != nil {
		return err
	}
	if from := req.Opening.GetCoordinator().GetAddress(); from != "" && s.Listed != nil {
		if err := s.Listed(stream.Context(), from); err != nil {
			return status.Error(codes.Unavailable, err.Error()) // the coordinator goes on with other workers
		}
	}
	q, err := s.open(stream, req.Opening)
	if err != nil {
		return wire.Status(err)
	}
	defer q.close()
	// The stream must end even while the coordinator is silent, so that a cancelled query frees its memory.
	requests, ended := make(chan *winnowpb.WorkRequest), make(chan error, 1)
	go func() { ended <- q.receive(req, requests) }()
	for {
		select {
		case req := <-requests:
			if err := q.handle(req); err != nil {
				return wire.Status(err)
			}
		case <-q.ctx.Done():
			return wire.Status(q.outOfMemory())
		case err := <-ended:
			if errors.Is(err, io.EOF) { // no more tasks follow
				q.tasks.Wait()
				return q.send(&winnowpb.WorkReply{}) // it has the last requests of reading ahead
			}
			return err
		}
	}
}

// receive passes on req and the coordinator's further messages, until the stream ends.
func (q *query) receive(req *winnowpb.WorkRequest, requests chan<- *winnowpb.WorkRequest) (err error) {
	for ; err == nil; req, err = q.stream.Recv() {
		select {
		case requests <- req:
		case <-q.stream.Context().Done():
		}
	}
	return err
}
