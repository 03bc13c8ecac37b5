// Package flightsql serves Arrow Flight SQL: statements, prepared statements with parameters, bulk writes, and the metadata that JDBC and ADBC
// clients browse. The coordinator runs the statements; this package only encodes.
//
// Read NewServer first, then session.
package flightsql

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"net"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/requests"
	"github.com/winnowdb/winnow/cluster/wire"
)

// Server is a gRPC server for Flight SQL.
type Server struct{ *grpc.Server }

// Serve serves the clients that l accepts until the server is stopped.
func (s *Server) Serve(l net.Listener) error { return s.Server.Serve(heardListener{l}) }

// NewServer returns a Flight SQL server for the coordinator c. If users is nil, there is no authentication. The remaining arguments are gRPC server
// options, such as TLS credentials.
func NewServer(c *coord.Coordinator, version string, users *auth.Users, more ...grpc.ServerOption) *Server {
	s := &server{coord: c, users: users, silence: cmp.Or(c.Requests.SilenceTimeout, c.Requests.ClientTimeout), sessions: map[string]*session{}}
	s.registerInfo(version)
	// The calls of a client that responds to no ping are cancelled after the timeout; see afterSilence. Its connection stays open, so that it can learn
	// why.
	pings := keepalive.ServerParameters{Time: pingEvery(s.silence), Timeout: s.silence + requests.KeepError}
	g := grpc.NewServer(append(append(wire.Guard(), more...), grpc.ChainUnaryInterceptor(s.unary), grpc.ChainStreamInterceptor(s.stream), grpc.StatsHandler(s),
		grpc.MaxRecvMsgSize(maxClientMessage), grpc.MaxSendMsgSize(wire.MaxMessage),
		grpc.KeepaliveParams(pings), wire.Pings())...)
	flight.RegisterFlightServiceServer(g, &extensions{FlightServer: flightsql.NewFlightServer(s), server: s})
	return &Server{g}
}

// maxClientMessage is the largest message a client may send, in bytes.
const maxClientMessage = 16 << 20

// server is the Flight SQL service.
type server struct {
	flightsql.BaseServer
	coord   *coord.Coordinator
	users   *auth.Users   // nil without authentication
	silence time.Duration // how long a client may leave pings unanswered

	mu       sync.Mutex
	sessions map[string]*session // those of tokens, by their keys
}

// handle returns a random name that cannot be guessed.
func handle() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}
