package flightsql

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

func wantsRaw(ctx context.Context) bool {
	md, _ := metadata.FromIncomingContext(ctx)
	return len(md.Get(client.RawHeader)) > 0
}

// GetFlightInfoStatement runs a statement with side effects immediately. For a query it only returns a ticket, and the query runs when the client calls
// DoGet.
func (s *server) GetFlightInfoStatement(ctx context.Context, q flightsql.StatementQuery, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	sql := s.session(ctx).requote(ctx, q.GetQuery())
	p, err := s.session(ctx).conn.Prepare(ctx, sql)
	if err != nil {
		return nil, statusError(err, sql)
	}
	return s.execute(ctx, desc, sql, p, nil)
}

// execute implements GetFlightInfo for the statement sql, whose prepared form is p. The argument params holds the parameter rows and may be nil.
func (s *server) execute(ctx context.Context, desc *flight.FlightDescriptor, sql string, p coord.Prepared, params arrow.Record) (*flight.FlightInfo, error) {
	ss := s.session(ctx)
	t := ticket{Session: ss.current().text()}
	schema := clientSchema(p.Schema, wantsRaw(ctx))
	if !p.Acts {
		t.SQL = sql
		var err error
		if params != nil {
			if t.Params, err = encodeRecord(params); err != nil {
				return nil, wire.Status(err)
			}
		}
		b, err := t.bytes()
		return info(desc, schema, -1, b), wire.Status(err)
	}
	ctx, done := s.coord.Tracker.WithBudget(ctx)
	defer done()
	res, err := s.act(ctx, sql, params, budget.FromContext(ctx))
	if err != nil {
		return nil, statusError(err, sql)
	}
	defer res.release()
	if len(res.rows) == 0 {
		b, err := t.bytes()
		return info(desc, schema, res.changed, b), wire.Status(err)
	}
	tickets := make([][]byte, len(res.rows))
	for i, rec := range res.rows {
		if t.Rows, err = encodeRecord(rec); err == nil {
			tickets[i], err = t.bytes()
		}
		if err != nil {
			return nil, wire.Status(err)
		}
	}
	return info(desc, clientSchema(res.rows[0].Schema(), wantsRaw(ctx)), -1, tickets...), nil
}

// GetSchemaStatement returns the result schema of a statement without running it.
func (s *server) GetSchemaStatement(ctx context.Context, q flightsql.StatementQuery, _ *flight.FlightDescriptor) (*flight.SchemaResult, error) {
	sql := s.session(ctx).requote(ctx, q.GetQuery())
	p, err := s.session(ctx).conn.Prepare(ctx, sql)
	if err != nil {
		return nil, statusError(err, sql)
	}
	return schemaOf(ctx, sql, p)
}

// schemaOf implements GetSchema for the statement sql, whose prepared form is p.
func schemaOf(ctx context.Context, sql string, p coord.Prepared) (*flight.SchemaResult, error) {
	if p.Unplanned != nil {
		return nil, statusError(p.Unplanned, sql)
	}
	return &flight.SchemaResult{Schema: flight.SerializeSchema(clientSchema(p.Schema, wantsRaw(ctx)), memory.DefaultAllocator)}, nil
}

// DoGetStatement returns the rows of a ticket.
func (s *server) DoGetStatement(ctx context.Context, q flightsql.StatementQueryTicket) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	t, err := readTicket(q.GetStatementHandle())
	if err != nil {
		return nil, nil, err
	}
	raw := wantsRaw(ctx)
	if t.SQL == "" {
		return storedRows(t.Rows, raw)
	}
	var params arrow.Record
	if t.Params != nil {
		if params, err = decodeRecord(t.Params); err != nil {
			return nil, nil, wire.Status(err)
		}
	}
	ss, done := s.sessionOf(ctx, t.Session)
	rows, err := ss.query(ctx, t.SQL, params)
	if err != nil {
		done()
		return nil, nil, statusError(err, t.SQL)
	}
	return send(ctx, rows, raw, done)
}

// storedRows decodes the rows stored in a ticket and returns them as a result stream. A nil input represents a statement without rows.
func storedRows(encoded []byte, raw bool) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	out := make(chan flight.StreamChunk, 1)
	defer close(out)
	if encoded == nil {
		return arrow.NewSchema(nil, nil), out, nil
	}
	rec, err := decodeRecord(encoded)
	if err != nil {
		return nil, nil, wire.Status(err)
	}
	defer rec.Release()
	schema := clientSchema(rec.Schema(), raw)
	out <- flight.StreamChunk{Data: clientRecord(rec, schema, raw)}
	return schema, out, nil
}

// sessionOf returns the session that a ticket belongs to, given the ticket's session token. That is the caller's session, another session that is open
// on this server, or a temporary session restored from the token. The caller calls done when the rows have been read.
func (s *server) sessionOf(ctx context.Context, text string) (ss *session, done func()) {
	ss, done = s.session(ctx), func() {}
	t, ok := readToken(s.users, text)
	if !ok || t.id == ss.id || s.users != nil && t.user != ss.current().user { // whoever redeems a ticket gets what they may see
		return ss, done
	}
	s.mu.Lock()
	other := s.sessions[t.key()]
	outlivesConnection := other != nil && other.end != nil
	s.mu.Unlock()
	if outlivesConnection {
		return other, done
	}
	ss = s.newSession(t, nil)
	return ss, func() { s.close(ss) }
}

// queryRows iterates over the result rows of a query. The query runs once for each parameter row.
type queryRows struct {
	ss     *session
	sql    string
	params arrow.Record // nil if there are none
	next   int64        // row of params
	res    *coord.Result
}

// query starts sql.
func (ss *session) query(ctx context.Context, sql string, params arrow.Record) (*queryRows, error) {
	a := &queryRows{ss: ss, sql: sql, params: params}
	return a, a.run(ctx)
}

func (a *queryRows) run(ctx context.Context) (err error) {
	if err := admit(ctx); err != nil {
		return err
	}
	var values []expr.Expr
	if a.params != nil {
		if values, err = stdarrow.Literals(a.params, a.next); err != nil {
			return err
		}
	}
	a.next++
	a.res, err = a.ss.conn.Query(ctx, a.sql, values...)
	if err == nil && !wantsRaw(ctx) {
		a.res.ReportLosses(stdarrow.Losses)
	}
	return err
}

// read returns the next batch, or io.EOF after the last batch.
func (a *queryRows) read(ctx context.Context) (arrow.Record, error) {
	for {
		rec, err := a.res.Next(ctx)
		a.ss.labelled.update(ctx, a.res) // before the client has the rows, since it may not read to the end
		if !errors.Is(err, io.EOF) || a.params == nil || a.next >= a.params.NumRows() {
			return rec, err
		}
		if err := a.close(ctx); err != nil {
			return nil, err
		}
		if err := a.run(ctx); err != nil {
			return nil, err
		}
	}
}

// close ends the current execution of the query, and stores its summary and warnings.
func (a *queryRows) close(ctx context.Context) error {
	if a.res == nil {
		return nil
	}
	sum := a.res.Summary()
	warn(ctx, sum)
	a.ss.mu.Lock()
	a.ss.last, a.ss.lastNumber = &sum, first(callOf(ctx).md, client.RawHeader)
	a.ss.mu.Unlock()
	err := a.res.Close()
	a.res = nil
	return err
}

// send streams rows to the client in batches small enough for it to accept, and calls done at the end.
func send(ctx context.Context, rows *queryRows, raw bool, done func()) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	schema := clientSchema(rows.res.Schema, raw)
	out := make(chan flight.StreamChunk)
	c := callOf(ctx)
	go func() { // ends with the rows, or when the client has gone
		defer close(out)
		err := sendBatches(ctx, rows, schema, raw, func(rec arrow.Record) bool {
			defer c.request.AwaitClient()()
			select {
			case out <- flight.StreamChunk{Data: rec}:
				return true
			case <-ctx.Done():
				return false
			}
		})
		if cerr := rows.close(ctx); err == nil {
			err = cerr
		}
		done()
		if err != nil {
			select {
			case out <- flight.StreamChunk{Err: statusError(err, rows.sql)}:
			case <-c.gone:
			}
		}
	}()
	return schema, out, nil
}

// sendBatches calls the function send for each batch of rows. It stops early if send returns false, which happens when ctx has ended. sendBatches runs
// in its own goroutine, so it recovers from panics itself.
func sendBatches(ctx context.Context, rows *queryRows, schema *arrow.Schema, raw bool, send func(arrow.Record) bool) (err error) {
	defer wire.Recovered(&err)
	for {
		rec, err := rows.read(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		c := clientRecord(rec, schema, raw)
		rec.Release()
		parts := splitRecord(c)
		c.Release()
		for i, part := range parts {
			if !send(part) {
				for _, rest := range parts[i:] {
					rest.Release()
				}
				return context.Cause(ctx)
			}
		}
	}
}

// outcome is the result of a statement with side effects.
type outcome struct {
	changed int64          // rows written
	rows    []arrow.Record // that it returned, which are usually few
	held    *budget.Budget // for rows; nil: they are dropped
}

func (o *outcome) release() {
	for _, rec := range o.rows {
		rec.Release()
	}
}

// act calls execStatement on the session in which the effects of sql belong.
func (s *server) act(ctx context.Context, sql string, params arrow.Record, held *budget.Budget) (out *outcome, err error) {
	c := callOf(ctx)
	if c.bareToken {
		if changes, creates := c.session.effectOf(sql); changes {
			err = s.changeSession(ctx, creates, func(ss *session) error {
				out, err = ss.execStatement(ctx, sql, params, held)
				return err
			})
			return out, err
		}
	}
	return c.session.execStatement(ctx, sql, params, held)
}

// execStatement runs a statement to completion, once for each row of params, or just once if params is nil. An INSERT with a single row of values is
// instead run as one batch that writes all parameter rows. held is as in outcome.
func (ss *session) execStatement(ctx context.Context, sql string, params arrow.Record, held *budget.Budget) (*outcome, error) {
	callOf(ctx).acted = true
	out, runs := &outcome{held: held}, int64(1)
	if params != nil {
		runs = params.NumRows()
	}
	if runs > 1 {
		text, st, err := ss.conn.Parse(ctx, sql)
		if err != nil {
			return nil, err
		}
		if ok, err := ss.execBatch(ctx, text, st, params, out); ok || err != nil {
			return out, err
		}
	}
	for row := range runs {
		a := &queryRows{ss: ss, sql: sql, params: params, next: row}
		err := a.run(ctx)
		if err == nil {
			a.params = nil // the next row is another run
			err = out.take(ctx, a)
		}
		if err != nil {
			out.release()
			if out.changed > 0 { // earlier rows of params are written
				err = coord.InterruptedWrite(err)
			}
			return nil, err
		}
	}
	return out, nil
}

// execBatch runs st only once for all rows of params, if st is an INSERT or CREATE TABLE AS with a single row of values. It returns false for any
// other statement.
func (ss *session) execBatch(
	ctx context.Context, text string, st ast.Statement, params arrow.Record, out *outcome,
) (bool, error) {
	if err := admit(ctx); err != nil {
		return false, err
	}
	all, err := arrayOfRows(params)
	if err != nil {
		return false, err
	}
	res, ok, err := ss.conn.InsertRows(ctx, text, st, all)
	if err != nil || !ok {
		return ok, err
	}
	return true, out.take(ctx, &queryRows{ss: ss, res: res})
}

// take reads all rows of the query into o and closes the query.
func (o *outcome) take(ctx context.Context, a *queryRows) error {
	for {
		rec, err := a.read(ctx)
		if errors.Is(err, io.EOF) {
			o.changed += a.res.Summary().Changed
			return a.close(ctx)
		}
		if err == nil {
			err = o.add(rec)
		}
		if err != nil {
			a.close(ctx) // the error of the rows is the one to report
			return err
		}
	}
}

func (o *outcome) add(rec arrow.Record) error {
	if o.held == nil {
		rec.Release()
		return nil
	}
	o.rows = append(o.rows, rec)
	return o.held.Take(rowCopies * vec.Size(rec))
}

// DoPutCommandStatementUpdate runs a statement that returns no rows.
func (s *server) DoPutCommandStatementUpdate(ctx context.Context, u flightsql.StatementUpdate) (int64, error) {
	return s.update(ctx, s.session(ctx).requote(ctx, u.GetQuery()), nil)
}

// update runs a statement to its end and returns how many rows it has written.
func (s *server) update(ctx context.Context, sql string, params arrow.Record) (int64, error) {
	done, err := s.act(ctx, sql, params, nil)
	if err != nil {
		return 0, statusError(err, sql)
	}
	return done.changed, nil
}

// statusError converts err to a gRPC status. Clients show only the status message, so that message includes the hint and the error's position in sql.
func statusError(err error, sql string) error {
	st := status.Convert(wire.Status(err)).Proto()
	var d *diag.Error
	if errors.As(err, &d) && err == error(d) {
		st.Message = d.Render(sql)
	}
	return status.FromProto(st).Err()
}
