package textfile

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// Framing finds where records end in a run of bytes that begins with a record.
type Framing interface {
	// Next returns the first record of b without its terminator, and the offset of the next one. advance is 0 if the decision needs the bytes after b.
	// final means that no bytes follow, so the rest of b is a record.
	Next(b []byte, final bool) (rec []byte, advance int)
	// Last returns the offset after the end of the last whole record of b; 0 if b has no whole record.
	Last(b []byte) int
	// Count returns the number of records in b, which holds whole records only.
	Count(b []byte) int
	// Overlap returns how many bytes before a split a reader must see to know whether a record begins at the split. A negative result means that files
	// cannot be split.
	Overlap() int
	// End returns the terminator that Reader appends to an unterminated last record, so that all chunks end alike. If it is nil, Reader returns such a
	// record on its own.
	End() []byte
}

// AnyLine ends records at a newline, at CR and newline, and at a lone CR, as Hive does by default.
type AnyLine struct{}

// Next implements Framing.
func (AnyLine) Next(b []byte, final bool) ([]byte, int) {
	nl := bytes.IndexByte(b, '\n')
	line := b
	if nl >= 0 {
		line = b[:nl]
	}
	cr := bytes.IndexByte(line, '\r')
	switch {
	case cr < 0 && nl < 0:
		return unended(b, final)
	case cr < 0:
		return line, nl + 1
	case cr+1 == len(b) && !final: // a newline may follow
		return nil, 0
	case cr+1 == nl:
		return b[:cr], nl + 1
	}
	return b[:cr], cr + 1
}

// LastRecord implements Framing.Last by scanning every record of b, for framings that have no faster method.
func LastRecord(f Framing, b []byte) int {
	at := 0
	for {
		_, n := f.Next(b[at:], false)
		if n == 0 {
			return at
		}
		at += n
	}
}

// CountRecords implements Framing.Count by scanning every record of b, for framings that have no faster method.
func CountRecords(f Framing, b []byte) int {
	n := 0
	for len(b) > 0 {
		_, adv := f.Next(b, true)
		b = b[adv:]
		n++
	}
	return n
}

// unended is Framing.Next for a slice that contains no record terminator.
func unended(b []byte, final bool) ([]byte, int) {
	if final {
		return b, len(b)
	}
	return nil, 0
}

// Last implements Framing.
func (AnyLine) Last(b []byte) int {
	end := lastIndexByte(b, '\n') + 1
	rest := b[end:]
	if len(rest) > 0 {
		// The last byte is left out: it may be the CR of a CRLF.
		if cr := lastIndexByte(rest[:len(rest)-1], '\r'); cr >= 0 {
			end += cr + 1
		}
	}
	return end
}

// lastIndexByte is bytes.LastIndexByte for long records. Only the forward search of the standard library uses vectors.
func lastIndexByte(b []byte, c byte) int {
	for step := 256; len(b) > 0; step *= 2 {
		from, last := max(0, len(b)-step), -1
		for at := from; ; at = last + 1 {
			n := bytes.IndexByte(b[at:], c)
			if n < 0 {
				break
			}
			last = at + n
		}
		if last >= 0 {
			return last
		}
		b = b[:from]
	}
	return -1
}

// Count implements Framing.
func (AnyLine) Count(b []byte) int {
	n, cr := textscan.Lines(b, '\n')
	if cr {
		n += textscan.Count(b, '\r') - textscan.CountPairs(b, '\r', '\n')
	}
	return n
}

// Overlap implements Framing.
func (AnyLine) Overlap() int { return 1 }

// End implements Framing. If the last record ends with a CR, the returned newline completes a CRLF.
func (AnyLine) End() []byte { return []byte{'\n'} }

// Newline ends records at newlines. A CR right before a newline belongs to the end; other CRs are data.
type Newline struct{}

// Next implements Framing.
func (Newline) Next(b []byte, final bool) ([]byte, int) {
	nl := bytes.IndexByte(b, '\n')
	if nl < 0 {
		return unended(b, final)
	}
	if nl > 0 && b[nl-1] == '\r' {
		return b[:nl-1], nl + 1
	}
	return b[:nl], nl + 1
}

// Last implements Framing.
func (Newline) Last(b []byte) int { return lastIndexByte(b, '\n') + 1 }

// Count implements Framing.
func (Newline) Count(b []byte) int {
	n, _ := textscan.Lines(b, '\n')
	return n
}

// Overlap implements Framing.
func (Newline) Overlap() int { return 1 }

// End implements Framing.
func (Newline) End() []byte { return []byte{'\n'} }

// ExactEnd ends records at a fixed delimiter of one or more bytes. All other bytes are data.
type ExactEnd struct{ end []byte }

// NewExactEnd returns the framing of records that end with end, which is not empty.
func NewExactEnd(end string) ExactEnd { return ExactEnd{[]byte(end)} }

// Next implements Framing.
func (f ExactEnd) Next(b []byte, final bool) ([]byte, int) {
	i := bytes.Index(b, f.end)
	if i < 0 {
		return unended(b, final)
	}
	return b[:i], i + len(f.end)
}

// Last implements Framing.
func (f ExactEnd) Last(b []byte) int {
	if !f.overlapsItself() {
		if i := bytes.LastIndex(b, f.end); i >= 0 {
			return i + len(f.end)
		}
		return 0
	}
	return LastRecord(f, b)
}

// Count implements Framing.
func (f ExactEnd) Count(b []byte) int { return bytes.Count(b, f.end) }

// Overlap implements Framing. It returns -1 for a delimiter that can overlap itself, such as "aa", because its positions in a run of a's depend on all
// preceding bytes.
func (f ExactEnd) Overlap() int {
	if f.overlapsItself() {
		return -1
	}
	return len(f.end)
}

// End implements Framing. It does not append a multibyte delimiter, because that could combine with the last bytes of the record to form an earlier
// delimiter.
func (f ExactEnd) End() []byte {
	if len(f.end) > 1 {
		return nil
	}
	return f.end
}

// Delimiter returns the text that ends records.
func (f ExactEnd) Delimiter() []byte { return f.end }

// overlapsItself reports whether a proper prefix of the delimiter is also its suffix, as in "aba".
func (f ExactEnd) overlapsItself() bool {
	for n := 1; n < len(f.end); n++ {
		if bytes.HasSuffix(f.end, f.end[:n]) {
			return true
		}
	}
	return false
}
