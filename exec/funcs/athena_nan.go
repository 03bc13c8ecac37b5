package funcs

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// athenaComparisons follow IEEE 754: NaN is neither equal to, less than nor greater than anything. Hive's operators
// order it after all numbers, so except for <> they are true wherever these are. The = is in athenaEqual.
var athenaComparisons = []Scalar{
	{Name: "<>", Bind: bindIEEE("<>"), Traits: ieeeTraits},
	{Name: "<", Bind: bindIEEE("<"), Traits: ieeeTraits},
	{Name: "<=", Bind: bindIEEE("<="), Traits: ieeeTraits},
	{Name: ">", Bind: bindIEEE(">"), Traits: ieeeTraits},
	{Name: ">=", Bind: bindIEEE(">="), Traits: ieeeTraits},
	{Name: "in", Bind: bindAthenaIn,
		Traits: Traits{NeverFails: always, Trivial: takesFloats, OnlyCompares: takesFloats, Nulls: NullIfFirst, Cost: TextCost}},
}

// bindIEEE binds the comparison op, which is Hive's unless a NaN could change its result.
func bindIEEE(op string) bindFunc {
	return func(args []Arg) (Bound, error) {
		b, err := bindCompare(op)(args)
		if err != nil {
			return b, err
		}
		left, right := mayBeNaN(args[0]), mayBeNaN(args[1])
		differs := left && right
		switch op {
		case "<", "<=":
			differs = right
		case ">", ">=":
			differs = left
		}
		b.Plain = !differs || !datatype.IsFloating(b.Casts[0])
		if !b.Plain {
			b.Kernel = ieeeKernel(op, b.Casts[0])
		}
		return b, nil
	}
}

func bindAthenaIn(args []Arg) (Bound, error) {
	differs := len(args) > 1 && mayBeNaN(args[0]) && slices.ContainsFunc(args[1:], mayBeNaN)
	b, err := bindInSet(args, &inSet{withoutNaN: differs})
	b.Plain = !differs
	return b, err
}

func mayBeNaN(a Arg) bool {
	return datatype.IsFloating(a.Type) && (a.Const == nil || vec.IsNaN(a.Const, 0))
}

// ieeeKernel is like compareKernel, with the rules of IEEE 754.
func ieeeKernel(op string, t arrow.DataType) Kernel {
	switch t.ID() {
	case arrow.FLOAT32:
		return compareFloats[float32](op)
	case arrow.FLOAT64:
		return compareFloats[float64](op)
	}
	return compareKernel(op, t)
}

func compareFloats[T floating](op string) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newBools(c, n, args...)
		a, b := operand[T](args[0]), operand[T](args[1])
		switch op {
		case "<", "<=":
			lessLoop(o.bits, a, b, n)
		case ">", ">=":
			lessLoop(o.bits, b, a, n)
		}
		if op != "<" && op != ">" {
			equalLoop(o.bits, a, b, n)
		}
		if op == "<>" {
			invert(o.bits)
		}
		return o.finish(), nil
	}
}

var ieeeTraits = Traits{
	NeverFails: always, Trivial: takesFloats, OnlyCompares: takesFloats, Nulls: NullIfAny, Cost: CheapCost,
}

func takesFloats(c Call) bool { return datatype.IsFloating(c.Arg(0).Type) }
