package envelope

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
)

// part describes a line of a container's log. Runtimes cut the program's lines into parts of 8 or 16 KB, and the parts
// of stdout and stderr can alternate.
type part struct {
	stream   int // 0: stdout; 1: stderr
	from, to int // of the program's text in the line
	tag      int // the position of CRI's tag; 0: there is none
	last     bool
}

func streamOf(name []byte) (stream int, ok bool) {
	if string(name) == "stderr" {
		return 1, true
	}
	return 0, string(name) == "stdout"
}

// criPart parses a line of the form: time, stream, P or F, text.
func criPart(line []byte) (p part, ok bool) {
	line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
	stream := bytes.IndexByte(line, ' ') + 1
	p.tag = stream + len("stdout ")
	if p.tag >= len(line) || line[p.tag-1] != ' ' {
		return p, false
	}
	p.stream, ok = streamOf(line[stream : p.tag-1])
	p.from, p.to, p.last = len(line), len(line), line[p.tag] == 'F'
	if p.tag+1 < len(line) && line[p.tag+1] == ' ' {
		p.from = p.tag + 2
	} else if n := bytes.IndexByte(line[p.tag:], ' '); n >= 0 {
		p.from = p.tag + n + 1
	}
	return p, ok && (p.last || line[p.tag] == 'P')
}

// CRIGroups holds the start and the end of a line and of each group of CRI's pattern.
type CRIGroups [10]int

// Find sets g for a line without its line break. It returns false unless the line has the usual form.
func (g *CRIGroups) Find(line []byte) bool {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	end := 0 // of the time: the first space or control character
	for ; end+8 <= len(line); end += 8 {
		x := binary.LittleEndian.Uint64(line[end:])
		if blank := (x - ones*'!') &^ x & highs; blank != 0 {
			end += bits.TrailingZeros64(blank) / 8
			break
		}
	}
	tag, text := end+len(" stdout "), end+len(" stdout F ")
	if end == 0 || text > len(line) {
		return false
	}
	*g = CRIGroups{0, len(line), 0, end, end + 1, tag - 1, tag, tag + 1, text, len(line)}
	return string(line[end:text]) == " stdout F " || string(line[end:text]) == " stderr F "
}

const dockerMiddle = `","stream":"`

var findDockerMiddle = textscan.NewLiteral([]byte(dockerMiddle))

// dockerMiddleIn returns the position of dockerMiddle in a line, or -1. Most lines end with a time of the same length.
func dockerMiddleIn(line []byte) int {
	at := len(line) - len(dockerMiddle+`stdout","time":"2006-01-02T15:04:05.999999999Z"}`+"\n")
	if at >= 0 && string(line[at:][:len(dockerMiddle)]) == dockerMiddle && string(line[len(line)-4:]) == "Z\"}\n" {
		return at
	}
	return findDockerMiddle.Index(line, 0)
}

// dockerPart parses a line of Docker's json-file driver. Only the text of a last part ends with a newline.
func dockerPart(line []byte) (p part, ok bool) {
	const start = `{"log":"`
	var stream []byte
	if at := dockerMiddleIn(line); at >= len(start) && bytes.HasPrefix(line, []byte(start)) {
		p.from, p.to = len(start), at
		stream = line[at+len(dockerMiddle):]
		if n := len("stdout"); len(stream) > n && stream[n] == '"' {
			stream = stream[:n]
		}
	}
	if p.last = endsLine(line[p.from:p.to]); !p.last { // the shortcut is trusted only for the usual line
		text := member(line, "log")
		if !isString(text) {
			return p, false
		}
		p.from = cap(line) - cap(text) + 1
		p.to = p.from + len(text) - 2
		stream = unquoted(member(line, "stream"))
		p.last = endsLine(line[p.from:p.to])
	}
	p.stream, ok = streamOf(stream)
	return p, ok
}

// endsLine reports whether the content of a JSON string ends with a newline.
func endsLine(text []byte) bool {
	return bytes.HasSuffix(text, []byte("n")) && isEscaped(text, len(text)-1)
}

// joiner joins the parts of lines. An event has the time of its first part, and is placed where its last part is.
type joiner struct {
	part    func(line []byte) (part, bool)
	maxLine int
	open    [2]openLine // by stream

	unfinished, tooLong bool // why an event was ended before its last part
}

// openLine is an event whose last part has not been read.
type openLine struct {
	text []byte // the first line up to the end of the program's text, and the text of further parts
	end  []byte // the rest of the first line
	tag  int
}

// close appends the event, if there is one, to dst.
func (o *openLine) close(dst []byte) []byte {
	dst = append(append(dst, o.text...), o.end...)
	o.clear()
	return dst
}

func (o *openLine) clear() { o.text, o.end = o.text[:0], o.end[:0] }

func (j *joiner) reset() {
	j.open[0].clear()
	j.open[1].clear()
	j.unfinished, j.tooLong = false, false
}

// unchanged returns the length of the lines at the start of text that add would only copy.
func (j *joiner) unchanged(text []byte) (n int) {
	for line := range bytes.Lines(text) {
		if p, ok := j.part(line); ok && (!p.last || len(j.open[p.stream].text) > 0) {
			break
		}
		n += len(line)
	}
	return n
}

// add appends to dst the event that line completes, if any. line includes its line break.
func (j *joiner) add(dst, line []byte) []byte {
	p, ok := j.part(line)
	if !ok {
		return append(dst, line...)
	}
	o := &j.open[p.stream]
	if len(o.text) > 0 && len(o.text)+len(line) > j.maxLine {
		dst, j.tooLong = o.close(dst), true
	}
	switch {
	case len(o.text) > 0:
		o.text = append(o.text, line[p.from:p.to]...)
	case p.last:
		return append(dst, line...)
	case p.from < p.to:
		o.text, o.end, o.tag = append(o.text, line[:p.to]...), append(o.end, line[p.to:]...), p.tag
	}
	if !p.last {
		return dst
	}
	if o.tag > 0 {
		o.text[o.tag] = 'F'
	}
	return o.close(dst)
}

// flush appends the events that lack their last part.
func (j *joiner) flush(dst []byte) []byte {
	n := len(dst)
	dst = j.open[1].close(j.open[0].close(dst))
	j.unfinished = len(dst) > n
	return dst
}

// NextEvent is textfile.Framing.Next for the stored lines of one event, if no other stream comes between its parts. The
// format must have parts.
func (f *Format) NextEvent(b []byte, final bool) (lines []byte, advance int) {
	for {
		_, size := textfile.Newline{}.Next(b[advance:], final)
		if size == 0 && !final {
			return nil, 0
		}
		p, ok := f.part(b[advance : advance+size])
		if advance += size; !ok || p.last {
			return b[:advance], advance
		}
	}
}

// Unfinished separates the lines of events that lack their last part from the other lines of text. first is the
// position of the first such line, or len(text). The format must have parts.
func (f *Format) Unfinished(text []byte) (whole, unfinished []byte, first int) {
	open, at := [2]int{len(text), len(text)}, 0
	for line := range bytes.Lines(text) {
		if p, ok := f.part(line); ok && p.last {
			open[p.stream] = len(text)
		} else if ok {
			open[p.stream] = min(open[p.stream], at)
		}
		at += len(line)
	}
	first = min(open[0], open[1])
	whole, at = slices.Clip(text[:first]), first
	for line := range bytes.Lines(text[first:]) {
		if p, ok := f.part(line); ok && at >= open[p.stream] {
			unfinished = append(unfinished, line...)
		} else {
			whole = append(whole, line...)
		}
		at += len(line)
	}
	return whole, unfinished, first
}
