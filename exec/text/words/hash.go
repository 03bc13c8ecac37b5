package words

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// Constants of the word hash. The hash is computed from the case-folded word in chunks of eight bytes, and the last chunk is padded with zeros. Setting
// bit 0x20 in ASCII bytes folds the case of letters and keeps digits and _ distinct from letters.
const (
	seed     = 0xa0761d6478bd642f
	eachByte = 0x0101010101010101
	highBits = 0x80 * eachByte
	caseBits = 0x20 * eachByte
)

func mix(h, chunk uint64) uint64 {
	hi, lo := bits.Mul64(h^chunk, 0xe7037ed1a0b428db)
	return hi ^ lo
}

func finish(h uint64) uint64 { return mix(h, 0x8ebc6af09c88c6e3) }

// Hash returns the same hash that a Hasher computes for word, which must be a single word in any letter case. The hash is the same in every process.
func Hash(word string) uint64 { return hashWord([]byte(word)) }

func hashWord(word []byte) uint64 {
	h, chunk, shift := uint64(seed), uint64(0), 0
	var encoded [utf8.UTFMax]byte
	for len(word) > 0 {
		r, size := decode(word)
		if word = word[size:]; r < utf8.RuneSelf {
			r |= 0x20
		}
		for _, c := range utf8.AppendRune(encoded[:0], r) {
			if shift == 64 {
				h, chunk, shift = mix(h, chunk), 0, 0
			}
			chunk |= uint64(c) << shift
			shift += 8
		}
	}
	return finish(mix(h, chunk))
}

// The classes of bytes. Those beyond ASCII count as parts of words until their characters are decoded.
const (
	gapClass = iota
	foreignClass
	digitClass
	dotClass
	dashClass
	zeroClass
	numberLetterClass // see isNumberLetter
	controlClass      // see isRareControl
)

var classes = sync.OnceValue(func() *textscan.Classes {
	return textscan.NewClasses(
		func(c byte) bool { return c < utf8.RuneSelf && !asciiInWord(c) },
		func(c byte) bool { return c >= utf8.RuneSelf },
		isDigit,
		func(c byte) bool { return c == '.' },
		func(c byte) bool { return c == '-' },
		func(c byte) bool { return c == '0' },
		isNumberLetter,
		isRareControl,
	)
})

func isDigit(c byte) bool { return c-'0' < 10 }

// Hasher hashes the words of texts, and reuses its buffers. It is not safe for concurrent use.
type Hasher struct {
	blocks    []textscan.Block // of the last text
	padded    []byte           // that text, with NUL bytes up to the end of a block and a chunk
	unescaped [2][]byte        // for even and odd depths of escaping
	respelled []byte
}

// paddedBlock is a block of text, with room to load a chunk from its last byte.
type paddedBlock [textscan.BlockSize + 8]byte

// AppendWords appends the hash of each word of text to dst, in any order and with repetitions.
func (w *Hasher) AppendWords(dst []uint64, text []byte) []uint64 {
	const size = textscan.BlockSize
	blocks := len(text)/size + 1
	w.padded = append(append(w.padded[:0], text...), new(paddedBlock)[:]...)
	w.blocks = classes().Classify(w.blocks, w.padded[:blocks*size])
	afterGap := uint64(1)
	for i := range blocks {
		gaps := w.blocks[i][gapClass]
		starts := (gaps<<1 | afterGap) &^ gaps
		afterGap = gaps >> 63
		if w.blocks[i][foreignClass] == 0 {
			short := starts & within8(gaps)
			dst = appendShort(dst, (*paddedBlock)(w.padded[i*size:]), short, gaps)
			starts &^= short
		}
		for ; starts != 0; starts &= starts - 1 {
			start := i*size + bits.TrailingZeros64(starts)
			dst = appendRun(dst, w.padded[start:textscan.Find(w.blocks, gapClass, start, len(text))])
		}
	}
	return dst
}

// within8 returns the positions that are 1 to 8 before one of those in mask.
func within8(mask uint64) uint64 {
	mask |= mask >> 1
	mask |= mask >> 2
	return (mask | mask>>4) >> 1
}

// appendShort hashes ASCII words that fit in a chunk and end in their block. Most do, and need no branch.
func appendShort(dst []uint64, block *paddedBlock, starts, gaps uint64) []uint64 {
	const last = 1 << 63 // tells the compiler that a mask is not zero
	n := bits.OnesCount64(starts)
	dst = slices.Grow(dst, n)
	hashes := dst[len(dst):][:n]
	for i := range hashes {
		at := bits.TrailingZeros64(starts|last) & 63
		starts &= starts - 1
		length := bits.TrailingZeros64(gaps>>at | last)
		hashes[i] = finish(mix(seed, chunkAt(block[at:])&firstBytes[length&7]))
	}
	return dst[:len(dst)+n]
}

// firstBytes has the mask for the last chunk of a word, by the length of the word modulo 8.
var firstBytes = [8]uint64{1<<64 - 1, 1<<8 - 1, 1<<16 - 1, 1<<24 - 1, 1<<32 - 1, 1<<40 - 1, 1<<48 - 1, 1<<56 - 1}

// chunkAt may read beyond the length of b, within its capacity.
func chunkAt(b []byte) uint64 { return binary.LittleEndian.Uint64(b[:8]) | caseBits }

// appendRun hashes the padded bytes between two gaps. They are one word, unless some are not ASCII.
func appendRun(dst []uint64, run []byte) []uint64 {
	h, all, rest := uint64(seed), uint64(0), run
	for ; len(rest) > 8; rest = rest[8:] {
		h, all = mix(h, chunkAt(rest)), all|chunkAt(rest)
	}
	chunk := chunkAt(rest) & firstBytes[len(rest)&7]
	if (all|chunk)&highBits == 0 {
		return append(dst, finish(mix(h, chunk)))
	}
	for start, end := next(run, 0); start < end; start, end = next(run, end) {
		dst = append(dst, hashWord(run[start:end]))
	}
	return dst
}
