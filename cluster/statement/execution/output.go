package execution

import (
	"context"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Rows is a stream of the result batches of a statement.
type Rows interface {
	// Next returns the next batch, which the caller releases. It returns io.EOF after the last batch.
	Next(ctx context.Context) (arrow.Record, error)
	// Close stops the work that produces the rows, and waits until it has stopped.
	Close() error
	Progress() dispatch.Progress
}

// Output holds the result rows of a statement, and describes their source: a running plan, the result cache or memory. It must be closed.
type Output struct {
	Rows
	Schema *arrow.Schema
	// Running is true if a plan computes the rows. The statement then ends when the plan does. Otherwise the rows are in memory, and Count is their
	// number.
	Running bool
	Count   int64
	Cached  bool                 // the rows come from the result cache
	Plan    *planner.Planned     // that computes or has computed the rows; nil: none
	Remote  *offload.RemoteQuery // the remote query whose rows these are; nil: none
}

// NoRows returns the output of a statement without rows.
func NoRows() *Output { return inMemory(arrow.NewSchema(nil, nil), nil, &winnowpb.Stats{}) }

// Strings returns an Output with the given string columns and rows. A nil value stands for NULL.
func Strings(columns []string, rows [][]*string) *Output {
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
	return inMemory(schema, []arrow.Record{b.NewRecord()}, &winnowpb.Stats{})
}

// TrueSchema returns a schema for True.
func TrueSchema(column string) *arrow.Schema {
	return arrow.NewSchema([]arrow.Field{{Name: column, Type: datatype.Bool, Nullable: true}}, nil)
}

// True returns an output with the single value true.
func True(schema *arrow.Schema) *Output {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	b.Field(0).(*array.BooleanBuilder).Append(true)
	return inMemory(schema, []arrow.Record{b.NewRecord()}, &winnowpb.Stats{})
}

// Lines returns an output with one column and a row per line.
func Lines(column string, lines []string) *Output {
	rows := make([][]*string, len(lines))
	for i := range lines {
		rows[i] = []*string{&lines[i]}
	}
	return Strings([]string{column}, rows)
}

// LinesSchema returns the schema of the output of Lines.
func LinesSchema(column string) *arrow.Schema {
	return arrow.NewSchema([]arrow.Field{{Name: column, Type: datatype.String, Nullable: true}}, nil)
}

// inMemory returns an output with the given rows, and takes ownership of them.
func inMemory(schema *arrow.Schema, rows []arrow.Record, stats *winnowpb.Stats) *Output {
	out := &Output{Rows: &memoryRows{rows, stats}, Schema: schema}
	for _, rec := range rows {
		out.Count += rec.NumRows()
	}
	return out
}

// memoryRows implements Rows for batches that are already in memory.
type memoryRows struct {
	rows  []arrow.Record
	stats *winnowpb.Stats
}

// Next implements Rows.
func (h *memoryRows) Next(context.Context) (arrow.Record, error) {
	if len(h.rows) == 0 {
		return nil, io.EOF
	}
	rec := h.rows[0]
	h.rows = h.rows[1:]
	return rec, nil
}

// Close implements Rows.
func (h *memoryRows) Close() error {
	for _, rec := range h.rows {
		rec.Release()
	}
	h.rows = nil
	return nil
}

// Progress implements Rows.
func (h *memoryRows) Progress() dispatch.Progress { return dispatch.Progress{Stats: h.stats} }

// Abort closes out, the running output of s, and ends s with the error cause. The output that it returns has only that
// error and the metrics. Nobody may be reading out.
func (s *Statement) Abort(out *Output, cause error) *Output {
	s.aborted = cause
	out.Close() // the client gets cause instead of its error
	failed := &Output{Rows: failedRows{cause, out.Progress()}, Schema: out.Schema}
	if s.hidden {
		failed.HideStatistics()
	}
	return failed
}

type failedRows struct {
	err      error
	progress dispatch.Progress
}

func (f failedRows) Next(context.Context) (arrow.Record, error) { return nil, f.err }
func (f failedRows) Close() error                               { return f.err }
func (f failedRows) Progress() dispatch.Progress                { return f.progress }
