package funcs

import (
	"math/bits"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/simd"
)

// pairLoop computes out[i] from a[i] and b[i], also for rows that are NULL. The slices have the same length, and a may alias out. It returns false if
// some row has no result.
type pairLoop[T any] func(out, a, b []T) bool

// pairRows is the number of rows passed to a pairLoop at a time. A constant operand is expanded to this length.
const pairRows = 1024

// foldKernel returns a kernel that applies loop to the first two arguments, then to that result and the third argument, and so on. If loop returns
// false, the batch is computed by the fallback kernel byRow, which may be nil if loop never returns false.
func foldKernel[T arrow.FixedWidthType](t arrow.DataType, loop pairLoop[T], byRow Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o, operands := newFixed[T](c, t, n, args...), make([][]T, len(args))
		for k, a := range args {
			if operands[k] = operand[T](a); a.Const {
				repeated := newFixed[T](c, t, min(n, pairRows))
				defer repeated.discard()
				simd.Fill(repeated.vals, operands[k][0])
				operands[k] = repeated.vals
			}
		}
		for from := 0; from < n; from += pairRows {
			out := o.vals[from:min(n, from+pairRows)]
			var acc []T
			for k, values := range operands {
				if !args[k].Const {
					values = values[from:]
				}
				if k == 0 {
					acc = values[:len(out)]
					continue
				}
				if !loop(out, acc, values[:len(out)]) {
					o.discard()
					return byRow(c, args, n)
				}
				acc = out
			}
		}
		return o.finish(), nil
	}
}

func andLoop[T integer](out, a, b []T) bool {
	for i := range out {
		out[i] = a[i] & b[i]
	}
	return true
}

func orLoop[T integer](out, a, b []T) bool {
	for i := range out {
		out[i] = a[i] | b[i]
	}
	return true
}

func xorLoop[T integer](out, a, b []T) bool {
	for i := range out {
		out[i] = a[i] ^ b[i]
	}
	return true
}

// shiftLoop returns the pairLoop for the named bit shift, with Java's semantics. U is the unsigned counterpart of T, and mask is its width in bits minus
// 1.
func shiftLoop[T int32 | int64, U uint32 | uint64](name string, mask U) pairLoop[T] {
	return func(out, a, b []T) bool {
		switch name {
		case "shiftleft":
			for i := range out {
				out[i] = a[i] << (U(b[i]) & mask & 63)
			}
		case "shiftright":
			for i := range out {
				out[i] = a[i] >> (U(b[i]) & mask & 63)
			}
		default:
			for i := range out {
				out[i] = T(U(a[i]) >> (U(b[i]) & mask & 63))
			}
		}
		return true
	}
}

// mulExactly is the pairLoop for checked multiplication. It returns false if a product overflows.
func mulExactly[T integer](out, a, b []T) bool {
	a, b = a[:len(out)], b[:len(out)]
	var overflow int64
	for i := range out {
		x, y := int64(a[i]), int64(b[i])
		if unsafe.Sizeof(T(0)) < 8 {
			out[i] = T(x * y)
			overflow |= x*y ^ int64(T(x*y))
			continue
		}
		high, low := bits.Mul64(uint64(x), uint64(y))
		out[i] = T(low)
		signedHigh := int64(high) - x>>63&y - y>>63&x
		overflow |= signedHigh ^ int64(low)>>63
	}
	return overflow == 0
}

func divideLoop[T floating](out, a, b []T) bool {
	for i := range out {
		out[i] = a[i] / b[i]
	}
	return true
}

// extremeKernel returns the kernel of greatest or least for at least two arguments of type t. It returns byRow if there is no loop for t.
func extremeKernel(t arrow.DataType, greatest bool, byRow Kernel) Kernel {
	switch t.ID() {
	case arrow.INT32, arrow.DATE32:
		return foldKernel(t, extremeIntegers[int32](greatest), byRow)
	case arrow.INT64:
		return foldKernel(t, extremeIntegers[int64](greatest), byRow)
	case arrow.FLOAT64:
		return foldKernel(t, func(out, a, b []float64) bool {
			for i := range out {
				x, y := a[i], b[i]
				if x != x || y != y {
					return false
				}
				if out[i] = x; greatest && y > x || !greatest && y < x {
					out[i] = y
				}
			}
			return true
		}, byRow)
	case arrow.DECIMAL128:
		return foldKernel(t, func(out, a, b []decimal128.Num) bool {
			for i := range out {
				if out[i] = a[i]; a[i].Less(b[i]) == greatest {
					out[i] = b[i]
				}
			}
			return true
		}, byRow)
	}
	return byRow
}

func extremeIntegers[T integer](greatest bool) pairLoop[T] {
	return func(out, a, b []T) bool {
		if greatest {
			for i := range out {
				out[i] = max(a[i], b[i])
			}
			return true
		}
		for i := range out {
			out[i] = min(a[i], b[i])
		}
		return true
	}
}
