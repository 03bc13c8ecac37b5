//go:build !purego

package textscan

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"golang.org/x/sys/cpu"
)

// shortDecimals is like shortDecimalsPortable, but parses four numbers at a time. It may stop at an earlier field than shortDecimalsPortable would.
func shortDecimals(out []decimal128.Num, b []byte, from, to []uint32, f *decimalForm) int {
	n := 0
	if cpu.X86.HasAVX2 {
		n = decimalsAVX2(unsafe.SliceData(out), unsafe.SliceData(b), len(b), unsafe.SliceData(from), unsafe.SliceData(to), len(from)/4, f)
	}
	rest := min(n+4, len(from))
	return n + shortDecimalsPortable(out[n:rest], b, from[n:rest], to[n:rest], f)
}

// decimalsAVX2 parses fields of b, which has size bytes, in groups of four, up to fours groups. It stops at a group with a field that is too long
// for it. It returns the number of parsed fields.
//
//go:noescape
func decimalsAVX2(out *decimal128.Num, b *byte, size int, from, to *uint32, fours int, f *decimalForm) int

// intsAVX2 is shortInts for some groups of four fields, of which there is at least one. Each value has width bytes.
//
//go:noescape
func intsAVX2(out unsafe.Pointer, b *byte, size int, from, to *uint32, fours int, width uintptr) int

// shortInts is like intsPortable, but takes four fields at a time, and only those of one to eight digits.
func shortInts[T int32 | int64](out []T, b []byte, from, to []uint32) int {
	if !cpu.X86.HasAVX2 || len(from) < 4 {
		return 0
	}
	width := unsafe.Sizeof(out[0])
	return intsAVX2(unsafe.Pointer(&out[0]), unsafe.SliceData(b), len(b), &from[0], &to[0], len(from)/4, width)
}
