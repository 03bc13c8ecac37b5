package catalog

import (
	"hash/crc32"
	"slices"
)

// PartitionSet is a set of partitions, as sorted checksums of their values. Years of hours thus fit into the definition
// of a table. Rarely it contains a partition that was not added, so it must not decide which rows are read.
type PartitionSet []uint32

// With returns s and the given partitions.
func (s PartitionSet) With(partitions [][]Value) PartitionSet {
	s = slices.Clone(s)
	for _, values := range partitions {
		s = append(s, checksumOf(values))
	}
	slices.Sort(s)
	return slices.Compact(s)
}

// Has reports whether s contains the partition with these values.
func (s PartitionSet) Has(values []Value) bool {
	_, found := slices.BinarySearch(s, checksumOf(values))
	return found
}

func checksumOf(values []Value) (sum uint32) {
	for _, v := range values {
		sum = crc32.Update(sum, crc32.IEEETable, []byte(EscapeValue(v)+"/"))
	}
	return sum
}
