package colbuf

import "iter"

// SkippedKeys lists keys that have no column or field, each with its row, because filters may still reject that.
type SkippedKeys struct {
	names   []byte
	entries []skippedKey // the keys, in the order of their rows
}

type skippedKey struct{ row, start, end int32 }

// Skip notes a key of the row that is being decoded. prefix leads to its object.
func (c *Columns) Skip(prefix string, key []byte) { c.Skipped.add(c.rows, prefix, key) }

func (k *SkippedKeys) add(row int, prefix string, key []byte) {
	start := len(k.names)
	k.names = append(append(k.names, prefix...), key[:min(len(key), maxShown)]...)
	k.entries = append(k.entries, skippedKey{int32(row), int32(start), int32(len(k.names))})
}

// Len returns the number of entries.
func (k *SkippedKeys) Len() int { return len(k.entries) }

// All returns the rows, in ascending order, with their keys.
func (k *SkippedKeys) All() iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for _, e := range k.entries {
			if !yield(int(e.row), k.names[e.start:e.end]) {
				return
			}
		}
	}
}

// Reset removes all entries. Columns.Finish keeps them, since filters are applied to its result.
func (k *SkippedKeys) Reset() { k.names, k.entries = k.names[:0], k.entries[:0] }

func (k *SkippedKeys) truncate(rows int) {
	for last := len(k.entries) - 1; last >= 0 && int(k.entries[last].row) >= rows; last-- {
		k.names, k.entries = k.names[:k.entries[last].start], k.entries[:last]
	}
}
