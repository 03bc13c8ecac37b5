package textscan

import (
	"bytes"
	"hash/maphash"
)

// Outline is the sequence of token kinds of a record, without their text. The records of a log have few different outlines, so each
// is checked only once.
type Outline[N any] struct {
	kinds []Kind  // of its tokens
	Good  bool    // the record is one well-formed object, not nested too deep
	In    []int32 // per token: index of the token that opens the array or object around it, or -1
	Keys  []int32 // per token: the number of keys of the object that it opens, or 0
	Notes []N     // for the caller; empty in a new outline
}

// Sizes of Outlines: the number of outlines, a power of two, and the maximum number of tokens in an outline.
const (
	maxOutlines      = 64
	maxOutlineTokens = 4096
)

// maxOutlineDepth is the maximum nesting depth of an Outline whose Good field is true.
const maxOutlineDepth = 1000

// Outlines is a cache of outlines by their hash.
type Outlines[N any] struct {
	known [maxOutlines]Outline[N]
	last  [maxOutlines]*Outline[N] // the latest outline by its number of tokens
	long  Outline[N]               // the outline of a record with too many tokens for the cache
	seed  maphash.Seed
}

// NewOutlines returns an empty cache.
func NewOutlines[N any]() *Outlines[N] { return &Outlines[N]{seed: maphash.MakeSeed()} }

// Of returns the outline of the tokens in the range [from, to).
func (s *Outlines[N]) Of(tokens *JSON, from, to int) *Outline[N] {
	kinds := tokens.Kinds(from, to)
	if len(kinds) > maxOutlineTokens {
		s.long = Outline[N]{kinds: kinds}
		s.long.judge()
		return &s.long
	}
	last := &s.last[len(kinds)%maxOutlines]
	if o := *last; o != nil && bytes.Equal(o.kinds, kinds) {
		return o
	}
	o := &s.known[maphash.Bytes(s.seed, kinds)%maxOutlines]
	if !bytes.Equal(o.kinds, kinds) {
		o.kinds = append(o.kinds[:0], kinds...)
		o.judge()
	}
	*last = o
	return o
}

// expectation describes which tokens can come next in a record.
type expectation uint8

const (
	wantsValue expectation = iota
	wantsValueOrEnd
	wantsKey
	wantsKeyOrEnd
	wantsColon
	wantsComma // or the end of the array or object
)

// judge checks the syntax, and sets Good, In and Keys.
func (o *Outline[N]) judge() {
	o.In = room(o.In[:0], len(o.kinds))[:len(o.kinds)]
	o.Keys = room(o.Keys[:0], len(o.kinds))[:len(o.kinds)]
	clear(o.Keys)
	o.Good, o.Notes = false, o.Notes[:0]
	state, open, depth := wantsValue, int32(-1), 0
	for t, k := range o.kinds {
		o.In[t] = open
		switch k {
		case OpenObject, OpenArray:
			if state > wantsValueOrEnd || (t == 0) != (depth == 0) || t == 0 && k == OpenArray || depth == maxOutlineDepth {
				return
			}
			open = int32(t)
			depth++
			if state = wantsValueOrEnd; k == OpenObject {
				state = wantsKeyOrEnd
			}
		case CloseObject, CloseArray:
			if depth == 0 || o.kinds[open] != k+1 {
				return
			}
			if state != wantsComma && state != wantsKeyOrEnd && state != wantsValueOrEnd {
				return
			}
			open = o.In[open]
			depth--
			state = wantsComma
		case Comma:
			if state != wantsComma || depth == 0 {
				return
			}
			if state = wantsValue; o.kinds[open] == OpenObject {
				state = wantsKey
			}
		case Colon:
			if state != wantsColon {
				return
			}
			state = wantsValue
			o.Keys[open]++
		default:
			switch {
			case depth == 0 || state >= wantsColon:
				return
			case state <= wantsValueOrEnd:
				state = wantsComma
			case k == Text:
				state = wantsColon
			default:
				return
			}
		}
	}
	o.Good = depth == 0 && len(o.kinds) > 0
}
