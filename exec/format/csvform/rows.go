package csvform

import (
	"bytes"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/textfile"
)

// Row is a record with its fields.
type Row struct {
	Fields []string
	Line   int  // from 1
	Quoted int  // fields in quotes
	Flaws  int  // fields whose quotes break the rules
	Long   bool // it has several lines
	Open   bool // nothing closes one of its quotes
}

// Text is a part of a file, in UTF-8, that starts at a record boundary.
type Text struct {
	Bytes   []byte
	Whole   bool   // the last record is complete
	Comment string // lines that begin with it are not rows; "": none
}

// Rows parses the records of t and skips blank records. The parameter most limits the number of rows.
func (d Dialect) Rows(t Text, most int) (rows []Row) {
	ignored, cutter := textfile.Ignored{Blank: true, Separator: d.Sep, Comment: []byte(t.Comment)}, Cutter{Dialect: d}
	fields := make([]string, 0, 64) // on the stack, and enough for most rows
	if most > sniffedRows {
		const shortRow = 16 // bytes; blank lines must not reserve much
		rows = slices.Grow(rows, min(most, bytes.Count(t.Bytes, []byte{'\n'})+1, len(t.Bytes)/shortRow))
	}
	for b, line := t.Bytes, 1; len(b) > 0 && len(rows) < most; {
		rec, n := Lines{d}.Next(b, t.Whole)
		if n == 0 {
			if len(rows) > 0 {
				break
			}
			rec, n = Lines{d}.Next(b, true) // a record that is longer than the text
		}
		inner := bytes.Count(rec, []byte{'\n'})
		if !ignored.Has(rec) {
			r := Row{Line: line, Long: inner > 0 || bytes.IndexByte(rec, '\r') >= 0}
			fields = cutter.appendFields(fields[:0], rec)
			r.Fields = make([]string, len(fields))
			copy(r.Fields, fields)
			r.Quoted, r.Flaws = cutter.Quoted, cutter.Stray+cutter.Unclosed
			r.Open = cutter.Unclosed > 0
			rows = append(rows, r)
		}
		b, line = b[n:], line+1+inner
	}
	return rows
}

// appendFields appends the fields of rec. Those without escapes share one copy of it.
func (c *Cutter) appendFields(fields []string, rec []byte) []string {
	c.Reset(rec)
	rec = c.rest
	text := string(rec)
	for at := 0; at <= len(text) && !c.done; {
		if isPlain := !c.Padded && (at == len(text) || text[at] != c.Quote); isPlain {
			end := at
			for end < len(text) && text[end] != c.Sep { // most fields are too short for IndexByte to pay off
				end++
			}
			fields = append(fields, text[at:end])
			at = end + 1
			continue
		}
		c.rest = rec[at:]
		field, _ := c.Next() // the cutter is not done
		from := cap(rec) - cap(field)
		if isInRecord := len(field) > 0 && from >= 0 && from < len(rec) && &rec[from] == &field[0]; isInRecord {
			fields = append(fields, text[from:from+len(field)])
		} else {
			fields = append(fields, string(field))
		}
		at = len(rec) - len(c.rest)
	}
	return fields
}

// filled returns the number of non-blank fields.
func (r Row) filled() (n int) {
	for _, f := range r.Fields {
		if strings.TrimSpace(f) != "" {
			n++
		}
	}
	return n
}

// hasOnlyValues reports whether every field of r is a number, a time, a boolean or a missing value.
func (r Row) hasOnlyValues() bool {
	return !slices.ContainsFunc(r.Fields, func(f string) bool { return kindOf(f) == word })
}

// MayBeData reports whether r lacks the marks of a line that is not data.
func (r Row) MayBeData() bool { return !r.isComment() && !r.namesSeparator() }

// isComment reports whether a row begins with a comment marker that is usual in data files.
func (r Row) isComment() bool {
	if len(r.Fields) == 0 {
		return false
	}
	f := r.Fields[0]
	return f != "" && (f[0] == '#' && f != "#N/A" || f[0] == '%' && len(r.Fields) == 1 || strings.HasPrefix(f, "//"))
}

// UsualWidth returns the most common number of fields per row. In a tie, the greater number wins. Comment rows count only if there are no other rows.
// Title rows do not count if a table of uniform width follows them.
func UsualWidth(rows []Row) (width int) {
	if len(rows) > 0 && !slices.ContainsFunc(rows, func(r Row) bool { return len(r.Fields) != len(rows[0].Fields) }) {
		return len(rows[0].Fields)
	}
	if slices.ContainsFunc(rows, func(r Row) bool { return !r.isComment() }) && slices.ContainsFunc(rows, Row.isComment) {
		rows = slices.DeleteFunc(slices.Clone(rows), Row.isComment)
	}
	counts, fullest := map[int]int{}, 0 // the latter is the width whose rows have the most fields
	for _, r := range rows {
		n := len(r.Fields)
		if counts[n]++; counts[n] > counts[width] || counts[n] == counts[width] && n > width {
			width = n
		}
		if counts[n] > 1 && counts[n]*n > counts[fullest]*fullest {
			fullest = n
		}
	}
	first := slices.IndexFunc(rows, func(r Row) bool { return len(r.Fields) == fullest })
	if fullest >= 2*width && fullest > 2 && first <= mostTitles && counts[fullest]*10 >= (len(rows)-first)*7 {
		return fullest
	}
	return width
}
