//go:build !amd64 || purego

package simd

func convertVectors[D, S Integer]([]D, []S, D) (done int) { return 0 }

func divideVectors([]float64, []int32, float64) (done int) { return 0 }

func withinVectors[U Narrow](_ []uint32, _ []U, _, _, _ uint32) (done, n int) { return 0, 0 }

func markedVectors([]int32, []uint32, int32, []uint8) (done, n int) { return 0, 0 }

func addVectors[T Signed](_, _, _ []T, _ bool) (done int, ok bool) { return 0, true }

func extremeVectors[T Signed | Narrow](v []T) (done int, least, most T) { return 0, v[0], v[0] }
