package coord

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Result has the rows of a statement, and figures about the run. It must be closed.
type Result struct {
	// Schema has the result's columns with types of exec/datatype; none for a statement without rows.
	Schema *arrow.Schema
	// ID is the ID of the statement while it runs; "" if it has ended.
	ID string

	source  rowSource
	asked   *offload.RemoteQuery // whose rows these are; nil: winnow's own
	hide    func(error) error    // takes the secrets out of an error; nil: there are none
	held    int64                // number of rows that were there from the start
	summary Summary
	now     func() time.Time
	once    sync.Once
}

// rowSource returns the rows of a Result.
type rowSource interface {
	// Next returns the next batch, which the caller releases. io.EOF: there is none.
	Next(ctx context.Context) (arrow.Record, error)
	// Close ends the work for the rows, and returns when it has stopped.
	Close() error
	Progress() dispatch.Progress
}

// Summary has figures about the run of a statement.
type Summary struct {
	Rows             int64
	Elapsed          time.Duration
	PartitionsKept   int
	PartitionsTotal  int // -1: not known
	Scans            int
	Stats            *winnowpb.Stats
	Changed          int64  // rows written
	Outcome          string // what a statement without rows has found or done, in words; "": nothing to tell
	Kept             bool   // the rows come from the result cache
	Engine, EngineID string // the other engine that has run the query, and its name of the query; "": none
	started, stopped time.Time
}

// Next returns the next batch, which has at least one row; the caller releases it. io.EOF: there is none.
func (r *Result) Next(ctx context.Context) (arrow.Record, error) {
	for {
		rec, err := r.source.Next(ctx)
		if err != nil {
			r.stop()
			return nil, r.clean(err)
		}
		if rec.NumRows() > 0 {
			r.summary.Rows += rec.NumRows()
			return rec, nil
		}
		rec.Release()
	}
}

// holdBack is runningResult.holdBack, if the rows come from a running plan.
func (r *Result) holdBack(ctx context.Context) error {
	if running, ok := r.source.(interface{ holdBack(context.Context) error }); ok {
		return running.holdBack(ctx)
	}
	return nil
}

func (r *Result) stop() {
	if r.summary.stopped.IsZero() {
		r.summary.stopped = r.now()
	}
}

// Close ends the statement, and returns when all its work has stopped. It may be called twice.
func (r *Result) Close() error {
	var err error
	r.once.Do(func() {
		r.stop()
		err = r.clean(r.source.Close())
	})
	return err
}

func (r *Result) clean(err error) error {
	if r.hide == nil {
		return err
	}
	return r.hide(err)
}

// Progress returns how far the statement is.
func (r *Result) Progress() dispatch.Progress { return r.source.Progress() }

// Summary returns the figures so far.
func (r *Result) Summary() Summary {
	s := r.summary
	end := s.stopped
	if end.IsZero() {
		end = r.now()
	}
	s.Elapsed = end.Sub(s.started)
	s.Stats = r.source.Progress().Stats
	s.Engine, s.EngineID = r.asked.Identity()
	return s
}

// rowsResult returns a result with the rows of rec, which may be nil.
func (c *Coordinator) rowsResult(schema *arrow.Schema, rec arrow.Record) *Result {
	var rows []arrow.Record
	if rec != nil {
		rows = append(rows, rec)
	}
	return c.recordsResult(schema, rows, &winnowpb.Stats{})
}

// recordsResult returns a result with the given rows, and takes them over.
func (c *Coordinator) recordsResult(schema *arrow.Schema, rows []arrow.Record, stats *winnowpb.Stats) *Result {
	var held int64
	for _, rec := range rows {
		held += rec.NumRows()
	}
	return &Result{
		Schema: schema, now: c.cfg.Machine.Now, held: held, source: &heldRows{rows, stats}, summary: Summary{started: c.cfg.Machine.Now()},
	}
}

// heldRows are rows in memory.
type heldRows struct {
	rows  []arrow.Record
	stats *winnowpb.Stats
}

// Next implements rowSource.
func (h *heldRows) Next(context.Context) (arrow.Record, error) {
	if len(h.rows) == 0 {
		return nil, io.EOF
	}
	rec := h.rows[0]
	h.rows = h.rows[1:]
	return rec, nil
}

// Close implements rowSource.
func (h *heldRows) Close() error {
	for _, rec := range h.rows {
		rec.Release()
	}
	h.rows = nil
	return nil
}

// Progress implements rowSource.
func (h *heldRows) Progress() dispatch.Progress { return dispatch.Progress{Stats: h.stats} }

// textResult returns a result with rows of strings; nil is NULL.
func (c *Coordinator) textResult(columns []string, rows [][]*string) *Result {
	fields := make([]arrow.Field, len(columns))
	for i, name := range columns {
		fields[i] = arrow.Field{Name: name, Type: datatype.String, Nullable: true}
	}
	schema := arrow.NewSchema(fields, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for _, row := range rows {
		for i := range columns {
			col := b.Field(i).(*array.StringBuilder)
			if i >= len(row) || row[i] == nil {
				col.AppendNull()
			} else {
				col.Append(*row[i])
			}
		}
	}
	return c.rowsResult(schema, b.NewRecord())
}

// lineSchema returns the schema of a result of lines.
func lineSchema(column string) *arrow.Schema {
	return arrow.NewSchema([]arrow.Field{{Name: column, Type: datatype.String, Nullable: true}}, nil)
}

// lines returns a result with one column and a row per line.
func (c *Coordinator) lines(column string, lines []string) *Result {
	rows := make([][]*string, len(lines))
	for i := range lines {
		rows[i] = []*string{&lines[i]}
	}
	return c.textResult([]string{column}, rows)
}

// done returns the result of a statement without rows.
func (c *Coordinator) done() *Result { return c.rowsResult(arrow.NewSchema(nil, nil), nil) }
