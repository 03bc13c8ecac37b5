package textfile

import (
	"bytes"
	"io"

	"github.com/winnowdb/winnow/proto/diag"
)

// maxElement is the largest XML element that can be a record, in bytes.
const maxElement = 16 << 20

// ElementLines extracts XML elements from src and returns them one per line. The parameters start and end are the tags that delimit an element, such as
// <page and </page>. Line breaks inside an element become spaces, and text outside the elements is dropped. path is used in errors.
func ElementLines(path, start, end string, src io.Reader) io.Reader {
	return &elementLines{path: path, start: []byte(start), end: []byte(end), src: src, buf: make([]byte, 64<<10)}
}

type elementLines struct {
	path       string
	start, end []byte
	src        io.Reader
	buf        []byte
	in         []byte // read, not yet processed
	out        []byte // processed, not yet returned by Read
	err        error  // of src
}

// Read implements io.Reader.
func (e *elementLines) Read(b []byte) (int, error) {
	for len(e.out) == 0 {
		if e.next() {
			break
		}
		if e.err != nil {
			if len(e.in) > 0 && e.err == io.EOF { // an element without end is a malformed record
				e.emit(e.in)
				e.in = nil
				break
			}
			return 0, e.err
		}
		if len(e.in) > maxElement {
			return 0, diag.Errorf(diag.Limit, "%s: an element %s exceeds the limit of %d MiB", e.path, e.start, maxElement>>20)
		}
		var n int
		n, e.err = e.src.Read(e.buf)
		e.in = append(e.in, e.buf[:n]...)
	}
	n := copy(b, e.out)
	e.out = e.out[n:]
	return n, nil
}

// next moves the first complete element from e.in to e.out and drops the text before it. It returns false if there is no complete element.
func (e *elementLines) next() bool {
	from := e.begin()
	if from < 0 { // the end of in may be the begin of a tag
		e.in = e.in[max(0, len(e.in)-len(e.start)):]
		if e.err != nil {
			e.in = nil
		}
		return false
	}
	e.in = e.in[from:]
	to := bytes.Index(e.in, e.end)
	if tag := bytes.IndexByte(e.in, '>'); tag > 0 && e.in[tag-1] == '/' && (to < 0 || tag < to) {
		to = tag + 1 // <page/>
	} else if to >= 0 {
		to += len(e.end)
	}
	if to < 0 {
		return false
	}
	e.emit(e.in[:to])
	e.in = e.in[to:]
	return true
}

// begin returns the position of the next start tag in e.in, or -1. For example, <page matches <page> and <page id="1">, but not <pages>.
func (e *elementLines) begin() int {
	for at := 0; ; at++ {
		i := bytes.Index(e.in[at:], e.start)
		if i < 0 || at+i+len(e.start) >= len(e.in) {
			return -1
		}
		at += i
		if c := e.in[at+len(e.start)]; c <= ' ' || c == '>' || c == '/' {
			return at
		}
	}
}

// emit writes an element as one line.
func (e *elementLines) emit(element []byte) {
	e.out = append(e.out[:0], element...)
	for i, c := range e.out {
		if c == '\n' || c == '\r' {
			e.out[i] = ' '
		}
	}
	e.out = append(e.out, '\n')
}
