//go:build !amd64 || purego

package simd

func copyVectors(dst []byte, offsets []int32, src []byte, starts []int32) (done int) {
	return copyShort(dst, offsets, src, starts)
}
