// Package simd has loops over slices of numbers. Vector instructions compute the leading values if the processor has
// them, and a portable loop computes the rest.
//
// Read Convert first.
package simd

// Signed is a signed integer of a fixed size.
type Signed interface{ int8 | int16 | int32 | int64 }

// Integer is an integer of a fixed size.
type Integer interface {
	Signed | uint8 | uint16 | uint32 | uint64
}

// Narrow is an unsigned integer that Within can test.
type Narrow interface{ uint8 | uint16 | uint32 }

// Convert sets dst[i] to base + D(src[i]) for all of src.
func Convert[D, S Integer](dst []D, src []S, base D) {
	done := convertVectors(dst[:len(src)], src, base)
	convert(dst[done:], src[done:], base)
}

func convert[D, S Integer](dst []D, src []S, base D) {
	for ; len(src) >= 4 && len(dst) >= 4; dst, src = dst[4:], src[4:] { // the loop costs more than a conversion
		dst[0], dst[1], dst[2], dst[3] = base+D(src[0]), base+D(src[1]), base+D(src[2]), base+D(src[3])
	}
	for i, x := range src {
		dst[i] = base + D(x)
	}
}

// Fill sets all of dst to x.
func Fill[T any](dst []T, x T) {
	for n := copy(dst, []T{x}); n < len(dst); n *= 2 {
		copy(dst[n:], dst[:n])
	}
}

// Divide sets dst[i] to src[i] / unit for all of src, which may be the second half of the memory of dst.
func Divide(dst []float64, src []int32, unit float64) {
	done := divideVectors(dst[:len(src)], src, unit)
	divide(dst[done:], src[done:], unit)
}

func divide(dst []float64, src []int32, unit float64) {
	if unit == 1 {
		for i, x := range src {
			dst[i] = float64(x)
		}
		return
	}
	for i, x := range src {
		dst[i] = float64(x) / unit
	}
}

// Within returns first + i for each i with uint32(v[i]) - lo <= width, so the range may wrap around. The result is a
// prefix of out, which must be as long as v.
func Within[U Narrow](out []uint32, v []U, first, lo, width uint32) []uint32 {
	done, n := withinVectors(out[:len(v)], v, first, lo, width)
	return out[:n+within(out[n:], v[done:], first+uint32(done), lo, width)]
}

func within[U Narrow](out []uint32, v []U, first, lo, width uint32) (n int) {
	for i, x := range v {
		out[n] = first + uint32(i)
		n += int((uint64(uint32(x)-lo) - uint64(width) - 1) >> 63)
	}
	return n
}

// MarksSlack is the capacity beyond their length with which the marks of Marked are read faster.
const MarksSlack = 3

// Marked returns the rows for which marks[codes[row]] is 1 and not 0. The rows ascend. The result is a prefix of out,
// which must be as long as rows. ok is false if one of their codes has no mark.
func Marked(out, rows []int32, codes []uint32, marks []uint8) (kept []int32, ok bool) {
	done, n := 0, 0
	if last := len(rows) - 1; last >= 0 && int(rows[last]-rows[0]) == last {
		done, n = markedVectors(out[:len(rows)], codes[rows[0]:][:len(rows)], rows[0], marks)
	}
	more, ok := marked(out[n:], rows[done:], codes, marks)
	return out[:n+more], ok
}

// marked writes every row and advances only past those that pass, because a branch would be mispredicted too often.
func marked(out, rows []int32, codes []uint32, marks []uint8) (n int, ok bool) {
	for _, row := range rows {
		code := codes[row]
		if uint(code) >= uint(len(marks)) {
			return 0, false
		}
		out[n] = row
		n += int(marks[code])
	}
	return n, true
}

// Extremes returns the least and the largest of v, which must not be empty.
func Extremes[T Signed | Narrow](v []T) (least, most T) {
	done, least, most := extremeVectors(v)
	return extremes(v[done:], least, most)
}

func extremes[T Signed | Narrow](v []T, least, most T) (T, T) {
	lo, hi := int64(least), int64(most) // bytes have no conditional move
	for _, x := range v {
		lo, hi = min(lo, int64(x)), max(hi, int64(x))
	}
	return T(lo), T(hi)
}

// Add sets out[i] to a[i] + b[i], and returns false if a sum overflows. out may be a.
func Add[T Signed](out, a, b []T) bool {
	done, ok := addVectors(out, a[:len(out)], b[:len(out)], false)
	return add(out[done:], a[done:], b[done:]) && ok
}

// add detects an overflow by a sign that differs from the signs of both operands.
func add[T Signed](out, a, b []T) bool {
	a, b = a[:len(out)], b[:len(out)]
	var overflow T
	for i := range out {
		r := a[i] + b[i]
		overflow |= (r ^ a[i]) & (r ^ b[i])
		out[i] = r
	}
	return overflow >= 0
}

// Subtract is Add for a[i] - b[i].
func Subtract[T Signed](out, a, b []T) bool {
	done, ok := addVectors(out, a[:len(out)], b[:len(out)], true)
	return subtract(out[done:], a[done:], b[done:]) && ok
}

func subtract[T Signed](out, a, b []T) bool {
	a, b = a[:len(out)], b[:len(out)]
	var overflow T
	for i := range out {
		r := a[i] - b[i]
		overflow |= (a[i] ^ b[i]) & (r ^ a[i])
		out[i] = r
	}
	return overflow >= 0
}
