package logfields

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Directive returns the field names in a line such as "#Fields: date time c-ip", as found in the W3C extended log format and in Zeek logs. It returns
// nil for any other line.
func Directive(line string) []string {
	const word = "#fields"
	if len(line) <= len(word) || !strings.EqualFold(line[:len(word)], word) || line[len(word)] != ':' && line[len(word)] != '\t' {
		return nil
	}
	var names []string
	for name := range strings.FieldsFuncSeq(line[len(word)+1:], func(r rune) bool { return r <= ' ' || r == ',' }) {
		names = append(names, name)
	}
	return names
}

// LastDirective returns the last #Fields line in lines, including its line break, or nil if there is none. lines must consist of whole lines.
func LastDirective(lines []byte) []byte {
	for end := len(lines); ; {
		if end = bytes.LastIndexByte(lines[:end], '#'); end < 0 {
			return nil
		}
		if end > 0 && lines[end-1] != '\n' {
			continue
		}
		if n := bytes.IndexByte(lines[end:], '\n'); n > 0 && Directive(string(lines[end:end+n])) != nil {
			return lines[end : end+n+1]
		}
	}
}

// Places looks up names in a list of known names, ignoring case and punctuation. Names that are not found are appended to the list. It returns the index
// of each name in the extended list, and the extended list itself.
func Places(known, names []string) (places []int, all []string) {
	all = slices.Clip(known)
	plain := make([]string, len(known))
	for i, name := range known {
		plain[i] = nameOf(name)
	}
	for _, name := range names {
		i := slices.Index(plain, nameOf(name))
		if i < 0 {
			i, all = len(all), append(all, name)
		} else {
			plain[i] = "-" // a repeated name gets the next place
		}
		places = append(places, i)
	}
	return places, all
}

// Order is the order in which a table expects the fields of its records.
type Order struct {
	Fields    []string
	Separator byte
	Null      string // placeholder for a field that a record does not have
	MaxLine   int
}

// Reorderer rewrites log files so that their fields are in the order that a table expects. It reads the files one after the other and reuses its
// buffers.
type Reorderer struct{ r reordered }

// NewReorderer returns a Reorderer that puts fields into the order o.
func NewReorderer(o Order) *Reorderer {
	return &Reorderer{reordered{Order: o, in: bufio.NewReaderSize(nil, 64<<10)}}
}

// Reader returns a reader that yields text with the fields of each record rearranged into the table's order. The original order of a record is given by
// the last #Fields line above it. Fields for which the table has no column are moved to the end and reported through warn. The reader is valid until the
// next call.
func (o *Reorderer) Reader(path string, text io.Reader, warn warning.Func) io.Reader {
	r := &o.r
	r.source.reset(text)
	r.in.Reset(&r.source)
	r.out.Reset()
	r.path, r.warn, r.err, r.places = path, warn, nil, nil
	return r
}

type reordered struct {
	Order
	path   string
	warn   warning.Func
	source pushbackReader
	in     *bufio.Reader // reads source
	out    bytes.Buffer
	err    error
	places []int    // of the fields of a record; nil while they are in order
	fields [][]byte // by place
	usual  string   // a directive that has the order of the table
	long   []byte   // buffer for a line that is longer than that of in
}

// Read implements io.Reader.
func (r *reordered) Read(p []byte) (int, error) {
	if n := r.readDirectly(p[:min(len(p), r.MaxLine)]); n > 0 {
		return n, nil
	}
	for r.err == nil && r.out.Len() < min(len(p), r.in.Size()) {
		if lines := r.inOrder(len(p)); len(lines) > 0 {
			if r.out.Len() > 0 {
				break
			}
			return r.in.Read(p[:len(lines)])
		}
		var line []byte
		if line, r.err = r.line(); len(line) > 0 {
			r.add(line)
		}
	}
	if r.out.Len() == 0 {
		return 0, r.err
	}
	return r.out.Read(p)
}

// inOrder returns the buffered whole lines before the next comment, which can be passed through unchanged. The parameter most limits their total size in
// bytes. It returns nil if the fields currently need reordering.
func (r *reordered) inOrder(most int) []byte {
	if r.places != nil {
		return nil
	}
	b, _ := r.in.Peek(min(most, r.in.Buffered())) // it has these bytes
	return linesBeforeComment(b)
}

// readDirectly fills p with lines that need no change, without copying them through r.in. It returns their size, which
// is 0 if the next line must take that way.
func (r *reordered) readDirectly(p []byte) int {
	if r.places != nil || r.err != nil || r.out.Len() > 0 || len(p) <= r.in.Size() {
		return 0
	}
	buffered, _ := r.in.Peek(r.in.Buffered()) // it has these bytes
	pending := r.source.pending.Bytes()
	hasLine := bytes.IndexByte(buffered, '\n') >= 0 || bytes.IndexByte(pending, '\n') >= 0
	if hasLine || len(buffered)+len(pending) >= len(p) {
		return 0
	}
	n := copy(p, buffered)
	r.in.Reset(&r.source)
	n += copy(p[n:], pending)
	r.source.pending.Reset()
	more, _ := r.source.Read(p[n:]) // it returns an error again
	size := len(linesBeforeComment(p[:n+more]))
	r.source.pending.Write(p[size : n+more])
	return size
}

// linesBeforeComment returns the whole lines at the start of b that are not comments.
func linesBeforeComment(b []byte) []byte {
	for at := 0; at < len(b); at++ {
		n := bytes.IndexByte(b[at:], '#')
		if n < 0 {
			break
		}
		at += n
		if at == 0 || b[at-1] == '\n' {
			return b[:at]
		}
	}
	return b[:bytes.LastIndexByte(b, '\n')+1]
}

// line returns the next line including its line break.
func (r *reordered) line() ([]byte, error) {
	line, err := r.in.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		return line, err
	}
	for r.long = append(r.long[:0], line...); errors.Is(err, bufio.ErrBufferFull); r.long = append(r.long, line...) {
		if len(r.long) > r.MaxLine {
			return nil, diag.Errorf(diag.BadFile, "%s has a line of more than %d bytes", r.path, r.MaxLine).WithHint("'max_line_bytes' raises the limit")
		}
		line, err = r.in.ReadSlice('\n')
	}
	return r.long, err
}

func (r *reordered) add(line []byte) {
	if line[0] == '#' {
		r.directive(string(line))
	}
	rest := bytes.TrimRight(line, "\r\n")
	if r.places == nil || line[0] == '#' || len(rest) == 0 {
		r.out.Write(line)
		return
	}
	end, more := line[len(rest):], true
	clear(r.fields)
	for i := 0; i < len(r.places) && more; i++ {
		r.fields[r.places[i]], rest, more = bytes.Cut(rest, []byte{r.Separator})
	}
	for i, f := range r.fields {
		if i > 0 {
			r.out.WriteByte(r.Separator)
		}
		if f == nil {
			r.out.WriteString(r.Null)
		}
		r.out.Write(f)
	}
	if more {
		r.out.WriteByte(r.Separator)
		r.out.Write(rest)
	}
	r.out.Write(end)
}

// directive updates the current field order if the comment line is a #Fields line.
func (r *reordered) directive(line string) {
	if line == r.usual { // as in most files
		r.places = nil
		return
	}
	names := Directive(line)
	if names == nil {
		return
	}
	places, all := Places(r.Fields, names)
	if len(all) > len(r.Fields) {
		r.warn(warning.UnknownColumns.Newf("%s has fields for which the table has no column: %s",
			r.path, strings.Join(all[len(r.Fields):], ", ")))
	}
	r.places, r.fields = places, make([][]byte, len(all))
	if len(places) == len(all) && slices.IsSorted(places) {
		r.places = nil
		if len(all) == len(r.Fields) {
			r.usual = line
		}
	}
}
