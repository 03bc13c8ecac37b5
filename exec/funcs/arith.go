package funcs

import (
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// arithmetic lists the numeric operators. + and - also accept dates, timestamps and intervals.
var arithmetic = []Scalar{
	{Name: "+", Doc: "a + b: the sum (integers wrap around on overflow). Also adds days to a date, or an interval to a date or timestamp; 2 + 3 is 5",
		Bind: bindArith("+"),
		Traits: Traits{NeverFails: always, Trivial: returnsFloat, Nulls: NullIfAny, Order: sumOrder,
			Implies: linearSum}},
	{Name: "-", Uses: AllDigits.amongNumbers, Doc: "a - b: the difference (integers wrap around on overflow). Subtracting two dates returns an interval; 2 - 3 is -1",
		Bind: bindArith("-"),
		Traits: Traits{NeverFails: always, Trivial: returnsFloat, Nulls: NullIfAny, Order: differenceOrder,
			Implies: linearDifference(1)}},
	{Name: "*", Doc: "a * b: the product (integers wrap around on overflow); 2 * 3 is 6", Bind: bindArith("*"),
		Traits: Traits{NeverFails: always, Trivial: returnsFloat, Nulls: NullIfAny, Order: productOrder,
			Implies: linearProduct}},
	{Name: "/", Doc: "a / b: the quotient, or NULL if b is 0. The result is decimal if one operand is decimal and neither is floating-point, and otherwise double; 1 / 2 is 0.5",
		Bind:   bindArith("/"),
		Traits: Traits{NeverFails: always, Nulls: NullIfAny, Order: quotientOrder, Implies: linearQuotient}},
	{Name: "%", Aliases: []string{"mod"}, Uses: AllDigits.amongNumbers, Doc: "a % b: the remainder of the division, with the sign of a; NULL if b is 0; -7 % 3 is -1",
		Bind: bindArith("%"), Traits: Traits{NeverFails: always}},
	{Name: "pmod", Uses: AllDigits.amongNumbers, Doc: "pmod(a, b): the positive remainder, ((a % b) + b) % b; pmod(-7, 3) is 2", Bind: bindArith("pmod"),
		Traits: Traits{NeverFails: always}},
	{Name: "div", Uses: AllDigits.amongNumbers, Doc: "a div b: the quotient truncated toward zero, as bigint; NULL if b is 0; -7 div 2 is -3", Bind: bindDiv,
		Traits: Traits{NeverFails: always, Order: quotientOrder, Implies: linearQuotient}},
	{Name: "negative", Doc: "negative(a): -a; negative(1) is -1", Bind: bindSign("negative"),
		Traits: Traits{NeverFails: always, Order: negativeOrder, Implies: linearNegation}},
	{Name: "positive", Doc: "positive(a): a unchanged, for a number or a string; positive(-1) is -1", Bind: bindSign("positive"),
		Traits: Traits{NeverFails: always}},
}

// realNumber is the constraint for the types that support +, - and *.
type realNumber interface {
	int8 | int16 | int32 | int64 | float32 | float64
}

// bindArith binds a binary operator of numbers.
// It is not inlined, because each caller would get a copy of the closure.
//
//go:noinline
func bindArith(op string) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if (op == "+" || op == "-") && len(args) == 1 {
			return bindSign(map[string]string{"+": "positive", "-": "negative"}[op])(args)
		}
		if err := wantArgs(op, args, 2, 2); err != nil {
			return Bound{}, err
		}
		a, b := args[0].Type, args[1].Type
		if bound, ok := bindTimeArith(op, a, b); ok {
			return bound, nil
		}
		if datatype.IsTimeOfDay(a) || datatype.IsTimeOfDay(b) {
			return Bound{}, diag.Errorf(diag.Type, "%s cannot be applied to %s and %s", op, datatype.Name(a), datatype.Name(b)).
				WithHint("only an interval of hours, minutes or seconds can be added to a time; to combine a date and a time, write CAST(d AS timestamp) + (t - TIME '00:00')")
		}
		t, err := CommonArith(a, b)
		if err != nil {
			problem := diag.Errorf(diag.Type, "%s takes numbers, not %s and %s", op, datatype.Name(a), datatype.Name(b))
			if (op == "+" || op == "-") && isMoment(a) && datatype.IsText(b) {
				problem = problem.WithHint("write a duration with the keyword INTERVAL, as in d %s INTERVAL '1' DAY; CAST a string that holds a time", op)
			}
			return Bound{}, problem
		}
		switch {
		case isVoid(t):
			return Bound{Type: t, Kernel: nullKernel(t)}, nil
		case datatype.IsDecimal(t):
			return bindDecimal(op, args), nil
		case op == "/":
			t = datatype.Double
		}
		return Bound{Casts: []arrow.DataType{t, t}, Type: t, Kernel: arithKernel(op, t)}, nil
	}
}

func bindDecimal(op string, args []Arg) Bound {
	a, b := asDecimal(args[0]), asDecimal(args[1])
	var t arrow.DataType
	if op == "pmod" { // as Hive, not the narrower type of %: the sum before the second % may have as many digits
		t = commonDecimal(a, b)
	} else {
		t = DecimalResult(op, a, b)
	}
	k := decimalArith(op, a, b, t)
	switch op {
	case "+", "-", "*":
		k = nullOnOverflow(op, t, k)
	case "/":
		k = checkedQuotient(k, overflow(op, t), lostDecimal)
	}
	return Bound{Casts: []arrow.DataType{a, b}, Type: t, Kernel: k}
}

func arithKernel(op string, t arrow.DataType) Kernel {
	switch t.ID() {
	case arrow.INT8:
		return integerArith[int8](op, t)
	case arrow.INT16:
		return integerArith[int16](op, t)
	case arrow.INT32:
		return integerArith[int32](op, t)
	case arrow.INT64:
		return integerArith[int64](op, t)
	case arrow.FLOAT32:
		return floatArith[float32](op, t)
	}
	return floatArith[float64](op, t)
}

func integerArith[T integer](op string, t arrow.DataType) Kernel {
	switch op {
	case "%":
		return dividing(t, remainders[T], func(a, b T) (T, bool) { return a % b, true })
	case "pmod":
		return dividing(t, positiveRemainders[T], func(a, b T) (T, bool) { return (a%b + b) % b, true })
	}
	return wrapping[T](op, t)
}

// dividing returns the kernel of an integer division operator. The result is NULL if the divisor is 0. The first callback is the fast path, which
// computes all rows when the divisor is a positive constant. The second callback computes a single row.
func dividing[T integer](t arrow.DataType, loop func(out, a []T, b T), one func(a, b T) (T, bool)) Kernel {
	byRow := tryFixed2(t, func(a, b T) (T, bool) {
		if b == 0 {
			return 0, false
		}
		return one(a, b)
	})
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		if args[0].Const || !args[1].Const || args[1].IsNull(0) || operand[T](args[1])[0] <= 0 {
			return byRow(c, args, n)
		}
		o := newFixed[T](c, t, n, args[0])
		loop(o.vals, operand[T](args[0]), operand[T](args[1])[0])
		return o.finish(), nil
	}
}

// divide returns a/b and a%b, using a multiplication instead of a slow division instruction. inverse must be MaxUint64/b. Multiplying by it gives a
// quotient that is at most 1 too small, which divide corrects.
func divide(a int64, b, inverse uint64) (quotient, remainder int64) {
	sign := a >> 63
	size := uint64(a ^ sign - sign)
	q, _ := bits.Mul64(size, inverse)
	r := int64(size - q*b - b)
	exact := r >> 63
	return (int64(q) + 1 + exact) ^ sign - sign, (r + int64(b)&exact) ^ sign - sign
}

func quotients[T integer](out, a []T, b T) {
	inverse := math.MaxUint64 / uint64(b)
	for i, v := range a {
		q, _ := divide(int64(v), uint64(b), inverse)
		out[i] = T(q)
	}
}

func remainders[T integer](out, a []T, b T) {
	inverse := math.MaxUint64 / uint64(b)
	for i, v := range a {
		_, r := divide(int64(v), uint64(b), inverse)
		out[i] = T(r)
	}
}

func positiveRemainders[T integer](out, a []T, b T) {
	remainders(out, a, b)
	addLoop(out, out, []T{b})
	remainders(out, out, b)
}

func floatArith[T floating](op string, t arrow.DataType) Kernel {
	mod := func(a, b T) T { return T(math.Mod(float64(a), float64(b))) }
	switch op {
	case "/":
		return tryFixed2(t, func(a, b T) (T, bool) { return a / nonZero(b), b != 0 })
	case "%":
		return tryFixed2(t, func(a, b T) (T, bool) { return mod(a, b), b != 0 })
	case "pmod":
		return tryFixed2(t, func(a, b T) (T, bool) { return mod(mod(a, b)+b, b), b != 0 })
	}
	return loopKernel[T](op, t)
}

// nonZero returns b, or 1 if b is 0. It avoids dividing by zero in rows whose result will be NULL anyway.
func nonZero[T floating](b T) T {
	if b == 0 {
		return 1
	}
	return b
}

// operand returns the stored values of v as a slice: one value per row, or a single value if v is constant.
func operand[T arrow.FixedWidthType](v Vec) []T {
	if v.Len() == 0 {
		return nil
	}
	return arrow.GetValues[T](v.Data(), 1)
}

// loopKernel computes +, - or * in one loop over the stored values, including rows that are NULL.
func loopKernel[T realNumber](op string, t arrow.DataType) Kernel {
	loop := mulLoop[T]
	switch op {
	case "+":
		loop = addLoop[T]
	case "-":
		loop = subLoop[T]
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[T](c, t, n, args[0], args[1])
		loop(o.vals, operand[T](args[0]), operand[T](args[1]))
		return o.finish(), nil
	}
}

func addLoop[T realNumber](out, a, b []T) {
	switch {
	case len(b) == len(out) && len(a) == len(out):
		for i := range out {
			out[i] = a[i] + b[i]
		}
	case len(b) == 1:
		c, a := b[0], a[:len(out)]
		for i := range out {
			out[i] = a[i] + c
		}
	default:
		addLoop(out, b, a)
	}
}

func subLoop[T realNumber](out, a, b []T) {
	switch {
	case len(b) == len(out) && len(a) == len(out):
		for i := range out {
			out[i] = a[i] - b[i]
		}
	case len(b) == 1:
		c, a := b[0], a[:len(out)]
		for i := range out {
			out[i] = a[i] - c
		}
	default:
		c, b := a[0], b[:len(out)]
		for i := range out {
			out[i] = c - b[i]
		}
	}
}

func mulLoop[T realNumber](out, a, b []T) {
	switch {
	case len(b) == len(out) && len(a) == len(out):
		for i := range out {
			out[i] = a[i] * b[i]
		}
	case len(b) == 1:
		c, a := b[0], a[:len(out)]
		for i := range out {
			out[i] = a[i] * c
		}
	default:
		mulLoop(out, b, a)
	}
}

// bindDiv binds div, which does not accept strings.
func bindDiv(args []Arg) (Bound, error) {
	if err := wantArgs("div", args, 2, 2); err != nil {
		return Bound{}, err
	}
	for i, a := range args {
		if !datatype.IsNumeric(a.Type) && !isVoid(a.Type) {
			return Bound{}, badArg("div", i, "a number", a.Type)
		}
	}
	t, err := CommonArith(args[0].Type, args[1].Type)
	if err != nil {
		return Bound{}, err
	}
	out := Bound{Type: datatype.BigInt}
	switch {
	case datatype.IsDecimal(t):
		a, b := asDecimal(args[0]), asDecimal(args[1])
		_, s1 := precision(a)
		_, s2 := precision(b)
		out.Casts = []arrow.DataType{a, b}
		out.Kernel = tryFixed2(out.Type, func(a, b decimal128.Num) (int64, bool) { return divDecimal(a, s1, b, s2) })
		out.Kernel = checkedQuotient(out.Kernel, divOverflow("became NULL"), lostDecimal)
	case datatype.IsFloating(t):
		out.Casts = []arrow.DataType{datatype.Double, datatype.Double}
		out.Kernel = tryFixed2(out.Type, func(a, b float64) (int64, bool) { return saturate(a/nonZero(b), 64), b != 0 })
		out.Kernel = checkedQuotient(out.Kernel, divOverflow("became its nearest value"), saturatedQuotient)
	default:
		out.Casts = []arrow.DataType{datatype.BigInt, datatype.BigInt}
		out.Kernel = dividing(out.Type, quotients[int64], func(a, b int64) (int64, bool) { return a / b, true })
		out.Kernel = checkedQuotient(out.Kernel, divOverflow("wrapped around"), wrappedQuotient)
	}
	return out, nil
}

// bindSign binds the unary operators - and +, whose function names are "negative" and "positive".
func bindSign(name string) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 1, 1); err != nil {
			return Bound{}, err
		}
		t := args[0].Type
		text := datatype.IsText(t)
		if text && name == "negative" {
			t, text = datatype.Double, false
		}
		if !text && !datatype.IsNumeric(t) && !isInterval(t) && !isVoid(t) {
			return Bound{}, badArg(name, 0, "a number", t)
		}
		k := Kernel(sameKernel)
		if name == "negative" {
			k = negateKernel(t)
		}
		return Bound{Casts: []arrow.DataType{t}, Type: t, Kernel: k}, nil
	}
}

func negateKernel(t arrow.DataType) Kernel {
	switch t.ID() {
	case arrow.INT8:
		return signChange("-", t, func(v int8) int8 { return -v })
	case arrow.INT16:
		return signChange("-", t, func(v int16) int16 { return -v })
	case arrow.INT32:
		return signChange("-", t, func(v int32) int32 { return -v })
	case arrow.INTERVAL_MONTHS:
		return mapFixed(t, func(v int32) int32 { return -v })
	case arrow.INT64:
		return signChange("-", t, func(v int64) int64 { return -v })
	case arrow.FLOAT32:
		return mapFixed(t, func(v float32) float32 { return -v })
	case arrow.FLOAT64:
		return mapFixed(t, func(v float64) float64 { return -v })
	case arrow.DECIMAL128:
		return mapFixed(t, decimal128.Num.Negate)
	}
	return nullKernel(t)
}
