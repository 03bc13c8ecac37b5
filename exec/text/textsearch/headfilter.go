package textsearch

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

const (
	wordBytes = 8
	maxStride = 8
	everyByte = 0x0101010101010101
)

// headFilter is a Bloom filter of the words, of up to 8 bytes, at the start of some texts. If the texts are long, it
// has the words at their first few offsets, so that one test covers as many positions.
type headFilter struct {
	blocks []uint64 // a word sets two bits in one block
	mask   uint64   // the bits of a word that count
	unsure uint64   // a word with one of these bits passes
	stride int      // positions that a test covers
}

// newHeadFilters returns filters of which one passes each occurrence of texts. A filter is only as selective as its
// shortest text, so short texts get their own.
func newHeadFilters(texts []numberedText, folding Folding) (filters []*headFilter) {
	var byLength [3][]string
	for _, t := range texts {
		h := head(t.text)
		class := min((len(h)-1)/3, len(byLength)-1)
		byLength[class] = append(byLength[class], h)
	}
	if medium, long := byLength[1], byLength[2]; len(long) <= 2*len(medium) { // they are not worth another pass
		byLength[1], byLength[2] = append(medium, long...), nil
	}
	for _, heads := range byLength {
		if len(heads) > 0 {
			filters = append(filters, newHeadFilter(heads, folding))
		}
	}
	return filters
}

func newHeadFilter(heads []string, folding Folding) *headFilter {
	const mostWords = 1 << 17 // more would not stay in the CPU's cache
	shortest := len(slices.MinFunc(heads, func(a, b string) int { return len(a) - len(b) }))
	width := min(shortest, wordBytes)
	f := &headFilter{mask: 1<<(8*width) - 1, stride: min(shortest-width+1, maxStride, max(2, mostWords/len(heads)))}
	if folding != FoldNone {
		f.mask &^= 0x20 * everyByte
	}
	if folding == FoldUnicode { // another case may have other bytes, and another length
		f.unsure, f.stride = f.mask&(0x80*everyByte), 1
	}
	f.blocks = make([]uint64, 1<<bits.Len(uint(len(heads)*f.stride)))
	for _, h := range heads {
		for at := range f.stride {
			block, set := f.place(paddedWord(h[at:]))
			*block |= set
		}
	}
	return f
}

func paddedWord[T string | []byte](b T) uint64 {
	var padded [wordBytes]byte
	copy(padded[:], b)
	return binary.LittleEndian.Uint64(padded[:])
}

// place returns the bits for a word.
func (f *headFilter) place(word uint64) (block *uint64, set uint64) {
	high, low := bits.Mul64(word&f.mask, 0x9e3779b97f4a7c15)
	return &f.blocks[high&uint64(len(f.blocks)-1)], 1<<(low>>58) | 1<<(low>>52&63)
}

func (f *headFilter) passes(word uint64) bool {
	block, set := f.place(word)
	return *block&set == set || word&f.unsure != 0
}

// next returns the first of f.stride positions at which a text may begin, or at least to if none does in b[from:to].
func (f *headFilter) next(b []byte, from, to int) int {
	stride := f.stride
	b = b[min(stride-1, len(b)):] // the word at the last of the positions decides
	for whole := min(to, len(b)-wordBytes+1); from < whole; from += stride {
		if f.passes(binary.LittleEndian.Uint64(b[from : from+wordBytes : from+wordBytes])) {
			return from
		}
	}
	for ; from < min(to, len(b)); from += stride {
		if f.passes(paddedWord(b[from:])) {
			return from
		}
	}
	return to
}
