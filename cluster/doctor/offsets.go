package doctor

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/prune/timerange"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
)

// SampleOffsets reports whether the first rows of some text files of t write the timestamp f with an offset, so that a
// scan converts it to UTC, and whether they write it without one. It fails only if no file shows either.
func SampleOffsets(
	ctx context.Context, set *connectors.Set, t *catalog.Table, f eventtime.Field,
) (with, without bool, err error) {
	const mostFiles, mostRows = 5, 1000
	note := func(rec arrow.Record) {
		times, ok := timerange.Field(rec.Column(0), f.Path).(*array.Decimal128)
		for i := 0; ok && i < times.Len(); i++ {
			if times.IsValid(i) {
				second, _ := datatype.SplitTimestamp(times.Value(i))
				hasOffset := logtime.InUTC(second, []byte(rec.Column(1).ValueStr(i)))
				with = with || hasOffset
				without = without || !hasOffset
			}
		}
	}
	files, _, err := filesource.Survey(ctx, set, filesource.SelectionOf(t))
	for _, o := range filesource.Spread(filesource.ToSample(files), mostFiles) {
		columns := []int{t.ColumnIndex(f.Column), rawRecord}
		if failed := readColumns(ctx, set, t, columns, fileRange(o, nil), mostRows, note); failed != nil {
			err = failed
		}
	}
	if with || without {
		return with, without, nil
	}
	return false, false, err
}
