//go:build !purego

package simd

import "unsafe"

// bitmapVectors is InBitmap for rows without gaps, whose values are v.
func bitmapVectors[U Narrow](rows []uint32, v []U, words []uint64, offset, end uint32) (done, n int) {
	if done = inVectors(rows); done > 0 {
		n = bitmapAVX2(&rows[0], start(v), done, sizeOf(v), &setBits, &words[0], offset, end)
	}
	return done, n
}

//go:noescape
func bitmapAVX2(rows *uint32, v unsafe.Pointer, n, size int, table *[256]uint64, words *uint64, offset, end uint32) (kept int)
