package funcs

import (
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenaNumbers lists what computes with numbers and compares them.
var athenaNumbers = slices.Concat(athenaOperators, athenaComparisons, athenaGreatest, athenaMathematics)

// athenaOperators are the arithmetic operators for numbers and times. The result for integers is an integer. Overflow and division by zero are errors.
// Doubles follow IEEE 754, and decimals have the precision and scale of Trino.
var athenaOperators = []Scalar{
	{Name: "+", Bind: bindAthenaArith("+"),
		Traits: Traits{NeverFails: returnsFloat, Nulls: NullIfAny, Order: sumOrder, Implies: linearSum}},
	{Name: "-", Bind: bindAthenaArith("-"),
		Traits: Traits{NeverFails: returnsFloat, Nulls: NullIfAny, Order: differenceOrder,
			Implies: linearDifference(0.001)}},
	{Name: "*", Bind: bindAthenaArith("*"),
		Traits: Traits{NeverFails: returnsFloat, Nulls: NullIfAny, Order: productOrder, Implies: linearProduct}},
	{Name: "/", Bind: bindAthenaArith("/"),
		Traits: Traits{NeverFails: returnsFloat, Nulls: NullIfAny, Order: quotientOrder, Implies: linearQuotient}},
	{Name: "%", Bind: bindAthenaArith("%")},
	{Name: "mod", Bind: bindAthenaArith("%")},
}

// bindAthenaArith binds an arithmetic operator of Athena's dialect.
// It is not inlined, because each caller would get a copy of the closure.
//
//go:noinline
func bindAthenaArith(op string) bindFunc {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(op, args, 2, 2); err != nil {
			return Bound{}, err
		}
		a, b := args[0].Type, args[1].Type
		if bound, ok := athenaTimeArith(op, a, b); ok {
			return bound, nil
		}
		if isVoid(a) && datatype.IsDecimal(b) {
			a = asDecimal(args[0])
		} else if isVoid(b) && datatype.IsDecimal(a) {
			b = asDecimal(args[1])
		}
		if !datatype.IsNumeric(a) || !datatype.IsNumeric(b) {
			return bindArith(op)(args)
		}
		t, err := CommonArith(a, b)
		if err != nil {
			return Bound{}, err
		}
		problem, reason := "%[1]s "+op+" %[2]s does not fit in "+athenaName(t), overflowReason
		if op == "/" || op == "%" {
			problem, reason = "division by zero, or out of range: %[1]s "+op+" %[2]s", divisionReason
		}
		switch {
		case datatype.IsFloating(a) || datatype.IsFloating(b):
			if !datatype.IsFloating(t) {
				t = datatype.Double
			}
			k := arithKernel(op, t)
			if op == "/" || op == "%" {
				if t.ID() == arrow.FLOAT32 {
					k = ieee[float32](op, t)
				} else {
					k = ieee[float64](op, t)
				}
			}
			return Bound{Casts: castsTo(t, 2), Type: t, Kernel: k}, nil
		case datatype.IsDecimal(a) || datatype.IsDecimal(b):
			a, b = wideDecimal(a), wideDecimal(b)
			if t, err = athenaDecimal(op, a, b); err != nil {
				return Bound{}, err
			}
			k := orFailWith(decimalArith(op, a, b, t), problem, reason)
			return Bound{Casts: []arrow.DataType{a, b}, Type: t, Kernel: k}, nil
		}
		var k Kernel
		switch t.ID() {
		case arrow.INT8:
			k = checked[int8](op, t)
		case arrow.INT16:
			k = checked[int16](op, t)
		case arrow.INT32:
			k = checked[int32](op, t)
		default:
			k = checked[int64](op, t)
		}
		return Bound{Casts: castsTo(t, 2), Type: t, Kernel: orFailWith(k, problem, reason)}, nil
	}
}

func overflowReason([]any) diag.Reason { return diag.OutOfRange }

func divisionReason(operands []any) diag.Reason {
	if strings.Trim(operands[1].(string), "0.") == "" {
		return diag.DivisionByZero
	}
	return diag.OutOfRange
}

// ieee divides by the rules of IEEE 754: division by zero returns an infinity or NaN.
func ieee[T floating](op string, t arrow.DataType) Kernel {
	if op == "%" {
		return tryFixed2(t, func(a, b T) (T, bool) { return T(math.Mod(float64(a), float64(b))), true })
	}
	return foldKernel(t, divideLoop[T], nil)
}

// checked returns the kernel of the integer operator op with overflow checking. The result is NULL on overflow.
func checked[T integer](op string, t arrow.DataType) Kernel {
	switch op {
	case "+":
		return foldKernel(t, simd.Add[T], tryFixed2(t, func(a, b T) (T, bool) { r := a + b; return r, (r >= a) == (b >= 0) }))
	case "-":
		return foldKernel(t, simd.Subtract[T], tryFixed2(t, func(a, b T) (T, bool) { r := a - b; return r, (r <= a) == (b >= 0) }))
	case "*":
		return foldKernel(t, mulExactly[T], tryFixed2(t, func(a, b T) (T, bool) {
			r := a * b
			return r, a == 0 || r/a == b && (a != -1 || b == 0 || r != b)
		}))
	case "/":
		return dividing(t, quotients[T], func(a, b T) (T, bool) { return a / b, b != -1 || a == 0 || -a != a })
	}
	return dividing(t, remainders[T], func(a, b T) (T, bool) { return a % b, true })
}

// wideDecimal returns the decimal type that can store all values of an integer type.
func wideDecimal(t arrow.DataType) arrow.DataType {
	if datatype.IsDecimal(t) {
		return t
	}
	return datatype.Decimal(intWidth(t), 0)
}

// athenaDecimal returns the result type of the operator op for decimals of types a and b, by Trino's rules.
func athenaDecimal(op string, a, b arrow.DataType) (arrow.DataType, error) {
	p1, s1 := precision(a)
	p2, s2 := precision(b)
	s, p := max(s1, s2), 0
	switch op {
	case "*":
		p, s = p1+p2, s1+s2
	case "/":
		p = p1 + s2 + max(0, s2-s1)
	case "%":
		p = min(p1-s1, p2-s2) + s
	default:
		p = max(p1-s1, p2-s2) + s + 1
	}
	if s > datatype.MaxPrecision {
		return nil, diag.Errorf(diag.Type, "the product of %s and %s would have %d digits after the point",
			athenaName(a), athenaName(b), s).WithHint("cast a factor to double, or to a decimal with a smaller scale")
	}
	return datatype.Decimal(max(min(p, datatype.MaxPrecision), s, 1), s), nil
}

// bindSubscript binds the subscripts a[i] (one-based) of an array, m[k] of a map and r[i] of a row. A missing element is an error.
func bindSubscript(args []Arg) (Bound, error) {
	if err := wantArgs("index", args, 2, 2); err != nil {
		return Bound{}, err
	}
	if s, ok := args[0].Type.(*arrow.StructType); ok {
		k, err := constInt("[ ]", args, 1)
		if err != nil {
			return Bound{}, err
		}
		if k < 1 || k > int64(len(s.Fields())) {
			return Bound{}, diag.Errorf(diag.Type, "there is no field %d in a row of %d", k, len(s.Fields()))
		}
		return Bound{Type: s.Field(int(k - 1)).Type, Kernel: fieldOfStruct(int(k - 1))}, nil
	}
	b, err := indexBy("[ ]", args)
	if t, ok := args[0].Type.(*arrow.ListType); ok && err == nil {
		b.Kernel = checkedElement(t.Elem())
	}
	return b, err
}

// checkedElement is like listElement with one-based indexes, but its kernel returns an error if the index is outside the array.
func checkedElement(t arrow.DataType) Kernel {
	k := listElement(t, true)
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		_, offset := listOf(args[0].Array)
		lists, index := nullsOf(args[0]), fixedOf[int64](args[1])
		for i := range n {
			if lists.at(i) || index.nulls.at(i) {
				continue
			}
			if from, to := offset(args[0].At(i)); index.at(i) < 1 || index.at(i) > int64(to-from) {
				return nil, diag.Errorf(diag.BadValue, "there is no element %d in an array of %d", index.at(i), to-from).
					WithHint("ELEMENT_AT(a, i) returns NULL instead; subscripts are counted from 1")
			}
		}
		return k(c, args, n)
	}
}
