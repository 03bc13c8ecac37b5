package funcs

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// conditionals lists the functions that return one of their arguments.
var conditionals = []Scalar{
	{Name: "if", Uses: Returned.Each, Doc: "if(c, a, b): a if c is true, else b; if(1 = 1, 'a', 'b') is 'a'", Bind: bindIf},
	{Name: "coalesce", Aliases: []string{"nvl"}, Uses: NullTested.Each, Doc: "coalesce(a, …): the first argument that is not NULL; coalesce(NULL, 2) is 2", Bind: bindCoalesce,
		Traits: Traits{NeverFails: always, Cost: TextCost}},
	{Name: "nullif", Doc: "nullif(a, b): NULL if a = b, else a; nullif(1, 2) is 1", Bind: bindNullif,
		Traits: Traits{NeverFails: always, Cost: TextCost}},
	{Name: "greatest", Uses: Maximized.Each, Doc: "greatest(a, …): the greatest argument, or NULL if any argument is NULL; greatest(1, 3, 2) is 3", Bind: bindExtremeOf("greatest", 1),
		Traits: Traits{NeverFails: always}},
	{Name: "least", Uses: Minimized.Each, Doc: "least(a, …): the least argument, or NULL if any argument is NULL; least(1, 3, 2) is 1", Bind: bindExtremeOf("least", -1),
		Traits: Traits{NeverFails: always}},
	{Name: "assert_true", Doc: "assert_true(c): returns NULL if c is true, and fails the query otherwise", Bind: bindAssert},
}

func typesOf(args []Arg) []arrow.DataType {
	types := make([]arrow.DataType, len(args))
	for i, a := range args {
		types[i] = a.Type
	}
	return types
}

// choose builds an array by selecting an argument for each row. pick returns the index of the argument, or -1 for NULL.
func choose(c *Ctx, t arrow.DataType, args []Vec, n int, pick func(i int) int) arrow.Array {
	arrays := make([]arrow.Array, len(args))
	for k, a := range args {
		arrays[k] = a.Array
	}
	refs := make([]vec.Ref, n)
	for i := range refs {
		k := pick(i)
		refs[i] = vec.Ref{Batch: int32(k)}
		if k >= 0 {
			refs[i].Row = int32(args[k].At(i))
		}
	}
	return vec.Interleave(c.Mem, t, arrays, refs)
}

// commonArgs returns the common type of args[from:], which it finds by combining their types pairwise with the callback. The error names the first
// argument that is incompatible with the preceding ones.
func commonArgs(name string, args []Arg, from int, common func(a, b arrow.DataType) (arrow.DataType, error)) (arrow.DataType, error) {
	if len(args) <= from {
		return datatype.Void, nil
	}
	t := args[from].Type
	for i, a := range args[from+1:] {
		next, err := common(t, a.Type)
		if err != nil {
			return nil, diag.Errorf(diag.Type, "%s takes values of one type: argument %d is %s, but the earlier ones are %s", name, from+i+2, datatype.Name(a.Type), datatype.Name(t)).
				WithHint("use CAST to specify what is meant")
		}
		t = next
	}
	return t, nil
}

func bindIf(args []Arg) (Bound, error) {
	if err := wantArgs("if", args, 3, 3); err != nil {
		return Bound{}, err
	}
	if args[0].Type.ID() != arrow.BOOL && !isVoid(args[0].Type) {
		return Bound{}, badArg("if", 0, "a boolean", args[0].Type)
	}
	t, err := commonArgs("if", args, 1, commonBranch)
	if err != nil {
		return Bound{}, err
	}
	return Bound{Casts: []arrow.DataType{datatype.Bool, t, t}, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		cond := args[0].Array.(*array.Boolean)
		return choose(c, t, args[1:], n, func(i int) int {
			if j := args[0].At(i); cond.IsValid(j) && cond.Value(j) {
				return 0
			}
			return 1
		}), nil
	}}, nil
}

func bindCoalesce(args []Arg) (Bound, error) {
	if err := wantArgs("coalesce", args, 1, -1); err != nil {
		return Bound{}, err
	}
	t, err := commonArgs("coalesce", args, 0, commonBranch)
	if err != nil {
		return Bound{}, err
	}
	if isVoid(t) {
		return Bound{Type: t, Kernel: nullKernel(t)}, nil
	}
	return Bound{Casts: castsTo(t, len(args)), Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		if first := args[0]; !first.Const && first.NullN() == 0 {
			return sameKernel(c, args, n)
		}
		views := make([]nullView, len(args))
		for k, a := range args {
			views[k] = nullsOf(a)
		}
		return choose(c, t, args, n, func(i int) int {
			for k, v := range views {
				if !v.at(i) {
					return k
				}
			}
			return -1
		}), nil
	}}, nil
}

// category returns Hive's category of type t: number, boolean, time, binary or text. For a nested type it returns the type's name.
func category(t arrow.DataType) string {
	switch {
	case datatype.IsNumeric(t):
		return "number"
	case isDate(t), isTimestamp(t), isTZ(t):
		return "time"
	case datatype.IsNested(t), t.ID() == arrow.BOOL, t.ID() == arrow.BINARY:
		return t.Name()
	}
	return "text"
}

// bindNullif binds nullif(a, b), whose result has the type of a. The arguments are compared as with =. As in Hive, their types must be in the same
// category (see category).
func bindNullif(args []Arg) (Bound, error) {
	return bindNullifBy(args, func(t arrow.DataType) Kernel { return compareKernel("=", t) })
}

// bindNullifBy is like bindNullif, but calls compare to get the equality kernel for the arguments' common type.
func bindNullifBy(args []Arg, compare func(arrow.DataType) Kernel) (Bound, error) {
	if err := wantArgs("nullif", args, 2, 2); err != nil {
		return Bound{}, err
	}
	a, b := args[0].Type, args[1].Type
	t, err := commonArgs("nullif", args, 0, func(a, b arrow.DataType) (arrow.DataType, error) {
		if !isVoid(a) && !isVoid(b) && category(a) != category(b) {
			return nil, diag.Errorf(diag.Type, "nullif cannot compare %s with %s", datatype.Name(a), datatype.Name(b))
		}
		return compareType("=", a, b)
	})
	if err != nil {
		return Bound{}, err
	}
	toA, err := CastKernel(a, t)
	if err != nil {
		return Bound{}, err
	}
	toB, err := CastKernel(b, t)
	if err != nil {
		return Bound{}, err
	}
	equal := compare(t)
	return Bound{Type: a, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x, err := castVec(c, toA, args[0], n)
		if err != nil {
			return nil, err
		}
		defer x.Release()
		y, err := castVec(c, toB, args[1], n)
		if err != nil {
			return nil, err
		}
		defer y.Release()
		eq, err := equal(c, []Vec{x, y}, n)
		if err != nil {
			return nil, err
		}
		defer eq.Release()
		same, isBool := eq.(*array.Boolean)
		return choose(c, a, args[:1], n, func(i int) int {
			if isBool && same.IsValid(i) && same.Value(i) {
				return -1
			}
			return 0
		}), nil
	}}, nil
}

// castVec casts v. A constant stays a constant.
func castVec(c *Ctx, k Kernel, v Vec, n int) (Vec, error) {
	if v.Const {
		n = 1
	}
	a, err := k(c, []Vec{v}, n)
	return Vec{Array: a, Const: v.Const}, err
}

// bindExtremeOf binds greatest if sign is 1, and least otherwise. As in Hive, a mix of strings and numbers is compared as double.
func bindExtremeOf(name string, sign int) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 1, -1); err != nil {
			return Bound{}, err
		}
		if len(args) > 1 && slices.ContainsFunc(typesOf(args), datatype.IsNested) {
			return bindExtremeOfParts(name, sign, args)
		}
		t, err := commonArgs(name, args, 0, func(a, b arrow.DataType) (arrow.DataType, error) {
			t, err := compareType(name, a, b)
			if err == nil && isLTZ(t) && !isLTZ(a) && !isLTZ(b) && !datatype.IsText(a) && !datatype.IsText(b) {
				return commonBranch(a, b) // the result keeps its own zone
			}
			return t, err
		})
		if err != nil {
			return Bound{}, err
		}
		if isVoid(t) {
			return Bound{Type: t, Kernel: nullKernel(t)}, nil
		}
		k := extremeByRow(t, sign, sameKernel)
		if len(args) > 1 {
			k = extremeKernel(t, sign > 0, k)
		}
		return Bound{Casts: castsTo(t, len(args)), Type: t, Kernel: k}, nil
	}
}

// extremeByRow returns the kernel of greatest or least that orders the arguments by the results of rank.
func extremeByRow(t arrow.DataType, sign int, rank Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (_ arrow.Array, err error) {
		keys := make([]Vec, len(args))
		for k, a := range args {
			if keys[k], err = castVec(c, rank, a, n); err != nil {
				return nil, err
			}
			defer keys[k].Release()
		}
		valid := strictValidity(c.Mem, n, args...)
		defer valid.release()
		return choose(c, t, args, n, func(i int) int {
			if valid.null(i) {
				return -1
			}
			best := 0
			for k := 1; k < len(args); k++ {
				if sign*vec.Compare(keys[k].Array, keys[k].At(i), keys[best].Array, keys[best].At(i)) > 0 {
					best = k
				}
			}
			return best
		}), nil
	}
}

func bindAssert(args []Arg) (Bound, error) {
	if err := wantArgs("assert_true", args, 1, 1); err != nil {
		return Bound{}, err
	}
	casts, err := truthArgs("assert_true", args)
	if err != nil {
		return Bound{}, err
	}
	return Bound{Casts: casts, Type: datatype.Void, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		b := args[0].Array.(*array.Boolean)
		for i := range b.Len() {
			if b.IsNull(i) || !b.Value(i) {
				return nil, diag.Errorf(diag.BadValue, "assert_true: the condition is not true")
			}
		}
		return datatype.Nulls(c.Mem, datatype.Void, n), nil
	}}, nil
}
