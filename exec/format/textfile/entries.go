package textfile

import (
	"bytes"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/text/linestart"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textscan"
)

// startBytes is the number of leading bytes of a line that are examined to decide whether the line starts a record.
const startBytes = 512

// Entries is the framing of logs whose entries may have several lines, such as a message with a stack trace. A record begins at
// each line that a pattern matches, and ends before the next such line.
type Entries struct {
	// If Events is set, a record also begins at any line with a time of its own, and a CR alone ends a line.
	Events  bool
	start   *linestart.Pattern
	buffers *sync.Pool // of *[]uint32, for Count
	// stripped holds the buffers (*[]byte) for lines without their colour codes. It is nil if the codes count.
	stripped *sync.Pool
	heading  string // no record begins directly after a line that begins with it
}

// NewEntries returns the framing of records whose first line begins with a match of pattern. If pattern begins with
// (?P<heading>TEXT), a line that begins with TEXT and the next line belong to one record.
func NewEntries(pattern string) (Entries, error) {
	start, err := linestart.Compile(pattern)
	f := Entries{start: start, buffers: &sync.Pool{New: func() any { return new([]uint32) }}}
	if rest, ok := strings.CutPrefix(pattern, "(?P<heading>"); ok {
		f.heading, _, _ = strings.Cut(rest, ")")
	}
	return f, err
}

// IgnoreColours makes f judge each line without its colour codes. It must precede the first use of f.
func (f *Entries) IgnoreColours() {
	f.start.SkipsColours = true
	f.stripped = &sync.Pool{New: func() any { return new([]byte) }}
}

// Err returns an error if the pattern could not decide a line, so that records may have been cut wrongly.
func (f Entries) Err() error { return f.start.Err() }

// lineEnd returns the index of the last byte of the first line ending in b, or -1.
func (f Entries) lineEnd(b []byte) int {
	if !f.Events {
		return bytes.IndexByte(b, '\n')
	}
	// In pieces, since a file with CR has no newline at which a search would stop.
	for at := 0; at < len(b); at += startBytes {
		if _, n := (AnyLine{}).Next(b[at:min(len(b), at+startBytes+1)], false); n > 0 {
			return at + n - 1
		}
	}
	return -1
}

// lineStart returns the start of the line of b that contains the position at.
func (f Entries) lineStart(b []byte, at int) int {
	for ; at > 0 && b[at-1] != '\n'; at-- {
		if f.Events && b[at-1] == '\r' && at < len(b) && b[at] != '\n' {
			break
		}
	}
	return at
}

// begins reports whether a record begins with the line at b[at]. known is false if b does not have enough of the line
// to decide.
func (f Entries) begins(b []byte, at int, final bool) (yes, known bool) {
	line := b[at:min(len(b), at+startBytes)]
	if len(line) < startBytes && !final && f.lineEnd(line) < 0 {
		return false, false
	}
	if f.heading == "" && f.start.Resembles(line) {
		return true, true
	}
	if indented := len(line) > 0 && (line[0] == '\t' || line[0] == ' '); indented && f.start.Excludes(line[0]) {
		return false, true
	}
	if nl := f.lineEnd(line); nl >= 0 {
		line = line[:nl]
	} else if f.Events {
		line = bytes.TrimSuffix(line, []byte{'\r'})
	}
	if f.heading != "" {
		return f.start.Match(line) && (at == 0 || !bytes.HasPrefix(b[f.lineStart(b, at-1):], []byte(f.heading))), true
	}
	return f.matches(line) || f.matchesWithoutColours(line), true
}

func (f Entries) matches(line []byte) bool {
	return f.start.Match(line) || (f.Events && logtime.BeginsEvent(line))
}

func (f Entries) matchesWithoutColours(line []byte) bool {
	if f.stripped == nil || !ansi.Has(line) {
		return false
	}
	text := f.stripped.Get().(*[]byte)
	defer f.stripped.Put(text)
	*text = ansi.AppendStripped((*text)[:0], line)
	return f.matches(*text)
}

// Begins reports whether the pattern matches the first line of rec. It can be false only for the first record of a file.
func (f Entries) Begins(rec []byte) bool {
	yes, _ := f.begins(rec, 0, true)
	return yes
}

// Next implements Framing.
func (f Entries) Next(b []byte, final bool) ([]byte, int) {
	for at := 0; ; {
		nl := f.lineEnd(b[at:])
		if nl < 0 && final && f.Events && bytes.HasSuffix(b, []byte{'\r'}) {
			return withoutEnd(b), len(b)
		}
		if nl < 0 {
			return unended(b, final)
		}
		if at += nl + 1; at == len(b) {
			if !final {
				return nil, 0
			}
			return withoutEnd(b), at
		}
		switch yes, known := f.begins(b, at, final); {
		case !known:
			return nil, 0
		case yes:
			return withoutEnd(b[:at]), at
		}
	}
}

// withoutEnd returns b without the line ending that it must have.
func withoutEnd(b []byte) []byte {
	return bytes.TrimSuffix(b[:len(b)-1], []byte{'\r'})
}

// Last implements Framing.
func (f Entries) Last(b []byte) int {
	for end := len(b); ; {
		at := f.lineStart(b, end)
		if at == 0 {
			return 0
		}
		if yes, known := f.begins(b, at, false); yes && known {
			return at
		}
		end = at - 1
	}
}

// Ends returns the offset after each record of b, which holds whole records only. It overwrites buffer.
func (f Entries) Ends(buffer []uint32, b []byte) []uint32 {
	if len(b) == 0 {
		return buffer[:0]
	}
	breaks, loneCR := textscan.Newlines(buffer, b)
	if loneCR && f.Events {
		breaks, _ = textscan.Fields(breaks[:0], b, '\r', '\n', '\n')
	}
	ends := breaks[:0]
	for ; len(breaks) > 0; breaks = breaks[1:] {
		if f.heading == "" {
			ends, breaks = f.start.AppendObvious(ends, b, breaks)
		}
		if len(breaks) == 0 {
			break
		}
		at := int(breaks[0]) + 1
		if at == len(b) || string(b[at-1:at+1]) == "\r\n" {
			continue
		}
		if yes, _ := f.begins(b, at, true); yes {
			ends = append(ends, uint32(at))
		}
	}
	return append(ends, uint32(len(b)))
}

// Count implements Framing.
func (f Entries) Count(b []byte) int {
	ends := f.buffers.Get().(*[]uint32)
	defer f.buffers.Put(ends)
	*ends = f.Ends(*ends, b)
	return len(*ends)
}

// Overlap implements Framing. With a heading, the whole line before a split decides whether a record begins there.
func (f Entries) Overlap() int {
	if f.heading != "" {
		return -1
	}
	return 1
}

// End implements Framing.
func (f Entries) End() []byte { return nil }
