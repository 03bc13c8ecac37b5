package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// The first rows are stored with the statistics of each file, so they end at these limits.
const firstRows, firstRowsBytes = 8, 512

// FirstRows describes a file without a header by its first rows, for comparison with other files. in must just have been
// opened. The result is nil unless fields are read by position, and these rows have the same number of them.
func (t *Table) FirstRows(path string, in *Input) *winnowpb.Header {
	byPosition := t.sep != 0 && t.Header == 0 && !t.HasDirectives() && t.Lines()
	if !byPosition || in.Odd || IsOwnFile(path) || property.TakesRest.Get(t.spec.props) {
		return nil
	}
	head, sep, quote := in.Head, t.sep, t.quote
	if t.detector != nil {
		head, sep, quote = t.head, t.form.Sep, t.form.Quote
	}
	escape := t.escape()
	h := &winnowpb.Header{Columns: int32(t.spec.fields()), Separator: uint32(sep)}
	h.Rows = make([]byte, 0, min(len(head), 2*firstRowsBytes))
	rows, ignored := 0, t.ignored()
	for line := range bytes.Lines(head) {
		mayBeCut := line[len(line)-1] != '\n' && len(head) >= textfile.HeadBytes/2
		if mayBeCut || rows == firstRows || len(h.Rows) >= firstRowsBytes {
			break
		}
		line = bytes.TrimRight(line, "\r\n")
		if ignored.IsBlank(line) || ignored.Has(line) {
			continue
		}
		longer, isWhole := appendUnquoted(h.Rows, line, sep, quote, escape)
		if !isWhole {
			break
		}
		fields := int32(bytes.Count(longer[len(h.Rows):], []byte{sep}) + 1)
		if rows > 0 && fields != h.Fields {
			return nil
		}
		h.Rows, h.Fields = append(longer, '\n'), fields
		rows++
	}
	if rows == 0 {
		return nil
	}
	return h
}

// HasNumberedColumns reports whether the table was inferred from files without headers.
func (t *Table) HasNumberedColumns() bool {
	return len(t.spec.Columns) > 0 && t.spec.Columns[0].Name == "column1"
}

// escape returns the byte that escapes separators and quotes, or 0.
func (t *Table) escape() byte {
	switch text := t.spec.props[property.Escape.Key]; {
	case t.form != nil:
		return t.form.Escape
	case t.Format.Name == "csv":
		if c, err := newCSVChars(t.spec.props); err == nil && c.escape != c.quote {
			return c.escape
		}
	case text != "":
		return delimiter(text)
	}
	return 0
}

// appendUnquoted appends line without quotes, escapes and the separators within values. It reports whether the line
// ends its record.
func appendUnquoted(dst, line []byte, sep, quote, escape byte) (_ []byte, isWhole bool) {
	if bytes.IndexByte(line, quote) < 0 && bytes.IndexByte(line, escape) < 0 {
		return append(dst, line...), true
	}
	quoted, escaped := false, false
	for _, c := range line {
		switch {
		case escaped:
			escaped = false
		case c == escape:
			escaped = true
		case c == quote:
			quoted = !quoted
		case c != sep || !quoted:
			dst = append(dst, c)
		}
	}
	return dst, !quoted && !escaped
}
