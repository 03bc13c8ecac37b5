package flightsql

import (
	"context"
	"errors"
	"io"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/arrowipc"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// maxParams is how many parameters a statement may have.
const maxParams = 10_000

// rowCopies is how often rows exist at a time if they become part of a plan, a handle or a ticket.
const rowCopies = 6

// readParams reads all parameter rows that a client sends, and converts them to the types of exec/values/datatype. They are for the statement p.
// The result is nil if there are no rows.
func (ss *session) readParams(ctx context.Context, r flight.MessageReader, p *prepared) (arrow.Record, error) {
	want := len(p.described.Params)
	var all []arrow.Record
	for {
		rec, err := nextRows(r, budget.FromContext(ctx))
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if rec.NumCols() != int64(want) {
			return nil, diag.Errorf(diag.Type, "the statement has %d parameters, but %d values were sent", want, rec.NumCols())
		}
		all = append(all, rec)
	}
	if want == 0 {
		return nil, nil // JDBC sends a batch without columns and rows
	}
	switch len(all) {
	case 0:
		return nil, nil
	case 1:
		return ss.receive(all[0], p.Expected)
	}
	return ss.receive(vec.ConcatRecords(memory.DefaultAllocator, all), p.Expected)
}

// nextRows reads the next batch that a client sends, in the types of exec/values/datatype. It returns io.EOF after the last batch.
// It charges the batch to held.
func nextRows(r flight.MessageReader, held *budget.Budget) (rec arrow.Record, err error) {
	defer func() {
		if p := recover(); p != nil { // Arrow's reader panics on what the length check cannot see
			err = diag.Errorf(diag.Protocol, "the rows that were sent cannot be read: %v", p)
		}
	}()
	if !r.Next() {
		if err := r.Err(); err != nil && !errors.Is(err, io.EOF) {
			return nil, diag.Errorf(diag.Protocol, "the rows that were sent cannot be read: %w", err)
		}
		return nil, io.EOF
	}
	in := r.Record()
	if err := arrowipc.CheckRecord(in); err != nil {
		return nil, diag.Errorf(diag.Protocol, "the rows that were sent cannot be read: %w", err)
	}
	if rec, err = stdarrow.Import(in); err != nil {
		return nil, err
	}
	return rec, held.Take(rowCopies * vec.Size(rec))
}

// arrayOfRows converts all rows of rec to a single SQL literal: an array with one struct per row.
func arrayOfRows(rec arrow.Record) (*expr.Literal, error) {
	fields, columns := make([]arrow.Field, rec.NumCols()), make([]arrow.ArrayData, rec.NumCols())
	for i, c := range rec.Columns() {
		fields[i] = arrow.Field{Name: "p" + strconv.Itoa(i+1), Type: c.DataType()}
		columns[i] = c.Data()
	}
	row := datatype.Struct(fields...)
	rows := array.NewData(row, int(rec.NumRows()), []*memory.Buffer{nil}, columns, 0, 0)
	offsets := memory.NewBufferBytes(arrow.Int32Traits.CastToBytes([]int32{0, int32(rec.NumRows())}))
	all := array.NewData(datatype.Array(row), 1, []*memory.Buffer{nil, offsets}, []arrow.ArrayData{rows}, 0, 0)
	return expr.NewLiteral(array.MakeFromData(all), all.DataType(), diag.Span{})
}
