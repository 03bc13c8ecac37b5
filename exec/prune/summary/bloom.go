package summary

import (
	"encoding/binary"
	"math/bits"
)

const (
	// BlockBytes is the size of a block of a Bloom filter.
	BlockBytes    = 32
	bytesPerValue = 2 // a lookup of an absent value then succeeds about once in 800 times
)

// Bloom is a Bloom filter of hashes. A hash sets eight bits, all in one block, so a lookup reads one CPU cache line. A filter without blocks excludes
// nothing.
type Bloom []byte

// newBloom returns an empty filter for n values.
func newBloom(n int) Bloom {
	return make(Bloom, max(1, (n*bytesPerValue+BlockBytes-1)/BlockBytes)*BlockBytes)
}

// BlockOf returns which of so many blocks has hash h. That block alone, as a Bloom, gives the same answer for h. The
// result grows with h, which halved and shared indexes rely on.
func BlockOf(h uint64, blocks int) int {
	i, _ := bits.Mul64(h, uint64(blocks))
	return int(i)
}

func (f Bloom) block(h uint64) *[BlockBytes]byte {
	return (*[BlockBytes]byte)(f[BlockOf(h, len(f)/BlockBytes)*BlockBytes:])
}

// masks returns the bits that hash h sets in each of the four words of its block.
func masks(h uint64) (a, b, c, d uint64) {
	return twoBits[h&1023], twoBits[h>>10&1023], twoBits[h>>20&1023], twoBits[h>>30&1023]
}

// twoBits has a bit in each half of a word for ten bits of a hash. A load is faster than two shifts.
var twoBits = func() (all [1024]uint64) {
	for h := range all {
		all[h] = 1<<(h&31) | 1<<32<<(h>>5)
	}
	return all
}()

func (f Bloom) add(h uint64) {
	p, le := f.block(h), binary.LittleEndian
	a, b, c, d := masks(h)
	le.PutUint64(p[0:], le.Uint64(p[0:])|a)
	le.PutUint64(p[8:], le.Uint64(p[8:])|b)
	le.PutUint64(p[16:], le.Uint64(p[16:])|c)
	le.PutUint64(p[24:], le.Uint64(p[24:])|d)
}

// MayHave reports whether h may have been added. A false result means that it definitely was not.
func (f Bloom) MayHave(h uint64) bool {
	if len(f) < BlockBytes {
		return true
	}
	p, le := f.block(h), binary.LittleEndian
	a, b, c, d := masks(h)
	return a&^le.Uint64(p[0:])|b&^le.Uint64(p[8:])|c&^le.Uint64(p[16:])|d&^le.Uint64(p[24:]) == 0
}

// MayMatch implements Filter.
func (f Bloom) MayMatch(l *Lookup) bool { return l.Matches(f.MayHave) }

// halved returns a filter that contains the same hashes as f in half as many blocks. It overwrites f, which must have an even number of blocks.
func (f Bloom) halved() Bloom {
	le := binary.LittleEndian
	for to := 0; to < len(f)/2; to += 8 {
		from := to + to/BlockBytes*BlockBytes
		le.PutUint64(f[to:], le.Uint64(f[from:])|le.Uint64(f[from+BlockBytes:]))
	}
	return f[:len(f)/2]
}
