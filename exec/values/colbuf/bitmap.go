package colbuf

import (
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow/bitutil"
)

// bit returns bit i of b, as 0 or 1.
func bit(b []byte, i int) byte { return b[i>>3] >> (i & 7) & 1 }

// putBit sets bit i of b to v, which is 0 or 1.
func putBit(b []byte, i int, v byte) { b[i>>3] = b[i>>3]&^(1<<(i&7)) | v<<(i&7) }

// copyBits copies n bits from src, starting at bit from, to dst, starting at bit at. Unlike Arrow's function it does not allocate.
func copyBits(dst []byte, at int, src []byte, from, n int) {
	for ; n > 0 && at&7 != 0; at, from, n = at+1, from+1, n-1 {
		putBit(dst, at, bit(src, from))
	}
	whole, rest := dst[at>>3:][:n>>3], src[from>>3:]
	if shift := from & 7; shift == 0 {
		copy(whole, rest)
	} else {
		for i := range whole {
			whole[i] = byte((uint(rest[i]) | uint(rest[i+1])<<8) >> shift)
		}
	}
	for i := n &^ 7; i < n; i++ {
		putBit(dst, at+i, bit(src, from+i))
	}
}

// gatherBits copies selected bits of src to dst, starting at bit index at. rows lists the source indexes, relative to the offset from. dst may be src if
// the two offsets are equal.
func gatherBits(dst []byte, at int, src []byte, from int, rows []uint32) {
	for ; len(rows) > 0 && at&7 != 0; at, rows = at+1, rows[1:] {
		putBit(dst, at, bit(src, from+int(rows[0])))
	}
	for ; len(rows) >= 8; at, rows = at+8, rows[8:] {
		var b byte
		for i, r := range rows[:8] {
			b |= bit(src, from+int(r)) << (i & 7)
		}
		dst[at>>3] = b
	}
	for i, r := range rows {
		putBit(dst, at+i, bit(src, from+int(r)))
	}
}

// appendBits appends the bits [from, to) of src to dst, padded to whole bytes with zeros.
func appendBits(dst, src []byte, from, to int) []byte {
	at := len(dst)
	dst = extend(dst, (to-from+7)/8)
	clear(dst[at:])
	copyBits(dst[at:], 0, src, from, to-from)
	return dst
}

// countBits returns the number of set bits in the range [from, from+n) of b.
func countBits(b []byte, from, n int) int { return bitutil.CountSetBits(b, from, n) }

// fillNulls replaces each NULL in v with x. valid is the validity bitmap, and the parameter from is the index of the bit for v[0].
func fillNulls[T any](v []T, x T, valid []byte, from int) {
	for i := -(from & 7); i < len(v); i += 8 {
		for nulls := ^valid[(from+i)>>3]; nulls != 0; nulls &= nulls - 1 {
			if j := i + bits.TrailingZeros8(nulls); uint(j) < uint(len(v)) {
				v[j] = x
			}
		}
	}
}

// avoidsNulls is a quick test that none of the rows, which ascend and count from the bit at from, is NULL. It looks up
// each NULL among them, so it returns false without looking if there are few rows or many NULLs.
func avoidsNulls(valid []byte, from int, rows []uint32) bool {
	const manyRows, rowsForNull = 64, 32
	if len(rows) <= manyRows {
		return false
	}
	at, end := from+int(rows[0]), from+int(rows[len(rows)-1])+1
	nulls := end - at - countBits(valid, at, end-at)
	if nulls*rowsForNull > len(rows) {
		return false
	}
	for ; nulls > 0; at, nulls = at+1, nulls-1 {
		at = nextNull(valid, at)
		row := uint32(at - from)
		if row < rows[0] {
			continue
		}
		i, found := slices.BinarySearch(rows[:min(len(rows), int(row-rows[0])+1)], row)
		if found {
			return false
		}
		rows = rows[i:]
	}
	return true
}

// nextNull returns the first clear bit from at on. There must be one.
func nextNull(valid []byte, at int) int {
	for {
		if nulls := ^valid[at>>3] >> (at & 7); nulls != 0 {
			return at + bits.TrailingZeros8(nulls)
		}
		at = (at | 7) + 1
	}
}
