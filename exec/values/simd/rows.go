package simd

// The loops in this file make and filter lists of ascending rows.

// Enumerate sets rows to 0, 1, 2 and so on.
func Enumerate(rows []uint32) {
	const piece = 512 // stays in the fastest cache
	for n := copy(rows, []uint32{0, 1, 2, 3, 4, 5, 6, 7}); n < len(rows); n += min(n, piece) {
		Convert(rows[n:], rows[:min(n, piece, len(rows)-n)], uint32(n))
	}
}

// InBitmap filters rows in place. It keeps those for which words has the bit min(uint32(v[row]) + offset, end), where the
// sum may wrap around.
func InBitmap[U Narrow](rows []uint32, v []U, words []uint64, offset, end uint32) []uint32 {
	done, n := 0, 0
	if last := len(rows) - 1; last >= 0 && int(rows[last]-rows[0]) == last {
		done, n = bitmapVectors(rows, v[rows[0]:][:len(rows)], words[:end/64+1], offset, end)
	}
	return rows[:n+inBitmap(rows[n:], rows[done:], v, words, offset, end)]
}

func inBitmap[U Narrow](out, rows []uint32, v []U, words []uint64, offset, end uint32) (n int) {
	for _, row := range rows {
		beyond := int64(uint32(v[row])+offset) - int64(end)
		at := end + uint32(beyond&(beyond>>63)) // min would become a branch
		out[n] = row
		n += int(words[at/64] >> (at % 64) & 1)
	}
	return n
}
