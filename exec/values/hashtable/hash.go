package hashtable

import (
	"encoding/binary"
	"math/bits"
)

// nullHash is XORed into the hash of a row for a NULL value. Without it, NULL would hash like zero or the empty string.
const nullHash = 0x9e3779b97f4a7c15

// wordsHash mixes the 64-bit words a and b into the hash h. It uses 128-bit multiplication, as wyhash does.
func wordsHash(h, a, b uint64) uint64 {
	return mix(mix(h^a^oddWord, b^otherWord)^0x8ebc6af09c88c6e3, 0x589965cc75374cc3)
}

// hashNumbers mixes each row's value into the row's hash.
//
//go:noinline
func hashNumbers[T integer](hashes []uint64, values []T) {
	for i, v := range values[:len(hashes)] {
		hashes[i] = wordsHash(hashes[i], uint64(v), 0)
	}
}

func hashPairs(hashes []uint64, values []pair) {
	for i, v := range values[:len(hashes)] {
		hashes[i] = wordsHash(hashes[i], v.a, v.b)
	}
}

func hashStrings(hashes []uint64, starts, ends []int32, data []byte) {
	starts = starts[:len(hashes)]
	for i, end := range ends[:len(hashes)] {
		from := int(starts[i])
		var p pair
		switch n := int(end) - from; {
		case n > maxInline:
			p = pair{bytesHash(data[from:end]), longString}
		case from+pairBytes <= len(data):
			p = inline((*[pairBytes]byte)(data[from:]), n)
		default:
			p = inlineCopy(data[from:end])
		}
		hashes[i] = wordsHash(hashes[i], p.a, p.b)
	}
}

// These constants of bytesHash are odd and have half of their bits set.
const (
	oddWord   = 0xa0761d6478bd642f
	otherWord = 0xe7037ed1a0b428db
)

// bytesHash hashes b in 16-byte blocks with 128-bit multiplication, as wyhash does (Wang Yi, version 4). It is inlined, and takes half the time of xxh3
// on keys as long as a URL.
//
// The last block may overlap the previous one, so that keys of similar length take the same branches, which the processor predicts well. A loop over the
// blocks would end after a different number of iterations for each key.
func bytesHash(b []byte) uint64 {
	n, h := uint64(len(b)), uint64(oddWord)
	var first, last uint64
	switch {
	case n > 16:
		ends := b[n-16:]
		switch {
		case n > 128:
			for len(b) > 16 {
				h = blockHash(h, b)
				b = b[16:]
			}
		case n > 64:
			head, tail := b[:64], b[n-64:]
			h = blockHash(blockHash(blockHash(blockHash(h, head), head[16:]), head[32:]), head[48:])
			h = blockHash(blockHash(blockHash(h, tail), tail[16:]), tail[32:])
		case n > 32:
			head, tail := b[:32], b[n-32:]
			h = blockHash(blockHash(blockHash(h, head), head[16:]), tail)
		default:
			h = blockHash(h, b)
		}
		first, last = binary.LittleEndian.Uint64(ends), binary.LittleEndian.Uint64(ends[8:])
	case n >= 8:
		first, last = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[n-8:])
	case n >= 4:
		first, last = uint64(binary.LittleEndian.Uint32(b)), uint64(binary.LittleEndian.Uint32(b[n-4:]))
	case n > 0:
		first = uint64(b[0])<<16 | uint64(b[n/2])<<8 | uint64(b[n-1])
	}
	hi, lo := bits.Mul64(first^otherWord, last^h)
	return mix(hi^oddWord^n, lo^otherWord)
}

// blockHash mixes the first 16 bytes of b into the hash h.
func blockHash(h uint64, b []byte) uint64 {
	return mix(binary.LittleEndian.Uint64(b)^otherWord, binary.LittleEndian.Uint64(b[8:])^h)
}

// mix multiplies a and b and returns the XOR of the high and low halves of the 128-bit product.
func mix(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}
