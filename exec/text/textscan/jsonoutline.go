package textscan

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
)

// Outline is the sequence of token kinds of a record, without their text. The records of a log have few different outlines, so each
// is checked only once.
type Outline[N any] struct {
	kinds []Kind  // of its tokens
	Good  bool    // the record is one well-formed object, not nested too deep
	In    []int32 // per token: index of the token that opens the array or object around it, or -1
	Keys  []int32 // per token: the number of keys of the object that it opens, or 0
	Ends  []int32 // per token that opens an array or object: index of the token that closes it
	Notes []N     // for the caller; empty in a new outline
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
		o.kinds, o.In, o.Keys, o.Ends = make([]Kind, room), make([]int32, room), make([]int32, room), make([]int32, room)
	}
	o.kinds = append(o.kinds[:0], kinds...)
	o.judge()
}

// plainMembers returns how many members at the start of kinds have a string, number or word and then a comma. It sets
// the entries of in for their tokens.
func plainMembers(kinds []Kind, in []int32, open int32) int {
	const plain = uint32(Text) | uint32(Colon)<<8 | uint32(Text)<<16 | uint32(Comma)<<24
	const scalarAsText = uint32(Text) << 16
	t := 0
	for ; t+4 < len(kinds) && binary.LittleEndian.Uint32(kinds[t:t+4])|scalarAsText == plain; t += 4 {
		member := in[t : t+4]
		member[0], member[1], member[2], member[3] = open, open, open, open
	}
	return t / 4
}

// judge checks the syntax, and sets Good, In, Keys and Ends. Each turn of its loop reads a member or an item, up to the
// comma after it or to its opening bracket.
func (o *Outline[N]) judge() {
	kinds := o.kinds
	in, keys := o.In[:len(kinds)], o.Keys[:len(kinds)]
	clear(keys)
	o.In, o.Keys, o.Good, o.Notes = in, keys, false, o.Notes[:0]
	if len(kinds) == 0 || kinds[0] != OpenObject {
		return
	}
	open, depth := int32(-1), 0
	for t := 0; t+1 < len(kinds); {
		if depth > 0 && kinds[open] == OpenObject {
			plain := plainMembers(kinds[t:], in[t:], open)
			t += 4 * plain
			if t+3 >= len(kinds) || kinds[t] != Text || kinds[t+1] != Colon {
				return
			}
			in[t], in[t+1] = open, open
			keys[open] += int32(plain) + 1
			t += 2
		}
		value := kinds[t]
		in[t] = open
		t++
		if value > Text {
			if value != OpenObject && value != OpenArray || depth == maxOutlineDepth {
				return
			}
			open, depth = int32(t-1), depth+1
			if isEmpty := kinds[t]+1 == value; !isEmpty {
				continue
			}
		}
		for kinds[t] != Comma {
			if closes := kinds[t]+1 == kinds[open]; !closes {
				return
			}
			in[t], o.Ends[open] = open, int32(t)
			open, depth = in[open], depth-1
			if t++; depth == 0 || t == len(kinds) {
				o.Good = depth == 0 && t == len(kinds)
				return
			}
		}
		in[t] = open
		t++
	}
}
