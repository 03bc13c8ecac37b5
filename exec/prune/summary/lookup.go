package summary

import (
	"encoding/binary"
	"slices"

	"github.com/zeebo/xxh3"
)

// Filter knows the hashes of the values, words or terms in a range of a file. They need not be in memory.
type Filter interface {
	// MayMatch returns false only if the range lacks a hash of each alternative.
	MayMatch(*Lookup) bool
}

// Lookup is what a condition asks of filters. It is built once, and then put to the filters of all ranges.
type Lookup struct {
	// AnyOf has the alternatives. Each lists the hashes that a matching record has, the most selective first.
	AnyOf [][]uint64
	// Digest identifies AnyOf, so that an index can keep its answer for all ranges.
	Digest xxh3.Uint128
}

// NewLookup retains its argument. An alternative without hashes matches every range.
func NewLookup(anyOf ...[]uint64) *Lookup {
	var b []byte
	for _, hashes := range anyOf {
		b = binary.AppendUvarint(b, uint64(len(hashes)))
		for _, h := range hashes {
			b = binary.LittleEndian.AppendUint64(b, h)
		}
	}
	return &Lookup{AnyOf: anyOf, Digest: xxh3.Hash128(b)}
}

// Matches reports whether mayHave holds for all hashes of an alternative.
func (l *Lookup) Matches(mayHave func(hash uint64) bool) bool {
	lacks := func(hash uint64) bool { return !mayHave(hash) }
	return slices.ContainsFunc(l.AnyOf, func(hashes []uint64) bool { return !slices.ContainsFunc(hashes, lacks) })
}
