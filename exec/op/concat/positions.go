package concat

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/winnowdb/winnow/proto/budget"
)

// Positions collects the positions of the deleted rows of a file, in two or three bytes each.
type Positions struct {
	Encoded  []byte // after Sort, the value of winnowpb.Split.Deleted
	count    int
	last     int64
	unsorted bool
}

// Add adds a position.
func (p *Positions) Add(position int64) {
	p.unsorted = p.unsorted || (p.count > 0 && position <= p.last)
	p.Encoded = binary.AppendVarint(p.Encoded, position-p.last)
	p.count, p.last = p.count+1, position
}

// Sort puts the positions in ascending order, and reports whether they all differ.
func (p *Positions) Sort(of *budget.Budget) (distinct bool, _ error) {
	if !p.unsorted {
		return true, nil
	}
	memory := of.Part(0)
	defer memory.Close()
	if err := memory.Take(8 * int64(p.count)); err != nil {
		return false, err
	}
	all := slices.AppendSeq(make([]int64, 0, p.count), decode(p.Encoded))
	slices.Sort(all)
	*p = Positions{Encoded: p.Encoded[:0]}
	for _, position := range all {
		p.Add(position)
	}
	return !p.unsorted, nil
}

func decode(encoded []byte) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for c := newCursor(encoded); !c.done() && yield(c.next); {
			c.advance()
		}
	}
}

// cursor goes through encoded positions.
type cursor struct {
	rest []byte
	next int64 // negative after the last position
}

func newCursor(encoded []byte) *cursor {
	c := &cursor{rest: encoded}
	c.advance()
	return c
}

func (c *cursor) advance() {
	distance, size := binary.Varint(c.rest)
	if size <= 0 {
		c.next = -1
		return
	}
	c.rest, c.next = c.rest[size:], c.next+distance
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
