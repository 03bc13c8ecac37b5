package serde

import (
	"encoding/base64"
	"io"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// writeBytes is how many bytes an encoder gathers before it writes them.
const writeBytes = 128 << 10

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
	sep     []byte // between fields
	end     []byte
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
	e := &delimitedEncoder{lazyOptions: l, sep: sep, end: recordEnd(s.props)}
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
	if end := e.end[0]; len(e.end) == 1 && end != '\n' {
		e.special[end] = end
	}
	if l.Escaped {
		e.special[l.Escape] = l.Escape
	}
	return e
}

// Encode implements Encoder.
func (e *delimitedEncoder) Encode(w io.Writer, rec arrow.Record) error {
	e.buf = e.buf[:0]
	columns := rec.Columns()
	for r := range int(rec.NumRows()) {
		for c, a := range columns {
			if c > 0 {
				e.buf = append(e.buf, e.sep...)
			}
			e.value(a, r, 1)
		}
		e.buf = append(e.buf, e.end...)
		if len(e.buf) >= writeBytes {
			if _, err := w.Write(e.buf); err != nil {
				return err
			}
			e.buf = e.buf[:0]
		}
	}
	_, err := w.Write(e.buf)
	return err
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
	beforeQuote byte // escapes a quote in a value
	end, buf    []byte
}

func newCSVEncoder(s *spec) (Encoder, error) {
	chars, err := newCSVChars(s.props)
	e := &csvEncoder{csvChars: chars, beforeQuote: chars.quote, end: recordEnd(s.props)}
	if csvSpark(s.props) {
		e.beforeQuote, e.sparing = chars.escape, true
	}
	return e, err
}

// Encode implements Encoder.
func (e *csvEncoder) Encode(w io.Writer, rec arrow.Record) error {
	e.buf = e.buf[:0]
	var field []byte
	for r := range int(rec.NumRows()) {
		for c, a := range rec.Columns() {
			if c > 0 {
				e.buf = append(e.buf, e.sep)
			}
			if isNull(a, r) {
				continue
			}
			if field = appendPlain(field[:0], a, r); e.sparing && !e.needsQuotes(field) {
				e.buf = append(e.buf, field...)
				continue
			}
			e.buf = append(e.buf, e.quote)
			for _, x := range field {
				switch x {
				case e.quote:
					e.buf = append(e.buf, e.beforeQuote)
				case e.escape:
					if x != 0 {
						e.buf = append(e.buf, x)
					}
				}
				e.buf = append(e.buf, x)
			}
			e.buf = append(e.buf, e.quote)
		}
		e.buf = append(e.buf, e.end...)
	}
	_, err := w.Write(e.buf)
	return err
}

// needsQuotes reports whether a value would be read differently without quotes.
func (e *csvEncoder) needsQuotes(value []byte) bool {
	for _, x := range value {
		if x < ' ' || x == e.sep || x == e.quote || x == e.escape || x == e.end[0] {
			return true
		}
	}
	return len(value) == 0 || value[0] == ' ' || value[0] == '#' || value[len(value)-1] == ' '
}

// jsonEncoder writes one JSON object per row, with the keys in the order of the columns.
type jsonEncoder struct {
	keys     [][]byte // of the columns, each in quotes and with its colon
	end, buf []byte
}

func newJSONEncoder(s *spec) (Encoder, error) {
	e := &jsonEncoder{end: recordEnd(s.props)}
	for _, c := range s.Columns {
		key := c.Name
		if mapped, ok := property.Mapping.For(key).Text(s.props); ok {
			key = mapped
		}
		e.keys = append(e.keys, append(datatype.AppendJSONString(nil, key), ':'))
	}
	return e, nil
}

// Encode implements Encoder.
func (e *jsonEncoder) Encode(w io.Writer, rec arrow.Record) error {
	e.buf = e.buf[:0]
	for r := range int(rec.NumRows()) {
		e.buf = append(e.buf, '{')
		for c, a := range rec.Columns() {
			if c > 0 {
				e.buf = append(e.buf, ',')
			}
			e.buf = append(e.buf, e.keys[c]...)
			e.buf = datatype.JSONStyle{Zone: time.UTC}.Append(e.buf, a, r)
		}
		e.buf = append(append(e.buf, '}'), e.end...)
	}
	_, err := w.Write(e.buf)
	return err
}
