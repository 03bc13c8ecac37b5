package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Extensions of Flight SQL that only winnow's own client uses.
const (
	// RawHeader requests columns with the types of stdarrow.RawSchema. Its value numbers the client's statements.
	RawHeader = "winnow-raw"
	// ActionSummary returns the coord.Summary of the session's last statement, as JSON. Its body is the number of that
	// statement, because a proxy can send the action to a coordinator that has run only an earlier one.
	ActionSummary = "winnow.summary"
	// ActionState returns the session's State, as JSON.
	ActionState = "winnow.state"
	// ActionProgress returns the tracker.Progress of the session's running statement as JSON, or null.
	ActionProgress = "winnow.progress"
	// ActionVar sets a variable. Its body is name=value.
	ActionVar = "winnow.var"
)

const (
	// SessionCookie is the name of the cookie that identifies a session, and carries its state.
	SessionCookie = "winnow-session"
	// ActionClose is Flight's action that ends a session.
	ActionClose = "CloseSession"
)

// actionTimeout is the timeout of calls for which the caller passes no context.
const actionTimeout = 5 * time.Second

// Remote is a Client that runs statements on a server.
type Remote struct {
	flight     *flightsql.Client
	connection *connection
	statements atomic.Int64 // the number of the latest statement
}

func (c *Remote) action(ctx context.Context, kind string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the stream
	defer cancel()
	stream, err := c.flight.Client.DoAction(ctx, &flight.Action{Type: kind, Body: body})
	if err != nil {
		return nil, fromStatus(err)
	}
	res, err := stream.Recv()
	if err != nil {
		return nil, fromStatus(err)
	}
	return res.Body, nil
}

// fromStatus converts a gRPC error to a *diag.Error.
func fromStatus(err error) error {
	if _, ours := errors.AsType[*diag.Error](err); ours || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if own := wire.FromStatus(err); own != nil {
		return own
	}
	st := status.Convert(err)
	switch st.Code() {
	case codes.Unavailable:
		if strings.Contains(st.Message(), "error reading from server") { // gRPC has no code of its own for this
			return diag.Errorf(diag.Unavailable, "the connection to the server was lost: %w", err).
				WithHint("the server stopped, the network failed, or this client was suspended for over an hour")
		}
		return diag.Errorf(diag.Unavailable, "the server does not respond: %w", err)
	case codes.ResourceExhausted:
		return diag.Errorf(diag.Limit, "the server refused the request: %s", st.Message())
	case codes.Canceled:
		return context.Canceled
	case codes.DeadlineExceeded:
		return context.DeadlineExceeded
	}
	return diag.Errorf(diag.Protocol, "%s: %w", st.Message(), err)
}

// QueryWith implements Client. The options do not reach the server, so the caller checks the warnings itself.
func (c *Remote) QueryWith(ctx context.Context, _ coord.Options, sql string, args ...any) (Rows, error) {
	return c.Query(ctx, sql, args...)
}

// Query runs sql on the server.
func (c *Remote) Query(ctx context.Context, sql string, args ...any) (Rows, error) {
	params, err := paramRow(args)
	if err != nil {
		return nil, err
	}
	number := strconv.FormatInt(c.statements.Add(1), 10)
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(ctx, RawHeader, number))
	r := &remoteRows{client: c, number: number, ctx: ctx, cancel: cancel}
	info, err := c.execute(ctx, sql, params)
	if err == nil && info.TotalRecords >= 0 { // the statement has ended, and has no result
		r.schema = arrow.NewSchema(nil, nil)
		return r, nil
	}
	if err == nil {
		r.endpoints = info.Endpoint
		err = r.fetch()
	}
	if err != nil {
		cancel()
		if unanswered := wire.FromStatus(err) == nil; unanswered && writes(sql) {
			return nil, coord.InterruptedWrite(fromStatus(err))
		}
		return nil, fromStatus(err)
	}
	if r.schema, err = stdarrow.FromRawSchema(r.reader.Schema()); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// writes reports whether sql can change tables or files. It goes by words, because only the server knows the variables
// and the dialect.
func writes(sql string) bool { return writingWords().MatchString(sql) }

var writingWords = lazyregexp.New(`(?ims)^\s*(/\*.*?\*/\s*)*(create|alter|drop|undrop|delete|truncate|load|unload|copy|execute)\b|` +
	`\binsert\s+(into|overwrite)\b`)

// execute sends a statement to the server. If there are parameters, it uses a temporary prepared statement. The Flight tickets in the result remain
// valid after that prepared statement is closed.
func (c *Remote) execute(ctx context.Context, sql string, params arrow.Record) (*flight.FlightInfo, error) {
	if params == nil {
		return c.flight.Execute(ctx, sql)
	}
	prepared, err := c.flight.Prepare(ctx, sql)
	if err != nil {
		return nil, err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), actionTimeout)
		defer cancel()
		prepared.Close(ctx) // if this fails, the server forgets the statement with the session
	}()
	if err := checkCount(prepared.ParameterSchema().NumFields(), params); err != nil {
		return nil, err
	}
	prepared.SetParameters(params)
	return prepared.Execute(ctx)
}

// Progress requests the progress of the running statement from the server. Older servers reject the request.
func (c *Remote) Progress(ctx context.Context) (tracker.Progress, bool) {
	ctx, cancel := context.WithTimeout(ctx, actionTimeout)
	defer cancel()
	var p *tracker.Progress
	b, err := c.action(ctx, ActionProgress, nil)
	if err != nil || json.Unmarshal(b, &p) != nil || p == nil { // the statement itself reports a lost server
		return tracker.Progress{}, false
	}
	return *p, true
}

// State returns the state of the session, or the zero value if the server does not respond.
func (c *Remote) State() (state State) {
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	b, err := c.action(ctx, ActionState, nil)
	if err != nil || json.Unmarshal(b, &state) != nil {
		return State{}
	}
	return state
}

// SetVar sets a variable of the session.
func (c *Remote) SetVar(name, value string) {
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	c.action(ctx, ActionVar, []byte(name+"="+value)) // the next statement reports a lost server
}

// Close ends the session.
func (c *Remote) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	c.action(ctx, ActionClose, nil) // if this fails, the server ends the session after a timeout
	return c.flight.Close()
}

// remoteRows reads the result of one statement.
type remoteRows struct {
	client    *Remote
	number    string // the statement's value of RawHeader
	ctx       context.Context
	cancel    context.CancelFunc
	endpoints []*flight.FlightEndpoint // the parts of the result that are not fetched yet
	reader    *flight.Reader           // nil: the statement has no result
	schema    *arrow.Schema
	complete  bool // all rows were read
}

// fetch starts to read the next part of the result.
func (r *remoteRows) fetch() error {
	if len(r.endpoints) == 0 {
		return errors.New("the server returned no ticket for the result")
	}
	reader, err := r.client.flight.DoGet(r.ctx, r.endpoints[0].Ticket)
	if err != nil {
		return err
	}
	if r.reader != nil {
		r.reader.Release()
	}
	r.reader, r.endpoints = reader, r.endpoints[1:]
	return nil
}

func (r *remoteRows) Schema() *arrow.Schema { return r.schema }

func (r *remoteRows) Next(context.Context) (arrow.Record, error) {
	for r.reader != nil {
		if r.reader.Next() {
			return datatype.RelabelRecord(r.reader.Record(), r.schema), nil
		}
		if err := r.reader.Err(); err != nil && !errors.Is(err, io.EOF) {
			return nil, fromStatus(err)
		}
		if len(r.endpoints) == 0 {
			break
		}
		if err := r.fetch(); err != nil {
			return nil, fromStatus(err)
		}
	}
	r.complete = true
	return nil, io.EOF
}

// Summary requests the statistics of the statement from the server, which has them once it has sent all rows.
func (r *remoteRows) Summary() coord.Summary {
	if !r.complete {
		return coord.Summary{Stats: &winnowpb.Stats{}}
	}
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	var sum coord.Summary
	b, err := r.client.action(ctx, ActionSummary, []byte(r.number))
	if err == nil {
		err = json.Unmarshal(b, &sum)
	}
	if sum.Stats == nil {
		sum.Stats = &winnowpb.Stats{}
	}
	sum.Stats.AddWarningCodes()
	if err != nil {
		sum.Stats.Warn(warning.NoSummary.Newf("the warnings and the row count of the statement are unknown: %v", err))
	}
	return sum
}

func (r *remoteRows) Close() error {
	r.cancel()
	if r.reader != nil {
		r.reader.Release()
	}
	return nil
}
