package colbuf

import (
	"math"

	"github.com/winnowdb/winnow/exec/values/simd"
)

// Doubles from text mostly have few digits. Their part of a block begins with the number of digits after the point,
// which is followed by the digits as numbers, or with rawDoubles, which is followed by eight bytes for each.
const rawDoubles = 10

func (e *Encoder) appendDoubles(dst []byte, v []float64) []byte {
	e.narrow = resize(e.narrow, len(v))
	misfit := 0
	for scale := range rawDoubles {
		unit := math.Pow10(scale)
		if misfit < len(v) && toDigits(e.narrow, v[misfit:][:1], unit) == 0 {
			continue
		}
		if misfit = toDigits(e.narrow, v, unit); misfit == len(v) {
			return appendNumbers(append(dst, byte(scale)), e.narrow)
		}
	}
	return append(append(dst, rawDoubles), bytesOf(v)...)
}

// toDigits sets digits to v × unit. It returns how many leading values a division restores bit for bit.
func toDigits(digits []int32, v []float64, unit float64) int {
	const rounder = 3 << 51 // a sum with it has the nearest integer in its low bits
	digits = digits[:len(v)]
	for i, x := range v {
		digits[i] = int32(math.Float64bits(x*unit + rounder))
		if math.Float64bits(float64(digits[i])/unit) != math.Float64bits(x) {
			return i
		}
	}
	return len(v)
}

// appendDoubles appends the selected numbers to c, with scale digits after the point.
func (p *numbers) appendDoubles(c *Column, s selection, scale int) {
	c.Float64s = lengthen(c, c.Float64s, s.n)
	dst := c.Float64s[len(c.Float64s)-s.n:]
	digits := inBytes[int32](bytesOf(dst))[s.n:]
	unpack(digits, p, s)
	simd.Divide(dst, digits, math.Pow10(scale))
}
