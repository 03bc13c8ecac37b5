package concat

import (
	"encoding/binary"
	"iter"
)

// Positions are the ascending positions of deleted rows, as winnowpb.Split.Deleted encodes them.
type Positions []byte

// Append adds a position that follows the last one, or 0 for the first, by the given distance.
func (p Positions) Append(distance int64) Positions { return binary.AppendUvarint(p, uint64(distance)) }

func (p Positions) all() iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for c := p.cursor(); !c.done() && yield(c.next); {
			c.advance()
		}
	}
}

// cursor goes through Positions.
type cursor struct {
	rest Positions
	next int64 // negative after the last position
}

func (p Positions) cursor() *cursor {
	c := &cursor{rest: p}
	c.advance()
	return c
}

func (c *cursor) advance() {
	distance, size := binary.Uvarint(c.rest)
	if size <= 0 {
		c.next = -1
		return
	}
	c.rest, c.next = c.rest[size:], c.next+int64(distance)
}

// take reports whether position is the next one, and advances if so.
func (c *cursor) take(position int64) bool {
	if position != c.next {
		return false
	}
	c.advance()
	return true
}

func (c *cursor) done() bool { return c.next < 0 }
