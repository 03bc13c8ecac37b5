package words

import (
	"slices"
	"strings"
)

// Regular expressions for the edges of a whole word. Package bounds recognizes literals between them.
const (
	Class  = `\p{L}\p{Nd}_`
	Before = `(?:^|[^` + Class + `])`
	After  = `(?:$|[^` + Class + `])`
	// These consume no character.
	LookBefore = `(?<![` + Class + `])`
	LookAfter  = `(?![` + Class + `])`
)

// Sought is what each string that meets a condition contains.
type Sought struct {
	Words []uint64 // the hashes of its words
	// Terms has, for each Change, the hashes that the record of such a string has, the most selective first.
	Terms [Reprinted + 1][]uint64
}

// Change says how far a string can differ from the text of its record.
type Change uint8

// The changes. Each includes those before.
const (
	Unchanged Change = iota // the string is the record
	Decoded                 // it is a field, or a JSON value that is unescaped or printed anew
	Reprinted               // so are its numbers
)

// mostTerms limits the terms that are looked up for one string, since each can cost a request.
const mostTerms = 8

// InAnyOrder returns what the strings contain that have all words of text.
func InAnyOrder(text string) Sought { return sought(Of(text), nil, Unchanged) }

// InPieces returns what the strings contain that have all pieces, each with whole words at its ends.
func InPieces(pieces ...string) Sought {
	text := strings.Join(pieces, " ")
	survives := Reprinted
	if strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' || r == '\\' }) {
		survives = Unchanged // printing may put an escape before a word
	}
	return sought(Of(text), addressesOf(text), survives)
}

func sought(all []string, addresses []uint64, survives Change) (s Sought) {
	for _, h := range addresses {
		s.addTerm(h, survives)
	}
	slices.SortStableFunc(all, func(a, b string) int { return len(b) - len(a) })
	for _, word := range all {
		s.Words = append(s.Words, Hash(word))
		if isOctet := len(addresses) > 0 && len(word) <= 3 && mayBeNumber(word); !isOctet {
			s.addTerm(Hash(word), min(survives, survivedBy(word)))
		}
	}
	return s
}

// addTerm adds a term that the record still has after any change up to the given one.
func (s *Sought) addTerm(hash uint64, survives Change) {
	for change := range survives + 1 {
		if len(s.Terms[change]) < mostTerms {
			s.Terms[change] = append(s.Terms[change], hash)
		}
	}
}

func survivedBy(word string) Change {
	switch {
	case slices.Contains([]string{"true", "false", "null", "nan", "infinity"}, word):
		return Unchanged
	case mayBeNumber(word):
		return Decoded
	}
	return Reprinted
}

// mayBeNumber reports whether word may be a part of a printed number, as 5e10 is of 1.5e10.
func mayBeNumber(word string) bool {
	rest := strings.Trim(word, "0123456789")
	return rest == "" || rest == "e"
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
