package serde

import (
	"bytes"
	"encoding/base64"
	"io"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/output/rowtext"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// writeBytes is how many bytes an encoder gathers before it writes them.
const writeBytes = 128 << 10

// rowEncoder is the Encoder of a rowtext.Format.
type rowEncoder struct {
	format rowtext.Format
	text   []byte
}

// Encode implements Encoder.
func (e *rowEncoder) Encode(w io.Writer, rec arrow.Record) error {
	for rows := e.format.Rows(rec); rows.More(); {
		e.text = rows.Append(e.text[:0], writeBytes)
		if _, err := w.Write(e.text); err != nil {
			return err
		}
	}
	return nil
}

// appendPlain appends the text of a value that is neither NULL nor nested. Binary is written in base64, and char padded.
func appendPlain(dst []byte, a arrow.Array, i int) []byte {
	if b, ok := a.(*array.Binary); ok {
		return base64.StdEncoding.AppendEncode(dst, b.Value(i))
	}
	return datatype.AppendTextIn(dst, a, i, time.UTC)
}

func isNull(a arrow.Array, i int) bool { return a.DataType().ID() == arrow.NULL || a.IsNull(i) }

// recordEnd returns the bytes that end each record of a table.
func recordEnd(p props) []byte {
	if f, err := lineFraming(p); err == nil { // Open has returned the error
		if exact, ok := f.(textfile.ExactEnd); ok {
			return exact.Delimiter()
		}
	}
	return []byte{'\n'}
}

// delimitedEncoder writes rows as LazySimpleSerDe does. If the table has an escape character, then separators, line breaks and the escape character are
// escaped in strings. Otherwise strings are written unchanged, as in Hive.
type delimitedEncoder struct {
	*lazyOptions
	rowEncoder
	buf     []byte
	special [256]byte // per byte: what to write after the escape character; 0: the byte needs no escape
}

func newDelimitedEncoder(s *spec) (Encoder, error) {
	l, err := newLazyOptions(s)
	if err != nil {
		return nil, err
	}
	return newLazyEncoder(s, l, []byte{l.seps[0]}), nil
}

func newMultiDelimitEncoder(s *spec) (Encoder, error) {
	sep, err := multiSeparator(s)
	if err != nil {
		return nil, err
	}
	l, err := newLazyOptions(s)
	if err != nil {
		return nil, err
	}
	l.Escaped = false
	return newLazyEncoder(s, l, []byte(sep)), nil
}

func newLazyEncoder(s *spec, l *lazyOptions, sep []byte) *delimitedEncoder {
	e := &delimitedEncoder{lazyOptions: l}
	end := recordEnd(s.props)
	deepest := 1
	for _, t := range s.types {
		deepest = max(deepest, separators(t, 1))
	}
	for i, c := range l.seps[:min(deepest, len(l.seps))] {
		if i > 0 || len(sep) == 1 {
			e.special[c] = c
		}
	}
	e.special['\n'], e.special['\r'] = 'n', 'r'
	if len(end) == 1 && end[0] != '\n' {
		e.special[end[0]] = end[0]
	}
	if l.Escaped {
		e.special[l.Escape] = l.Escape
	}
	e.format = rowtext.Format{
		Before: rowtext.Separated("", string(sep), len(s.types)), After: string(end), Null: l.Null, Cell: e.cell,
		Special: rowtext.Special(func(b byte) bool { return l.Escaped && e.special[b] != 0 }),
	}
	return e
}

func (e *delimitedEncoder) cell(a arrow.Array) rowtext.Cell {
	return func(dst []byte, i int) []byte {
		e.buf = dst
		e.value(a, i, 1)
		return e.buf
	}
}

func (e *delimitedEncoder) value(a arrow.Array, i, level int) {
	if isNull(a, i) {
		e.buf = append(e.buf, e.Null...)
		return
	}
	switch v := a.(type) {
	case *array.Map:
		from, to := v.ValueOffsets(i)
		for j := from; j < to; j++ {
			if j > from {
				e.buf = append(e.buf, e.seps[level])
			}
			e.value(v.Keys(), int(j), level+2)
			e.buf = append(e.buf, e.seps[level+1])
			e.value(v.Items(), int(j), level+2)
		}
	case *array.List:
		from, to := v.ValueOffsets(i)
		for j := from; j < to; j++ {
			if j > from {
				e.buf = append(e.buf, e.seps[level])
			}
			e.value(v.ListValues(), int(j), level+1)
		}
	case *array.Struct:
		for f := range v.NumField() {
			if f > 0 {
				e.buf = append(e.buf, e.seps[level])
			}
			e.value(v.Field(f), i, level+1)
		}
	default:
		e.scalar(a, i)
	}
}

// scalar appends a value that is neither NULL nor nested. The most common types take a fast path.
func (e *delimitedEncoder) scalar(a arrow.Array, i int) {
	start := len(e.buf)
	switch v := a.(type) {
	case *array.String:
		e.buf = append(e.buf, datatype.Padded(v, i)...)
		if e.Escaped {
			e.escapeFrom(start)
		}
	case *array.Int32:
		e.buf = strconv.AppendInt(e.buf, int64(v.Value(i)), 10)
	case *array.Int64:
		e.buf = strconv.AppendInt(e.buf, v.Value(i), 10)
	default:
		e.buf = appendPlain(e.buf, a, i)
	}
}

// escapeFrom escapes the special bytes of e.buf[start:] in place.
func (e *delimitedEncoder) escapeFrom(start int) {
	n := 0
	for _, c := range e.buf[start:] {
		if e.special[c] != 0 {
			n++
		}
	}
	if n == 0 {
		return
	}
	old := len(e.buf)
	for range n {
		e.buf = append(e.buf, 0)
	}
	// Work backwards, so that no byte is overwritten before it is read.
	for i, j := old-1, len(e.buf)-1; i >= start; i-- {
		if x := e.special[e.buf[i]]; x != 0 {
			e.buf[j], e.buf[j-1] = x, e.Escape
			j -= 2
		} else {
			e.buf[j] = e.buf[i]
			j--
		}
	}
}

// csvEncoder writes as OpenCSVSerde does: every value in quotes, and nothing for NULL. Unlike Hive's writer it also escapes the escape
// character. For Spark's CSV it quotes only the values that need it, as Spark does.
type csvEncoder struct {
	csvChars
	sparing     bool
	beforeQuote byte      // escapes a quote in a value
	quoted      [256]bool // if sparing: the bytes that need quotes
	field       []byte
}

func newCSVEncoder(s *spec) (Encoder, error) {
	chars, err := newCSVChars(s.props)
	if err != nil {
		return nil, err
	}
	e, end := &csvEncoder{csvChars: chars, beforeQuote: chars.quote}, recordEnd(s.props)
	f := rowtext.Format{Before: rowtext.Separated("", string([]byte{e.sep}), len(s.types)), After: string(end)}
	switch {
	case csvSpark(s.props):
		e.beforeQuote, e.sparing = chars.escape, true
		for b := range byte(' ') {
			e.quoted[b] = true
		}
		for _, b := range []byte{e.sep, e.quote, e.escape, end[0]} {
			e.quoted[b] = true
		}
		f.Special = rowtext.Special(
			func(b byte) bool { return e.quoted[b] },
			func(b byte) bool { return b == ' ' || b == '#' })
	case e.quote != 0: // which rowtext takes for no quote
		f.Special = rowtext.Special(func(b byte) bool { return b == e.quote || b == e.escape })
		f.StringQuote, f.IntegerQuote = e.quote, e.quote
	}
	f.Cell = e.cell
	return &rowEncoder{format: f}, nil
}

func (e *csvEncoder) cell(a arrow.Array) rowtext.Cell {
	text := datatype.TextAppender(a, time.UTC)
	switch a.(type) {
	case *array.Binary:
		text = func(dst []byte, i int) []byte { return appendPlain(dst, a, i) }
	case *array.Float64:
		if e.sparing && !e.needsQuotes([]byte("-0123456789.E"+"NaN"+"Infinity")) {
			return text
		}
	}
	return func(dst []byte, i int) []byte {
		e.field = text(e.field[:0], i)
		if e.sparing && !e.needsQuotes(e.field) {
			return append(dst, e.field...)
		}
		dst = append(dst, e.quote)
		if bytes.IndexByte(e.field, e.quote) < 0 && (e.escape == e.quote || bytes.IndexByte(e.field, e.escape) < 0) {
			return append(append(dst, e.field...), e.quote)
		}
		for _, x := range e.field {
			switch {
			case x == e.quote:
				dst = append(dst, e.beforeQuote)
			case x == e.escape && x != 0:
				dst = append(dst, x)
			}
			dst = append(dst, x)
		}
		return append(dst, e.quote)
	}
}

// needsQuotes reports whether a value would be read differently without quotes.
func (e *csvEncoder) needsQuotes(value []byte) bool {
	for _, x := range value {
		if e.quoted[x] {
			return true
		}
	}
	return len(value) == 0 || value[0] == ' ' || value[0] == '#' || value[len(value)-1] == ' '
}

// newJSONEncoder returns an encoder that writes one JSON object per row, with the keys in the order of the columns.
func newJSONEncoder(s *spec) (Encoder, error) {
	f := rowtext.Format{
		Before: rowtext.Separated("{", ",", len(s.Columns)), After: "}" + string(recordEnd(s.props)), Null: "null",
		Special: rowtext.Special(rowtext.InJSON), StringQuote: '"',
		Cell: datatype.JSONStyle{Zone: time.UTC}.Appender,
	}
	for i, c := range s.Columns {
		key := c.Name
		if mapped, ok := property.Mapping.For(key).Text(s.props); ok {
			key = mapped
		}
		f.Before[i] += string(datatype.AppendJSONString(nil, key)) + ":"
	}
	return &rowEncoder{format: f}, nil
}
