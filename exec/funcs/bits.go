package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// bitwise lists the bitwise operators on integers.
var bitwise = []Scalar{
	{Name: "&", Aliases: []string{"bitwise_and"}, Doc: "a & b: bitwise and; 5 & 3 is 1", Bind: bindBits("&"),
		Traits: Traits{NeverFails: always}},
	{Name: "|", Aliases: []string{"bitwise_or"}, Doc: "a | b: bitwise or; 1 | 4 is 5", Bind: bindBits("|"),
		Traits: Traits{NeverFails: always}},
	{Name: "^", Aliases: []string{"bitwise_xor"}, Doc: "a ^ b: bitwise exclusive or; 5 ^ 1 is 4", Bind: bindBits("^"),
		Traits: Traits{NeverFails: always}},
	{Name: "~", Aliases: []string{"bitwise_not"}, Doc: "~a: bitwise not; ~0 is -1", Bind: bindNot,
		Traits: Traits{NeverFails: always}},
	{Name: "shiftleft", Doc: "shiftleft(a, n): a shifted left by n bits, n modulo the width of a; shiftleft(1, 33) is 2", Bind: bindShiftBits("shiftleft")},
	{Name: "shiftright", Doc: "shiftright(a, n): a shifted right by n bits, keeping its sign; shiftright(-8, 1) is -4", Bind: bindShiftBits("shiftright")},
	{Name: "shiftrightunsigned", Doc: "shiftrightunsigned(a, n): a shifted right by n bits, filling with zeros; shiftrightunsigned(-8, 1) is 2147483644", Bind: bindShiftBits("shiftrightunsigned")},
	{Name: "bitwise_left_shift", Doc: "bitwise_left_shift(a, n): a shifted left by n bits, or 0 if all bits are shifted out; bitwise_left_shift(1, 2) is 4", Bind: bindBitwiseShift("bitwise_left_shift")},
	{Name: "bitwise_right_shift", Doc: "bitwise_right_shift(a, n): a shifted right by n bits, filling with zeros; bitwise_right_shift(8, 3) is 1", Bind: bindBitwiseShift("bitwise_right_shift")},
	{Name: "bitwise_right_shift_arithmetic", Doc: "bitwise_right_shift_arithmetic(a, n): a shifted right by n bits, keeping its sign; bitwise_right_shift_arithmetic(-8, 2) is -2", Bind: bindBitwiseShift("bitwise_right_shift_arithmetic")},
}

// intArgs checks that all arguments are integers or NULL, and returns the widest type.
func intArgs(name string, args []Arg) (arrow.DataType, error) {
	t := datatype.Void
	for i, a := range args {
		switch {
		case isVoid(a.Type):
		case !datatype.IsInteger(a.Type):
			return nil, badArg(name, i, "an integer", a.Type)
		case isVoid(t) || intWidth(a.Type) > intWidth(t):
			t = a.Type
		}
	}
	return t, nil
}

func bindBits(op string) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(op, args, 2, 2); err != nil {
			return Bound{}, err
		}
		t, err := intArgs(op, args)
		if err != nil {
			return Bound{}, err
		}
		return Bound{Casts: []arrow.DataType{t, t}, Type: t, Kernel: perInteger(t, bitsKernel[int8], bitsKernel[int16], bitsKernel[int32], bitsKernel[int64])(op, t)}, nil
	}
}

// perInteger selects the instantiation of a generic kernel constructor for the integer type t.
func perInteger(t arrow.DataType, k8, k16, k32, k64 func(string, arrow.DataType) Kernel) func(string, arrow.DataType) Kernel {
	switch t.ID() {
	case arrow.INT8:
		return k8
	case arrow.INT16:
		return k16
	case arrow.INT32:
		return k32
	case arrow.INT64:
		return k64
	}
	return func(_ string, t arrow.DataType) Kernel { return nullKernel(t) }
}

func bitsKernel[T integer](op string, t arrow.DataType) Kernel {
	switch op {
	case "|":
		return foldKernel(t, orLoop[T], nil)
	case "^":
		return foldKernel(t, xorLoop[T], nil)
	}
	return foldKernel(t, andLoop[T], nil)
}

func bindNot(args []Arg) (Bound, error) {
	if err := wantArgs("~", args, 1, 1); err != nil {
		return Bound{}, err
	}
	t, err := intArgs("~", args)
	if err != nil {
		return Bound{}, err
	}
	return Bound{Type: t, Kernel: perInteger(t, notKernel[int8], notKernel[int16], notKernel[int32], notKernel[int64])("~", t)}, nil
}

func notKernel[T integer](_ string, t arrow.DataType) Kernel {
	return mapFixed(t, func(v T) T { return ^v })
}

// bindShiftBits binds a bit shift. As in Java, the result is int, or bigint for a bigint argument.
func bindShiftBits(name string) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 2, 2); err != nil {
			return Bound{}, err
		}
		if _, err := intArgs(name, args); err != nil {
			return Bound{}, err
		}
		t, k := datatype.Int, foldKernel(datatype.Int, shiftLoop[int32, uint32](name, 31), nil)
		if args[0].Type.ID() == arrow.INT64 {
			t, k = datatype.BigInt, foldKernel(datatype.BigInt, shiftLoop[int64, uint64](name, 63), nil)
		}
		return Bound{Casts: castsTo(t, 2), Type: t, Kernel: k}, nil
	}
}

// bindBitwiseShift binds one of Trino's shifts. The result has the type of the first argument, and the shift count is not reduced modulo the width.
func bindBitwiseShift(name string) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 2, 2); err != nil {
			return Bound{}, err
		}
		if _, err := intArgs(name, args); err != nil {
			return Bound{}, err
		}
		t := args[0].Type
		if isVoid(t) {
			t = datatype.BigInt
		}
		k := perInteger(t, bitwiseShiftKernel[int8], bitwiseShiftKernel[int16], bitwiseShiftKernel[int32], bitwiseShiftKernel[int64])(name, t)
		return Bound{Casts: []arrow.DataType{t, datatype.BigInt}, Type: t, Kernel: k}, nil
	}
}

func bitwiseShiftKernel[T integer](name string, t arrow.DataType) Kernel {
	unused := 64 - t.(arrow.FixedWidthDataType).BitWidth()
	return tryFixed2(t, func(v T, n int64) (T, bool) {
		by := uint64(n)
		switch name {
		case "bitwise_left_shift":
			return v << by, true
		case "bitwise_right_shift":
			return T(uint64(v) << unused >> unused >> by), true
		}
		return v >> by, true
	})
}
