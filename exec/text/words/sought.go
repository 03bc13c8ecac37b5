package words

import (
	"slices"
	"strings"
)

// This file describes what a condition seeks. lookup.go turns that into terms.

// Regular expressions for the edges of a whole word.
const (
	Class  = `\p{L}\p{Nd}_`
	Before = `(?:^|[^` + Class + `])`
	After  = `(?:$|[^` + Class + `])`
	// These consume no character.
	LookBefore = `(?<![` + Class + `])`
	LookAfter  = `(?![` + Class + `])`
)

// Sought describes the rows that can meet a condition: a string that comes from one of their columns matches one of
// some patterns, apart from case.
type Sought struct {
	AnyOf []Pattern
	Steps Steps
	// AnyOrder says that only the words of the patterns are in the string, and not what is between them.
	AnyOrder bool
}

// Pattern lists parts that a string contains. An empty pattern matches every string.
type Pattern []Part

// Part is a substring.
type Part struct {
	Text       string
	Start, End Edge
}

// Edge says what is next to a Part.
type Edge uint8

// The edges. Each says more than the one before.
const (
	Open     Edge = iota // anything
	Bounded              // no word character, if the part has one at that end
	Anchored             // the start or the end of the string
)

// Equal returns the pattern of one string.
func Equal(text string) Pattern { return Pattern{{text, Anchored, Anchored}} }

// Steps is a set of ways in which a string is computed from a column. It is empty for the column itself.
type Steps uint8

// The steps.
const (
	Selected  Steps = 1 << iota // an element or a field is taken, or blanks are trimmed
	Separated                   // a substring is taken whose ends are not within words
	Cut                         // any substring is taken
	Cased                       // it is converted to upper or lower case
	Parsed                      // a value is taken from JSON text, and unescaped or printed anew
	Numeric                     // an integer stands for the digits of its magnitude
)

// Change says how far a string can differ from the text of its record.
type Change uint8

// The changes. Each includes those before.
const (
	Unchanged Change = iota // the string is the record
	Decoded                 // it is a field, or a JSON value that is unescaped or printed anew
	Reprinted               // so are its numbers
)

// MayHaveTerms is a quick test that fails for most of the searches that no filter serves.
func (s *Sought) MayHaveTerms() bool {
	hasTerm := func(p Part) bool {
		p = p.before(s.Steps)
		return strings.ContainsFunc(p.whole(), inWord) || HasLongID(p.Text)
	}
	return !slices.ContainsFunc(s.AnyOf, func(p Pattern) bool { return !slices.ContainsFunc(p, hasTerm) })
}

// before returns p with the edges that it had before the steps.
func (p Part) before(steps Steps) Part {
	weakened := func(e Edge) Edge {
		if steps&Separated != 0 {
			e = min(e, Bounded)
		}
		mayBeAccent := steps&Cased != 0 && e == Bounded // the lower case of İ is an i and a combining dot
		if steps&Cut != 0 || mayBeAccent {
			return Open
		}
		return e
	}
	return Part{p.Text, weakened(p.Start), weakened(p.End)}
}

func (p Part) whole() string { return Whole(p.Text, p.Start == Open, p.End == Open) }

// whole returns a text that has the whole words of all parts.
func (p Pattern) whole() string {
	texts := make([]string, len(p))
	for i, part := range p {
		texts[i] = part.whole()
	}
	return strings.Join(texts, " ")
}

// Whole returns a part of a string without the words that may go on beyond an open end.
func Whole(piece string, openStart, openEnd bool) string {
	if openStart {
		piece = strings.TrimLeftFunc(piece, inWord)
	}
	if openEnd {
		piece = strings.TrimRightFunc(piece, inWord)
	}
	return piece
}
