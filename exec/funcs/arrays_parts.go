package funcs

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// arrayParts lists Trino's functions for arrays and maps. As in Trino, positions start at 1.
var arrayParts = []Scalar{
	{Name: "array_sort", Uses: ElementsSorted.first, Doc: "array_sort(a[, (x, y) -> n]): the elements in ascending order, NULLs last. With a comparator, x sorts before y if n is negative; array_sort(array(2, 1))[0] is 1", Params: sortParams, Bind: func(args []Arg) (Bound, error) {
		if len(args) > 1 {
			return bindSortBy(args)
		}
		return bindListOf("array_sort", args, func(values arrow.Array) func(take []int32, offset func(int) (int, int), i int) []int32 {
			return func(take []int32, offset func(int) (int, int), i int) []int32 {
				return sortedBy(take, offset, i, func(a, b int32) int {
					if x, y := vec.IsNull(values, int(a)), vec.IsNull(values, int(b)); x != y {
						return -compareNullsFirst(values, a, b)
					}
					return compareNullsFirst(values, a, b)
				})
			}
		})
	}},
	{Name: "slice", Doc: "slice(a, start, n): n elements of a, beginning at position start (counted from 1, or from the end if negative); slice(array(1, 2, 3), -2, 2)[0] is 2", Bind: bindSlice},
	{Name: "trim_array", Doc: "trim_array(a, n): a without its last n elements; size(trim_array(array(1, 2, 3), 1)) is 2", Bind: bindTrimArray},
	{Name: "array_first", Bind: bindEnd("array_first", 1),
		Doc: "array_first(a): the first element, or NULL if a is empty; array_first(array(7, 8)) is 7"},
	{Name: "array_last", Bind: bindEnd("array_last", -1),
		Doc: "array_last(a): the last element, or NULL if a is empty; array_last(array(7, 8)) is 8"},
	{Name: "shuffle", Volatile: true, Bind: bindShuffle,
		Doc: "shuffle(a): the elements in random order; size(shuffle(array(1, 2))) is 2"},
	{Name: "arrays_overlap", Uses: Equated.Each, Doc: "arrays_overlap(a, b): whether a and b have an element in common; arrays_overlap(array(1, 2), array(2)) is true", Bind: bindOverlap},
	{Name: "map_entries", Doc: "map_entries(m): an array of the entries of m, each a struct of key and value; size(map_entries(map('a', 1))) is 1", Bind: bindMapEntries},
	strict("split_to_map", "split_to_map(s, between, within): parses s into a map. The delimiter between separates the entries, and the delimiter within separates each key from its value; split_to_map('a=1&b=2', '&', '=')['b'] is '2'",
		datatype.Map(datatype.String, datatype.String), splitToPairs("split_to_map", true), onlyText, onlyText, onlyText),
}

// bindListOf binds a function of one array. pick selects or reorders the elements.
func bindListOf(name string, args []Arg, pick func(values arrow.Array) func(take []int32, offset func(int) (int, int), i int) []int32) (Bound, error) {
	if err := wantArgs(name, args, 1, 1); err != nil {
		return Bound{}, err
	}
	if _, err := elementType(name, args, 0); err != nil {
		return Bound{}, err
	}
	t := args[0].Type
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		f := pick(values)
		return takeLists(c, t, args[:1], n, values, func(take []int32, i int) []int32 { return f(take, offset, args[0].At(i)) }), nil
	}}, nil
}

// bindRange binds a function that takes an array and integer arguments and returns a slice of the array. The parameter numbers is the count of integer
// arguments. The callback receives the size of the array and those arguments, and returns the range of elements to keep.
func bindRange(name string, args []Arg, numbers int, part func(size int64, arg func(k int) int64) (from, to int64, err error)) (Bound, error) {
	if err := wantArgs(name, args, numbers+1, numbers+1); err != nil {
		return Bound{}, err
	}
	if _, err := elementType(name, args, 0); err != nil {
		return Bound{}, err
	}
	casts := make([]arrow.DataType, len(args))
	for i := 1; i < len(args); i++ {
		if casts[i] = whole.cast(args[i].Type); casts[i] == nil {
			return Bound{}, badArg(name, i, whole.what, args[i].Type)
		}
	}
	t := args[0].Type
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		var failed error
		row, numbers := 0, make([][]int64, len(args))
		for k := 1; k < len(args); k++ {
			numbers[k] = operand[int64](args[k])
		}
		number := func(k int) int64 { return numbers[k][args[k].At(row)] }
		out := takeLists(c, t, args, n, values, func(take []int32, i int) []int32 {
			row = i
			first, end := offset(args[0].At(i))
			from, to, err := part(int64(end-first), number)
			if err != nil {
				failed = err
				return take
			}
			for j := from; j < to; j++ {
				take = append(take, int32(first)+int32(j))
			}
			return take
		})
		if failed != nil {
			out.Release()
			return nil, failed
		}
		return out, nil
	}}, nil
}

// bindEnd binds a function that is element_at for a fixed position.
func bindEnd(name string, position int64) bindFunc {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 1, 1); err != nil {
			return Bound{}, err
		}
		t, err := elementType(name, args, 0)
		return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			index := fixedArray(c.Mem, datatype.BigInt, []int64{position}, nil)
			defer index.Release()
			return listElement(t, true)(c, []Vec{args[0], {Array: index, Const: true}}, n)
		}}, err
	}
}

func bindShuffle(args []Arg) (Bound, error) {
	shuffled := func(take []int32, offset func(int) (int, int), i int) []int32 {
		from, to := offset(i)
		for j := from; j < to; j++ {
			take = append(take, int32(j))
		}
		own := take[len(take)-(to-from):]
		rand.Shuffle(len(own), func(a, b int) { own[a], own[b] = own[b], own[a] })
		return take
	}
	return bindListOf("shuffle", args, func(arrow.Array) func([]int32, func(int) (int, int), int) []int32 {
		return shuffled
	})
}

func bindSlice(args []Arg) (Bound, error) {
	return bindRange("slice", args, 2, func(size int64, arg func(int) int64) (int64, int64, error) {
		start, n := arg(1), arg(2)
		if start == 0 || n < 0 {
			return 0, 0, diag.Errorf(diag.BadValue, "slice needs a start other than 0 and a length that is not negative, not %d and %d", start, n)
		}
		if start < 0 {
			start += size + 1
		}
		if start < 1 || start > size {
			return 0, 0, nil
		}
		return start - 1, min(size, start-1+min(n, size)), nil
	})
}

func bindTrimArray(args []Arg) (Bound, error) {
	return bindRange("trim_array", args, 1, func(size int64, arg func(int) int64) (int64, int64, error) {
		if n := arg(1); n < 0 || n > size {
			return 0, 0, diag.Errorf(diag.BadValue, "trim_array cannot remove %d elements from an array of %d", n, size)
		}
		return 0, size - arg(1), nil
	})
}

func bindOverlap(args []Arg) (Bound, error) {
	if err := wantArgs("arrays_overlap", args, 2, 2); err != nil {
		return Bound{}, err
	}
	casts, _, err := sameArrays("arrays_overlap", args)
	return Bound{Casts: casts, Type: datatype.Bool, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		others, otherOffset := listOf(args[1].Array)
		keys, set := newValueKeys(values, others), newValueSet(others, values)
		return boolRows(c, args, n, func(i int) bool {
			if !args[1].Const || len(set.places.keys) == 0 {
				set.fill(otherOffset(args[1].At(i)))
			}
			keys.reset()
			for j, to := offset(args[0].At(i)); j < to; j++ {
				if set.places.find(keys.at(j)) >= 0 && !vec.IsNull(values, j) {
					return true
				}
			}
			return false
		})
	}}, err
}

func bindMapEntries(args []Arg) (Bound, error) {
	if err := wantArgs("map_entries", args, 1, 1); err != nil {
		return Bound{}, err
	}
	m, ok := args[0].Type.(*arrow.MapType)
	if !ok {
		return Bound{}, badArg("map_entries", 0, "a map", args[0].Type)
	}
	pair := datatype.Struct(arrow.Field{Name: "key", Type: m.KeyType()}, arrow.Field{Name: "value", Type: m.ItemType()})
	t := datatype.Array(pair)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		m := args[0].Array.(*array.Map)
		pairs := structOf(c.Mem, pair, []Vec{{Array: m.Keys()}, {Array: m.Items()}}, m.Keys().Len())
		defer pairs.Release()
		return takeLists(c, t, args, n, pairs, func(take []int32, i int) []int32 {
			from, to := m.ValueOffsets(args[0].At(i))
			for j := from; j < to; j++ {
				take = append(take, int32(j))
			}
			return take
		}), nil
	}}, nil
}

// sortElements implements ORDER BY inside an aggregate in the plans of version 0.1.0. It sorts an array of structs by all fields but the first, and
// returns an array of the first fields. A constant string gives two letters per sort field: "a" or "d" for ascending or descending, then "f" or "l" for
// NULLs first or last. A final "n" omits NULLs from the result.
var sortElements = []Scalar{{Name: "sort elements", Bind: func(args []Arg) (Bound, error) {
	how, _ := constText(args, 1)
	l, ok := args[0].Type.(*arrow.ListType)
	if !ok {
		return Bound{}, badArg("ORDER BY", 0, "an array", args[0].Type)
	}
	s, ok := l.Elem().(*arrow.StructType)
	if !ok {
		return Bound{}, badArg("ORDER BY", 0, "an array of structs", args[0].Type)
	}
	t := datatype.Array(s.Field(0).Type)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		fields := values.(*array.Struct)
		compare := fieldOrder(fields, how)
		return takeLists(c, t, args[:1], n, fields.Field(0), func(take []int32, i int) []int32 {
			base := len(take)
			take = sortedBy(take, offset, args[0].At(i), compare)
			if strings.HasSuffix(how, "n") {
				kept := slices.DeleteFunc(take[base:], func(j int32) bool { return vec.IsNull(fields.Field(0), int(j)) })
				take = take[:base+len(kept)]
			}
			return take
		}), nil
	}}, nil
}}}

// fieldOrder returns a function that compares two structs by all fields but the first. The parameter how gives the sort directions, in the format
// described at sortElements.
func fieldOrder(fields *array.Struct, how string) func(a, b int32) int {
	type key struct {
		values                       arrow.Array
		compare                      func(i, j int) int
		nulls, descending, nullsLast bool
	}
	var keys []key
	for k := 1; k < fields.NumField() && fields.Len() > 0; k++ {
		f, way := fields.Field(k), how[2*(k-1):2*k]
		keys = append(keys, key{f, vec.Comparator(f, f), f.NullN() > 0, way[0] == 'd', way[1] == 'l'})
	}
	return func(a, b int32) int {
		for i := range keys {
			k := &keys[i]
			d, reverse := 0, k.descending
			if k.nulls && (vec.IsNull(k.values, int(a)) || vec.IsNull(k.values, int(b))) {
				d, reverse = compareNullsFirst(k.values, a, b), k.nullsLast
			} else {
				d = k.compare(int(a), int(b))
			}
			if reverse {
				d = -d
			}
			if d != 0 {
				return d
			}
		}
		return 0
	}
}
