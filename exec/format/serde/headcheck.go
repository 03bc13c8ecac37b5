package serde

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// checkHead compares the table's definition with the start of a file. It warns if the separator, the quotes or the non-data lines do not match, suggests
// the clause to write, and reports whether the mismatch produces wrong values.
func (t *Table) checkHead(path string, head []byte, warn warning.Func) bool {
	if !t.Lines() || len(head) == 0 {
		return false
	}
	l := t.newHeadCheck()
	l.sample(head)
	l.checkSkipped(path, warn)
	if len(l.lines) == 0 {
		return false
	}
	if t.Footer > 0 { // they may be the footer, and skipping them would then cost the last rows
		l.blanks = 0
	}
	if l.comments > 0 {
		warn(warning.CommentLines.Newf("lines of %s begin with #: set the table property 'comment.prefix'='#' to skip "+
			"them", path))
	}
	if l.sep == 0 {
		if l.blanks > 0 && l.blankLine {
			warn(BlankLines(path))
		}
		return l.comments > 0
	}
	if other, ok := l.otherSeparator(head); ok {
		clause := fmt.Sprintf("FIELDS TERMINATED BY '%s'", shown(other))
		if l.csv {
			clause = fmt.Sprintf("'separatorChar'='%s'", shown(other))
		}
		warn(warning.WrongDelimiter.Newf("the fields of %s are separated by '%s', not by '%s': write %s",
			path, shown(other), shown(l.sep), clause))
		return true
	}
	l.readFields()
	header, names := l.header()
	if l.blanks > l.blanksAbove(header) && l.blankLine {
		warn(BlankLines(path))
	}
	n := l.headerLines(header)
	switch {
	case n == t.Header:
		n = 0
	case n == 1 && names:
		warn(warning.HeaderAsData.Newf("the first line of %s contains the column names: %s", path, headerAdvice(n)))
	case n == 1:
		warn(warning.HeaderAsData.Newf("the first line of %s looks like a header: %s", path, headerAdvice(n)))
	case n > 1:
		warn(warning.HeaderAsData.Newf("the first %d lines of %s are titles and a header: %s", n, path, headerAdvice(n)))
	}
	repeats := func(line firstLine) bool { return bytes.Equal(line.text, l.skipped) }
	if n == 0 && slices.ContainsFunc(l.lines, repeats) && t.IsHeader(l.skipped, l.skipped) {
		warn(warning.HeaderAsData.Newf("the header of %s is repeated among its rows: run winnow doctor", path))
	}
	switch {
	case l.quoted && !l.csv:
		warn(warning.QuotesKept.Newf("fields of %s are in quotes: ROW FORMAT SERDE "+
			"'org.apache.hadoop.hive.serde2.OpenCSVSerde' with 'typed'='true' removes the quotes", path))
		return true
	case l.spaced > 1 && l.spaced == l.separators:
		warn(warning.SpacesKept.Newf("a space follows each '%s' in %s and becomes part of the value: trim() removes it",
			shown(l.sep), path))
	}
	return n > 0 || l.comments > 0
}

// headerAdvice tells the user how to skip the n header lines of a file. The table's other files may have no header, in which case a fixed count would
// hide their first rows.
func headerAdvice(n int) string {
	lines := "them"
	if n == 1 {
		lines = "it"
	}
	return fmt.Sprintf("if all files begin this way, set 'skip.header.line.count'='%d' to skip %s; otherwise run winnow doctor", n, lines)
}

// BlankLines returns the warning that the blank lines of the file at path are read as rows of NULLs.
func BlankLines(path string) warning.Warning {
	return warning.BlankLines.Newf("blank lines of %s are read as rows: "+
		"set the table property 'skip.blank.lines'='true' to skip them", path)
}

// EndsBlank reports whether the last line of b is blank but is still read as a row. b must consist of whole lines.
func (t *Table) EndsBlank(b []byte) bool {
	n := len(b)
	if n < 2 || len(t.spec.Columns) < 2 || b[n-1] != '\n' {
		return false
	}
	last := b[n-2]
	if last == '\r' && n > 2 {
		last = b[n-3]
	}
	if last != '\n' || !t.Lines() { // the common case: the line ends with text
		return false
	}
	return !t.skipsBlank
}

// IsBlankLine reports whether rec has neither text nor the separators of a row of empty values.
func (t *Table) IsBlankLine(rec []byte) bool {
	return len(t.spec.Columns) > 1 && textfile.Ignored{}.IsBlank(rec) && bytes.IndexByte(rec, t.sep) < 0
}

// IsFinalNewline reports whether the rest of a chunk is only the line break after the last record delimiter of a file.
func (t *Table) IsFinalNewline(rest []byte) bool {
	f, delimited := t.Framing.(textfile.ExactEnd)
	rest = bytes.TrimSuffix(rest, f.End()) // the reader may have added it
	return delimited && (string(rest) == "\n" || string(rest) == "\r\n") && f.Count(rest) == 0
}

// KeepsUnclosed reports whether a quote that is never closed is text in the file that was opened last.
func (t *Table) KeepsUnclosed() bool { return t.form != nil && t.form.lines }

// Unclosed returns the warning about records that end within quotes or after an escape character. The result is a
// format string that takes the file's path. isKept is what KeepsUnclosed reported for that file.
func (t *Table) Unclosed(isKept bool) string {
	w := "records of %s end within quotes or after an escape character"
	if isKept {
		return "records of %s have an opening quote that is never closed, which is kept as text"
	}
	if t.Format.Name == "csv" && !property.Multiline.Get(t.spec.props) {
		w += ": 'multiline'='true' in the SerDe's properties keeps line breaks that are in quotes"
	}
	return w
}

// Lines reports whether records are lines.
func (t *Table) Lines() bool {
	switch t.Framing.(type) {
	case textfile.AnyLine, textfile.Newline, textfile.QuotedLines, csvform.Lines:
		return t.Format.unwrap == nil && !t.Envelope.Rewrites()
	}
	return false
}

// punctuation returns the bytes that separate and quote the table's fields; 0 if the format has no such byte.
func (r *reader) punctuation() (sep, quote byte) {
	switch r.Format.Name {
	case "csv":
		if c, err := newCSVChars(r.spec.props); err == nil {
			return c.sep, c.quote
		}
	case "delimited":
		return delimitedSeparator(r.spec.props), 0
	}
	return 0, 0
}

func delimitedSeparator(p props) byte {
	if text, ok := p.first(property.FieldDelimiter.Key, property.SerializationFormat.Key); ok {
		return delimiter(text)
	}
	return separatorBytes(p)[0]
}

// shown formats a separator as it would be written in an SQL statement.
func shown(sep byte) string {
	switch {
	case sep == '\t':
		return `\t`
	case sep < ' ':
		return fmt.Sprintf(`\%03o`, sep)
	}
	return string(rune(sep))
}

// headCheck compares the first lines of a file with the table's definition.
type headCheck struct {
	t          *Table
	csv        bool
	sep        byte
	columns    int
	lines      []firstLine // the first lines with text that are no comments
	skipped    []byte      // the last of the lines that the table skips as its header
	blanks     int         // number of lines without text
	blankLine  bool        // one of them has no separator either
	hashes     int         // number of the table's header lines that begin with #
	comments   int         // number of comment lines
	quoted     bool        // some fields begin and end with a quote
	separators int         // number of separators, without those before a quote
	spaced     int         // number of these separators that are followed by a space
}

func (t *Table) newHeadCheck() headCheck {
	return headCheck{t: t, csv: t.Format.Name == "csv", sep: t.sep, columns: t.spec.fields()}
}

// firstLine is one of the first lines of a file.
type firstLine struct {
	text   []byte
	number int // its number among the lines with text, from 1
	blanks int // number of blank lines before it
}

// sampled is the number of lines that headCheck examines.
const sampled = 12

// sample stores the first lines of head in l.lines and counts the blank lines and comments. It uses only complete lines.
func (l *headCheck) sample(head []byte) {
	skip := l.t.ignored()
	var comments [][]byte
	number, blanks := 0, 0
	l.lines = make([]firstLine, 0, sampled)
	for header := l.t.Header; len(head) > 0 && len(l.lines) < sampled; {
		n := bytes.IndexByte(head, '\n')
		if n < 0 && len(l.lines) > 0 {
			break // it may be cut
		}
		line := head
		if head = nil; n >= 0 {
			line, head = line[:n], line[n+1:]
		}
		line = bytes.TrimSuffix(line, []byte("\r"))
		switch {
		case skip.Has(line):
		case header > 0:
			header--
			l.skipped = line
			if len(line) > 0 && line[0] == '#' {
				l.hashes++
			} else {
				number++
			}
		case skip.IsBlank(line):
			blanks++
			l.blankLine = l.blankLine || l.t.IsBlankLine(line)
		case line[0] == '#':
			comments = append(comments, line)
		default:
			number++
			l.lines = append(l.lines, firstLine{text: line, number: number, blanks: blanks})
		}
	}
	l.blanks = blanks
	if l.columns < 2 || len(l.lines) == 0 {
		return
	}
	for _, c := range comments {
		if l.sep != 0 && bytes.Count(c, []byte{l.sep}) == bytes.Count(l.lines[0].text, []byte{l.sep}) {
			l.lines = append(l.lines, firstLine{text: c, number: number + 1, blanks: blanks}) // as many fields as a data line: it is data
		} else {
			l.comments++
		}
	}
}

// otherSeparator returns a separator that splits every line into as many fields as there are columns. ok is false if the table's separator
// does so, or if there is no such separator.
func (l *headCheck) otherSeparator(head []byte) (byte, bool) {
	if l.columns < 2 {
		return 0, false
	}
	others := "\t;|,\x01"
	if l.each(l.sep) {
		if l.sep != ',' || len(l.lines) < 2 {
			return 0, false
		}
		others = "\t;" // the commas may be decimal marks
	}
	for _, other := range []byte(others) {
		if other != l.sep && bytes.IndexByte(head, other) >= 0 && l.each(other) {
			return other, true
		}
	}
	return 0, false
}

// each reports whether sep splits every sampled line into as many fields as there are columns. Title lines above the data are allowed to contain no
// separator.
func (l *headCheck) each(sep byte) bool {
	some := false
	for _, line := range l.lines {
		switch countOutside(line.text, sep) {
		case l.columns - 1:
			some = true
		case 0:
			if some {
				return false
			}
		default:
			return false
		}
	}
	return some
}

// countOutside returns the number of separators outside of quotes.
func countOutside(line []byte, sep byte) int {
	if bytes.IndexByte(line, '"') < 0 {
		return bytes.Count(line, []byte{sep})
	}
	n, quoted := 0, false
	for _, c := range line {
		if c == '"' {
			quoted = !quoted
		} else if c == sep && !quoted {
			n++
		}
	}
	return n
}

// cutField returns the first field of line and the text after it. Quotes are removed if the format has them.
func (l *headCheck) cutField(line []byte) (field, rest []byte, more bool) {
	if l.csv && len(line) > 1 && line[0] == l.t.quote {
		if n := bytes.IndexByte(line[1:], l.t.quote) + 1; n > 0 && (n+1 == len(line) || line[n+1] == l.sep) {
			return line[1:n], line[min(n+2, len(line)):], n+1 < len(line)
		}
	}
	if n := bytes.IndexByte(line, l.sep); n >= 0 {
		return line[:n], line[n+1:], true
	}
	return line, nil, false
}

// readFields detects quotes and spaces around fields. It examines later lines only if they can still change the
// outcome, because this check runs for every file.
func (l *headCheck) readFields() {
	for _, line := range l.lines {
		if l.spaced != l.separators && (l.csv || bytes.IndexByte(line.text, '"') < 0) {
			continue
		}
		opened := false
		for rest, more := line.text, true; more; {
			var field []byte
			field, rest, more = l.cutField(rest)
			if len(rest) > 1 && rest[0] != '"' {
				l.separators++
				if rest[0] == ' ' {
					l.spaced++
				}
			}
			if len(field) > 1 {
				opened = opened || field[0] == '"'
				l.quoted = l.quoted || (opened && field[len(field)-1] == '"')
			}
		}
	}
}

// row returns the fields of line, which share its memory.
func (l *headCheck) row(line []byte) csvform.Row {
	r := csvform.Row{Fields: make([]string, 0, l.columns)}
	for more := true; more; {
		var field []byte
		field, line, more = l.cutField(line)
		r.Fields = append(r.Fields, colbuf.String(bytes.Trim(field, `"`)))
	}
	return r
}

// rows yields the sampled lines.
func (l *headCheck) rows(yield func(csvform.Row) bool) {
	for _, line := range l.lines {
		if !yield(l.row(line.text)) {
			return
		}
	}
}

// header returns the number of lines above the data, and whether the last of them has the names of the columns.
func (l *headCheck) header() (n int, names bool) {
	if l.columns < 2 { // a word is as likely a bad value
		return 0, false
	}
	n, last := l.t.Known().AboveData(l.rows)
	return n, last.Named == l.columns
}

// Known returns what the definition of t tells the header detector.
func (t *Table) Known() csvform.Known {
	if t.known.Columns == nil {
		t.known.Null = property.NullFormat.Get(t.spec.props)
		for _, c := range t.spec.Columns[:t.spec.fields()] {
			isTime := c.Type.ID() == arrow.DATE32 || datatype.IsTimestamp(c.Type)
			typed := isTime || datatype.IsNumeric(c.Type)
			t.known.Columns = append(t.known.Columns, csvform.Declared{Name: c.Name, Typed: typed})
		}
	}
	return t.known
}

// headerLines returns the value of 'skip.header.line.count' that skips the first n entries of l.lines. Blank lines are included in the count only if
// none occur below the header; otherwise 'skip.blank.lines' is the better advice.
func (l *headCheck) headerLines(n int) int {
	if n == 0 {
		return 0
	}
	lines := l.lines[n-1].number
	if above := l.blanksAbove(n); l.blanks == above {
		lines += above
	}
	if l.comments == 0 {
		lines += l.hashes
	}
	return lines
}

// blanksAbove returns the number of blank lines before line n. Lines are numbered from 1.
func (l *headCheck) blanksAbove(n int) int {
	if n == 0 {
		return 0
	}
	return l.lines[n-1].blanks
}

// Misplaced looks for a column whose position in the header line differs from its position in the table. It returns a message fragment that names the
// column and both positions, or "" if there is no such column.
func (t *Table) Misplaced(header []byte) string {
	l := t.newHeadCheck()
	if l.sep == 0 || len(header) == 0 || t.detector != nil && t.detector.Header {
		return ""
	}
	fields := l.row(bytes.TrimRight(header, "\r\n")).Fields
	inPlace := func(i int) bool {
		return i < min(len(fields), l.columns) && csvform.SameName(fields[i], t.spec.Columns[i].Name)
	}
	for at, field := range fields {
		if inPlace(at) {
			continue
		}
		for i, c := range t.spec.Columns[:l.columns] {
			if csvform.SameName(field, c.Name) && !inPlace(i) {
				return fmt.Sprintf("%s at position %d, the table at position %d", c.Name, at+1, i+1)
			}
		}
	}
	return ""
}
