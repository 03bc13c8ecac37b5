package gsheets

import (
	"context"
	"fmt"
	"math"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// A request fetches at most pageRows rows and pageCells cells.
const pageRows, pageCells = 5000, 500_000

// These options select how the service returns dates, times and durations: as plain numbers, or as the strings that the cells display.
const (
	asNumbers = "SERIAL_NUMBER"
	asShown   = "FORMATTED_STRING"
)

// values returns the cell values of the range a1 (in A1 notation), row by row. Trailing empty cells are omitted. dates is asNumbers or asShown.
func (t *tab) values(ctx context.Context, a1, dates string) ([][]any, error) {
	var out valueRange
	err := t.c.do(ctx, t.spreadsheet, func(ctx context.Context) error {
		out = valueRange{}
		return t.c.get(ctx, t.spreadsheet, "/values/"+escape(a1), url.Values{"valueRenderOption": {"UNFORMATTED_VALUE"}, "dateTimeRenderOption": {dates}}, &out)
	})
	if err != nil {
		return nil, err
	}
	return out.Values, nil
}

// page returns the cell values of the range a1. Dates in string columns are converted to strings. The service returns dates as plain numbers, so if a
// string column contains numbers, a second request is needed to find out which of them are dates.
func (r *reader) page(a1 string) ([][]any, error) {
	rows, err := r.t.values(r.ctx, a1, asNumbers)
	if err != nil {
		return nil, err
	}
	var shown [][]any
	fetched := false
	for i, p := range r.t.head.Positions {
		if p == sheet.Lacking || r.schema.Field(i).Type.ID() != arrow.STRING {
			continue
		}
		for k, row := range rows {
			serial, isNumber := at(row, p).(float64)
			if !isNumber {
				continue
			}
			if !fetched {
				if shown, err = r.t.values(r.ctx, a1, asShown); err != nil {
					return nil, err
				}
				fetched = true
			}
			if text, _ := at(at(shown, k), p).(string); text != "" {
				row[p] = timeText(serial, text)
			}
		}
	}
	return rows, nil
}

// at returns item i of s, or the zero value if s is too short.
func at[T any](s []T, i int) (item T) {
	if i < len(s) {
		item = s[i]
	}
	return item
}

// clock matches a time of day or a duration as cells show it.
var clock = lazyregexp.New(`^-?\d+:\d\d(:\d\d)?([.,]\d+)?([\s\pZ]?[AaPp][Mm])?$`)

// timeText returns the string for a cell that is formatted as a date or time, given its serial number and its displayed text. Dates are written as for
// .xlsx workbooks, regardless of the locale. Times of day and durations are returned as displayed.
func timeText(serial float64, shown string) string {
	switch {
	case clock().MatchString(shown) || serial >= 0 && serial < 1:
		return shown
	case serial == math.Trunc(serial) && !strings.Contains(shown, ":"):
		return sheet.Cell{Kind: sheet.Date, Number: serial}.String()
	}
	return sheet.Cell{Kind: sheet.DateTime, Number: serial}.String()
}

// cellOf converts a value returned by the Sheets API to a cell. Dates arrive as numbers, and are recognized only by the type of their column.
func cellOf(v any) sheet.Cell {
	switch v := v.(type) {
	case string:
		if v == "" {
			return sheet.Cell{} // the service sends an empty cell before other cells as ""
		}
		return sheet.Cell{Kind: sheet.Text, Text: v}
	case float64:
		return sheet.Cell{Kind: sheet.Number, Number: v}
	case bool:
		if v {
			return sheet.Cell{Kind: sheet.Bool, Number: 1}
		}
		return sheet.Cell{Kind: sheet.Bool}
	}
	return sheet.Cell{}
}

// reader returns the rows of a worksheet as Arrow records, one record per request. The context is stored because Next has no parameter for it.
type reader struct {
	ctx    context.Context
	refs   atomic.Int64
	t      *tab
	schema *arrow.Schema
	bad    []connectors.Misfit // by the column of the table
	build  *array.RecordBuilder
	row    int64 // the next to request, counted from 1
	record arrow.Record
	err    error
}

func newReader(ctx context.Context, t *tab) *reader {
	r := &reader{ctx: ctx, t: t, row: t.props.GridProperties.RowCount + 1} // an empty worksheet has no rows
	columns := t.columns
	if t.head != nil {
		columns, r.row = t.head.Columns, int64(t.head.Rows)+1
	}
	r.schema, r.bad = sheet.Schema(columns), make([]connectors.Misfit, len(columns))
	r.refs.Store(1)
	r.build = array.NewRecordBuilder(memory.DefaultAllocator, r.schema)
	return r
}

// Warnings returns warnings about the worksheet.
func (r *reader) Warnings() warning.List {
	if r.t.head == nil {
		return nil
	}
	return r.t.head.Warnings
}

// Misfits implements connectors.Misfits.
func (r *reader) Misfits() (string, []connectors.Misfit) { return r.t.where(), r.bad }

// Schema returns the columns.
func (r *reader) Schema() *arrow.Schema { return r.schema }

// Next reads the next record.
func (r *reader) Next() bool {
	if r.record != nil {
		r.record.Release()
		r.record = nil
	}
	for n := 0; n == 0; {
		last := r.t.props.GridProperties.RowCount
		if r.err == nil && r.row > last && len(r.t.more) > 0 {
			r.err = r.nextTab()
			continue
		}
		if r.err != nil || r.row > last {
			return false
		}
		width := max(1, r.t.props.GridProperties.ColumnCount)
		end := min(r.row+min(pageRows, max(1, pageCells/width))-1, last)
		rows, err := r.page(fmt.Sprintf("%s!%d:%d", quote(r.t.props.Title), r.row, end))
		if err != nil {
			r.err = err
			return false
		}
		r.row = end + 1
		n = r.append(rows)
	}
	r.record = r.build.NewRecord()
	return true
}

// nextTab continues with the next worksheet of the table.
func (r *reader) nextTab() (err error) {
	t := *r.t
	t.props, t.more = t.more[0], t.more[1:]
	if t.head, err = t.readHead(r.ctx, true); err != nil {
		return err
	}
	r.t, r.row = &t, t.props.GridProperties.RowCount+1
	if t.head != nil {
		r.row = int64(t.head.Rows) + 1
	}
	return nil
}

// append adds the rows that are not empty to the current record, and returns their number.
func (r *reader) append(rows [][]any) (n int) {
	for _, row := range rows {
		empty := true
		for i, v := range row {
			// Cells beside the table do not belong to its rows.
			headed := i < len(r.t.head.Texts) && r.t.head.Texts[i] != ""
			empty = empty && (!headed || cellOf(v).Kind == sheet.Empty)
		}
		if empty {
			continue
		}
		for i, p := range r.t.head.Positions {
			c := sheet.Cell{}
			if p != sheet.Lacking && p < len(row) {
				c = cellOf(row[p])
			}
			if !sheet.Append(r.build.Field(i), c) {
				r.bad[i].Add(c)
			}
		}
		n++
	}
	return n
}

// Record returns the record that the last call of Next read. It is valid until the next call.
func (r *reader) Record() arrow.Record { return r.record }

// Err returns the error that stopped Next, or nil at the end of the rows.
func (r *reader) Err() error { return r.err }

// Retain increases the reference count.
func (r *reader) Retain() { r.refs.Add(1) }

// Release decreases the reference count, and frees the memory at 0.
func (r *reader) Release() {
	if r.refs.Add(-1) != 0 {
		return
	}
	if r.record != nil {
		r.record.Release()
	}
	r.build.Release()
}
