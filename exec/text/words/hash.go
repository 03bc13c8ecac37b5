package words

import (
	"encoding/binary"
	"math/bits"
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
	wordClass = iota
	digitClass
	dotClass
)

var classes = sync.OnceValue(func() *textscan.Classes {
	return textscan.NewClasses(
		func(c byte) bool { return c >= utf8.RuneSelf || asciiInWord(c) },
		isDigit,
		func(c byte) bool { return c == '.' },
	)
})

func isDigit(c byte) bool { return c-'0' < 10 }

// Hasher hashes the words of texts, and reuses its buffers. It is not safe for concurrent use.
type Hasher struct {
	blocks    []textscan.Block // of the last text
	padded    []byte           // that text, with room to load a chunk from its last byte
	unescaped []byte
}

// AppendWords appends the hash of each word of text to dst, in their order and with repetitions.
func (w *Hasher) AppendWords(dst []uint64, text []byte) []uint64 {
	w.blocks = classes().Classify(w.blocks, text)
	w.padded = binary.LittleEndian.AppendUint64(append(w.padded[:0], text...), 0)
	padded := w.padded
	var open uint64 // 1 if a word goes on from the last block
	var openedAt int
	for i := range w.blocks { // the last is empty
		in, base := w.blocks[i][wordClass], i*textscan.BlockSize
		starts, ends := in&^(in<<1|open), (in<<1|open)&^in
		for ; ends != 0; ends &= ends - 1 {
			start, end := openedAt, base+bits.TrailingZeros64(ends)
			if open == 0 {
				start = base + bits.TrailingZeros64(starts)
				starts &= starts - 1
			}
			open = 0
			h, all, at := uint64(seed), uint64(0), start
			for ; end-at > 8; at += 8 {
				chunk := binary.LittleEndian.Uint64(padded[at:at+8]) | caseBits
				h, all = mix(h, chunk), all|chunk
			}
			chunk := (binary.LittleEndian.Uint64(padded[at:at+8]) | caseBits) & (^uint64(0) >> ((8 * (at - end)) & 63))
			if (all|chunk)&highBits != 0 {
				dst = appendDecoded(dst, padded[start:end])
				continue
			}
			dst = append(dst, finish(mix(h, chunk)))
		}
		if starts != 0 {
			open, openedAt = 1, base+bits.TrailingZeros64(starts)
		}
	}
	return dst
}

// appendDecoded is AppendWords for any characters.
func appendDecoded(dst []uint64, text []byte) []uint64 {
	for start, end := next(text, 0); start < end; start, end = next(text, end) {
		dst = append(dst, hashWord(text[start:end]))
	}
	return dst
}
