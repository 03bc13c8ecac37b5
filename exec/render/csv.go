package render

import (
	"bufio"
	"bytes"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/textscan"
)

// separated returns the Writer constructor for CSV or TSV with the separator sep. Values are quoted as in RFC 4180, but only if they contain the
// separator, a quote or a line break.
func separated(sep byte) func(*bufio.Writer, *arrow.Schema, Options) Writer {
	return func(w *bufio.Writer, schema *arrow.Schema, o Options) Writer {
		c := o.Cells
		marks := "\"\n\r" + string(sep)
		classes := textscan.NewClasses(func(b byte) bool { return strings.IndexByte(marks, b) >= 0 })
		field := func(dst []byte, text string) []byte {
			if strings.ContainsAny(text, marks) || o.Guard && sheet.Splits(text) {
				return appendQuotedField(dst, []byte(text))
			}
			return append(dst, text...)
		}
		r := &rowWriter{w: w, after: "\n", null: string(field(nil, c.Null)), cell: func(a arrow.Array) cellFunc {
			switch {
			case datatype.IsNumeric(a.DataType()):
				return datatype.TextAppender(a, c.Zone)
			case o.Guard:
				return func(dst []byte, i int) []byte { return field(dst, sheet.Guard(c.Text(a, i))) }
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
