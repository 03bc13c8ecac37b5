package colbuf

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/simd"
)

type (
	signed   interface{ int8 | int16 | int32 | int64 }
	unsigned interface {
		uint8 | uint16 | uint32 | uint64
	}
)

// numbers is the frame-of-reference encoding of integers in a block. Each value is base + factor × step, and each step is stored in 0, 1, 2, 4 or 8
// bytes (the width). The block contains the width, the base, the factor, the largest step and the steps. A NULL reuses the step of another value, so
// that it does not widen the range.
type numbers struct {
	width              int
	base, factor, most uint64
	steps              []byte
}

// mostConstant is the maximum number of values that may be encoded with width 0, that is, as one constant. The limit prevents a few malformed bytes from
// making a Reader allocate a lot of memory.
const mostConstant = 1 << 16

// An encoded sequence of decimals or times begins with one of these bytes.
const (
	narrowDecimals = iota // all fit in 64 bits: numbers follow
	wideDecimals          // 16 bytes follow for each
)

// appendIntegers appends v to dst, encoded as described at the numbers type. valid is nil or a validity bitmap, and the parameter from is the index of
// the bit for v[0].
func appendIntegers[T signed](e *Encoder, dst []byte, v []T, valid []byte, from int) []byte {
	if valid == nil {
		return appendNumbers(dst, v)
	}
	e.wide = resize(e.wide, len(v))
	filled := inBytes[T](bytesOf(e.wide))[:len(v)]
	copy(filled, v)
	hideNulls(filled, valid, from)
	return appendNumbers(dst, filled)
}

// hideNulls replaces the placeholders of NULLs by the first value that is not NULL.
func hideNulls[T signed](v []T, valid []byte, from int) {
	for i, x := range v {
		if bit(valid, from+i) != 0 {
			fillNulls(v, x, valid, from)
			return
		}
	}
}

// appendLengths appends the differences between consecutive offsets to dst, encoded as described at the numbers type.
func (e *Encoder) appendLengths(dst []byte, offsets []int32) []byte {
	e.narrow = resize(e.narrow, len(offsets)-1)
	lengths, at := e.narrow, offsets[0]
	for i, end := range offsets[1:][:len(lengths)] {
		lengths[i], at = end-at, end
	}
	return appendNumbers(dst, lengths)
}

func (e *Encoder) appendDecimals(dst []byte, v []decimal128.Num, valid []byte, from int) []byte {
	e.wide = resize(e.wide, len(v))
	low, high := e.wide[:len(v)], int64(0)
	for i, x := range v {
		low[i] = int64(x.LowBits())
		high |= x.HighBits() ^ int64(x.LowBits())>>63
	}
	if high != 0 {
		return append(append(dst, wideDecimals), bytesOf(v)...)
	}
	if valid != nil {
		hideNulls(low, valid, from)
	}
	dst = append(dst, narrowDecimals)
	lo, span := rangeOf(low)
	for factor := likelyFactor(low, lo); factor > 1; factor /= 1000 {
		if out, ok := appendMultiples(dst, low, lo, span, factor); ok {
			return out
		}
	}
	return appendSteps(dst, low, lo, span)
}

// likelyFactor returns the largest of 1, 10³, 10⁶ and 10⁹ that divides x - lo for the first few values x of v. Times are stored in nanoseconds, but logs
// mostly have a resolution of seconds or milliseconds.
func likelyFactor(v []int64, lo uint64) uint64 {
	factor := uint64(1e9)
	for _, x := range v[:min(len(v), 4)] {
		for (uint64(x)-lo)%factor != 0 {
			factor /= 1000
		}
	}
	return factor
}

// rangeOf returns the minimum of v, and the difference between its maximum and its minimum.
func rangeOf[T signed | simd.Narrow](v []T) (lo, span uint64) {
	if len(v) == 0 {
		return 0, 0
	}
	least, most := simd.Extremes(v)
	return uint64(least), uint64(most) - uint64(least)
}

func appendNumbers[T signed](dst []byte, v []T) []byte {
	lo, span := rangeOf(v)
	return appendSteps(dst, v, lo, span)
}

// beginNumbers appends the header for n encoded integers to dst and reserves space for their steps (see the numbers type). The parameter most is the
// largest step, which determines the width.
func beginNumbers(dst []byte, n int, base, factor, most uint64) (out, steps []byte, width int) {
	switch {
	case most == 0 && n <= mostConstant:
	case most <= math.MaxUint8:
		width = 1
	case most <= math.MaxUint16:
		width = 2
	case most <= math.MaxUint32:
		width = 4
	default:
		width = 8
	}
	dst = binary.AppendUvarint(binary.AppendUvarint(append(dst, byte(width)), base), factor)
	dst = binary.AppendUvarint(dst, most)
	out = extend(dst, n*width)
	return out, out[len(dst):], width
}

// appendSteps encodes v with factor 1 (see the numbers type) and appends it to dst. lo is the minimum of v, and span is the maximum minus lo.
func appendSteps[T signed](dst []byte, v []T, lo, span uint64) []byte {
	dst, steps, width := beginNumbers(dst, len(v), lo, 1, span)
	switch width {
	case 1:
		simd.Convert(steps, v, uint8(-lo))
	case 2:
		simd.Convert(inBytes[uint16](steps), v, uint16(-lo))
	case 4:
		simd.Convert(inBytes[uint32](steps), v, uint32(-lo))
	case 8:
		simd.Convert(inBytes[uint64](steps), v, -lo)
	}
	return dst
}

// appendMultiples is like appendSteps, but divides the steps by factor. ok is false if x - lo is not a multiple of factor for some value x.
func appendMultiples(dst []byte, v []int64, lo, span, factor uint64) (out []byte, ok bool) {
	dst, steps, width := beginNumbers(dst, len(v), lo, factor, span/factor)
	switch width {
	case 0:
		ok = span == 0
	case 1:
		ok = divide(steps, v, lo, factor)
	case 2:
		ok = divide(inBytes[uint16](steps), v, lo, factor)
	case 4:
		ok = divide(inBytes[uint32](steps), v, lo, factor)
	case 8:
		ok = divide(inBytes[uint64](steps), v, lo, factor)
	}
	return dst, ok
}

// divide sets steps to (v - lo) / factor, and reports whether all divisions were exact. Instead of dividing, it multiplies by the modular inverse of the
// odd part of factor and rotates the product. The result is the quotient for a multiple of factor, and exceeds every possible quotient otherwise
// (Hacker's Delight, 10-17).
func divide[U unsigned](steps []U, v []int64, lo, factor uint64) bool {
	twos := bits.TrailingZeros64(factor)
	odd := factor >> twos
	inverse := odd
	for range 5 { // Newton's method doubles the correct bits, which are 3 at first.
		inverse *= 2 - odd*inverse
	}
	most := math.MaxUint64 / factor
	steps = steps[:len(v)]
	for i, x := range v {
		q := bits.RotateLeft64((uint64(x)-lo)*inverse, -twos)
		if q > most {
			return false
		}
		steps[i] = U(q)
	}
	return true
}

func (p *numbers) open(in *input, n int) {
	p.width, p.base, p.factor, p.most = int(in.byte()), in.uvarint(), in.uvarint(), in.uvarint()
	in.check(p.factor > 0 && bits.Len64(p.most) <= 8*p.width)
	in.check(p.width <= 8 && p.width&(p.width-1) == 0 && (p.width > 0 || n <= mostConstant))
	p.steps = in.bytes(n * p.width)
}

// unpack decodes the selected integers of p into dst.
func unpack[T signed | uint32](dst []T, p *numbers, s selection) {
	switch p.width {
	case 0:
		simd.Fill(dst, T(p.base))
	case 1:
		scale(dst, p.steps[s.from:], s.rows, p.base, p.factor)
	case 2:
		scale(dst, inBytes[uint16](p.steps)[s.from:], s.rows, p.base, p.factor)
	case 4:
		scale(dst, inBytes[uint32](p.steps)[s.from:], s.rows, p.base, p.factor)
	case 8:
		scale(dst, inBytes[uint64](p.steps)[s.from:], s.rows, p.base, p.factor)
	}
}

func scale[T signed | uint32, U unsigned](dst []T, steps []U, rows []uint32, base, factor uint64) {
	if rows == nil && factor == 1 {
		simd.Convert(dst, steps[:len(dst)], T(base))
		return
	}
	if rows == nil {
		for i, x := range steps[:len(dst)] {
			dst[i] = T(base + factor*uint64(x))
		}
		return
	}
	for i, r := range rows[:len(dst)] {
		dst[i] = T(base + factor*uint64(steps[r]))
	}
}

// appendUnpacked decodes the selected integers of p and appends them to dst, one of the value slices of c. valid is nil or the validity bitmap of c.
// NULL values are stored as 0.
func appendUnpacked[T signed](c *Column, dst []T, p *numbers, s selection, valid []byte) []T {
	first := len(dst)
	dst = lengthen(c, dst, s.n)
	unpack(dst[first:], p, s)
	if valid != nil {
		fillNulls(dst[first:], 0, valid, first)
	}
	return dst
}

// appendDecimals is appendUnpacked for decimals and times.
func (p *numbers) appendDecimals(c *Column, s selection, valid []byte) {
	first := len(c.Decimals)
	c.Decimals = lengthen(c, c.Decimals, s.n)
	dst := c.Decimals[first:]
	switch p.width {
	case 0:
		simd.Fill(dst, decimal128.FromI64(int64(p.base)))
	case 1:
		scaleWide(dst, p.steps[s.from:], s.rows, p.base, p.factor)
	case 2:
		scaleWide(dst, inBytes[uint16](p.steps)[s.from:], s.rows, p.base, p.factor)
	case 4:
		scaleWide(dst, inBytes[uint32](p.steps)[s.from:], s.rows, p.base, p.factor)
	case 8:
		scaleWide(dst, inBytes[uint64](p.steps)[s.from:], s.rows, p.base, p.factor)
	}
	if valid != nil {
		fillNulls(dst, decimal128.Num{}, valid, first)
	}
}

// scaleWide is scale for values of 128 bits.
//
//go:noinline
func scaleWide[U unsigned](dst []decimal128.Num, steps []U, rows []uint32, base, factor uint64) {
	if rows == nil {
		for i, step := range steps[:len(dst)] {
			v := base + factor*uint64(step)
			dst[i] = decimal128.New(int64(v)>>63, v)
		}
		return
	}
	for i, row := range rows[:len(dst)] {
		v := base + factor*uint64(steps[row])
		dst[i] = decimal128.New(int64(v)>>63, v)
	}
}

// readOffsets reads n encoded lengths and converts them to n+1 offsets. The result reuses the memory of buf.
func readOffsets(in *input, buf []int32, n int) []int32 {
	var p numbers
	if p.open(in, n); in.failed {
		return buf
	}
	offsets := resize(buf, n+1)
	offsets[0] = 0
	ends := offsets[1:]
	unpack(ends, &p, selection{n: n})
	var end uint64
	for i, length := range ends {
		end += uint64(uint32(length))
		ends[i] = int32(end)
	}
	in.check(end <= math.MaxInt32)
	return offsets
}
