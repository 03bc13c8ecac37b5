package hiveserver2

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/requests"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	// A statement counts as finished when it has ended, or has produced this many rows or bytes. Before that a client can cancel it and gets its error;
	// afterwards its driver may block while it waits for rows.
	firstRows  = 1000
	firstBytes = 4 << 20
	// pageBytes limits the size in memory of the rows in one response.
	pageBytes = 4 << 20
)

// operation is a statement or a metadata request, from the call that begins it to the one that closes it.
type operation struct {
	id       *hiveserver2pb.THandleIdentifier
	kind     hiveserver2pb.TOperationType
	sql      string
	session  *session
	hasRows  bool // as its handle says
	started  time.Time
	ctx      context.Context
	cancel   context.CancelCauseFunc
	request  *requests.Request // ends when the client has the end of the statement
	held     *requests.Holding // rows
	complete atomic.Bool       // the statement has ended, and holds nothing but its first or last rows
	ready    chan struct{}     // closed when rows can be fetched or the statement has ended

	lastRequest time.Time // this, calls and abandoned are guarded by session.mu
	calls       int       // that use it now
	abandoned   error     // why the server has closed it

	// These are set by the time that ready is closed.
	schema  *arrow.Schema // without fields if there are no rows
	changed int64         // rows written
	queryID string
	ended   time.Time

	mu      sync.Mutex // one call at a time reads rows
	err     error      // of the statement, or of reading its rows
	result  *coord.Result
	rows    []arrow.Record // that are to be fetched first
	sliced  int64          // bytes that were fetched from rows[0], which still refers to them
	fetched int64          // rows fetched
	last    bool           // rows has all remaining rows
	log     []string       // the warnings that have not been fetched yet
	warned  []string       // all warnings so far
}

// begin registers a new operation in ss, and calls the function run for it in the background. It returns an error if the server is draining.
func (s *Server) begin(ss *session, kind hiveserver2pb.TOperationType, sql string, hasRows bool, run func(*operation) error) (*operation, error) {
	now := s.cfg.Now()
	o := &operation{id: handle(), kind: kind, sql: sql, session: ss, hasRows: hasRows, started: now, lastRequest: now, ready: make(chan struct{})}
	o.ctx, o.cancel = context.WithCancelCause(ss.lastLogin().Context(context.Background()))
	o.request = s.cfg.Coordinator.Requests.Open(o.cancel)
	if err := o.request.Admit(); err != nil {
		o.request.End()
		return nil, err
	}
	o.held = s.cfg.Coordinator.Requests.Awaited.Hold(func() { o.close(requests.ErrEvicted) })
	ss.mu.Lock()
	ss.operations[keyOf(o.id)] = o
	ss.mu.Unlock()
	go func() { // ends with the statement or when o is closed
		defer close(o.ready)
		o.mu.Lock()
		defer o.mu.Unlock()
		o.err = o.cause(guard(func() error { return run(o) }))
		o.ended = time.Now()
		o.hold()
		o.complete.Store(o.last || o.err != nil)
	}()
	return o, nil
}

// hold records the size of the rows that wait for the client. The caller holds o.mu.
func (o *operation) hold() {
	bytes := o.sliced
	for _, rec := range o.rows {
		bytes += vec.Size(rec)
	}
	o.held.Set(bytes)
}

// guard calls f and converts a panic to an error. It is for background goroutines, in which nothing else would recover the panic.
func guard(f func() error) (err error) {
	defer wire.Recovered(&err)
	return f()
}

// query runs the operation's statement until its first rows are available. If timeout is not 0, the statement is cancelled after that time.
func (o *operation) query(timeout time.Duration) error {
	if timeout > 0 {
		timer := time.AfterFunc(timeout, func() {
			o.cancel(diag.Errorf(diag.Timeout, "the statement did not finish within the client's timeout of %s", timeout))
		})
		defer timer.Stop()
	}
	res, err := o.session.conn.Query(o.ctx, o.sql)
	if err != nil {
		return err
	}
	o.result, o.schema, o.queryID = res, res.Schema, res.ID
	var rows, bytes int64
	for !o.last && (rows < firstRows && bytes < firstBytes || len(o.schema.Fields()) == 0) {
		rec, err := o.read(o.ctx)
		if err != nil {
			return err
		}
		if rec != nil {
			rows, bytes = rows+rec.NumRows(), bytes+vec.Size(rec)
			o.rows = append(o.rows, rec)
		}
	}
	if !o.last { // beeline reads the log before the rows
		o.warn(res.Summary().Stats.WarningList())
	}
	return nil
}

// warn appends to the operation's log the warnings that are not in it yet. The caller holds o.mu.
func (o *operation) warn(all warning.List) {
	for _, w := range all.Grouped() {
		if text := fmt.Sprintf("%s [%s]", render.OneLine(w.Text), w.Code); !slices.Contains(o.warned, text) {
			o.warned, o.log = append(o.warned, text), append(o.log, "WARN  : "+text)
		}
	}
}

// read returns the next batch of the statement; at the end it closes the result and returns nil. The caller holds o.mu.
func (o *operation) read(ctx context.Context) (arrow.Record, error) {
	rec, err := o.result.Next(ctx)
	if err == nil {
		return rec, nil
	}
	o.last = true
	o.complete.Store(true)
	sum := o.result.Summary()
	o.changed = sum.Changed
	o.warn(sum.Stats.WarningList())
	if closing := o.result.Close(); errors.Is(err, io.EOF) {
		return nil, closing
	}
	return nil, err
}

// cause returns err, or the reason why the statement was cancelled.
func (o *operation) cause(err error) error {
	if err != nil && errors.Is(err, context.Canceled) && o.ctx.Err() != nil {
		return context.Cause(o.ctx)
	}
	return err
}

// wait waits until the statement has produced its first rows or has ended. It cancels the statement if ctx ends first.
func (o *operation) wait(ctx context.Context) {
	select {
	case <-o.ready:
	case <-ctx.Done():
		o.cancel(errGone)
		<-o.ready
	}
}

func (o *operation) isReady() bool {
	select {
	case <-o.ready:
		return true
	default:
		return false
	}
}

// close ends the statement, and returns when its work has stopped.
func (o *operation) close(why error) {
	defer o.request.End()
	defer o.held.Close()
	o.cancel(why)
	<-o.ready
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.err == nil && (!o.last || len(o.rows) > 0) { // a fetch that is under way must not look like the end of the rows
		o.err = context.Cause(o.ctx)
	}
	if o.result != nil {
		o.result.Close() // its client has all it wanted
	}
	for _, rec := range o.rows {
		rec.Release()
	}
	o.rows, o.last = nil, true
}

// fetchLog returns the log lines added since the previous call. For a long result, warnings about the data appear only after its last row.
func (o *operation) fetchLog() []string {
	if !o.isReady() {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	lines := o.log
	o.log = nil
	return lines
}

// fetch returns up to limit rows and reports whether more may follow. At the end of the result it returns no rows. If fromFirst is true, the client
// requests the result from the beginning, which is refused once any rows have been fetched. If ctx ends first, the statement is cancelled.
func (o *operation) fetch(ctx context.Context, limit int64, pageTime time.Duration, fromFirst bool) (set *hiveserver2pb.TRowSet, more bool, err error) {
	defer context.AfterFunc(ctx, func() { o.cancel(errGone) })()
	o.mu.Lock()
	defer o.mu.Unlock()
	defer o.hold()
	var rows, bytes int64
	defer func() {
		if o.err != nil || err == nil && rows == 0 { // most clients fetch until they get no rows
			o.request.End()
		}
	}()
	if o.err != nil {
		return nil, false, o.err
	}
	if fromFirst && o.fetched > 0 {
		return nil, false, diag.Errorf(diag.Unsupported, "rows can only be fetched forward").WithHint("run the statement again")
	}
	var page []arrow.Record
	defer func() {
		for _, rec := range page {
			rec.Release()
		}
	}()
	for began := time.Now(); rows < limit && bytes < pageBytes; {
		if len(o.rows) == 0 {
			if o.last || rows > 0 && time.Since(began) > pageTime {
				break
			}
			rec, err := o.read(o.ctx)
			if err != nil {
				o.err = o.cause(err)
				return nil, false, o.err
			}
			if rec == nil {
				break
			}
			o.rows = append(o.rows, rec)
		}
		rec := o.rows[0]
		size := vec.Size(rec)
		take := min(rec.NumRows(), limit-rows)
		if size > pageBytes { // a part of it
			take = min(take, max(1, rec.NumRows()*pageBytes/size))
		}
		page = append(page, rec.NewSlice(0, take))
		rows, bytes = rows+take, bytes+size*take/rec.NumRows()
		if take == rec.NumRows() {
			o.rows, o.sliced = slices.Delete(o.rows, 0, 1), 0
		} else {
			o.rows[0] = rec.NewSlice(take, rec.NumRows())
			o.sliced += size - vec.Size(o.rows[0])
		}
		rec.Release()
	}
	set = &hiveserver2pb.TRowSet{StartRowOffset: o.fetched, Rows: []*hiveserver2pb.TRow{}, Columns: columns(o.schema, page, o.session.conn.Session.Zone())}
	o.fetched += rows
	return set, !o.last || len(o.rows) > 0, nil
}
