package server

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/server/flightsql"
)

// passwordHeader carries the password of a Private server in each call.
const passwordHeader = "winnow-password"

// privateClientTimeout is long, since a notebook's reader may pause and holds up nobody else.
const privateClientTimeout = 7 * 24 * time.Hour

// Private serves an engine over Flight SQL to one program on this machine. Whoever has its password has the rights of
// the process, as in the shell. Unlike a node it has no other port, and runs no scheduled queries.
type Private struct {
	Address  string `json:"address"`
	User     string `json:"user"`
	Password string `json:"password"`

	engine   *instance.Engine
	listener net.Listener
}

// ListenPrivate opens a free port on loopback. Run serves it and closes it.
func ListenPrivate(e *instance.Engine) (*Private, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	e.Coord.Requests.ClientTimeout = privateClientTimeout
	return &Private{Address: l.Addr().String(), User: instance.UserName(), Password: rand.Text(), engine: e, listener: l}, nil
}

// Run serves until ctx ends. It then cancels the running statements and drops the temporary tables.
func (p *Private) Run(ctx context.Context, version string) error {
	s := flightsql.NewServer(p.engine.Coord, version, nil, grpc.InTapHandle(p.checkPassword), grpc.WaitForHandlers(true))
	defer context.AfterFunc(ctx, s.Stop)()
	err := s.Serve(p.listener)
	if errors.Is(err, grpc.ErrServerStopped) {
		err = nil
	}
	return errors.Join(err, p.engine.Coord.Disconnect(context.WithoutCancel(ctx)))
}

func (p *Private) checkPassword(ctx context.Context, call *tap.Info) (context.Context, error) {
	given := call.Header.Get(passwordHeader)
	if len(given) == 0 || subtle.ConstantTimeCompare([]byte(given[0]), []byte(p.Password)) != 1 {
		return ctx, status.Error(codes.Unauthenticated, "this engine is private to the program that started it")
	}
	return ctx, nil
}
