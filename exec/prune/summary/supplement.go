package summary

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// Supplement lets the filter of a text answer for columns that may have other terms, as when a group of a pattern ends
// inside a word, or CSV drops a quote from one. It is a second filter, with all terms of each value that has a term
// which the text lacks. So one of the two has all terms of any value, and the second is usually empty.
//
// The values are strings and the digits of integers, at any depth. MarkIrregular says that some were not added.
type Supplement struct {
	Text
	inText distinct // the terms of the text since the last AddValues
	joined []byte   // values, each followed by a line break
	ends   []int    // of those values
	terms  []uint64
}

// NewSupplement returns a Supplement that sees what is added to text.
func NewSupplement(text *Text) *Supplement {
	s := &Supplement{}
	text.supplement = s
	return s
}

// see notes terms of the text. s may be nil.
func (s *Supplement) see(terms []uint64) {
	if s != nil {
		s.terms = append(s.terms[:0], terms...)
		s.inText.addHashes(s.terms)
	}
}

// AddValues takes the rows of the records that were added to the text since the last call.
func (s *Supplement) AddValues(columns []*colbuf.Column) {
	for _, c := range columns {
		s.addColumn(c)
	}
	s.inText.reset()
}

// HasTerms reports whether a Supplement covers any values of c.
func HasTerms(c *colbuf.Column) bool {
	return isText(c.Kind) || isInteger(c.Kind) || slices.ContainsFunc(c.Children, HasTerms)
}

func isText(k colbuf.Kind) bool { return isBytes(k) && k != colbuf.KindBinary }

func isInteger(k colbuf.Kind) bool { return colbuf.KindInt8 <= k && k <= colbuf.KindInt64 }

func (s *Supplement) addColumn(c *colbuf.Column) {
	for _, child := range c.Children {
		s.addColumn(child)
	}
	if isText(c.Kind) {
		s.joinStrings(c)
	} else if isInteger(c.Kind) {
		s.joinIntegers(c)
	}
	s.addJoined()
}

func (s *Supplement) joinStrings(c *colbuf.Column) {
	var last []byte
	for i := range c.N {
		if value := bytesAt(c, i); len(value) > 0 && !bytes.Equal(value, last) {
			s.joined = append(s.joined, value...)
			s.endValue()
			last = value
		}
	}
}

func (s *Supplement) joinIntegers(c *colbuf.Column) {
	var step [stepValues]number
	for from := 0; from < c.N; from += stepValues {
		for _, n := range slices.Compact(appendNumbers(step[:0], c, from, min(c.N, from+stepValues))) {
			s.joined = strconv.AppendInt(s.joined, n.high, 10)
			s.endValue()
		}
	}
}

func (s *Supplement) endValue() {
	s.ends = append(s.ends, len(s.joined))
	s.joined = append(s.joined, '\n')
	if len(s.joined) >= textStep {
		s.addJoined()
	}
}

// addJoined adds those of the joined values that need it. Hashing many at once is several times faster, and nearly
// always shows that none does.
func (s *Supplement) addJoined() {
	if s.hasOtherTerm(s.joined) {
		start := 0
		for _, end := range s.ends {
			if s.hasOtherTerm(s.joined[start:end]) {
				s.Add(s.joined[start:end])
			}
			start = end + 1
		}
	}
	s.joined, s.ends = s.joined[:0], s.ends[:0]
}

func (s *Supplement) hasOtherTerm(values []byte) bool {
	s.terms = s.hasher.AppendTerms(s.terms[:0], values)
	return slices.ContainsFunc(s.terms, func(term uint64) bool { return !s.inText.surelyHas(term) })
}

// surelyHas reports whether h is among the hashes that d stores exactly.
func (d *distinct) surelyHas(h uint64) bool {
	mask := uint64(len(d.slots) - 1)
	for i := h & mask; len(d.slots) > 0 && d.slots[i] != 0; i = (i + 1) & mask {
		if d.slots[i] == h {
			return true
		}
	}
	return false
}

// Memory returns about how many bytes s takes.
func (s *Supplement) Memory() int64 {
	return s.Text.Memory() + s.inText.memory() + int64(cap(s.joined)+8*cap(s.terms))
}
