package serde

import (
	"bytes"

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
	if shape.items != nil && len(shape.items.members) > 0 {
		s.addItems(shape.items.asStruct)
	}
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

// hasLocatedItems reports whether jsonRecords knows the names of the wanted members of the items in a string.
func (s *jsonShape) hasLocatedItems() bool {
	return s.items != nil && len(s.items.members) > 0 && s.items.asStruct.byName != nil
}

// copyLocatedItems is json.copyWanted for an array of a checked record, whose items have the given shape.
func (d *json) copyLocatedItems(item *jsonShape) {
	r, byName := d.checked, item.asStruct.byName
	first, last := r.valueTokens(d.i)
	colons, end := r.colonsOf(d.i)
	kinds := r.tokens.Kinds(r.first, last)
	d.compact = append(d.compact, '[')
	for token := first - r.first + 1; token < len(kinds)-1; token += 2 { // a comma or the bracket follows each item
		opening := token
		if kinds[token] == textscan.OpenObject || kinds[token] == textscan.OpenArray {
			token = r.outline.End(token)
		}
		if d.separate(); kinds[opening] != textscan.OpenObject {
			d.i = r.tokens.Start(r.first+opening, d.i)
			d.copyWanted(item) // the syntax is checked already
			continue
		}
		d.compact = append(d.compact, '{')
		for ; len(colons) > 0; colons = colons[1:] {
			name, colon := colons[0].name, r.tokens.Tokens(colons[0].at)-r.first
			if colon > token {
				break
			}
			if name < len(byName) && byName[name] != nil && r.outline.In(colon) == int32(opening) {
				d.copyMember(byName[name], colons[0].at)
			}
		}
		d.compact = append(d.compact, '}')
	}
	d.compact, d.i = append(d.compact, ']'), end
}

// copyMember appends the member f of a checked record, which has its colon at the given offset.
func (d *json) copyMember(f *jsonField, colon int) {
	b := d.b
	quote := beforeBlanks(b, colon) - 1
	d.separate()
	d.i = colon + 1
	if isCompact := quote+1 == colon && b[colon+1] == '"'; isCompact {
		end := d.checked.tokens.After(colon + 1)
		text := b[quote-len(f.name)-1 : end]
		if isLowered := d.lower && mayHaveUpper(text[:1+len(f.name)]); !isLowered && isFinalString(text) {
			d.compact = append(d.compact, text...)
			return
		}
	}
	d.compact = append(append(append(d.compact, '"'), d.keyText(b[quote-len(f.name):quote])...), `":`...)
	d.copyWanted(f.shape)
}

// isFinalString reports whether text ends with a string, and has no escape that a copy may write differently.
func isFinalString(text []byte) bool {
	return text[len(text)-1] == '"' && bytes.IndexByte(text, '\\') < 0
}
