// Package flightsql serves Arrow Flight SQL: statements, prepared statements with parameters, bulk writes, and the metadata that JDBC and ADBC
// clients browse. The coordinator runs the statements; this package only encodes.
//
// Read NewServer first, then session.
package flightsql

import (
	"crypto/rand"
	"encoding/hex"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cluster/wire"
)

// NewServer returns a gRPC server that serves c by Flight SQL. If users is nil, there is no authentication. more are options of the server, such as its
// certificate.
func NewServer(c *coord.Coordinator, version string, users *auth.Users, more ...grpc.ServerOption) *grpc.Server {
	s := &server{coord: c, users: users, sessions: map[string]*session{}}
	s.registerInfo(version)
	g := grpc.NewServer(append(append(wire.Guard(), more...), grpc.ChainUnaryInterceptor(s.unary), grpc.ChainStreamInterceptor(s.stream), grpc.StatsHandler(s),
		grpc.MaxRecvMsgSize(maxClientMessage), grpc.MaxSendMsgSize(wire.MaxMessage),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: pingEvery, Timeout: pingTimeout}), wire.Pings())...)
	flight.RegisterFlightServiceServer(g, &extensions{FlightServer: flightsql.NewFlightServer(s), server: s})
	return g
}

// The server sends a ping to a client that is silent for pingEvery. If the client does not respond within pingTimeout, it is gone, even if its
// connection was never closed, and its statements end. Its session stays, so that the client can return.
const (
	pingEvery   = time.Second
	pingTimeout = 3 * time.Second
)

// maxClientMessage is the largest message a client may send, in bytes.
const maxClientMessage = 16 << 20

// server is the Flight SQL service.
type server struct {
	flightsql.BaseServer
	coord *coord.Coordinator
	users *auth.Users // nil without authentication

	mu       sync.Mutex
	sessions map[string]*session // those of tokens, by their keys
}

// handle returns a random name that cannot be guessed.
func handle() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}
