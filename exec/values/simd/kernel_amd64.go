//go:build !purego

package simd

import (
	"math"
	"unsafe"

	"golang.org/x/sys/cpu"
)

const vectorBytes = 32

// inVectors returns how many leading values of v fill whole vectors.
func inVectors[T any](v []T) int {
	if !cpu.X86.HasAVX2 || !cpu.X86.HasPOPCNT {
		return 0
	}
	return len(v) &^ (vectorBytes/sizeOf(v) - 1)
}

func sizeOf[T any](v []T) int { return int(unsafe.Sizeof(v[0])) }

func start[T any](v []T) unsafe.Pointer { return unsafe.Pointer(&v[0]) }

func convertVectors[D, S Integer](dst []D, src []S, base D) (done int) {
	if done = inVectors(dst); done == 0 || sizeOf(dst) < sizeOf(src) {
		return 0
	}
	var sign uint64 // flipping this bit and subtracting it extends the sign
	if isSigned := ^S(0) < 0; isSigned {
		sign = 1 << (8*sizeOf(src) - 1)
	}
	convertAVX2(start(dst), start(src), done, sizeOf(src)<<4|sizeOf(dst), sign, uint64(base)-sign)
	return done
}

func divideVectors(dst []float64, src []int32, unit float64) (done int) {
	if done = inVectors(dst); done > 0 {
		divideAVX2(&dst[0], &src[0], done, unit)
	}
	return done
}

func withinVectors[U Narrow](out []uint32, v []U, first, lo, width uint32) (done, n int) {
	if done = inVectors(out); done > 0 {
		n = withinAVX2(&out[0], start(v), done, sizeOf(v), &setBits, first, lo, width)
	}
	return done, n
}

func markedVectors(out []int32, codes []uint32, first int32, marks []uint8) (done, n int) {
	if inVectors(out) == 0 || len(marks) == 0 || cap(marks)-len(marks) < MarksSlack {
		return 0, 0
	}
	return markedAVX2(&out[0], &codes[0], inVectors(out), &marks[0], &setBits, first, int32(min(len(marks)-1, math.MaxInt32)))
}

// setBits has the positions of the set bits of each byte, one in each byte of a word.
var setBits = func() (table [256]uint64) {
	for b := 1; b < len(table); b++ {
		table[b] = (table[b>>1] + 0x0101010101010101) << (b & 1 * 8)
	}
	return table
}()

func extremeVectors[T Signed | Narrow](v []T) (done int, least, most T) {
	size := sizeOf(v)
	if done = inVectors(v); done == 0 || size > 4 {
		return 0, v[0], v[0]
	}
	form := size
	if isSigned := ^T(0) < 0; isSigned {
		form = -size
	}
	var lanes [2 * vectorBytes]T
	extremesAVX2(start(lanes[:]), start(v), done*size, form)
	least, most = extremes(lanes[:len(lanes)/size], v[0], v[0])
	return done, least, most
}

func addVectors[T Signed](out, a, b []T, subtracts bool) (done int, ok bool) {
	if done = inVectors(out); done == 0 || sizeOf(out) < 4 {
		return 0, true
	}
	form := sizeOf(out)
	if subtracts {
		form = -form
	}
	return done, addAVX2(start(out), start(a), start(b), done*sizeOf(out), form) == 0
}

// convertAVX2 sets dst[i] to (src[i] ^ flip) + base. The two hexadecimal digits of form are the sizes of both.
//
//go:noescape
func convertAVX2(dst, src unsafe.Pointer, n, form int, flip, base uint64)

//go:noescape
func divideAVX2(dst *float64, src *int32, n int, unit float64)

//go:noescape
func withinAVX2(out *uint32, v unsafe.Pointer, n, size int, table *[256]uint64, first, lo, width uint32) (kept int)

// markedAVX2 stops before a vector with a code above last.
//
//go:noescape
func markedAVX2(out *int32, codes *uint32, n int, marks *uint8, table *[256]uint64, first, last int32) (done, kept int)

// extremesAVX2 stores a vector of minimums and one of maximums. The integers have form bytes, or -form if signed.
//
//go:noescape
func extremesAVX2(lanes, v unsafe.Pointer, size, form int)

// addAVX2 adds integers of form bytes, or subtracts integers of -form bytes.
//
//go:noescape
func addAVX2(out, a, b unsafe.Pointer, size, form int) (overflows int)
