package words

import (
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file finds the terms by which a UUID or a long ID is found inside a longer word.
//
// A long ID is a sequence of idLength word characters in ASCII. Of each one that is not a whole word, a text records
// the piece with the least hash. The choice depends only on the ID, so a search knows it, and overlapping IDs mostly
// share it, so a long word has one term for about 9 characters. The method is known as winnowing.

const (
	idLength    = 32
	pieceLength = 16
	piecesInID  = idLength - pieceLength + 1

	uuidLength = len("00000000-0000-0000-0000-000000000000")
	firstDash  = 8
)

// appendIDs appends the UUIDs and the pieces of text, which is the last text.
func (w *Hasher) appendIDs(dst []uint64, text []byte) []uint64 {
	start := 0 // of the ASCII word characters that reach the block
	for i := range len(w.blocks) - 1 {
		block := &w.blocks[i]
		for found := uuidDashes(block[dashClass], w.blocks[i+1][dashClass]); found != 0; found &= found - 1 {
			if at := position(i, found) - firstDash; at >= 0 && at+uuidLength <= len(text) {
				dst = append(dst, hashUUID(text[at:]))
			}
		}
		others := block[gapClass] | block[foreignClass]
		if others == 0 {
			continue
		}
		if end := position(i, others); end-start >= idLength {
			dst = appendIfInWord(dst, text, start, end)
		}
		if inner := startsOfIDs(^others) & (others << 1); inner != 0 { // a block has room for only one
			if ends := others & -inner; ends != 0 {
				dst = appendIfInWord(dst, text, position(i, inner), position(i, ends))
			}
		}
		start = i*textscan.BlockSize + bits.Len64(others)
	}
	return dst
}

// uuidDashes returns the dashes that are followed by three more as in a UUID, but not as in a ruler.
func uuidDashes(dashes, next uint64) uint64 {
	return dashes & ahead(dashes, next, 5) & ahead(dashes, next, 10) & ahead(dashes, next, 15) &^ ahead(dashes, next, 1)
}

// startsOfIDs returns the positions from which idLength bits of mask are set.
func startsOfIDs(mask uint64) uint64 {
	mask &= mask >> 1
	mask &= mask >> 2
	mask &= mask >> 4
	mask &= mask >> 8
	return mask & (mask >> 16)
}

// appendIfInWord appends the pieces of text[start:end], unless that is one ID and certainly a whole word.
func appendIfInWord(dst []uint64, text []byte, start, end int) []uint64 {
	touchesForeign := text[max(start-1, 0)]|text[min(end, len(text)-1)] >= utf8.RuneSelf
	if end-start == idLength && !touchesForeign {
		return dst
	}
	return appendPieces(dst, text[start:end])
}

// appendPieces appends the chosen piece of each ID in word. It keeps the hashes of all pieces at the end of dst, and
// overwrites those that it has passed.
func appendPieces(dst []uint64, word []byte) []uint64 {
	count := len(word) - pieceLength + 1
	dst = slices.Grow(dst, count)
	hashes := dst[len(dst):][:count]
	for i := range hashes {
		hashes[i] = mix(mix(^uint64(seed), chunkAt(word[i:])), chunkAt(word[i+8:]))
	}
	chosen, least := -1, uint64(0)
	for first, last := 0, piecesInID-1; last < count; first, last = first+1, last+1 {
		switch {
		case chosen < first:
			chosen = first + indexOfLeast(hashes[first:last+1])
		case hashes[last] <= least:
			chosen = last
		default:
			continue
		}
		least = hashes[chosen]
		dst = append(dst, finish(least)) // filters need evenly spread hashes
	}
	return dst
}

func indexOfLeast(hashes []uint64) (index int) {
	least := hashes[0]
	for i, h := range hashes {
		if h < least {
			index = i
		}
		least = min(least, h)
	}
	return index
}

// hashUUID returns the term for the UUID with which text begins.
func hashUUID(text []byte) uint64 {
	h := uint64(seed)
	for at := 0; at < uuidLength; at += 8 {
		h = mix(h, chunkAt(text[min(at, uuidLength-8):]))
	}
	return finish(h)
}

var uuidPattern = lazyregexp.New(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)

func uuidsOf(text string) []string {
	if strings.Count(text, "-") < 4 {
		return nil
	}
	return uuidPattern().FindAllString(text, -1)
}

// HasUUID reports whether text has a UUID.
func HasUUID(text string) bool { return uuidsOf(text) != nil }

// HasLongID reports whether text has a word that is found inside longer words too.
func HasLongID(text string) bool { return longID(text) != "" }

// longID returns the first sequence of at least idLength word characters in ASCII, or "".
func longID(text string) string {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r >= utf8.RuneSelf || !inWord(r) }) {
		if len(word) >= idLength {
			return word
		}
	}
	return ""
}

// termsOfID returns alternative lists of terms. A text that contains the result of longID has all of one list.
func termsOfID(id string) [][]uint64 {
	pieces := appendPieces(nil, []byte(id))
	if len(id) == idLength {
		return [][]uint64{{Hash(id)}, pieces}
	}
	return [][]uint64{slices.Compact([]uint64{pieces[len(pieces)-1], pieces[0]})} // IDs may share either end
}
