// Package wordset provides fixed sets of words for package-level variables. A set is indexed on first use, so that it
// costs nothing at the start of the process.
package wordset

import (
	"iter"
	"strings"
	"sync"
)

// Set is a set of words. It is safe for concurrent use.
type Set struct {
	text    string
	indexed sync.Once
	words   map[string]bool
}

// New returns the set of the words in text, which white space separates.
func New(text string) *Set { return &Set{text: text} }

// Has reports whether word is in the set. Case matters.
func (s *Set) Has(word string) bool {
	s.indexed.Do(s.index)
	return s.words[word]
}

// All yields the words as they were written.
func (s *Set) All() iter.Seq[string] { return strings.FieldsSeq(s.text) }

func (s *Set) index() {
	s.words = make(map[string]bool, strings.Count(s.text, " ")+1)
	for word := range s.All() {
		s.words[word] = true
	}
}
