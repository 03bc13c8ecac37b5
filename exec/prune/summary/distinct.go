package summary

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

const (
	recentSlots  = 1 << 11
	leastSlots   = 1 << 8
	mostExact    = 1 << 18 // distinct hashes that are stored exactly, in 6 MB
	largestBloom = 1 << 23 // bytes; a power of two
	// mostValues is the number of values at which the largest filter has 8 bits per value. With more values it would exclude too little for its size.
	mostValues = largestBloom
)

// distinct collects the summaries for bounds.Values and bounds.Words. Each is a Bloom filter sized for the number of distinct hashes. While there are
// few hashes, distinct keeps them in a set. After that it fills a filter of the maximum size, and at the end halves that filter as often as the number
// of hashes allows.
type distinct struct {
	hash   func(dst []uint64, c *colbuf.Column, from, to int) []uint64
	step   []uint64
	recent [recentSlots]uint64

	slots  []uint64 // a set with open addressing; 0 is an empty slot
	hashes []uint64 // those in slots
	zero   bool     // the hash 0 was added

	large Bloom
	count int // of the hashes in large

	lists  bool // the result is a List, and a full set is emptied into lister
	lister lister
}

func (d *distinct) isOverfull() bool { return d.count > mostValues || d.lister.distinct > mostListed }

// IsOverfull reports whether a Bloom filter or a List was given up, because the range has too many distinct hashes.
func IsOverfull(data []byte) bool { return len(data) == 1 }

func (d *distinct) reset() {
	if len(d.slots) > max(leastSlots, 32*len(d.hashes)) {
		d.slots = nil // clearing it for each of many small files would cost more than they do
	}
	clear(d.slots)
	clear(d.recent[:])
	d.lister.reset()
	d.hashes, d.zero, d.large, d.count = d.hashes[:0], false, nil, 0
}

func (d *distinct) add(c *colbuf.Column, from, to int) {
	for ; from < to && !d.isOverfull(); from += stepValues {
		d.step = d.hash(d.step[:0], c, from, min(to, from+stepValues))
		d.addHashes(d.step)
	}
}

// addHashes overwrites its argument.
func (d *distinct) addHashes(hashes []uint64) {
	rest := d.withoutRecent(hashes)
	for d.large == nil && len(rest) > 0 {
		if 2*len(d.hashes) >= len(d.slots) {
			d.grow()
			continue
		}
		n := min(len(rest), len(d.slots)/2-len(d.hashes))
		d.insert(rest[:n])
		rest = rest[n:]
	}
	for _, h := range rest {
		if !d.large.MayHave(h) {
			d.large.add(h)
			d.count++
		}
	}
}

// withoutRecent removes most repetitions from hashes. Unlike the set, it has no branch that the CPU could mispredict.
func (d *distinct) withoutRecent(hashes []uint64) []uint64 {
	n := 0
	for _, h := range hashes {
		// The low bits choose the slot, so one of them can mark it as used.
		slot, mark := &d.recent[h%recentSlots], h|1
		hashes[n] = h
		n += int(nonZero(*slot ^ mark))
		*slot = mark
	}
	return hashes[:n]
}

// nonZero returns 0 or 1.
func nonZero(n uint64) uint64 { return (n | -n) >> 63 }

func (d *distinct) memory() int64 {
	listed := d.lister.distinct + d.lister.added
	return int64(8*(cap(d.slots)+cap(d.hashes)+cap(d.step)+recentSlots) + len(d.large) + 4*listed)
}

// insert adds hashes to the set, which has room for them. Only a collision takes a branch.
func (d *distinct) insert(hashes []uint64) {
	slots, mask := d.slots, uint64(len(d.slots)-1)
	n := len(d.hashes)
	all := slices.Grow(d.hashes, len(hashes))[:n+len(hashes)]
	for _, h := range hashes {
		if h == 0 {
			d.zero = true
			continue
		}
		i := h & mask
		for nonZero(slots[i])&nonZero(slots[i]^h) != 0 {
			i = (i + 1) & mask
		}
		all[n] = h
		n += int(nonZero(slots[i] ^ h))
		slots[i] = h
	}
	d.hashes = all[:n]
}

// grow enlarges the hash set. If the set has reached its size limit, grow replaces it with a Bloom filter of the maximum size.
func (d *distinct) grow() {
	if len(d.hashes) >= mostExact && d.lists {
		d.lister.add(d.hashes)
		clear(d.slots)
		d.hashes = d.hashes[:0]
		return
	}
	if len(d.hashes) >= mostExact {
		d.large, d.count = d.filled(make(Bloom, largestBloom)), len(d.hashes)
		return
	}
	d.slots = make([]uint64, min(max(leastSlots, 4*len(d.slots)), 2*mostExact))
	all := d.hashes
	d.hashes = all[:0]
	d.insert(all)
}

// filled adds the hashes of the set to f and returns f.
func (d *distinct) filled(f Bloom) Bloom {
	for _, h := range d.hashes {
		f.add(h)
	}
	if d.zero {
		f.add(0)
	}
	return f
}

func (d *distinct) encode() []byte {
	switch {
	case d.isOverfull():
		return []byte{0} // shorter than a block
	case d.lists:
		if d.zero {
			d.hashes = append(d.hashes, 0)
		}
		d.lister.add(d.hashes)
		return d.lister.encode()
	case d.large == nil:
		return d.filled(newBloom(len(d.hashes)))
	}
	f := d.large
	for len(f)/2 >= d.count*bytesPerValue {
		f = f.halved()
	}
	return bytes.Clone(f)
}

func appendValueHashes(dst []uint64, c *colbuf.Column, from, to int) []uint64 {
	if isBytes(c.Kind) {
		for i := from; i < to; i++ {
			if !c.IsNull(i) {
				dst = append(dst, xxh3.Hash(bytesAt(c, i)))
			}
		}
		return dst
	}
	var step [stepValues]number
	for _, n := range appendNumbers(step[:0], c, from, to) {
		dst = append(dst, n.hash())
	}
	return dst
}

func (n number) hash() uint64 {
	mix := func(a, b uint64) uint64 {
		hi, lo := bits.Mul64(a, b)
		return hi ^ lo
	}
	return mix(mix(uint64(n.high)^0xa0761d6478bd642f, 0xe7037ed1a0b428db)^n.low, 0x8ebc6af09c88c6e3)
}

type wordHasher struct{ words.Hasher }

func (w *wordHasher) appendHashes(dst []uint64, c *colbuf.Column, from, to int) []uint64 {
	for i := from; i < to; i++ {
		dst = w.AppendWords(dst, bytesAt(c, i)) // NULL has no bytes
	}
	return dst
}
