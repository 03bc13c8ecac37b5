//go:build !amd64 || purego

package simd

func bitmapVectors[U Narrow]([]uint32, []U, []uint64, uint32, uint32) (done, n int) { return 0, 0 }
