package shell

import (
	"bufio"
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/textscan"
)

// This file has the formats for other programs, which take millions of rows: CSV, TSV and JSON.

// cellFunc appends the value of row i of a column.
type cellFunc = func(dst []byte, i int) []byte

// rowWriter puts rows together from their cells. What depends on the type of a column is decided once for a batch.
type rowWriter struct {
	w      *bufio.Writer
	before []string // each cell
	after  string   // the last cell
	null   string
	cell   func(arrow.Array) cellFunc // for values that are not NULL
	buf    []byte
}

func (r *rowWriter) rows(rec arrow.Record) error {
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
			if nullable[j] && isNull(cols[j], i) {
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

func (r *rowWriter) end() error { return nil }

// textCells returns the cells of a. If a text has a byte of the first of classes, special appends it. Other texts are appended between two quotes, which
// may be empty. The cells must be asked for in the order of their rows.
func (c cells) textCells(a arrow.Array, classes *textscan.Classes, quote string, special func(dst, text []byte) []byte) cellFunc {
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
		value := datatype.TextAppender(a, c.zone)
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

// separated returns the format CSV or TSV. It has quotes by RFC 4180, and only around values with a separator, a quote or a line end.
func separated(sep byte) func(*bufio.Writer, *arrow.Schema, Options, cells) writer {
	return func(w *bufio.Writer, schema *arrow.Schema, o Options, c cells) writer {
		marks := "\"\n\r" + string(sep)
		classes := textscan.NewClasses(func(b byte) bool { return strings.IndexByte(marks, b) >= 0 })
		field := func(dst []byte, text string) []byte {
			if strings.ContainsAny(text, marks) || o.Guard && sheet.Splits(text) {
				return appendQuotedField(dst, []byte(text))
			}
			return append(dst, text...)
		}
		r := &rowWriter{w: w, after: "\n", null: string(field(nil, c.null)), cell: func(a arrow.Array) cellFunc {
			switch {
			case datatype.IsNumeric(a.DataType()):
				return datatype.TextAppender(a, c.zone)
			case o.Guard:
				return func(dst []byte, i int) []byte { return field(dst, sheet.Guard(c.text(a, i))) }
			}
			return c.textCells(a, classes, "", appendQuotedField)
		}}
		var header []byte
		for i, f := range schema.Fields() {
			r.before = append(r.before, string(sep)[:min(i, 1)])
			if o.Guard {
				f.Name = sheet.Guard(f.Name)
			}
			header = field(append(header, r.before[i]...), f.Name)
		}
		if o.Header {
			w.Write(append(header, '\n')) // a failed write shows in the next Flush
		}
		return r
	}
}

func appendQuotedField(dst, text []byte) []byte {
	dst = append(dst, '"')
	for at := bytes.IndexByte(text, '"'); at >= 0; at = bytes.IndexByte(text, '"') {
		dst, text = append(append(dst, text[:at+1]...), '"'), text[at+1:]
	}
	return append(append(dst, text...), '"')
}

func newJSONLines(w *bufio.Writer, schema *arrow.Schema, _ Options, c cells) writer {
	r := jsonObjects(w, schema, c, "")
	r.after += "\n"
	return r
}

// jsonArray writes an array of objects.
type jsonArray struct {
	first, further *rowWriter
	begun          bool
}

func newJSON(w *bufio.Writer, schema *arrow.Schema, _ Options, c cells) writer {
	return &jsonArray{first: jsonObjects(w, schema, c, "[\n"), further: jsonObjects(w, schema, c, ",\n")}
}

func (j *jsonArray) rows(rec arrow.Record) error {
	if j.begun || rec.NumRows() == 0 {
		return j.further.rows(rec)
	}
	j.begun = true
	first, further := rec.NewSlice(0, 1), rec.NewSlice(1, rec.NumRows())
	defer first.Release()
	defer further.Release()
	if err := j.first.rows(first); err != nil {
		return err
	}
	return j.further.rows(further)
}

func (j *jsonArray) end() error {
	end := "\n]\n"
	if !j.begun {
		end = "[" + end
	}
	_, err := j.first.w.WriteString(end)
	return err
}

// jsonObjects returns a writer of an object for each row, each after start. Numbers, booleans and nested values are written as JSON, and other values
// as text, including NaN and infinities.
func jsonObjects(w *bufio.Writer, schema *arrow.Schema, c cells, start string) *rowWriter {
	classes := textscan.NewClasses(func(b byte) bool { return !plainInJSON(b) })
	r := &rowWriter{w: w, after: "}", null: "null", cell: func(a arrow.Array) cellFunc {
		t, value := a.DataType(), datatype.TextAppender(a, c.zone)
		switch {
		case datatype.IsFloating(t):
			return func(dst []byte, i int) []byte {
				at := len(dst)
				if dst = value(dst, i); dst[len(dst)-1] > '9' {
					return appendJSONString(dst[:at], bytes.Clone(dst[at:]))
				}
				return dst
			}
		case datatype.IsNested(t):
			style := datatype.JSONStyle{Zone: c.zone, Trimmed: true}
			return func(dst []byte, i int) []byte { return style.Append(dst, a, i) }
		case datatype.IsNumeric(t) || t.ID() == arrow.BOOL:
			return value
		}
		return c.textCells(a, classes, `"`, appendJSONString)
	}}
	start += "{"
	for _, name := range jsonNames(schema) {
		r.before, start = append(r.before, start+string(name)+":"), ","
	}
	if len(r.before) == 0 {
		r.after = start + r.after
	}
	return r
}

// jsonNames returns the keys of an object, which are different for columns of the same name, because readers keep only one value per key.
func jsonNames(schema *arrow.Schema) [][]byte {
	var out [][]byte
	taken := map[string]bool{}
	for _, f := range schema.Fields() {
		name := f.Name
		for i := 1; taken[name]; i++ {
			name = f.Name + "_" + strconv.Itoa(i)
		}
		taken[name] = true
		out = append(out, appendJSONString(nil, []byte(name)))
	}
	return out
}

func plainInJSON(b byte) bool {
	const escaped = 1<<' ' - 1 | 1<<'"' | 1<<'&' | 1<<'<' | 1<<'>'
	return uint64(escaped)>>b&1 == 0 && b != '\\' && b < utf8.RuneSelf
}

// appendJSONString appends text as encoding/json writes it: safe within HTML and JavaScript, with U+FFFD for bytes that are not UTF-8.
func appendJSONString(dst, text []byte) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	done := 0
	for i := 0; i < len(text); {
		if plainInJSON(text[i]) {
			i++
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		if size > 1 && r != '\u2028' && r != '\u2029' {
			i += size
			continue
		}
		dst = append(dst, text[done:i]...)
		if short := strings.IndexByte("\"\\\b\f\n\r\t", text[i]); short >= 0 {
			dst = append(dst, '\\', `"\bfnrt`[short])
		} else {
			dst = append(dst, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
		}
		i += size
		done = i
	}
	return append(append(dst, text[done:]...), '"')
}
