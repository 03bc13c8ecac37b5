package summary

import (
	"encoding/binary"
	"iter"
	"slices"
)

// This file lists hashes for a shared index, which needs the hashes themselves where the cache takes a Bloom filter.

const (
	// ListedBits is the number of leading bits of a hash that a List keeps.
	ListedBits = bucketBits + 32
	// Buckets is the number of parts of a List, which divide the hashes by their first bits.
	Buckets    = 1 << bucketBits
	bucketBits = 4
	// mostListed is the number of distinct hashes that a List can have. A task returns it in one message.
	mostListed = 1 << 24
	// compactEvery is the number of added hashes after which repetitions are removed.
	compactEvery = mostListed / 4
)

// List has hashes in any order, some of them repeatedly. For each bucket it has their number, and then the next
// 32 bits of each.
type List []byte

// Bucket yields the hashes whose first bits are the given number. Their bits beyond ListedBits are zero.
func (l List) Bucket(bucket int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for rest := l.bytesOf(bucket); len(rest) >= 4; rest = rest[4:] {
			if !yield((uint64(bucket)<<32 | uint64(binary.LittleEndian.Uint32(rest))) << (64 - ListedBits)) {
				return
			}
		}
	}
}

func (l List) bytesOf(bucket int) []byte {
	for ; len(l) >= 4; bucket-- {
		end := 4 + 4*int(binary.LittleEndian.Uint32(l))
		if bucket == 0 {
			return l[4:end]
		}
		l = l[end:]
	}
	return nil
}

// Len returns the number of hashes.
func (l List) Len() int { return max(0, len(l)/4-Buckets) }

// NewList returns the List of some hashes.
func NewList(hashes ...uint64) List {
	var l lister
	l.add(hashes)
	return l.encode()
}

// lister builds a List.
type lister struct {
	buckets  [Buckets][]uint32
	distinct int // hashes that were left by the last compaction
	added    int // since then
}

func (l *lister) add(hashes []uint64) {
	for _, h := range hashes {
		bucket := &l.buckets[h>>(64-bucketBits)]
		*bucket = append(*bucket, uint32(h>>(64-ListedBits)))
	}
	l.added += len(hashes)
	if l.added < compactEvery {
		return
	}
	l.distinct, l.added = 0, 0
	for i, bucket := range l.buckets {
		slices.Sort(bucket)
		l.buckets[i] = slices.Compact(bucket)
		l.distinct += len(l.buckets[i])
	}
}

func (l *lister) encode() List {
	b := make(List, 0, 4*(len(l.buckets)+l.distinct+l.added))
	for _, bucket := range l.buckets {
		b = binary.LittleEndian.AppendUint32(b, uint32(len(bucket)))
		for _, bits := range bucket {
			b = binary.LittleEndian.AppendUint32(b, bits)
		}
	}
	return b
}

func (l *lister) reset() {
	if isLarge := l.distinct > 0; isLarge {
		*l = lister{}
	}
	for i := range l.buckets {
		l.buckets[i] = l.buckets[i][:0]
	}
	l.added = 0
}
