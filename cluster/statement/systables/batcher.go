package systables

import (
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
)

// A batch ends when it has this many rows, or this many bytes of strings.
const (
	batchRows  = 2048
	batchBytes = 256 << 10
)

// batcher turns rows of Go values into batches with the columns that a scan reads.
type batcher struct {
	columns     []logical.ScanColumn
	builders    []array.Builder
	yield       func(arrow.Record) bool
	rows, bytes int
	stopped     bool // no further rows are wanted
}

func newBatcher(columns []logical.ScanColumn, yield func(arrow.Record) bool) *batcher {
	b := &batcher{columns: columns, yield: yield}
	for _, c := range columns {
		b.builders = append(b.builders, datatype.NewBuilder(memory.DefaultAllocator, c.Field.T))
	}
	return b
}

// optional is a string that is NULL if it is empty.
type optional string

// add adds a row, with a cell for each column of the table. nil and the zero time are NULL. A time is stored as its
// own zone shows it.
func (b *batcher) add(cells ...any) {
	if b.stopped {
		return
	}
	for i, c := range b.columns {
		b.addCell(b.builders[i], cells[c.Index])
	}
	b.rows++
	if b.rows == batchRows || b.bytes >= batchBytes {
		b.flush()
	}
}

// addOptional is like add, but all empty strings are NULL.
func (b *batcher) addOptional(cells ...any) {
	for i, c := range cells {
		if c == "" {
			cells[i] = nil
		}
	}
	b.add(cells...)
}

func (b *batcher) addCell(to array.Builder, cell any) {
	switch v := cell.(type) {
	case nil:
		to.AppendNull()
	case string:
		b.addText(to, v)
	case optional:
		if v == "" {
			to.AppendNull()
			return
		}
		b.addText(to, string(v))
	case bool:
		to.(*array.BooleanBuilder).Append(v)
	case int32:
		to.(*array.Int32Builder).Append(v)
	case int64:
		to.(*array.Int64Builder).Append(v)
	case float64:
		to.(*array.Float64Builder).Append(v)
	case time.Time:
		if v.IsZero() {
			to.AppendNull()
			return
		}
		_, offset := v.Zone()
		to.(*array.Decimal128Builder).Append(datatype.TimestampOf(v.Unix()+int64(offset), int32(v.Nanosecond())))
	default:
		panic("a cell of a system table has no SQL type")
	}
}

func (b *batcher) addText(to array.Builder, text string) {
	to.(*array.StringBuilder).Append(text)
	b.bytes += len(text)
}

// flush yields the rows that were added since the last batch.
func (b *batcher) flush() {
	if b.rows == 0 {
		return
	}
	arrays := make([]arrow.Array, len(b.columns))
	defer vec.ReleaseAll(arrays)
	for i, c := range b.columns {
		arrays[i] = datatype.Finish(b.builders[i], c.Field.T)
	}
	rec := recordOf(arrays, b.rows)
	defer rec.Release()
	b.rows, b.bytes = 0, 0
	b.stopped = !b.yield(rec)
}

func recordOf(columns []arrow.Array, rows int) arrow.Record {
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		fields[i] = arrow.Field{Type: c.DataType(), Nullable: true}
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, int64(rows))
}
