package wire

import (
	"context"
	"runtime/debug"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/winnowdb/winnow/proto/diag"
)

// Guard returns options that keep the process alive if a message makes a handler panic. The caller gets the panic as an INTERNAL error.
func Guard() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(guardUnary), grpc.ChainStreamInterceptor(guardStream)}
}

// Pinging returns a dial option that makes a client ping the server if it is silent during a call. A server that does not respond is considered lost.
func Pinging() grpc.DialOption {
	return grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second})
}

// Pings returns a server option that allows clients to send pings every few seconds, even between calls.
func Pings() grpc.ServerOption {
	return grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true})
}

// Watching returns a server option that makes a node ping silent peers, and close their streams if they do not respond. That frees the resources that a
// worker holds for an unreachable coordinator.
func Watching() grpc.ServerOption {
	return grpc.KeepaliveParams(keepalive.ServerParameters{Time: 10 * time.Second, Timeout: 20 * time.Second})
}

func guardUnary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (_ any, err error) {
	defer Recovered(&err)
	return next(ctx, req)
}

func guardStream(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) (err error) {
	defer Recovered(&err)
	return next(srv, stream)
}

// Recovered converts a panic to an error and stores it in *err. It must be called with defer.
func Recovered(err *error) {
	if p := recover(); p != nil {
		*err = Status(diag.Errorf(diag.Internal, "%v\n%s", p, debug.Stack()))
	}
}
