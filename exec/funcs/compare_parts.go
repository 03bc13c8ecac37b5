package funcs

import (
	"cmp"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// partOrders holds the function that the binder uses for <, <=, > and >= on arrays and structs.
var partOrders = []Scalar{
	{Name: "compare_parts", Uses: Compared.Each, Doc: "compare_parts(a, b): -1, 0 or 1 according to the first elements or fields that differ, or NULL if a NULL precedes them; compare_parts(array(1, 2), array(1, 3)) is -1",
		Bind: bindCompareParts, Traits: Traits{NeverFails: always}},
}

func bindCompareParts(args []Arg) (Bound, error) {
	if err := wantArgs("compare_parts", args, 2, 2); err != nil {
		return Bound{}, err
	}
	t, err := CommonCompare(args[0].Type, args[1].Type)
	if err != nil {
		return Bound{}, err
	}
	if !hasOrder(t) {
		return Bound{}, diag.Errorf(diag.Type, "values of type %s cannot be ordered", datatype.Name(t)).WithHint("compare their elements or fields instead")
	}
	return Bound{Casts: castsTo(t, 2), Type: datatype.Int, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[int32](c, datatype.Int, n, args...)
		a, b := args[0], args[1]
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			order, known := compareParts(a.Array, a.At(i), b.Array, b.At(i))
			if o.vals[i] = int32(cmp.Compare(order, 0)); !known {
				o.setNull(i)
			}
		}
		return o.finish(), nil
	}}, nil
}

// bindExtremeOfParts binds greatest (sign 1) or least of arrays or structs. As with <, the result is NULL if it
// depends on a nested NULL.
func bindExtremeOfParts(name string, sign int, args []Arg) (Bound, error) {
	t, err := commonArgs(name, args, 0, commonElement)
	if err != nil {
		return Bound{}, err
	}
	if !hasOrder(t) {
		return Bound{}, diag.Errorf(diag.Type, "%s cannot compare values of type %s", name, datatype.Name(t))
	}
	return Bound{Casts: castsTo(t, len(args)), Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return choose(c, t, args, n, func(i int) int {
			best := 0
			for k := 1; k < len(args); k++ {
				order, known := compareParts(args[k].Array, args[k].At(i), args[best].Array, args[best].At(i))
				if !known {
					return -1
				}
				if sign*order > 0 {
					best = k
				}
			}
			return best
		}), nil
	}}, nil
}

// hasOrder reports whether values of type t can be ordered, that is, t contains neither maps nor unions.
func hasOrder(t arrow.DataType) bool {
	switch t := t.(type) {
	case *arrow.MapType:
		return false
	case *arrow.ListType:
		return hasOrder(t.Elem())
	case *arrow.StructType:
		for _, f := range t.Fields() {
			if !hasOrder(f.Type) {
				return false
			}
		}
	}
	return !datatype.HasUnion(t)
}

// compareParts compares value i of a with value j of b. known is false if the order depends on a NULL.
func compareParts(a arrow.Array, i int, b arrow.Array, j int) (order int, known bool) {
	if vec.IsNull(a, i) || vec.IsNull(b, j) {
		return 0, false
	}
	switch a := a.(type) {
	case *array.Struct:
		b := b.(*array.Struct)
		for f := range a.NumField() {
			if order, known = compareParts(a.Field(f), i, b.Field(f), j); order != 0 || !known {
				return order, known
			}
		}
		return 0, true
	case *array.List:
		b := b.(*array.List)
		from, to := a.ValueOffsets(i)
		start, end := b.ValueOffsets(j)
		for k := range min(to-from, end-start) {
			if order, known = compareParts(a.ListValues(), int(from+k), b.ListValues(), int(start+k)); order != 0 || !known {
				return order, known
			}
		}
		return cmp.Compare(to-from, end-start), true
	}
	return vec.Compare(a, i, b, j), true
}
