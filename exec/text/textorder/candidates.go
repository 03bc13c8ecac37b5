package textorder

import "bytes"

// Candidates stands for the strings among which an order as text chooses, such as those of one group for max. Unlike
// the report of a Check, which is about a whole statement, it shows whether that choice was wrong.
type Candidates struct{ witnesses witnessList }

// Add notes text if it is a number or an ambiguous date.
func (c *Candidates) Add(text []byte) {
	if m := measureOf(text); m.kind != unreadable {
		c.witnesses.add(m.group, text)
	}
}

// Reset forgets all strings, but keeps their memory.
func (c *Candidates) Reset() { c.witnesses = c.witnesses[:0] }

// Size estimates the bytes that c holds.
func (c *Candidates) Size() int64 { return 128 * int64(cap(c.witnesses)) }

// All yields the few strings that stand for all. Other Candidates merge them with Add.
func (c *Candidates) All(yield func([]byte) bool) {
	for _, w := range c.witnesses {
		if !yield(w.first) || !yield(w.last) {
			return
		}
	}
}

// Misordered returns two strings whose values may have the other order, or nil. If end is 1 or -1, only the greatest or
// the least string is chosen, so the order of the others does not matter: the max of 443, 80 and 8080 is right.
func (c *Candidates) Misordered(end int) (x, y []byte) {
	var chosen []byte
	for text := range c.All {
		if chosen == nil || bytes.Compare(text, chosen) == end {
			chosen = text
		}
	}
	for x := range c.All {
		for y := range c.All {
			matters := end == 0 || bytes.Equal(x, chosen) || bytes.Equal(y, chosen)
			if matters && bytes.Compare(x, y) < 0 && (Order{}).mayReverse(measureOf(x), measureOf(y)) {
				return x, y
			}
		}
	}
	return nil, nil
}
