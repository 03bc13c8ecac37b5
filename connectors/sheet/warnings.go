package sheet

import (
	"context"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors"
)

// WarningsSheet is the worksheet on which the readers of a workbook learn that some of its rows are incomplete.
const WarningsSheet = "Data warnings"

// AppendWarnings adds a row for each warning of a to the worksheet that props name. It uses the Append of h, so the
// rows are text, wait for an open workbook, and are added once however often the run is repeated.
func AppendWarnings(ctx context.Context, h connectors.Handler, props map[string]string, a connectors.Annotation) error {
	names := []string{"time", "table", "class", "code", "warning"}
	props["columns"] = strings.Join(names, ",")
	schema := Schema(Headers(names))
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for _, w := range a.Warnings {
		for i, text := range []string{a.Time.Format(time.DateTime), a.Table, string(w.Class), string(w.Code), w.Text} {
			b.Field(i).(*array.StringBuilder).Append(text)
		}
	}
	rec := b.NewRecord()
	defer rec.Release()
	rows, err := array.NewRecordReader(schema, []arrow.Record{rec})
	if err != nil {
		return err
	}
	defer rows.Release()
	_, err = h.Append(ctx, props, a.Run.Annotating(), rows)
	return err
}
