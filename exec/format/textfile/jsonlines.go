package textfile

import (
	"bytes"
	"io"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/proto/diag"
)

// ArrayLines returns the items of a JSON array as JSON lines. src must contain a single object, and key names the member that holds the array. path is
// used in errors.
func ArrayLines(path, key string, src io.Reader) io.Reader {
	return &jsonLines{path: path, src: src, key: key}
}

// ObjectLines returns the objects of a JSON text as JSON lines. In src an object may take several lines, a line may have several
// objects, and objects may be the items of an array.
func ObjectLines(src io.Reader) io.Reader {
	return &jsonLines{src: src}
}

// ValueLines is like ObjectLines, but drops nothing. Every item of a top-level array is a record, regardless of its type, and so is every line of text
// between the values.
func ValueLines(src io.Reader) io.Reader {
	return &jsonLines{src: src, all: true}
}

// jsonLines is a reader that rewrites JSON text to one record per line. It tracks only strings and brackets, because the decoder that reads the lines
// detects malformed records.
type jsonLines struct {
	path string
	src  io.Reader
	out  []byte // processed, not yet returned by Read
	err  error  // of src
	key  string // of the array of records; "": the records are the outermost objects, or the items of outermost arrays
	all  bool   // values that are neither objects nor arrays are records too

	depth    int    // number of open brackets
	outside  int    // number of brackets around a record
	inString bool   // within a string
	escaped  bool   // after a backslash in a string
	last     []byte // the last string directly in the file's object
	found    bool   // the array of records has begun
	before   byte   // the last non-whitespace byte
	fresh    bool   // only whitespace since the last line break
	open     bool   // the last record's line is not terminated yet: text after the record belongs to it
	inText   bool   // within a line of other text, which is copied
}

// linesStep is how many bytes jsonLines rewrites at a time. They stay in the processor's cache.
const linesStep = 160 << 10

// Read implements io.Reader. It reads into the end of b and writes to its beginning, so that only an output that is
// an eighth longer than the input needs other memory.
func (e *jsonLines) Read(b []byte) (int, error) {
	for len(e.out) == 0 && len(b) > 0 {
		if e.err != nil {
			return 0, e.err
		}
		room := max(len(b)*17/32, len(b)-linesStep)
		var n int
		n, e.err = e.src.Read(b[room:])
		e.out = b[:0:room]
		if err := e.cut(b[room : room+n]); err != nil {
			e.err = err
		}
	}
	n := copy(b, e.out)
	e.out = e.out[n:]
	return n, nil
}

// cut copies the bytes of in that belong to records to e.out.
func (e *jsonLines) cut(in []byte) error {
	refused := 0 // the end of the block at which copyRecords stopped
	for i := 0; i < len(in); i++ {
		switch {
		case e.depth <= e.outside:
			refused = 0
		case i >= refused && !e.fresh && (e.key == "" || len(e.last) == 0):
			i += e.copyRecords(in[i : len(in)-1])
			refused = i + textscan.BlockSize
		}
		if err := e.step(in[i]); err != nil {
			return err
		}
	}
	return nil
}

// copyRecords does what step does for many bytes within a record and the items after it, and returns their number.
func (e *jsonLines) copyRecords(in []byte) (n int) {
	at := textscan.Nesting{Depth: e.depth - e.outside, InString: e.inString, Escaped: e.escaped}
	out, inArray := slices.Grow(e.out, len(in)), e.outside > 0
	for {
		copied := at.Copy(out[len(out):cap(out)], in[n:])
		out, n = out[:len(out)+copied], n+copied
		if !inArray || at != (textscan.Nesting{Depth: 1}) {
			break
		}
		gap := itemGap(in[n:])
		if gap == 0 {
			break
		}
		out, n = append(out, "}\n{"...), n+gap
	}
	e.out = out
	e.depth, e.inString, e.escaped = e.outside+at.Depth, at.InString, at.Escaped
	e.fresh = n > 0 && (in[n-1] == '\n' || in[n-1] == '\r')
	for _, c := range slices.Backward(in[:n]) {
		if c != ' ' && c != '\t' && c != '\r' && c != '\n' {
			e.before = c
			break
		}
	}
	return n
}

// itemGap returns the length of "}, {" at the start of b, with any whitespace after the comma. It is 0 for other text.
func itemGap(b []byte) int {
	if len(b) < 2 || string(b[:2]) != "}," {
		return 0
	}
	for i := 2; i < len(b); i++ {
		switch b[i] {
		case ' ', '\t', '\r', '\n':
		case '{':
			return i + 1
		default:
			return 0
		}
	}
	return 0
}

// step processes one byte.
func (e *jsonLines) step(c byte) error {
	if e.all && (e.depth <= e.outside || e.fresh) && e.between(c) {
		return nil
	}
	if e.inString {
		e.inside(c)
		return nil
	}
	fresh := e.fresh
	e.fresh = false
	switch c {
	case '"':
		e.inString, e.last = true, e.last[:0]
	case '{', '[':
		if c == '{' && fresh {
			e.resume()
		}
		e.depth++
		e.enter(c)
	case '}', ']':
		e.depth = max(0, e.depth-1)
		switch {
		case e.depth == e.outside:
			e.out, e.open, e.before = append(e.out, c), true, c
			if e.key != "" {
				e.endLine()
			}
			return nil
		case e.depth == 0 && e.key != "" && !e.found:
			return diag.Errorf(diag.BadFile, "%s: the object has no array %q, which the format requires", e.path, e.key).
				WithHint("set the table property 'on_bad_file'='skip' to skip such files")
		}
	case '\n', '\r':
		c, e.fresh = ' ', true
	}
	e.give(c)
	if c != ' ' && c != '\t' {
		e.before = c
	}
	return nil
}

// between handles the byte c for ValueLines if c is not inside an object or array that forms a record. It reports whether it consumed c.
func (e *jsonLines) between(c byte) bool {
	lineEnd := c == '\n' || c == '\r'
	switch {
	case e.inString && e.fresh && c == '{': // the record on the line before was cut within a string
		e.inString, e.escaped, e.open, e.depth = false, false, true, min(e.depth, e.outside)
		return false
	case e.inString || e.depth > e.outside:
		return false
	case e.inText && !lineEnd:
	case c == '{' || c == '[' || c == '"' && e.depth > 0:
		return false
	case c == ']' && e.depth > 0:
		e.depth, e.outside = 0, 0
		fallthrough
	case lineEnd, c == ',', c == RecordSeparator:
		e.inText = false
		e.endLine()
		return true
	case c == ' ' || c == '\t' || strings.IndexByte(byteOrderMark, c) >= 0:
		if !e.open {
			return true
		}
	default:
		e.inText = e.depth == 0 || c == '#' || c == '/'
	}
	e.out, e.open = append(e.out, c), true
	return true
}

// enter updates e.outside, the nesting depth around the records, for the opening bracket c. e.depth must already include c.
func (e *jsonLines) enter(c byte) {
	switch {
	case e.key == "" && e.depth == 1:
		if e.outside = 0; c == '[' {
			e.outside = 1
		}
	case e.key != "" && e.depth <= 2:
		e.outside = 1 << 30 // none yet
		if e.depth == 2 && c == '[' && string(e.last) == e.key {
			e.outside, e.found = 2, true
		}
	}
	if e.depth == e.outside+1 {
		e.endLine()
	}
}

// resume recovers from a truncated record. If an object starts a line at a point where JSON does not allow one, resume ends the current record so that
// the object becomes the next record.
func (e *jsonLines) resume() {
	if e.key != "" || e.depth <= e.outside || e.before == ',' || e.before == '[' || e.before == ':' {
		return
	}
	e.out = append(e.out, '\n')
	e.depth = e.outside
}

// inside processes a byte of a string.
func (e *jsonLines) inside(c byte) {
	switch {
	case e.escaped:
		e.escaped = false
	case c == '\\':
		e.escaped = true
	case c == '"':
		e.inString, e.before = false, c
	}
	if e.inString && e.depth == 1 && len(e.last) <= len(e.key) {
		e.last = append(e.last, c)
	}
	e.fresh = e.all && c == '\n'
	if c == '\n' { // malformed JSON; the record stays one line
		c = ' '
	}
	e.give(c)
}

// give appends c to the output if c belongs to a record. It also passes through text outside of records, except whitespace, commas and brackets.
func (e *jsonLines) give(c byte) {
	switch {
	case e.depth > e.outside && (e.key == "" || e.found):
		e.out = append(e.out, c)
	case e.all && (e.inString || c == '"'): // a string that is an item
		e.out, e.open = append(e.out, c), true
	case e.key != "" || e.depth > 0:
	case e.fresh:
		e.endLine()
	case c != ' ' && c != '\t' && c != ',' && c != ']' && (e.open || strings.IndexByte(byteOrderMark, c) < 0):
		e.out, e.open = append(e.out, c), true
	}
}

// endLine ends the line that is being written, if any.
func (e *jsonLines) endLine() {
	if e.open {
		e.out, e.open = append(e.out, '\n'), false
	}
}

// RecordSeparator precedes each value of a JSON text sequence (RFC 7464).
const RecordSeparator = 0x1e

// blanks are the whitespace characters allowed between the tokens of JSON.
const blanks = " \t\r\n"

// NeedsObjectLines reports whether a text that begins with head needs ObjectLines, because its objects are not one per line. It is false for
// malformed lines.
func NeedsObjectLines(head []byte) bool {
	head = bytes.TrimLeft(head, blanks)
	if len(head) == 0 || head[0] != '{' && head[0] != '[' || oneALine(head) {
		return false
	}
	if head[0] == '[' {
		rest := bytes.TrimLeft(head[1:], blanks)
		return len(rest) > 0 && rest[0] == '{' // other items are the values of columns
	}
	var objects uint64 // bit set: the bracket open at this depth is an object's
	depth, before, lines := 0, byte(0), false
	for i := 0; i < len(head); i++ {
		c := head[i]
		switch c {
		case ' ', '\t', '\r':
			continue
		case '\n':
			lines = true
			continue
		case '"':
			n := stringEnd(head[i:])
			if n < 0 {
				return false
			}
			i += n - 1
		}
		if depth == 0 && i > 0 {
			return c == '{' && !lines
		}
		if lines && depth > 0 {
			return continues(before, c, objects>>(depth&63)&1 == 1)
		}
		switch c {
		case '{', '[':
			depth++
			objects &^= 1 << (depth & 63)
			if c == '{' {
				objects |= 1 << (depth & 63)
			}
		case '}', ']':
			depth--
		}
		before = c
	}
	return false
}

// NeedsValueLines is like NeedsObjectLines, but reports whether the text needs ValueLines, which splits every array into its items.
func NeedsValueLines(head []byte) bool {
	text := bytes.TrimLeft(head, blanks)
	return len(text) > 0 && (text[0] == '[' || text[0] == RecordSeparator) || NeedsObjectLines(head)
}

// continues reports whether JSON syntax allows the byte c to follow the byte given as the first argument. object is true inside an object and false
// inside an array.
func continues(before, c byte, object bool) bool {
	switch before {
	case ',':
		return !object && c != ']' || object && c == '"'
	case '{':
		return c == '"' || c == '}'
	case '[', ':':
		return c != ',' && c != '}'
	}
	return c == ',' || c == '}' || c == ']' || c == ':'
}

// stringEnd returns the length of the string that b begins with, quotes included; -1 if it does not end on its line.
func stringEnd(b []byte) int {
	for i := 1; i < len(b); i++ {
		switch b[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		case '\n':
			return -1
		}
	}
	return -1
}

// oneALine reports whether each line of head but the last is one object. Nearly all files are like that, so it is checked first.
func oneALine(head []byte) bool {
	for len(head) > 0 {
		n := bytes.IndexByte(head, '\n')
		if n < 0 {
			n = len(head)
		}
		line := bytes.Trim(head[:n], blanks)
		if len(line) > 0 && (line[0] != '{' || n < len(head) && line[len(line)-1] != '}') || joined(line) {
			return false
		}
		head = head[min(n+1, len(head)):]
	}
	return true
}

// joined reports whether line may contain the start of a second object, that is, a } followed by a {.
func joined(line []byte) bool {
	for {
		n := bytes.IndexByte(line, '}')
		if n < 0 {
			return false
		}
		if line = bytes.TrimLeft(line[n+1:], blanks); len(line) > 0 && line[0] == '{' {
			return true
		}
	}
}
