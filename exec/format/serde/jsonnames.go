package serde

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/textsearch"
)

// jsonNames recognizes the keys that a scan reads, at any depth, from their ends. The names are ASCII and need no
// escapes.
type jsonNames struct {
	fold     bool // keys match whatever their case
	names    []jsonName
	byEnding [1 << endingBits]int32 // 1 + the index of the last name with this keyEnding
	capitals []textscan.Literal     // characters beyond ASCII whose lower case is a letter of a name
}

type jsonName struct {
	text       string
	tail       wordPattern   // the last eight bytes of the opening quote and the name
	head       []wordPattern // the words before them, from last to first
	sameEnding int32         // 1 + the index of the previous name with its keyEnding
}

// wordPattern matches up to eight bytes at the end of a word.
type wordPattern struct{ bits, mask uint64 }

const (
	noName     = -1 // the scan does not read the key
	endingBits = 10
)

// keyEnding returns a hash of the last two bytes of tail, independent of the case of letters.
func keyEnding(tail uint64) uint16 { return (uint16(tail>>48) | 0x2020) * 40503 >> (16 - endingBits) }

// lastWord returns the last eight bytes of b, after zeros if there are fewer.
func lastWord(b []byte) (word uint64) {
	if len(b) >= 8 {
		return binary.LittleEndian.Uint64(b[len(b)-8:])
	}
	for _, c := range b {
		word = word>>8 | uint64(c)<<56
	}
	return word
}

// add returns the index of a name, which it adds if it is new.
func (s *jsonNames) add(name string) int {
	if i := slices.IndexFunc(s.names, func(n jsonName) bool { return n.text == name }); i >= 0 {
		return i
	}
	for letter, capital := range map[string]string{"i": "\u0130", "k": "\u212a"} {
		known := slices.ContainsFunc(s.names, func(n jsonName) bool { return strings.Contains(n.text, letter) })
		if s.fold && !known && strings.Contains(name, letter) {
			s.capitals = append(s.capitals, textscan.NewLiteral([]byte(capital)))
		}
	}
	text, mask := []byte(`"`+name), bytes.Repeat([]byte{0xff}, 1+len(name))
	for i, c := range text {
		if s.fold && c >= 'a' && c <= 'z' {
			mask[i] &^= 0x20
		}
	}
	var words []wordPattern
	for end := len(text); end > 0; end -= 8 {
		words = append(words, wordPattern{lastWord(text[:end]) & lastWord(mask[:end]), lastWord(mask[:end])})
	}
	last := &s.byEnding[keyEnding(words[0].bits)]
	s.names = append(s.names, jsonName{text: name, tail: words[0], head: words[1:], sameEnding: *last})
	*last = int32(len(s.names))
	return len(s.names) - 1
}

// distances returns the distinct distances from the opening quote of a name to the colon after it.
func (s *jsonNames) distances() (all []int) {
	for _, n := range s.names {
		all = append(all, len(n.text)+2)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// byTail returns the index of a name that ends like a key whose last eight bytes are tail, or noName.
func (s *jsonNames) byTail(tail uint64) int {
	i := s.byEnding[keyEnding(tail)]
	for i != 0 && tail&s.names[i-1].tail.mask != s.names[i-1].tail.bits {
		i = s.names[i-1].sameEnding
	}
	return int(i - 1)
}

// find returns the index of the key at the end of b, which lacks its closing quote, or noName.
func (s *jsonNames) find(b []byte) int {
	tail := lastWord(b)
	for i := s.byEnding[keyEnding(tail)]; i != 0; {
		n := &s.names[i-1]
		if tail&n.tail.mask == n.tail.bits && n.hasHead(b) {
			return int(i - 1)
		}
		i = n.sameEnding
	}
	return noName
}

func (n *jsonName) hasHead(b []byte) bool {
	for _, word := range n.head {
		if b = b[:max(0, len(b)-8)]; lastWord(b)&word.mask != word.bits {
			return false
		}
	}
	return true
}

// mayMiss reports whether a key in the records of b has one of s.capitals, which find does not recognize.
func (s *jsonNames) mayMiss(b []byte) bool {
	if len(s.capitals) == 0 {
		return false
	}
	b = b[textsearch.ASCIIPrefix(b):]
	for _, capital := range s.capitals {
		for at := capital.Index(b, 0); at >= 0; {
			_, rest, _ := bytes.Cut(b[at:], []byte(`"`))
			if bytes.HasPrefix(bytes.TrimSpace(rest), []byte(":")) {
				return true
			}
			at = capital.Index(b, len(b)-len(rest))
		}
	}
	return false
}
