package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// athenaRounding lists Athena's rounding functions. The result has the type of the argument, except that the number of digits of a decimal may grow by
// one or shrink. A result that does not fit is an error.
var athenaRounding = []Scalar{
	{Name: "round", Bind: bindAthenaRound, Traits: Traits{Order: roundingOrder, Implies: linearRounding}},
	{Name: "truncate", Bind: bindAthenaTruncate, Traits: Traits{Order: unordered}},
	{Name: "floor", Bind: bindAthenaWhole("floor", math.Floor),
		Traits: Traits{Order: roundingOrder, Implies: linearRounding}},
	{Name: "ceil", Bind: bindAthenaWhole("ceil", math.Ceil),
		Traits: Traits{Order: roundingOrder, Implies: linearRounding}},
	{Name: "ceiling", Bind: bindAthenaWhole("ceil", math.Ceil),
		Traits: Traits{Order: roundingOrder, Implies: linearRounding}},
	{Name: "abs", Bind: ofOwnType("abs", math.Abs, func(v, _ int64) (int64, bool) { return absInt(v), v != math.MinInt64 }),
		Traits: Traits{Implies: implies(Absolute{})}},
	{Name: "sign", Bind: ofOwnType("sign", signOf, func(v, _ int64) (int64, bool) { return int64(order(v, 0)), true })},
}

// ofOwnType binds a numeric function of one argument. Unlike in the Hive function of the same name, the result has the argument's type. The two
// callbacks compute the result for floating-point and integer arguments. Decimals use Hive's implementation.
func ofOwnType(name string, double func(float64) float64, integer func(v, _ int64) (int64, bool)) bindFunc {
	return func(args []Arg) (Bound, error) {
		if len(args) != 1 {
			return hiveScalar(name).Bind(args)
		}
		switch t := args[0].Type; {
		case datatype.IsInteger(t):
			return ofInteger(name, t, 1, integer), nil
		case t.ID() == arrow.FLOAT32:
			k := mapFixed(t, func(v float32) float32 { return float32(double(float64(v))) })
			return Bound{Casts: castsTo(t, 1), Type: t, Kernel: k}, nil
		case name == "sign" && datatype.IsDecimal(t):
			to := datatype.Decimal(1, 0)
			k := mapFixed(to, func(v decimal128.Num) decimal128.Num {
				if v == (decimal128.Num{}) {
					return v
				}
				return decimal128.FromI64(int64(v.Sign()))
			})
			return Bound{Type: to, Kernel: k}, nil
		}
		return hiveScalar(name).Bind(args)
	}
}

// ofInteger binds f as a function whose first argument and result have the integer type t. args is the number of arguments; if it is 2, f receives the
// second argument as d.
func ofInteger(name string, t arrow.DataType, args int, f func(v, d int64) (int64, bool)) Bound {
	var k Kernel
	switch t.ID() {
	case arrow.INT8:
		k = inWidth[int8](t, args, f)
	case arrow.INT16:
		k = inWidth[int16](t, args, f)
	case arrow.INT32:
		k = inWidth[int32](t, args, f)
	default:
		k = inWidth[int64](t, args, f)
	}
	return Bound{Casts: []arrow.DataType{t, datatype.BigInt}[:args], Type: t, Kernel: orFail(k, name+" of %[1]s does not fit in "+athenaName(t))}
}

func inWidth[T integer](t arrow.DataType, args int, f func(v, d int64) (int64, bool)) Kernel {
	g := func(v T, d int64) (T, bool) {
		r, ok := f(int64(v), d)
		return T(r), ok && int64(T(r)) == r
	}
	if args == 1 {
		return tryFixed(t, func(v T) (T, bool) { return g(v, 0) })
	}
	return tryFixed2(t, g)
}

func signOf(v float64) float64 {
	switch {
	case v > 0:
		return 1
	case v < 0:
		return -1
	}
	return v // NaN too
}

// bindAthenaWhole binds floor or ceil. The result for a double is a double, so dividing it does not truncate.
func bindAthenaWhole(name string, f func(float64) float64) bindFunc {
	return func(args []Arg) (Bound, error) {
		if len(args) != 1 {
			return hiveScalar(name).Bind(args)
		}
		t := args[0].Type
		_, scale := precision(t)
		switch {
		case datatype.IsInteger(t) || datatype.IsDecimal(t) && scale == 0:
			return Bound{Type: t, Kernel: sameKernel}, nil
		case t.ID() == arrow.FLOAT32:
			return Bound{Type: t, Kernel: mapFixed(t, func(v float32) float32 { return float32(f(float64(v))) })}, nil
		case t.ID() == arrow.FLOAT64 || datatype.IsText(t):
			return Bound{Casts: castsTo(datatype.Double, 1), Type: datatype.Double, Kernel: mapFixed(datatype.Double, f)}, nil
		}
		return hiveScalar(name).Bind(args)
	}
}

// bindAthenaRound binds round(x[, d]), which keeps the type of a decimal and rounds a double by its binary value.
func bindAthenaRound(args []Arg) (Bound, error) {
	if len(args) == 1 && datatype.IsFloating(args[0].Type) {
		return bindAthenaWhole("round", math.Round)(args)
	}
	if len(args) != 2 || !datatype.IsInteger(args[1].Type) && !isVoid(args[1].Type) {
		return hiveScalar("round").Bind(args)
	}
	t := args[0].Type
	if datatype.IsText(t) {
		t = datatype.Double
	}
	casts := []arrow.DataType{t, datatype.BigInt}
	switch {
	case datatype.IsInteger(t):
		return ofInteger("round", t, 2, roundInteger), nil
	case t.ID() == arrow.FLOAT32:
		k := tryFixed2(t, func(v float32, d int64) (float32, bool) { return float32(roundBinary(float64(v), d)), true })
		return Bound{Casts: casts, Type: t, Kernel: k}, nil
	case t.ID() == arrow.FLOAT64:
		return Bound{Casts: casts, Type: t, Kernel: tryFixed2(t, func(v float64, d int64) (float64, bool) { return roundBinary(v, d), true })}, nil
	case datatype.IsDecimal(t):
		p, s := precision(t)
		to := datatype.Decimal(min(p+1, datatype.MaxPrecision), s)
		k := tryFixed2(to, func(v decimal128.Num, d int64) (decimal128.Num, bool) {
			drop := int64(s) - d
			if drop <= 0 {
				return v, true
			}
			if drop > datatype.MaxPrecision {
				return decimal128.Num{}, true
			}
			r, ok := datatype.RescaleDecimal(v, int(drop), datatype.MaxPrecision, 0)
			r = r.Mul(datatype.Pow10(int(drop)))
			return r, ok && r.FitsInPrecision(datatype.MaxPrecision)
		})
		return Bound{Casts: casts, Type: to, Kernel: orFail(k, "round of %[1]s does not fit in "+athenaName(to))}, nil
	}
	return hiveScalar("round").Bind(args)
}

// roundBinary rounds v to d digits after the decimal point, using floating-point arithmetic.
func roundBinary(v float64, d int64) float64 {
	scale := math.Pow(10, float64(d))
	r := math.Round(math.Abs(v)*scale) / scale
	if math.IsNaN(r) || math.IsInf(r, 0) {
		return v
	}
	return math.Copysign(r, v)
}

// roundInteger rounds v to d digits after the point; a negative d rounds to -d digits before the point. ok is false if the result does not fit.
func roundInteger(v, d int64) (r int64, ok bool) {
	const digits = 18 // of the largest power of ten
	switch {
	case d >= 0:
		return v, true
	case d < -digits:
		return 0, d < -digits-1 || magnitude(v) < 5e18
	}
	unit := int64(math.Pow10(int(-d)))
	n, rest := v/unit, v%unit
	switch {
	case rest >= unit/2:
		n++
	case rest <= -unit/2:
		n--
	}
	r = n * unit
	return r, r/unit == n
}

// bindAthenaTruncate binds truncate(x[, d]), which keeps the type of a decimal if d is given.
func bindAthenaTruncate(args []Arg) (Bound, error) {
	if len(args) == 1 && datatype.IsFloating(args[0].Type) {
		return bindAthenaWhole("trunc", math.Trunc)(args)
	}
	if len(args) != 2 || !datatype.IsDecimal(args[0].Type) || !datatype.IsInteger(args[1].Type) {
		return hiveScalar("trunc").Bind(args)
	}
	t := args[0].Type
	_, s := precision(t)
	return Bound{Casts: []arrow.DataType{t, datatype.BigInt}, Type: t, Kernel: tryFixed2(t, func(v decimal128.Num, d int64) (decimal128.Num, bool) {
		drop := int64(s) - d
		if drop <= 0 {
			return v, true
		}
		if drop > datatype.MaxPrecision {
			return decimal128.Num{}, true
		}
		_, rest := datatype.QuoRem(v, datatype.Pow10(int(drop)))
		return v.Sub(rest), true
	})}, nil
}
