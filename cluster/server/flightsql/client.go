package flightsql

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Client is a client.Client of a winnow server.
type Client struct{ c *flightsql.Client }

// Login is how a client connects.
type Login struct {
	User, Password string      // both "": namelessly, as is right where nobody logs in; a password without a user is a token
	TLS            *tls.Config // nil: in clear
}

const (
	connectTimeout = 5 * time.Second
	loginTimeout   = 30 * time.Second // the server may have to wait for several servers of a directory
)

// Dial connects to a server's Flight SQL address; UNAVAILABLE if nothing answers there, AUTH if the login is refused.
func Dial(ctx context.Context, address string, as Login) (*Client, error) {
	transport := insecure.NewCredentials()
	if as.TLS != nil {
		transport = credentials.NewTLS(as.TLS)
	}
	opts := []grpc.DialOption{
		wire.Pinging(), grpc.WithTransportCredentials(transport), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(wire.MaxMessage)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: connectTimeout}),
	}
	if as.User != "" {
		opts = append(opts, grpc.WithPerRPCCredentials(authorization("Basic "+base64.StdEncoding.EncodeToString([]byte(as.User+":"+as.Password)))))
	} else if as.Password != "" {
		opts = append(opts, grpc.WithPerRPCCredentials(authorization(bearer+" "+as.Password)))
	}
	c, err := flightsql.NewClientCtx(ctx, address, nil, nil, opts...)
	if err != nil {
		return nil, diag.Errorf(diag.Unavailable, "connect to %s: %w", address, err)
	}
	cl := &Client{c}
	tctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	if _, err := cl.action(tctx, actionState, nil); err != nil {
		c.Close() // the error of the call is the one to tell
		return nil, dialError(address, err)
	}
	return cl, nil
}

// dialError explains why the first call to a server has failed.
func dialError(address string, err error) error {
	st := status.Convert(errors.Unwrap(err))
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return diag.Errorf(diag.Unavailable, "the server at %s has not answered the login within %s", address, loginTimeout)
	case st == nil: // winnow's own error, or the user has cancelled
		return err
	case st.Code() == codes.Unauthenticated:
		return diag.Errorf(diag.Auth, "%s: %s", address, st.Message()).
			WithHint("--user names the user; the password is asked for at a terminal, or taken from --password-file or WINNOW_PASSWORD, where a token needs no user")
	}
	return diag.Errorf(diag.Unavailable, "no winnow server answers at %s: %s", address, st.Message()).
		WithHint("--server takes the Flight SQL address that winnow serve prints")
}

// authorization is the header of this name, sent with every call.
type authorization string

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (a authorization) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": string(a)}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials: who dials has chosen.
func (authorization) RequireTransportSecurity() bool { return false }

func (c *Client) action(ctx context.Context, kind string, body []byte) ([]byte, error) {
	stream, err := c.c.Client.DoAction(ctx, &flight.Action{Type: kind, Body: body})
	if err != nil {
		return nil, told(err)
	}
	res, err := stream.Recv()
	if err != nil {
		return nil, told(err)
	}
	return res.Body, nil
}

// told converts a gRPC error to a *diag.Error.
func told(err error) error {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if told := wire.FromStatus(err); told != nil {
		return told
	}
	st := status.Convert(err)
	switch st.Code() {
	case codes.Unavailable:
		return diag.Errorf(diag.Unavailable, "the server does not answer: %w", err)
	case codes.Canceled:
		return context.Canceled
	case codes.DeadlineExceeded:
		return context.DeadlineExceeded
	}
	return diag.Errorf(diag.Protocol, "%s: %w", st.Message(), err)
}

// Query runs sql on the server.
func (c *Client) Query(ctx context.Context, sql string) (client.Rows, error) {
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(ctx, rawHeader, "1"))
	fi, err := c.c.Execute(ctx, sql)
	if err != nil {
		cancel()
		return nil, told(err)
	}
	r, err := c.c.DoGet(ctx, fi.Endpoint[0].Ticket)
	if err != nil {
		cancel()
		return nil, told(err)
	}
	schema, err := storedSchema(r.Schema())
	if err != nil {
		cancel()
		return nil, err
	}
	return &rows{c: c, r: r, schema: schema, cancel: cancel}, nil
}

// State returns the state of the session, or the zero value if the server does not respond.
func (c *Client) State() (state client.State) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	b, err := c.action(ctx, actionState, nil)
	if err != nil || json.Unmarshal(b, &state) != nil {
		return client.State{}
	}
	return state
}

// SetVar sets a variable of the session.
func (c *Client) SetVar(name, value string) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	c.action(ctx, actionVar, []byte(name+"="+value)) // the next statement tells of a lost server
}

// Close ends the session.
func (c *Client) Close() error { return c.c.Close() }

// rows reads the result of one statement.
type rows struct {
	c      *Client
	r      *flight.Reader
	schema *arrow.Schema
	cancel context.CancelFunc
}

func (r *rows) Schema() *arrow.Schema { return r.schema }

func (r *rows) Next(context.Context) (arrow.Record, error) {
	if r.r.Next() {
		return dispatch.Relabel(r.r.Record(), r.schema), nil
	}
	if err := r.r.Err(); err != nil && !errors.Is(err, io.EOF) {
		return nil, told(err)
	}
	return nil, io.EOF
}

// Progress returns nothing: the server does not report it.
func (r *rows) Progress() dispatch.Progress { return dispatch.Progress{Stats: &winnowpb.Stats{}} }

// Summary asks the server for the figures of the statement.
func (r *rows) Summary() coord.Summary {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	var sum coord.Summary
	b, err := r.c.action(ctx, actionSummary, nil)
	if err != nil || json.Unmarshal(b, &sum) != nil || sum.Stats == nil {
		return coord.Summary{Stats: &winnowpb.Stats{}}
	}
	return sum
}

func (r *rows) Close() error {
	r.cancel()
	r.r.Release()
	return nil
}
