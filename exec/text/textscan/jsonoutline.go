package textscan

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// Outline is the sequence of token kinds of a record, without their text. The records of a log have few different outlines, so each
// is checked only once.
type Outline[N any] struct {
	kinds []Kind // of its tokens
	Good  bool   // the record is one well-formed object, not nested too deep
	// links has the results of In at colons, of End at opening brackets, and of Keys after the brackets of objects.
	// One slice serves all three, because fresh memory is the largest cost of an outline.
	links []int32
	Notes []N // for the caller; empty in a new outline
}

// In returns the token that opens the object in which a colon is.
func (o *Outline[N]) In(colon int) int32 { return o.links[colon] }

// End returns the token that closes the array or object which a token opens.
func (o *Outline[N]) End(opening int) int { return int(o.links[opening]) }

// Keys returns the number of keys of the object that a token opens, or 0 for another token.
func (o *Outline[N]) Keys(token int) int32 {
	if o.kinds[token] != OpenObject {
		return 0
	}
	return o.links[token+1]
}

// Limits of Outlines.
const (
	maxOutlines      = 1024 // a power of two
	maxOutlineTokens = 4096
	maxCachedTokens  = 128 << 10 // of all outlines
)

// maxOutlineDepth is the maximum nesting depth of an Outline whose Good field is true.
const maxOutlineDepth = 1000

// Outlines is a cache of outlines by their hash.
type Outlines[N any] struct {
	known  [maxOutlines]*Outline[N]
	last   [64]*Outline[N] // the latest outline by its number of tokens
	other  Outline[N]      // the outline of a record for which the cache has no room
	tokens int             // for which the known outlines have room
	seed   maphash.Seed
}

// NewOutlines returns an empty cache.
func NewOutlines[N any]() *Outlines[N] { return &Outlines[N]{seed: maphash.MakeSeed()} }

// Of returns the outline of the tokens in the range [from, to).
func (s *Outlines[N]) Of(tokens *JSON, from, to int) *Outline[N] {
	kinds := tokens.Kinds(from, to)
	last := &s.last[len(kinds)%len(s.last)]
	if !(*last).is(kinds) {
		*last = s.find(kinds)
	}
	return *last
}

func (o *Outline[N]) is(kinds []Kind) bool { return o != nil && bytes.Equal(o.kinds, kinds) }

// find returns the outline with the given kinds. It has two places in the cache, so that frequent outlines seldom
// displace each other.
func (s *Outlines[N]) find(kinds []Kind) *Outline[N] {
	if len(kinds) > maxOutlineTokens {
		return s.uncached(kinds)
	}
	hash := maphash.Bytes(s.seed, kinds)
	first, second := &s.known[hash%maxOutlines], &s.known[hash>>32%maxOutlines]
	switch {
	case (*first).is(kinds):
		return *first
	case (*second).is(kinds):
		return *second
	case *first != nil:
		first = second
	}
	if *first == nil {
		*first = new(Outline[N])
	}
	o := *first
	growth := max(0, len(kinds)-cap(o.kinds))
	if s.tokens+growth > maxCachedTokens {
		return s.uncached(kinds)
	}
	s.tokens += growth
	o.reset(kinds, len(kinds))
	return o
}

// uncached returns an outline that is valid until the next call. It grows in steps, since its size varies widely.
func (s *Outlines[N]) uncached(kinds []Kind) *Outline[N] {
	s.other.reset(kinds, max(len(kinds), cap(s.other.kinds)*3/2))
	return &s.other
}

// reset makes o the outline of kinds. If they do not fit, it allocates room for the given number of tokens.
func (o *Outline[N]) reset(kinds []Kind, room int) {
	if cap(o.kinds) < len(kinds) {
		o.kinds, o.links = make([]Kind, room), make([]int32, room)
	}
	o.kinds = append(o.kinds[:0], kinds...)
	o.judge()
}

// plainMembers passes the members from token t on that have a string, number or word and then a comma, and sets the
// links of their colons. It returns the token after them.
func plainMembers(kinds []Kind, t int, links []int32, open int32) int {
	const plain = uint32(Text) | uint32(Colon)<<8 | uint32(Text)<<16 | uint32(Comma)<<24
	const scalarAsText = uint32(Text) << 16
	for ; t < len(kinds)-4 && binary.LittleEndian.Uint32(kinds[t:t+4:t+4])|scalarAsText == plain; t += 4 {
		links[t+1] = open
	}
	return t
}

// judge checks the syntax, and sets Good and links. Each turn of its loop reads a member or an item, up to the comma
// after it or to its opening bracket. Until a bracket is closed, its link is the bracket around it.
func (o *Outline[N]) judge() {
	kinds := slices.Clip(o.kinds)
	links := o.links[:len(kinds)]
	o.Good, o.Notes = false, o.Notes[:0]
	if len(kinds) == 0 || kinds[0] != OpenObject {
		return
	}
	open, depth := int32(-1), 0
	for t := 0; t+1 < len(kinds); {
		if depth > 0 && kinds[open] == OpenObject {
			key := plainMembers(kinds, t, links, open)
			if key+3 >= len(kinds) || kinds[key] != Text || kinds[key+1] != Colon {
				return
			}
			links[key+1] = open
			links[open+1] += int32(key-t)>>2 + 1
			t = key + 2
		}
		value := kinds[t]
		t++
		if value > Text {
			if value != OpenObject && value != OpenArray || depth == maxOutlineDepth {
				return
			}
			links[t-1], links[t] = open, 0
			open, depth = int32(t-1), depth+1
			if isEmpty := kinds[t]+1 == value; !isEmpty {
				continue
			}
		}
		for kinds[t] != Comma {
			if closes := kinds[t]+1 == kinds[open]; !closes {
				return
			}
			outer := links[open]
			links[open] = int32(t)
			open, depth = outer, depth-1
			if t++; depth == 0 || t == len(kinds) {
				o.Good = depth == 0 && t == len(kinds)
				return
			}
		}
		t++
	}
}
