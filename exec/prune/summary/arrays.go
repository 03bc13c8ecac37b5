package summary

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file builds summaries from Arrow arrays, and reads that for bounds.Range of timestamps.

// AddArray is like Add for the values of the summarized field. It reports whether it can summarize them.
func (b *Builder) AddArray(a arrow.Array) bool {
	e, isRange := b.of.(*extremes)
	if wide, ok := a.(*array.Decimal128); ok && isRange && a.NullN() == 0 {
		e.rows += int64(a.Len())
		for _, v := range wide.Values() {
			e.include(wideNumber(v))
		}
		return true
	}
	if b.copied == nil {
		b.copied = colbuf.NewColumn(a.DataType(), memory.DefaultAllocator)
	}
	defer b.copied.Truncate(0)
	if !copyValues(b.copied, a) {
		return false
	}
	b.of.add(b.copied, 0, a.Len())
	return true
}

// copyValues appends a to a column of its type. It reports whether that type has summaries.
func copyValues(c *colbuf.Column, a arrow.Array) bool {
	for i := range a.Len() {
		if a.IsNull(i) {
			c.AppendNull()
			continue
		}
		switch a := a.(type) {
		case *array.String:
			c.Data = append(c.Data, a.Value(i)...)
			c.EndBytes()
		case *array.Binary:
			c.AppendBytes(a.Value(i))
		case *array.Boolean:
			c.AppendBool(a.Value(i))
		default:
			n, ok := numberAt(a, i)
			if !ok {
				return false
			}
			n.appendTo(c)
		}
	}
	return true
}

// TakesBounds reports whether two bounds and the number of NULLs say as much as the values of some rows would. Bounds
// do not show whether strings are times, and leave out NaN.
func (b *Builder) TakesBounds(least, largest arrow.Array, rows, nulls int64) bool {
	_, isRange := b.of.(*extremes)
	known := least != nil && largest != nil && nulls >= 0 && nulls < rows
	if !isRange || !known || datatype.IsFloating(least.DataType()) {
		return false
	}
	_, isNumber := numberAt(least, 0)
	return isNumber
}

// AddBounds adds rows by their bounds, if TakesBounds holds, and reports whether it does.
func (b *Builder) AddBounds(least, largest arrow.Array, rows, nulls int64) bool {
	if !b.TakesBounds(least, largest, rows, nulls) {
		return false
	}
	e := b.of.(*extremes)
	low, _ := numberAt(least, 0)
	high, _ := numberAt(largest, 0)
	values := e.values + rows - nulls
	e.include(low)
	e.include(high)
	e.rows, e.values = e.rows+rows, values
	return true
}

// Times is the summary for bounds.Range of timestamps.
type Times struct {
	First, Last  int64 // in seconds since 1970, if there are values
	Rows, Values int64
}

// DecodeTimes reads the summary for bounds.Range of timestamps.
func DecodeTimes(summary []byte) (_ Times, ok bool) {
	e, ok := decodeExtent(summary)
	second := func(bound []byte) int64 {
		n, valid := decodeNumber(bound)
		ok = ok && (valid || e.values == 0)
		sec, _ := datatype.SplitTimestamp(decimal128.New(n.high, n.low))
		return sec
	}
	t := Times{First: second(e.least), Last: second(e.largest), Rows: int64(e.rows), Values: int64(e.values)}
	return t, ok
}

// ShiftTimes returns a summary that DecodeTimes accepts, with seconds added to its first and to its last time.
func ShiftTimes(summary []byte, first, last int64) []byte {
	e, _ := decodeExtent(summary)
	shift := func(bound []byte, seconds int64) number {
		n, _ := decodeNumber(bound)
		return wideNumber(decimal128.New(n.high, n.low).Add(datatype.TimestampOf(seconds, 0)))
	}
	shifted := extremes{rows: int64(e.rows), values: int64(e.values)}
	shifted.low, shifted.high = shift(e.least, first), shift(e.largest, last)
	return shifted.encode()
}
