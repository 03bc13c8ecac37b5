package hiveserver2

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/render"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
)

const (
	// A statement counts as finished when it has ended or this many rows or bytes are there. Before that a client can cancel it and hears of its
	// error; afterwards its driver may wait for rows, and does nothing else meanwhile.
	firstRows  = 1000
	firstBytes = 4 << 20
	// pageBytes is the size of rows, as they are in memory, above which an answer takes no more.
	pageBytes = 4 << 20
	// pageTime is how long an answer that has rows waits for more.
	pageTime = 200 * time.Millisecond
	// patience is how long a client that asks for the state of a running statement waits for its end.
	patience = time.Second
)

// operation is a statement or a question about the catalog, from the call that begins it to the one that closes it.
type operation struct {
	id      *hiveserver2pb.THandleIdentifier
	kind    hiveserver2pb.TOperationType
	sql     string
	session *session
	hasRows bool // as its handle says
	started time.Time
	ctx     context.Context
	cancel  context.CancelCauseFunc
	ready   chan struct{} // closed when rows can be fetched or the statement has ended

	asked time.Time // last; this and calls are under session.mu
	calls int       // that use it now

	// What run finds out, for who has waited for ready.
	schema  *arrow.Schema // without fields if there are no rows
	changed int64         // rows written
	queryID string
	ended   time.Time

	mu     sync.Mutex // one call at a time reads rows
	err    error      // of the statement, or of reading its rows
	result *coord.Result
	rows   []arrow.Record // that are to be fetched first
	given  int64          // rows fetched
	last   bool           // rows has all that are left
	log    []string       // to be fetched: what the statement warns of
	warned []string       // all that log has had
}

// begin registers an operation of ss that calls run in the background.
func (ss *session) begin(kind hiveserver2pb.TOperationType, sql string, hasRows bool, now time.Time, run func(*operation) error) *operation {
	o := &operation{id: handle(), kind: kind, sql: sql, session: ss, hasRows: hasRows, started: now, asked: now, ready: make(chan struct{})}
	o.ctx, o.cancel = context.WithCancelCause(context.Background())
	ss.mu.Lock()
	ss.operations[keyOf(o.id)] = o
	ss.mu.Unlock()
	go func() { // ends with the statement or when o is closed
		defer close(o.ready)
		o.mu.Lock()
		defer o.mu.Unlock()
		o.err = o.cause(guard(func() error { return run(o) }))
		o.ended = time.Now()
	}()
	return o
}

// guard makes an error of a panic: nothing else does in a goroutine.
func guard(f func() error) (err error) {
	defer wire.Recovered(&err)
	return f()
}

// query carries out o's statement up to its first rows. timeout ends it, if it is not 0.
func (o *operation) query(timeout time.Duration) error {
	if timeout > 0 {
		timer := time.AfterFunc(timeout, func() {
			o.cancel(diag.Errorf(diag.Timeout, "the statement has not ended within the %s that its client allows", timeout))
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
		o.warn(res.Summary())
	}
	return nil
}

// warn adds the warnings that it has not added before to the log. It holds o.mu.
func (o *operation) warn(sum coord.Summary) {
	for _, text := range render.Warnings(sum.Stats) {
		if !slices.Contains(o.warned, text) {
			o.warned, o.log = append(o.warned, text), append(o.log, "WARN  : "+text)
		}
	}
}

// read returns the next batch of the statement; nil at the end, which lets go what it holds. It holds o.mu.
func (o *operation) read(ctx context.Context) (arrow.Record, error) {
	rec, err := o.result.Next(ctx)
	if err == nil {
		return rec, nil
	}
	o.last = true
	sum := o.result.Summary()
	o.changed = sum.Changed
	o.warn(sum)
	if closing := o.result.Close(); errors.Is(err, io.EOF) {
		return nil, closing
	}
	return nil, err
}

// cause is err, or why the statement was ended.
func (o *operation) cause(err error) error {
	if err != nil && errors.Is(err, context.Canceled) && o.ctx.Err() != nil {
		return context.Cause(o.ctx)
	}
	return err
}

// wait waits for the statement's first rows or end; it ends it if ctx does.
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
	o.cancel(why)
	<-o.ready
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.result != nil {
		o.result.Close() // its client has all it wanted
	}
	for _, rec := range o.rows {
		rec.Release()
	}
	o.rows, o.last = nil, true
}

// fetchLog returns the lines that it has not returned yet. Warnings about the data of a long result come after its last row.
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

// fetch returns the next rows, at most most of them, and whether there may be more; none at the end. fromFirst asks for the first rows, which
// are not kept. It ends the statement if ctx does before it has some.
func (o *operation) fetch(ctx context.Context, most int64, fromFirst bool) (set *hiveserver2pb.TRowSet, more bool, err error) {
	defer context.AfterFunc(ctx, func() { o.cancel(errGone) })()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.err != nil {
		return nil, false, o.err
	}
	if fromFirst && o.given > 0 {
		return nil, false, diag.Errorf(diag.Unsupported, "rows can be read forward only").WithHint("run the statement again")
	}
	var page []arrow.Record
	defer func() {
		for _, rec := range page {
			rec.Release()
		}
	}()
	var rows, bytes int64
	for began := time.Now(); rows < most && bytes < pageBytes; {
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
		take := min(rec.NumRows(), most-rows)
		if size > pageBytes { // a part of it
			take = min(take, max(1, rec.NumRows()*pageBytes/size))
		}
		page = append(page, rec.NewSlice(0, take))
		rows, bytes = rows+take, bytes+size*take/rec.NumRows()
		if take == rec.NumRows() {
			o.rows = o.rows[1:]
		} else {
			o.rows[0] = rec.NewSlice(take, rec.NumRows())
		}
		rec.Release()
	}
	set = &hiveserver2pb.TRowSet{StartRowOffset: o.given, Rows: []*hiveserver2pb.TRow{}, Columns: columns(o.schema, page, o.session.conn.Session.Zone())}
	o.given += rows
	return set, !o.last || len(o.rows) > 0, nil
}
