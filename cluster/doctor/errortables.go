package doctor

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

var errorsSchema = arrow.NewSchema([]arrow.Field{
	{Name: "path", Type: datatype.String}, {Name: "line", Type: datatype.BigInt}, {Name: "offset", Type: datatype.BigInt},
	{Name: "column_name", Type: datatype.String, Nullable: true}, {Name: "reason", Type: datatype.String},
	{Name: "text", Type: datatype.String}, {Name: "code", Type: datatype.String},
}, nil)

// ErrorColumns returns the columns of the tables "t$errors".
func ErrorColumns() (columns []catalog.Column) {
	for _, f := range errorsSchema.Fields() {
		columns = append(columns, catalog.Column{Name: f.Name, Type: f.Type})
	}
	return columns
}

// ErrorBatches yields the faults of all files. A batch is valid until yield returns.
func (t Table) ErrorBatches(ctx context.Context, yield func(arrow.Record) bool) error {
	const batchRows = 1024
	files, err := t.Files(ctx)
	if err != nil {
		return err
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, errorsSchema)
	defer b.Release()
	wanted := true
	flushAt := func(rows int) {
		if wanted && b.Field(0).Len() >= rows {
			rec := b.NewRecord()
			defer rec.Release()
			wanted = yield(rec)
		}
	}
	var seen headers
	for _, f := range files {
		err := t.faultsAmong(ctx, f.Object, &seen, func(e Fault) bool {
			appendFault(b, f.Path, e)
			flushAt(batchRows)
			return wanted
		})
		flushAt(1)
		if err != nil || !wanted {
			return err
		}
	}
	for path, e := range seen.faults {
		appendFault(b, path, e)
		flushAt(batchRows)
	}
	flushAt(1)
	return context.Cause(ctx)
}

func appendFault(b *array.RecordBuilder, path string, e Fault) {
	text := func(column int, s string) { b.Field(column).(*array.StringBuilder).Append(s) }
	text(0, path)
	b.Field(1).(*array.Int64Builder).Append(e.Line)
	b.Field(2).(*array.Int64Builder).Append(e.Offset)
	if e.Column == "" {
		b.Field(3).AppendNull()
	} else {
		text(3, e.Column)
	}
	text(4, e.Reason)
	text(5, e.Text)
	text(6, string(e.Code))
}
