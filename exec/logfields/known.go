package logfields

import (
	"encoding/binary"
	"math/bits"
	"strings"
)

// This file reads ordinary pairs whose keys the Splitter has met before, eight bytes at a time.

const (
	lowBits  = 0x0101010101010101
	highBits = 0x8080808080808080
)

// below marks the first byte of a word that is less than c. It may mark later bytes too.
func below(word uint64, c byte) uint64 { return (word - lowBits*uint64(c)) &^ word & highBits }

// equal is like below, for a byte that equals c.
func equal(word uint64, c byte) uint64 { return below(word^lowBits*uint64(c), 1) }

func wordAt(b []byte, at int) uint64 { return binary.LittleEndian.Uint64(b[at : at+8]) }

// endOfWord returns the first position from at that has a space or a control character, or len(b).
func endOfWord(b []byte, at int) int {
	for ; at+8 <= len(b); at += 8 {
		if marks := below(wordAt(b, at), ' '+1); marks != 0 {
			return at + bits.TrailingZeros64(marks)/8
		}
	}
	for at < len(b) && b[at] > ' ' {
		at++
	}
	return at
}

// shortKey holds a key and its equals sign, followed by zeros.
type shortKey struct{ low, high uint64 }

const knownBits = 9

func (k shortKey) slot() uint64 { return (k.low + 31*k.high) * 0x9e3779b97f4a7c15 >> (64 - knownBits) }

// knownKeys caches the columns of short keys; -1 stands for none.
type knownKeys [1 << knownBits]struct {
	key    shortKey
	column int
}

// remember caches the column of a key, unless its meaning depends on what surrounds it.
func (s *Splitter) remember(key []byte, column int) {
	var text [16]byte
	if len(key) >= len(text) || s.style == Spaced || strings.IndexByte(`<"[{`, key[0]) >= 0 {
		return
	}
	text[copy(text[:], key)] = '='
	k := shortKey{wordAt(text[:], 0), wordAt(text[:], 8)}
	entry := &s.known[k.slot()]
	entry.key, entry.column = k, column
}

// knownPairs assigns pairs from position at, and returns the position of the first field that it leaves to the caller.
func (s *Splitter) knownPairs(line []byte, at int) int {
	for at+8 < len(line) {
		if line[at] == ' ' {
			at++
		}
		key, from := shortKey{low: wordAt(line, at)}, at
		marks := equal(key.low, '=')
		key.low &= marks ^ (marks - 1)
		if marks == 0 && at+16 <= len(line) {
			from += 8
			key.high = wordAt(line, from)
			marks = equal(key.high, '=')
			key.high &= marks ^ (marks - 1)
		}
		from += bits.TrailingZeros64(marks)/8 + 1
		entry := &s.known[key.slot()]
		if marks == 0 || entry.key != key || from >= len(line) {
			break
		}
		var to, end int
		if c := line[from]; c == '"' || c == '\'' {
			var escaped bool
			if to, escaped = endOfQuotes(line, from); escaped {
				break
			}
			from, end = from+1, min(to+1, len(line))
		} else {
			to = endOfWord(line, from)
			end = to
		}
		if entry.column < 0 {
			s.Unknown = true
		} else if !s.set(entry.column, from, to) {
			break
		}
		s.Pairs++
		s.Paired += end - at
		if at = end; s.missing == 0 {
			return len(line)
		}
	}
	return at
}
