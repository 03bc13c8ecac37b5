//go:build !purego

package simd

import (
	"math"
	"slices"
	"unsafe"
)

func sumVectors(v []int64) (done int, wrapped, upper int64) {
	var lanes [2][4]int64
	if done = inVectors(v) &^ 7; done > 0 {
		sumAVX2(&lanes, &v[0], done)
	}
	for i := range 4 {
		wrapped, upper = wrapped+lanes[0][i], upper+lanes[1][i]
	}
	return done, wrapped, upper - int64(done)<<31
}

func markVectors[T Integer](marks []uint8, v []T) (done int) {
	if done = inVectors(marks); done == 0 || sizeOf(v) < 4 {
		return 0
	}
	markAVX2(&marks[0], start(v), done, sizeOf(v))
	return done
}

func digitVectors[T Signed](numbers []uint32, scale uint32, v []T, base int64, limit uint32) (done int, most uint32) {
	wraps := sizeOf(v) == 4 && (base < math.MinInt32 || base > math.MaxInt32-int64(limit))
	if done = inVectors(numbers); done == 0 || sizeOf(v) < 4 || wraps {
		return 0, 0
	}
	var lanes [8]uint32
	digitsAVX2(&lanes, &numbers[0], start(v), done, sizeOf(v), base, scale, limit)
	return done, slices.Max(lanes[:])
}

// sumAVX2 stores the vectors of the sums of v, and of its upper halves, each of which is raised by 1<<31.
//
//go:noescape
func sumAVX2(lanes *[2][4]int64, v *int64, n int)

//go:noescape
func markAVX2(marks *uint8, v unsafe.Pointer, n, size int)

//go:noescape
func digitsAVX2(most *[8]uint32, numbers *uint32, v unsafe.Pointer, n, size int, base int64, scale, limit uint32)
