package render

import (
	"bufio"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/textscan"
)

// cellFunc appends the value of row i of a column.
type cellFunc = func(dst []byte, i int) []byte

// rowWriter writes the formats that other programs read in bulk: CSV, TSV and JSON. Decisions that depend on a column's type are made once per batch.
type rowWriter struct {
	w      *bufio.Writer
	before []string // each cell
	after  string   // the last cell
	null   string
	cell   func(arrow.Array) cellFunc // for values that are not NULL
	buf    []byte
}

func (r *rowWriter) Write(rec arrow.Record) error {
	const enough = 128 << 10 // more than the buffer of w, so that it is not copied again
	cols := rec.Columns()
	cells, nullable := make([]cellFunc, len(cols)), make([]bool, len(cols))
	for j, a := range cols {
		cells[j], nullable[j] = r.cell(a), a.NullN() > 0
	}
	buf := r.buf[:0]
	for i, n := 0, int(rec.NumRows()); i < n; i++ {
		for j, cell := range cells {
			if before := r.before[j]; len(before) == 1 {
				buf = append(buf, before[0])
			} else {
				buf = append(buf, before...)
			}
			if nullable[j] && IsNull(cols[j], i) {
				buf = append(buf, r.null...)
			} else {
				buf = cell(buf, i)
			}
		}
		if buf = append(buf, r.after...); len(buf) >= enough || i == n-1 {
			if _, err := r.w.Write(buf); err != nil {
				return err
			}
			buf = buf[:0]
		}
	}
	r.buf = buf
	return nil
}

func (r *rowWriter) Close() error { return nil }

// textCells returns the function that formats the cells of the Arrow array a. The first class in classes holds the bytes that need escaping. Strings
// with such a byte are appended by the function special. Other strings are enclosed in the given quote, which may be empty. The cells must be requested
// in row order.
func (c Cells) textCells(a arrow.Array, classes *textscan.Classes, quote string, special func(dst, text []byte) []byte) cellFunc {
	write := func(dst, text []byte, plain bool) []byte {
		switch {
		case !plain:
			return special(dst, text)
		case quote == "":
			return append(dst, text...)
		}
		return append(append(append(dst, quote[0]), text...), quote[0])
	}
	texts, ok := a.(*array.String)
	if _, padded := a.DataType().(*datatype.Char); !ok || padded || a.NullN() == a.Len() {
		value := datatype.TextAppender(a, c.Zone)
		var text []byte
		return func(dst []byte, i int) []byte {
			text = value(text[:0], i)
			plain := true
			for _, b := range text {
				plain = plain && !classes.Has(0, b)
			}
			return write(dst, text, plain)
		}
	}
	const window = 8 << 10
	offsets, data := texts.ValueOffsets(), texts.ValueBytes()
	var blocks []textscan.Block // of data[first:last]
	first, last := 0, 0
	return func(dst []byte, i int) []byte {
		from, to := int(offsets[i]-offsets[0]), int(offsets[i+1]-offsets[0])
		if to > last {
			first, last = from, min(max(to, from+window), len(data))
			blocks = classes.Classify(blocks, data[first:last])
		}
		return write(dst, data[from:to], textscan.Find(blocks, 0, from-first, to-first) == to-first)
	}
}
