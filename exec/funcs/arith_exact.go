package funcs

import (
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// exactArith returns a fast kernel for +, - or * over decimals of types a and b. It applies if the results need no rounding and all or most of them fit
// type t. The kernel is a single loop over all stored values, including NULL rows, with no call or check per row. exactArith returns nil if results must
// be rounded, or for any other operator.
func exactArith(op string, a, b, t arrow.DataType) Kernel {
	p1, s1 := precision(a)
	p2, s2 := precision(b)
	p, s := precision(t)
	switch op {
	case "+", "-":
		if s != max(s1, s2) || p != max(p1-s1, p2-s2)+s+1 {
			return nil
		}
		return sumKernel(t, s-s1, s-s2, op == "-")
	case "*":
		if s != s1+s2 {
			return nil
		}
		if p >= p1+p2 {
			return productKernel(t)
		}
		if p == datatype.MaxPrecision {
			return smallProductKernel(t, decimalOp{s1: s1, s2: s2, p: p, s: s})
		}
	}
	return nil
}

// sumKernel returns a kernel that adds or subtracts two decimals. It first multiplies the operands by 10^up1 and 10^up2 to bring them to the scale of t.
func sumKernel(t arrow.DataType, up1, up2 int, minus bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[decimal128.Num](c, t, n, args[0], args[1])
		a := raiseAll(operand[decimal128.Num](args[0]), up1, o.vals)
		b := raiseAll(operand[decimal128.Num](args[1]), up2, o.vals)
		if minus {
			subtractAll(o.vals, a, b)
		} else {
			addAll(o.vals, a, b)
		}
		return o.finish(), nil
	}
}

// addAll sets out[i] to a[i] + b[i]. As in the other loops of this file, an operand with a single value is a constant that applies to all rows.
func addAll(out, a, b []decimal128.Num) {
	switch {
	case len(a) == len(out) && len(b) == len(out):
		for i := range out {
			out[i] = plus128(a[i], b[i])
		}
	case len(b) == 1:
		y, a := b[0], a[:len(out)]
		for i := range out {
			out[i] = plus128(a[i], y)
		}
	default:
		addAll(out, b, a)
	}
}

func subtractAll(out, a, b []decimal128.Num) {
	switch {
	case len(a) == len(out) && len(b) == len(out):
		for i := range out {
			out[i] = minus128(a[i], b[i])
		}
	case len(b) == 1:
		addAll(out, a, []decimal128.Num{b[0].Negate()})
	default:
		x, b := a[0], b[:len(out)]
		for i := range out {
			out[i] = minus128(x, b[i])
		}
	}
}

// multiplyAll sets out to the low 128 bits of a * b. It reports whether all operands fit into 64 bits.
func multiplyAll(out, a, b []decimal128.Num) (small bool) {
	switch {
	case len(a) == len(out) && len(b) == len(out):
		var wide int64
		for i := range out {
			x, y := a[i], b[i]
			wide |= beyond64(x) | beyond64(y)
			out[i] = times128(x, y)
		}
		return wide == 0
	case len(b) == 1:
		return multiplyBy(out, a[:len(out)], b[0])
	}
	return multiplyAll(out, b, a)
}

// multiplyBy is multiplyAll for a constant.
func multiplyBy(out, a []decimal128.Num, y decimal128.Num) (small bool) {
	out, wide := out[:len(a)], beyond64(y)
	for i, x := range a {
		wide |= beyond64(x)
		out[i] = times128(x, y)
	}
	return wide == 0
}

// raiseAll returns the values of v multiplied by 10^digits. The parameter room is a buffer that may be used for the result.
func raiseAll(v []decimal128.Num, digits int, room []decimal128.Num) []decimal128.Num {
	if digits == 0 {
		return v
	}
	by := datatype.Pow10(digits)
	if len(v) == 1 {
		return []decimal128.Num{times128(v[0], by)}
	}
	multiplyBy(room, v, by)
	return room
}

// productKernel returns the multiplication kernel for a result type t that has room for p1+p2 digits, which is enough for any product.
func productKernel(t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[decimal128.Num](c, t, n, args[0], args[1])
		multiplyAll(o.vals, operand[decimal128.Num](args[0]), operand[decimal128.Num](args[1]))
		return o.finish(), nil
	}
}

// smallProductKernel returns the multiplication kernel for a result type of 38 digits. The product of two 64-bit operands is below 2^126 and always
// fits; d checks the other products.
func smallProductKernel(t arrow.DataType, d decimalOp) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[decimal128.Num](c, t, n, args[0], args[1])
		a, b := operand[decimal128.Num](args[0]), operand[decimal128.Num](args[1])
		if multiplyAll(o.vals, a, b) {
			return o.finish(), nil
		}
		ma, mb := maskOf(a), maskOf(b)
		for i := range o.vals {
			x, y := a[i&ma], b[i&mb]
			if fits64(x) && fits64(y) || o.null(i) {
				continue
			}
			v, ok := d.mul(x, y)
			if !ok {
				o.setNull(i)
			}
			o.vals[i] = v
		}
		return o.finish(), nil
	}
}

func fits64(v decimal128.Num) bool { return beyond64(v) == 0 }

// beyond64 returns 0 if v fits in 64 bits, and a non-zero value otherwise.
func beyond64(v decimal128.Num) int64 { return v.HighBits() ^ int64(v.LowBits())>>63 }

// maskOf returns a mask to apply to row indexes when reading v. The mask is 0 if v is a constant, so that every row reads v[0], and all ones otherwise.
func maskOf(v []decimal128.Num) int {
	if len(v) == 1 {
		return 0
	}
	return -1
}

func plus128(x, y decimal128.Num) decimal128.Num {
	lo, carry := bits.Add64(x.LowBits(), y.LowBits(), 0)
	return decimal128.New(x.HighBits()+y.HighBits()+int64(carry), lo)
}

func minus128(x, y decimal128.Num) decimal128.Num {
	lo, borrow := bits.Sub64(x.LowBits(), y.LowBits(), 0)
	return decimal128.New(x.HighBits()-y.HighBits()-int64(borrow), lo)
}

// times128 returns the low 128 bits of the product of two signed numbers.
func times128(x, y decimal128.Num) decimal128.Num {
	hi, lo := bits.Mul64(x.LowBits(), y.LowBits())
	return decimal128.New(int64(hi)+x.HighBits()*int64(y.LowBits())+int64(x.LowBits())*y.HighBits(), lo)
}
