package trino

// A statement lives on the coordinator that has accepted it, but a load balancer can send its later requests to any
// other. That one authenticates the client, and passes the request on over the RPC connection between nodes, which the
// cluster key protects. It sends the name of the login and no credentials. The statement's ID only selects a member of
// the cluster, and a forwarded request is never forwarded again.

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/cluster/wire"
)

const (
	forwardService = "winnow.TrinoService"
	forwardMethod  = "FollowUp"
	// forwardTimeout is below the 30 seconds after which Trino's Python client gives up on a request.
	forwardTimeout = 20 * time.Second
)

// action is what a followUp asks for.
type action string

const (
	getPage         action = "page"
	getInfo         action = "info"
	cancelStatement action = "cancel"
)

// followUp is a request about a statement that was submitted earlier. Coordinators exchange it and recordedResponse in
// gob's encoding, so the fields of both must keep their names.
type followUp struct {
	Action        action
	ID, Page      string
	Base          string // the URL under which the client reaches the cluster
	Login         string // the name of the user who has logged in
	Named         string // the user whom the headers name, or ""
	Authenticated bool   // the coordinator that the client has called has checked Login
}

// recordedResponse is an http.ResponseWriter that keeps the response to a forwarded request.
type recordedResponse struct {
	Status  int
	Headers http.Header
	Body    []byte
}

func (r *recordedResponse) Header() http.Header    { return r.Headers }
func (r *recordedResponse) WriteHeader(status int) { r.Status = status }

func (r *recordedResponse) Write(b []byte) (int, error) {
	r.Body = append(r.Body, b...)
	return len(b), nil
}

// route returns a handler that has the statement's coordinator answer. If that has left the cluster, this one answers.
func (s *Server) route(a action) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		f := followUp{
			Action: a, ID: r.PathValue("id"), Page: r.PathValue("page"), Base: baseURL(r),
			Login: auth.LoginOf(r).User, Named: namedUser(r), Authenticated: s.Users != nil,
		}
		owner, err := s.ownerOf(r.Context(), f.ID)
		if owner != nil {
			err = s.forward(r.Context(), w, f, owner)
		} else if err == nil {
			s.answer(r.Context(), w, f)
		}
		if err != nil {
			unavailable(w, fmt.Errorf("the request cannot be forwarded to the coordinator of the statement: %w; %s",
				err, coord.UnknownOutcome))
		}
	}
}

// ownerOf returns the connection to the other coordinator that has issued a statement's ID, or nil if there is none.
func (s *Server) ownerOf(ctx context.Context, id string) (*grpc.ClientConn, error) {
	tag, ok := tracker.TagOf(id)
	if !ok || tag == s.coord.Tracker.Tag() || s.Peer == nil {
		return nil, nil
	}
	return s.Peer(ctx, tag)
}

// answer responds to f from the statements of this coordinator.
func (s *Server) answer(ctx context.Context, w http.ResponseWriter, f followUp) {
	switch {
	case s.Users != nil && !f.Authenticated:
		http.Error(w, "the request is refused: it has come through a coordinator without --users-file", http.StatusForbidden)
	case f.Action == getPage:
		s.get(ctx, w, f)
	case f.Action == getInfo:
		s.info(ctx, w, f)
	case f.Action == cancelStatement:
		s.cancel(w, f)
	default:
		http.Error(w, "the coordinator of the statement is too old for this request", http.StatusNotImplemented)
	}
}

// forward sends f to owner, and writes its response to w. After an error it has written nothing.
func (s *Server) forward(ctx context.Context, w http.ResponseWriter, f followUp, owner *grpc.ClientConn) error {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	request := s.coord.Requests.Open(func(error) { cancel() })
	defer request.End()
	if draining := request.Admit() != nil; draining && f.Action == getPage { // polling clients would prolong the drain
		return errors.New("this server is shutting down")
	}
	in, err := encodeMessage(f)
	if err != nil {
		return err
	}
	var out wrapperspb.BytesValue
	if err := owner.Invoke(ctx, "/"+forwardService+"/"+forwardMethod, in, &out, grpc.WaitForReady(true)); err != nil {
		return err
	}
	var response recordedResponse
	if err := decodeMessage(&out, &response); err != nil {
		return err
	}
	maps.Copy(w.Header(), response.Headers)
	w.WriteHeader(response.Status)
	w.Write(response.Body) // fails if the client is gone
	return nil
}

// RegisterRPC adds the service for forwarded requests to the server that other nodes call.
func (s *Server) RegisterRPC(rpc *grpc.Server) {
	methods := []grpc.MethodDesc{{MethodName: forwardMethod, Handler: s.answerForwarded}}
	rpc.RegisterService(&grpc.ServiceDesc{ServiceName: forwardService, Methods: methods}, nil)
}

// answerForwarded is the grpc.MethodHandler that forward calls.
func (s *Server) answerForwarded(
	_ any, ctx context.Context, receive func(any) error, _ grpc.UnaryServerInterceptor,
) (_ any, err error) {
	defer wire.Recovered(&err)
	var in wrapperspb.BytesValue
	if err := receive(&in); err != nil {
		return nil, err
	}
	var f followUp
	if err := decodeMessage(&in, &f); err != nil {
		return nil, err
	}
	response := &recordedResponse{Status: http.StatusOK, Headers: http.Header{}}
	s.answer(ctx, response, f)
	return encodeMessage(response)
}

func encodeMessage(v any) (*wrapperspb.BytesValue, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(v)
	return wrapperspb.Bytes(b.Bytes()), err
}

func decodeMessage(m *wrapperspb.BytesValue, v any) error {
	return gob.NewDecoder(bytes.NewReader(m.Value)).Decode(v)
}
