//go:build !amd64 || purego

package simd

func sumVectors([]int64) (done int, wrapped, upper int64) { return 0, 0, 0 }

func markVectors[T Integer]([]uint8, []T) (done int) { return 0 }

func digitVectors[T Signed]([]uint32, uint32, []T, int64, uint32) (done int, most uint32) {
	return 0, 0
}
