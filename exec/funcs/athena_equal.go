package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// athenaEqual implements = and the operators based on it, such as nullif. NaN equals nothing. A nested NULL is unknown, so the result is NULL
// unless some other element differs. IS DISTINCT FROM, GROUP BY and DISTINCT treat NULLs as equal, as in the Hive dialect.
var athenaEqual = []Scalar{
	{Name: "=", Bind: func(args []Arg) (Bound, error) {
		b, err := bindIEEE("=")(args)
		if err == nil && b.Casts != nil && datatype.IsNested(b.Casts[0]) {
			b.Kernel, b.Plain = equalParts, false
		}
		return b, err
	}, Traits: ieeeTraits},
	{Name: "nullif", Bind: func(args []Arg) (Bound, error) {
		return bindNullifBy(args, func(t arrow.DataType) Kernel {
			if datatype.IsNested(t) {
				return equalParts
			}
			return ieeeKernel("=", t)
		})
	}, Traits: Traits{NeverFails: always, Cost: TextCost}},
}

// equalParts is the kernel of Athena's = for two arguments of the same nested type.
func equalParts(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	o := newBools(c, n, args...)
	a, b := args[0], args[1]
	for i := range n {
		if o.null(i) {
			continue
		}
		switch equality(a.Array, a.At(i), b.Array, b.At(i)) {
		case equal:
			o.set(i)
		case open:
			o.setNull(i)
		}
	}
	return o.finish(), nil
}

// likeness is the three-valued result of an equality test: equal, unknown (because of a NULL) or different. When the results for several elements are
// combined, the greatest wins, so a difference takes precedence over a NULL.
type likeness int

const (
	equal likeness = iota
	open           // it depends on a NULL
	different
)

// equality compares value i of a with value j of b.
func equality(a arrow.Array, i int, b arrow.Array, j int) likeness {
	if vec.IsNull(a, i) || vec.IsNull(b, j) {
		return open
	}
	out := equal
	switch a := a.(type) {
	case *array.Struct:
		b := b.(*array.Struct)
		for f := 0; f < a.NumField() && out != different; f++ {
			out = max(out, equality(a.Field(f), i, b.Field(f), j))
		}
		return out
	case *array.Map:
		b := b.(*array.Map)
		from, to := a.ValueOffsets(i)
		start, end := b.ValueOffsets(j)
		if to-from != end-start {
			return different
		}
		for k := from; k < to && out != different; k++ {
			at := start + k - from // most maps have their keys in one order
			if !vec.Equal(a.Keys(), int(k), b.Keys(), int(at)) {
				for at = start; at < end && !vec.Equal(a.Keys(), int(k), b.Keys(), int(at)); at++ {
				}
			}
			if at == end {
				return different
			}
			out = max(out, equality(a.Items(), int(k), b.Items(), int(at)))
		}
		return out
	case *array.List:
		b := b.(*array.List)
		from, to := a.ValueOffsets(i)
		start, end := b.ValueOffsets(j)
		if to-from != end-start {
			return different
		}
		for k := from; k < to && out != different; k++ {
			out = max(out, equality(a.ListValues(), int(k), b.ListValues(), int(start+k-from)))
		}
		return out
	}
	if vec.Equal(a, i, b, j) && !vec.IsNaN(a, i) {
		return equal
	}
	return different
}
