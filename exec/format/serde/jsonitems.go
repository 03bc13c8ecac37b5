package serde

import (
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// This file reads a few members of objects that occur many times in a record, such as the items of an array. It goes
// from one wanted key to the next by the colons that jsonRecords has found, and never looks at the other members.

// walkCounts says how much of the objects of a shape was of use in the current piece.
type walkCounts struct{ objects, skippedMembers int }

// paysToLocate reports whether skipping members has cost more than the colons of the wanted ones would. Those are
// looked at even in records that a condition rejects.
func (c walkCounts) paysToLocate(fields, pieceSize int) bool {
	const skippedPerWanted, bytesPerSkipped = 2, 512
	return c.skippedMembers >= skippedPerWanted*fields*c.objects && c.skippedMembers*bytesPerSkipped > pieceSize
}

// reviewItems is called after a piece. It chooses the shapes whose fields are located from now on.
func (s *jsonRecords) reviewItems(pieceSize int) {
	for _, shape := range s.items {
		if shape.byName == nil && shape.walked.paysToLocate(len(shape.fields), pieceSize) {
			s.locate(shape)
		}
		shape.walked = walkCounts{}
	}
}

// locate adds the names of the fields of one of s.items.
func (s *jsonRecords) locate(shape *jsonShape) {
	o := newObject(shape)
	s.addNames(o)
	shape.byName = o.byName
	s.tokens = textscan.NewJSON(s.end, s.names.distances())
}

// addItems adds shape and the shapes in it to s.items, if their fields can be located.
func (s *jsonRecords) addItems(shape *jsonShape) {
	if len(shape.fields) > 0 && !shape.closed && newObject(shape) != nil {
		s.items = append(s.items, shape)
	}
	for i, kid := range shape.kids {
		if isUnwantedField := shape.order != nil && shape.order[i] < 0; !isUnwantedField {
			s.addItems(kid)
		}
	}
}

// colonsOf returns the colons within the object at byte p, at any depth, and the position after the object.
func (s *jsonRecords) colonsOf(p int) (colons []jsonColon, end int) {
	_, to := s.valueTokens(p)
	end = s.tokens.Start(to-1, p) + 1
	first := s.passed
	for first > 0 && s.colons[first-1].at > p {
		first--
	}
	for first < len(s.colons) && s.colons[first].at < p {
		first++
	}
	last := first
	for last < len(s.colons) && s.colons[last].at < end {
		last++
	}
	s.passed = last
	return s.colons[first:last], end
}

// locatedObject is json.object for a checked record, and a shape whose names jsonRecords knows.
func (d *json) locatedObject(s *jsonShape, cols []*colbuf.Column, row int) bool {
	r, open := d.checked, d.i
	opening := int32(r.tokens.Tokens(open) - r.first)
	colons, end := r.colonsOf(open)
	for _, colon := range colons {
		if colon.name >= len(s.byName) || r.outline.In(r.tokens.Tokens(colon.at)-r.first) != opening {
			continue
		}
		f := s.byName[colon.name]
		if f == nil {
			continue
		}
		if isRepeated := cols[f.place].N > row; isRepeated {
			quote := beforeBlanks(d.b, colon.at) - 1
			if d.exact && d.respelled(s, open, d.b[quote-len(f.name):quote], f.place) {
				d.counts.UnknownKeys++
			}
			cols[f.place].Truncate(row)
		}
		d.i = colon.at + 1
		if !d.value(f.shape, cols[f.place]) {
			return false
		}
	}
	d.i = end
	return true
}
