package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
)

// pieceBytes is the approximate number of bytes that are decoded at a time by decoders that keep a few bits of state per byte. The text and the bits
// then fit into the first-level cache.
const pieceBytes = 16 << 10

// cutter finds the record boundaries in a chunk.
type cutter struct {
	framing textfile.Framing
	end     byte // of records
	crEnds  bool // a CR can end a record or be part of its end
	hasCR   bool // a record of the current chunk may end with a CR
}

// newCutter returns a cutter for the given framing. ok is false unless the records end with a single fixed byte, or with CR, LF or CRLF.
func newCutter(framing textfile.Framing) (c cutter, ok bool) {
	c = cutter{framing: framing, end: '\n', crEnds: true}
	switch f := framing.(type) {
	case textfile.AnyLine, textfile.Newline:
		return c, true
	case textfile.ExactEnd:
		if end := f.End(); len(end) == 1 {
			c.end, c.crEnds = end[0], false
			return c, true
		}
	}
	return c, false
}

// piece returns the length of a prefix of b that is about pieceBytes long and ends at a record boundary. b must consist of whole records.
func (c *cutter) piece(b []byte) int {
	if len(b) <= pieceBytes {
		return len(b)
	}
	if n := bytes.IndexByte(b[pieceBytes:], c.end); n >= 0 {
		return pieceBytes + n + 1
	}
	return len(b)
}

// begin prepares the cutter for the records of b.
func (c *cutter) begin(b []byte) { c.hasCR = c.crEnds && bytes.IndexByte(b, '\r') >= 0 }

// next returns the end of the record of b that begins at from, and the start of the next record.
func (c *cutter) next(b []byte, from int) (to, next int) {
	if n := bytes.IndexByte(b[from:], c.end); n >= 0 && !c.hasCR {
		return from + n, from + n + 1
	}
	rec, n := c.framing.Next(b[from:], true)
	return from + len(rec), from + n
}

// otherEnds reports whether any record in b, the current chunk, has a terminator other than the byte c.end or a CR followed by that byte.
func (c *cutter) otherEnds(b []byte) bool {
	if b[len(b)-1] != c.end {
		return true
	}
	if _, any := c.framing.(textfile.AnyLine); !any || !c.hasCR {
		return false
	}
	return textscan.HasLoneCR(b)
}
