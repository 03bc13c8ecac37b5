package funcs

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// arrays lists the functions that search, sort and combine arrays. Elements are equal if GROUP BY would put them into one group.
var arrays = []Scalar{
	{Name: "array_contains", Uses: Equated.Each, Doc: "array_contains(a, v): whether v is an element of a, false for a NULL array; array_contains(array(1, 2), 2) is true", Bind: bindHiveContains,
		Traits: Traits{NeverFails: always, Implies: firstHasSecond}},
	{Name: "array_position", Uses: Equated.Each, Doc: "array_position(a, v): the position of the first v in a, counted from 1, or 0 if there is none; array_position(array('a', 'b'), 'b') is 2", Bind: bindArrayPosition,
		Traits: Traits{Implies: firstHasSecond}},
	{Name: "sort_array", Uses: ElementsSorted.first, Doc: "sort_array(a): the elements in ascending order, NULLs first; sort_array(array(2, 1))[0] is 1", Bind: bindSortArray},
	{Name: "sort_array_by", Uses: ElementsSorted.first, Doc: "sort_array_by(a, 'field', …[, 'ASC' | 'DESC']): an array of structs sorted by the named fields", Bind: bindSortArrayBy},
	{Name: "array_min", Uses: ElementsSorted.first, Doc: "array_min(a): the least element; array_min(array(3, NULL, 1)) is 1", Bind: bindArrayExtreme("array_min", -1)},
	{Name: "array_max", Uses: ElementMaximized.first, Doc: "array_max(a): the greatest element; array_max(array(3, NULL, 1)) is 3", Bind: bindArrayExtreme("array_max", 1)},
	{Name: "array_distinct", Uses: Equated.Each, Doc: "array_distinct(a): a without duplicates; size(array_distinct(array(1, 1, 2))) is 2", Bind: bindArraySet("array_distinct", 1, keepFirst, false)},
	{Name: "array_union", Uses: Equated.Each, Doc: "array_union(a, b): the elements of a and b without duplicates; size(array_union(array(1, 1), array(2))) is 2", Bind: bindArrayUnion},
	{Name: "array_except", Uses: Equated.Each, Doc: "array_except(a, b): the elements of a that are not in b, without duplicates; array_except(array(1, 2), array(2))[0] is 1", Bind: bindArraySet("array_except", 2, keepAbsent, false)},
	{Name: "array_intersect", Uses: Equated.Each, Doc: "array_intersect(a, b): the elements that are in both a and b, without duplicates; array_intersect(array(1, 2), array(2))[0] is 2", Bind: bindArraySet("array_intersect", 2, keepPresent, false)},
	{Name: "array_remove", Uses: Equated.Each, Doc: "array_remove(a, v): a with every occurrence of v removed; size(array_remove(array(1, 2, 1), 1)) is 1", Bind: bindArrayRemove},
	{Name: "array_slice", Doc: "array_slice(a, start, length): length elements of a, beginning at index start (counted from 0), or an empty array if a is too short; array_slice(array(1, 2, 3), 1, 2)[0] is 2", Bind: bindArraySlice},
	{Name: "array_join", Doc: "array_join(a, sep[, nulls]): the elements as strings, joined with sep. NULL elements are skipped, or replaced by nulls if it is given; array_join(array('a', NULL, 'b'), ',') is 'a,b'", Bind: bindArrayJoin},
	{Name: "flatten", Doc: "flatten(a): the arrays in a, concatenated into one array; size(flatten(array(array(1), array(2, 3)))) is 3", Bind: bindFlatten},
	{Name: "sequence", Uses: AsTime.Each, Doc: "sequence(a, b[, step]): the integers from a to b; sequence(1, 7, 3)[2] is 7", Bind: sequence.bind},
	{Name: "generate_series", Uses: AsTime.Each, Doc: "generate_series(a, b[, step]): an array of the integers or times from a to b (at most 10 million), empty if step leads away from b. In FROM, it returns one row for each value; generate_series(1, 7, 3)[2] is 7", Bind: generateSeries.bind},
	{Name: "zip", Aliases: []string{"arrays_zip"}, Doc: "zip(a, b, …): an array of structs that combine the elements at each position. Shorter arrays are padded with NULL; zip(array(1), array('x'))[0].col2 is 'x'", Bind: bindZip},
}

// elementType returns the type of the elements of argument i, which must be an array.
func elementType(name string, args []Arg, i int) (arrow.DataType, error) {
	if l, ok := args[i].Type.(*arrow.ListType); ok {
		return l.Elem(), nil
	}
	return nil, badArg(name, i, "an array", args[i].Type)
}

// bindElementOf checks the arguments of a function f(array, value) and returns the types to which they are cast, and the element type.
func bindElementOf(name string, args []Arg) ([]arrow.DataType, arrow.DataType, error) {
	if err := wantArgs(name, args, 2, 2); err != nil {
		return nil, nil, err
	}
	t, err := elementType(name, args, 0)
	if err != nil {
		return nil, nil, err
	}
	v := args[1].Type
	common, ok := searchType(t, args[1])
	if !ok && datatype.IsNested(v) {
		common, ok = WithRoomFor(t, v), CanImplicit(v, t)
	}
	if !ok {
		return nil, nil, badArg(name, 1, "a value of type "+datatype.Name(t), v)
	}
	return []arrow.DataType{datatype.Array(common), common}, common, nil
}

// bindHiveContains binds array_contains, which in Hive refuses a value of a wider type than the elements.
func bindHiveContains(args []Arg) (Bound, error) {
	const name = "array_contains"
	b, err := bindArrayContains(name, args)
	if err != nil {
		return b, err
	}
	elem, v := args[0].Type.(*arrow.ListType).Elem(), args[1].Type
	if !CanImplicit(v, WithRoomFor(elem, v)) {
		return b, badArg(name, 1, "a value of type "+datatype.Name(elem), v)
	}
	return b, nil
}

func bindArrayContains(name string, args []Arg) (Bound, error) {
	casts, _, err := bindElementOf(name, args)
	return Bound{Casts: casts, Type: datatype.Bool, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		find, lists := finderOf(args[0], args[1]), nullsOf(args[0])
		return boolRows(c, nil, n, func(i int) bool { return !lists.at(i) && find(i) > 0 })
	}}, err
}

func bindArrayPosition(args []Arg) (Bound, error) {
	casts, _, err := bindElementOf("array_position", args)
	return Bound{Casts: casts, Type: datatype.BigInt, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		find := finderOf(args[0], args[1])
		o := newFixed[int64](c, datatype.BigInt, n, args...)
		for i := range o.vals {
			if !o.null(i) {
				o.vals[i] = int64(find(i))
			}
		}
		return o.finish(), nil
	}}, err
}

// finderOf returns a function that searches the list in row i for the value in row i. The function returns the one-based position, or 0 if the value is
// not found.
func finderOf(list, value Vec) func(i int) int {
	values, offset := listOf(list.Array)
	nulls, text := nullsOf(value), false
	var want stringView
	elems, isText := values.(*array.String)
	if isText {
		want, text = stringsOf(value), true
	}
	return func(i int) int {
		if nulls.at(i) {
			return 0
		}
		from, to := offset(list.At(i))
		for j := from; j < to; j++ {
			switch {
			case values.IsNull(j):
			case text && elems.Value(j) == want.at(i), !text && vec.Equal(values, j, value.Array, value.At(i)):
				return j - from + 1
			}
		}
		return 0
	}
}

func bindSortArray(args []Arg) (Bound, error) {
	if err := wantArgs("sort_array", args, 1, 1); err != nil {
		return Bound{}, err
	}
	if _, err := elementType("sort_array", args, 0); err != nil {
		return Bound{}, err
	}
	t := args[0].Type
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		return takeLists(c, t, args, n, values, func(take []int32, i int) []int32 {
			return sortedBy(take, offset, args[0].At(i), func(a, b int32) int { return compareNullsFirst(values, a, b) })
		}), nil
	}}, nil
}

func compareNullsFirst(values arrow.Array, a, b int32) int {
	switch x, y := vec.IsNull(values, int(a)), vec.IsNull(values, int(b)); {
	case x && y:
		return 0
	case x:
		return -1
	case y:
		return 1
	}
	return vec.Compare(values, int(a), values, int(b))
}

// sortedBy stably sorts the element indexes of list i with compare, and appends them to the slice take.
func sortedBy(take []int32, offset func(int) (int, int), i int, compare func(a, b int32) int) []int32 {
	base := len(take)
	from, to := offset(i)
	for j := from; j < to; j++ {
		take = append(take, int32(j))
	}
	slices.SortStableFunc(take[base:], compare)
	return take
}

func bindSortArrayBy(args []Arg) (Bound, error) {
	if err := wantArgs("sort_array_by", args, 2, -1); err != nil {
		return Bound{}, err
	}
	elem, err := elementType("sort_array_by", args, 0)
	if err != nil {
		return Bound{}, err
	}
	s, ok := elem.(*arrow.StructType)
	if !ok {
		return Bound{}, badArg("sort_array_by", 0, "an array of structs", args[0].Type)
	}
	sign := 1
	var by []int
	for i := 1; i < len(args); i++ {
		name, ok := constText(args, i)
		if !ok {
			return Bound{}, diag.Errorf(diag.Type, "sort_array_by takes a constant name as argument %d", i+1)
		}
		k := slices.IndexFunc(s.Fields(), func(f arrow.Field) bool { return strings.EqualFold(f.Name, name) })
		switch up := strings.ToUpper(name); {
		case k >= 0:
			by = append(by, k)
		case i == len(args)-1 && i > 1 && up == "DESC":
			sign = -1
		case i == len(args)-1 && i > 1 && up == "ASC":
		default:
			return Bound{}, diag.Errorf(diag.Unknown, "no field %q in %s", name, datatype.Name(s))
		}
	}
	t := args[0].Type
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		structs := values.(*array.Struct)
		return takeLists(c, t, args[:1], n, values, func(take []int32, i int) []int32 {
			return sortedBy(take, offset, args[0].At(i), func(a, b int32) int {
				for _, k := range by {
					if d := compareNullsFirst(structs.Field(k), a, b); d != 0 {
						return sign * d
					}
				}
				return 0
			})
		}), nil
	}}, nil
}

func bindArrayExtreme(name string, sign int) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 1, 1); err != nil {
			return Bound{}, err
		}
		t, err := elementType(name, args, 0)
		return Bound{Type: t, Kernel: arrayExtreme(sign, sameKernel)}, err
	}
}

// arrayExtreme returns the kernel of array_max or array_min that orders the elements by the results of rank.
func arrayExtreme(sign int, rank Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		keys, err := rank(c, []Vec{{Array: values}}, values.Len())
		if err != nil {
			return nil, err
		}
		defer keys.Release()
		nulls, take := nullsOf(args[0]), make([]int32, n)
		for i := range take {
			take[i] = -1
			if nulls.at(i) {
				continue
			}
			from, to := offset(args[0].At(i))
			for j := from; j < to; j++ {
				if !vec.IsNull(values, j) && (take[i] < 0 || sign*vec.Compare(keys, j, keys, int(take[i])) > 0) {
					take[i] = int32(j)
				}
			}
		}
		return vec.Take(c.Mem, values, take), nil
	}
}

func bindArrayRemove(args []Arg) (Bound, error) {
	casts, elem, err := bindElementOf("array_remove", args)
	if err != nil {
		return Bound{}, err
	}
	t := datatype.Array(elem)
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		return takeLists(c, t, args, n, values, func(take []int32, i int) []int32 {
			from, to := offset(args[0].At(i))
			for j := from; j < to; j++ {
				if vec.IsNull(values, j) || !vec.Equal(values, j, args[1].Array, args[1].At(i)) {
					take = append(take, int32(j))
				}
			}
			return take
		}), nil
	}}, nil
}

// bindArraySlice binds array_slice. As in Hive, the result is an empty array if the slice extends past the end of the array.
func bindArraySlice(args []Arg) (Bound, error) {
	if err := wantArgs("array_slice", args, 3, 3); err != nil {
		return Bound{}, err
	}
	if _, err := elementType("array_slice", args, 0); err != nil {
		return Bound{}, err
	}
	casts := []arrow.DataType{nil, nil, nil}
	for i := 1; i < 3; i++ {
		if casts[i] = whole.cast(args[i].Type); casts[i] == nil {
			return Bound{}, badArg("array_slice", i, whole.what, args[i].Type)
		}
	}
	t := args[0].Type
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		start, count := fixedOf[int64](args[1]), fixedOf[int64](args[2])
		bad := false
		out := takeLists(c, t, args, n, values, func(take []int32, i int) []int32 {
			from, to := offset(args[0].At(i))
			s, k := start.at(i), count.at(i)
			if s > int64(to-from) || k > int64(to-from)-s {
				return take
			}
			if s < 0 || k < 0 {
				bad = true
				return take
			}
			for j := int64(from) + s; j < int64(from)+s+k; j++ {
				take = append(take, int32(j))
			}
			return take
		})
		if bad {
			out.Release()
			return nil, diag.Errorf(diag.BadValue, "array_slice takes a start and a length that are not negative")
		}
		return out, nil
	}}, nil
}

func bindArrayJoin(args []Arg) (Bound, error) {
	if err := wantArgs("array_join", args, 2, 3); err != nil {
		return Bound{}, err
	}
	elem, err := elementType("array_join", args, 0)
	if err != nil {
		return Bound{}, err
	}
	casts := castsTo(datatype.String, len(args))
	if casts[0] = nil; isVoid(elem) {
		casts[0] = datatype.Array(datatype.String)
	}
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		sep := bytesOf(args[1])
		texts, isText := values.(*array.String)
		var nulls byteView
		if len(args) > 2 {
			nulls = bytesOf(args[2])
		}
		return textRows(c, datatype.String, args[:2], n, func(dst []byte, i int) ([]byte, bool) {
			from, to := offset(args[0].At(i))
			first := true
			for j := from; j < to; j++ {
				null := values.IsNull(j)
				if null && (len(args) < 3 || nulls.nulls.at(i)) {
					continue
				}
				if !first {
					dst = append(c.room(dst, len(sep.at(i))), sep.at(i)...)
				}
				first = false
				if null {
					dst = append(dst, nulls.at(i)...)
				} else if isText {
					dst = append(dst, datatype.Padded(texts, j)...)
				} else {
					dst = datatype.AppendTextIn(dst, values, j, c.Session.Zone)
				}
			}
			return dst, true
		})
	}}, nil
}

func bindFlatten(args []Arg) (Bound, error) {
	if err := wantArgs("flatten", args, 1, 1); err != nil {
		return Bound{}, err
	}
	inner, err := elementType("flatten", args, 0)
	if err != nil {
		return Bound{}, err
	}
	if inner.ID() != arrow.LIST {
		return Bound{}, badArg("flatten", 0, "an array of arrays", args[0].Type)
	}
	return Bound{Type: inner, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		lists, outer := listOf(args[0].Array)
		values, offset := listOf(lists)
		return takeLists(c, inner, args, n, values, func(take []int32, i int) []int32 {
			from, to := outer(args[0].At(i))
			for j := from; j < to; j++ {
				if lists.IsNull(j) {
					continue
				}
				first, last := offset(j)
				for k := first; k < last; k++ {
					take = append(take, int32(k))
				}
			}
			return take
		}), nil
	}}, nil
}
