package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// containers are the functions that construct arrays, maps and structs, and read their parts.
var containers = []Scalar{
	{Name: "array", Doc: "array(a, …): an array of the arguments; array(1, 2)[0] is 1", Bind: bindArray,
		Traits: Traits{NeverFails: always}},
	{Name: "map", Uses: Grouped.keys, Doc: "map(k, v, …): a map of the given keys and values. For duplicate keys, the last value is used; map('a', 1)['a'] is 1", Bind: bindMap},
	{Name: "struct", Aliases: []string{"row"}, Doc: "struct(a, …): a struct with the fields col1, col2, …; struct(1, 'x').col2 is 'x'", Bind: bindStruct,
		Traits: Traits{NeverFails: always}},
	{Name: "named_struct", Doc: "named_struct('n', v, …): a struct with named fields; named_struct('a', 1).a is 1", Bind: bindNamedStruct,
		Traits: Traits{NeverFails: always}},
	{Name: "index", Doc: "a[i], m[k]: element i of an array (counted from 0) or the value for key k of a map, or NULL if there is none; array(1, 2)[5] is NULL", Bind: bindIndex,
		Traits: Traits{NeverFails: always, Cost: TextCost, Keeps: anElement}},
	{Name: "getfield", Doc: "s.f: a field of a struct, or of each struct of an array; named_struct('a', 1).a is 1", Bind: bindGetField,
		Traits: Traits{NeverFails: always, Cost: CheapCost, Keeps: anElement}},
	{Name: "size", Aliases: []string{"cardinality"}, Doc: "size(x): the number of elements of an array or entries of a map, -1 for NULL; size(array(1, 2)) is 2", Bind: bindSize,
		Traits: Traits{NeverFails: always, Cost: CheapCost}},
	{Name: "map_keys", Doc: "map_keys(m): the keys as an array; map_keys(map('b', 1))[0] is 'b'", Bind: bindMapPart("map_keys", 0),
		Traits: Traits{NeverFails: always}},
	{Name: "map_values", Doc: "map_values(m): the values as an array; map_values(map('b', 1))[0] is 1", Bind: bindMapPart("map_values", 1),
		Traits: Traits{NeverFails: always, Keeps: anElement}},
	{Name: "element_at", Doc: "element_at(x, i): element i of an array (counted from 1, or from the end if negative), or the value for key i of a map; element_at(array('a', 'b'), -1) is 'b'", Bind: bindElementAt,
		Traits: Traits{Cost: TextCost, Keeps: anElement}},
	{Name: "map_from_entries", Uses: Equated.Each, Doc: "map_from_entries(array of structs of two fields): a map built from an array of key-value structs; map_from_entries(array(struct('a', 1)))['a'] is 1", Bind: bindMapFromEntries},
}

func bindArray(args []Arg) (Bound, error) {
	t, err := commonArgs("array", args, 0, commonBranch)
	if err != nil {
		return Bound{}, err
	}
	if len(args) == 0 {
		t = datatype.String
	}
	list := datatype.Array(t)
	return Bound{Casts: castsTo(t, len(args)), Type: list, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return listArray(c.Mem, list, steps(n, len(args)), allValid(n), zipped(c.Mem, t, args, n)), nil
	}}, nil
}

// Empty returns one array or map of type t without elements.
func Empty(t arrow.DataType) arrow.Array {
	mem := memory.DefaultAllocator
	return listArray(mem, t, []int32{0}, allValid(1), datatype.Nulls(mem, t.(arrow.ListLikeType).Elem(), 0))
}

// zipped interleaves the values of args into one Arrow array: all arguments of row 0, then all arguments of row 1, and so on.
func zipped(mem memory.Allocator, t arrow.DataType, args []Vec, n int) arrow.Array {
	arrays, refs := make([]arrow.Array, len(args)), make([]vec.Ref, n*len(args))
	for k, a := range args {
		arrays[k] = a.Array
		for i, at := 0, k; at < len(refs); i, at = i+1, at+len(args) {
			refs[at] = vec.Ref{Batch: int32(k), Row: int32(a.At(i))}
		}
	}
	if len(args) == 0 {
		return datatype.Nulls(mem, t, 0)
	}
	return vec.Interleave(mem, t, arrays, refs)
}

// steps returns the end offsets of n lists with k elements each.
func steps(n, k int) []int32 {
	ends := make([]int32, n)
	for i := range ends {
		ends[i] = int32((i + 1) * k)
	}
	return ends
}

func allValid(n int) []bool {
	valid := make([]bool, n)
	for i := range valid {
		valid[i] = true
	}
	return valid
}

func bindMap(args []Arg) (Bound, error) {
	if len(args)%2 != 0 {
		return Bound{}, diag.Errorf(diag.Type, "map takes alternating keys and values: an even number of arguments, not %d", len(args))
	}
	var keys, values []arrow.DataType
	for i := 0; i < len(args); i += 2 {
		if datatype.IsNested(args[i].Type) {
			return Bound{}, badArg("map", i, "a primitive key", args[i].Type)
		}
		keys, values = append(keys, args[i].Type), append(values, args[i+1].Type)
	}
	k, err := CommonBranch(keys...)
	if err != nil {
		return Bound{}, diag.Errorf(diag.Type, "map takes keys of one type: %w", err)
	}
	v, err := CommonBranch(values...)
	if err != nil {
		return Bound{}, diag.Errorf(diag.Type, "map takes values of one type: %w", err)
	}
	if len(args) == 0 {
		k, v = datatype.String, datatype.String
	}
	if isVoid(k) {
		k = datatype.String
	}
	casts := make([]arrow.DataType, len(args))
	for i := range casts {
		casts[i] = []arrow.DataType{k, v}[i%2]
	}
	t := datatype.Map(k, v).(*arrow.MapType)
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		var keys, values []Vec
		for i := 0; i < len(args); i += 2 {
			keys, values = append(keys, args[i]), append(values, args[i+1])
		}
		pairs := len(keys)
		ka, va := zipped(c.Mem, k, keys, n), zipped(c.Mem, v, values, n)
		defer ka.Release()
		defer va.Release()
		return uniqueMap(c.Mem, t, steps(n, pairs), allValid(n), ka, va), nil
	}}, nil
}

func bindStruct(args []Arg) (Bound, error) {
	fields := make([]arrow.Field, len(args))
	for i, a := range args {
		fields[i] = arrow.Field{Name: "col" + itoa(i+1), Type: a.Type}
	}
	t := datatype.Struct(fields...)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) { return structOf(c.Mem, t, args, n), nil }}, nil
}

// structOf returns a struct of the values of args, with constants expanded to n rows.
func structOf(mem memory.Allocator, t arrow.DataType, args []Vec, n int) arrow.Array {
	fields := make([]arrow.Array, len(args))
	for k, a := range args {
		fields[k] = spreadConst(mem, a, n)
	}
	return structArray(t, n, fields...)
}

// spreadConst returns v as an array of n values; the caller releases it.
func spreadConst(mem memory.Allocator, v Vec, n int) arrow.Array {
	if !v.Const || n == 1 {
		v.Retain()
		return v.Array
	}
	return vec.Take(mem, v.Array, make([]int32, n))
}

func bindNamedStruct(args []Arg) (Bound, error) {
	if len(args)%2 != 0 || len(args) == 0 {
		return Bound{}, diag.Errorf(diag.Type, "named_struct takes alternating names and values: an even number of arguments, not %d", len(args))
	}
	var fields []arrow.Field
	for i := 0; i < len(args); i += 2 {
		if args[i].Const == nil || args[i].Const.IsNull(0) || datatype.IsNested(args[i].Type) {
			return Bound{}, diag.Errorf(diag.Type, "named_struct takes a constant name as argument %d", i+1)
		}
		fields = append(fields, arrow.Field{Name: foldName(datatype.Text(args[i].Const, 0)), Type: args[i+1].Type})
	}
	t := datatype.Struct(fields...)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		var values []Vec
		for i := 1; i < len(args); i += 2 {
			values = append(values, args[i])
		}
		return structOf(c.Mem, t, values, n), nil
	}}, nil
}

func bindIndex(args []Arg) (Bound, error) {
	if err := wantArgs("index", args, 2, 2); err != nil {
		return Bound{}, err
	}
	if m, ok := args[0].Type.(*arrow.MapType); ok { // Hive converts only the key, even with a loss
		key := WithRoomFor(m.KeyType(), args[1].Type)
		if !CanImplicit(args[1].Type, key) {
			return Bound{}, badKey("[ ]", m, args[1].Type)
		}
		args = []Arg{args[0], {Type: key}}
	}
	return indexBy("[ ]", args)
}

// indexBy binds the array subscript a[i] and the map lookup m[k]. name is the function name to use in error messages.
func indexBy(name string, args []Arg) (Bound, error) {
	key := args[1].Type
	switch t := args[0].Type.(type) {
	case *arrow.MapType:
		common, ok := searchType(t.KeyType(), args[1])
		if !ok {
			common, ok = t.KeyType(), CanImplicit(key, t.KeyType())
		}
		if !ok {
			return Bound{}, badKey(name, t, key)
		}
		casts := []arrow.DataType{nil, common}
		if !datatype.Equal(casts[1], t.KeyType()) {
			casts[0] = datatype.Map(casts[1], t.ItemType())
		}
		return Bound{Casts: casts, Type: t.ItemType(), Kernel: mapLookup}, nil
	case *arrow.ListType:
		if !datatype.IsInteger(key) && !isVoid(key) {
			return Bound{}, diag.Errorf(diag.Type, "%s takes an integer as the index of an array, not %s", name, datatype.Name(key))
		}
		return Bound{Casts: []arrow.DataType{nil, datatype.BigInt}, Type: t.Elem(), Kernel: listElement(t.Elem(), false)}, nil
	}
	if isVoid(args[0].Type) {
		return Bound{Type: datatype.Void, Kernel: nullKernel(datatype.Void)}, nil
	}
	return Bound{}, diag.Errorf(diag.Type, "%s takes an array or a map, not %s", name, datatype.Name(args[0].Type))
}

func badKey(name string, m, key arrow.DataType) error {
	return diag.Errorf(diag.Type, "%s: the key of %s cannot be looked up by %s",
		name, datatype.Name(m), datatype.Name(key))
}

// listElement returns the kernel that selects element i of a list. Indexes start at 0. If natural is set, they start at 1, and a negative index counts
// from the end.
func listElement(t arrow.DataType, natural bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, offset := listOf(args[0].Array)
		lists, index := nullsOf(args[0]), fixedOf[int64](args[1])
		take := make([]int32, n)
		for i := range take {
			take[i] = -1
			if lists.at(i) || index.nulls.at(i) {
				continue
			}
			from, to := offset(args[0].At(i))
			k := index.at(i)
			if natural && k > 0 {
				k--
			} else if natural {
				k += int64(to - from)
				if index.at(i) == 0 {
					k = -1
				}
			}
			if k >= 0 && k < int64(to-from) {
				take[i] = int32(from) + int32(k)
			}
		}
		return vec.Take(c.Mem, values, take), nil
	}
}

func bindElementAt(args []Arg) (Bound, error) {
	if err := wantArgs("element_at", args, 2, 2); err != nil {
		return Bound{}, err
	}
	b, err := indexBy("element_at", args)
	if t, ok := args[0].Type.(*arrow.ListType); ok && err == nil {
		b.Kernel = listElement(t.Elem(), true)
	}
	return b, err
}

func bindGetField(args []Arg) (Bound, error) {
	if err := wantArgs("getfield", args, 2, 2); err != nil {
		return Bound{}, err
	}
	name, ok := constText(args, 1)
	if !ok {
		return Bound{}, diag.Errorf(diag.Type, "getfield takes a constant name as argument 2")
	}
	inner, isList := args[0].Type, false
	if l, ok := inner.(*arrow.ListType); ok {
		inner, isList = l.Elem(), true
	}
	s, ok := inner.(*arrow.StructType)
	if !ok {
		return Bound{}, diag.Errorf(diag.Type, "%s is not a struct, so it has no field %q", datatype.Name(args[0].Type), name)
	}
	if _, union := datatype.UnionMembers(s); union {
		return Bound{}, diag.Errorf(diag.Type, "%s is not a struct, so it has no field %q", datatype.Name(s), name).WithHint("write extract_union(x).tag_0")
	}
	if k := FieldIndex(s, name); k >= 0 {
		f := s.Field(k)
		if isList {
			return Bound{Type: datatype.Array(f.Type), Kernel: fieldOfList(k, datatype.Array(f.Type))}, nil
		}
		return Bound{Type: f.Type, Kernel: fieldOfStruct(k)}, nil
	}
	err := diag.Errorf(diag.Unknown, "no field %q in %s", name, datatype.Name(s))
	err.Missing = name
	return Bound{}, err
}

// FieldIndex returns the position of the field that getfield finds by this name, or -1.
func FieldIndex(s *arrow.StructType, name string) int {
	for k := range s.NumFields() {
		if foldName(s.Field(k).Name) == foldName(name) {
			return k
		}
	}
	return -1
}

// fieldOfStruct returns a kernel that extracts field k of a struct. The result is NULL if the struct is NULL.
func fieldOfStruct(k int) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		field := vec.Field(c.Mem, args[0].Array.(*array.Struct), k)
		if !args[0].Const {
			return field, nil
		}
		defer field.Release()
		return vec.Take(c.Mem, field, make([]int32, n)), nil // the one value, n times
	}
}

func fieldOfList(k int, t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		structs, offset := listOf(args[0].Array)
		s := structs.(*array.Struct)
		nulls := nullsOf(args[0])
		var take []int32
		ends, valid := make([]int32, n), make([]bool, n)
		for i := range n {
			if valid[i] = !nulls.at(i); valid[i] {
				from, to := offset(args[0].At(i))
				for j := from; j < to; j++ {
					if s.IsNull(j) {
						take = append(take, -1)
					} else {
						take = append(take, int32(j))
					}
				}
			}
			ends[i] = int32(len(take))
		}
		return listArray(c.Mem, t, ends, valid, vec.Take(c.Mem, s.Field(k), take)), nil
	}
}

func bindSize(args []Arg) (Bound, error) {
	if err := wantArgs("size", args, 1, 1); err != nil {
		return Bound{}, err
	}
	if isHyperLogLog(args[0].Type) {
		return sketchCardinality(), nil
	}
	switch t := args[0].Type; t.ID() {
	case arrow.NULL:
	case arrow.LIST, arrow.MAP:
	default:
		return Bound{}, badArg("size", 0, "an array or a map", t)
	}
	return Bound{Type: datatype.Int, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		nulls := nullsOf(args[0])
		lists, _ := args[0].Array.(array.ListLike)
		return intRows(c, nil, n, func(i int) int32 {
			if nulls.at(i) {
				return -1
			}
			from, to := lists.ValueOffsets(args[0].At(i))
			return int32(to - from)
		})
	}}, nil
}

// sizeAt returns the number of elements of the array or map in row i, which is not NULL.
func sizeAt(v Vec, i int) int32 {
	offsets := offsetsOf(v.Array)
	return offsets[v.At(i)+1] - offsets[v.At(i)]
}

func bindMapPart(name string, part int) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 1, 1); err != nil {
			return Bound{}, err
		}
		m, ok := args[0].Type.(*arrow.MapType)
		if !ok {
			return Bound{}, badArg(name, 0, "a map", args[0].Type)
		}
		t := datatype.Array([]arrow.DataType{m.KeyType(), m.ItemType()}[part])
		return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			m := args[0].Array.(*array.Map)
			values := []arrow.Array{m.Keys(), m.Items()}[part]
			x := explodeLists(args[0], n)
			return listArray(c.Mem, t, x.ends, x.valid, takeElements(c.Mem, values, x.elem)), nil
		}}, nil
	}
}

// takeLists builds a list column of type t from the elements in values. For each row i, the callback appends the indexes of that row's elements. If any
// of args is NULL in a row, the result is NULL and the callback is not called.
func takeLists(c *Ctx, t arrow.DataType, args []Vec, n int, values arrow.Array, pick func(take []int32, i int) []int32) arrow.Array {
	strict := strictValidity(c.Mem, n, args...)
	defer strict.release()
	take := make([]int32, 0, min(values.Len(), 16*n))
	counted := 0 // of its capacity, as scratch
	ends, valid := make([]int32, n), make([]bool, n)
	for i := range n {
		c.everyFewRows(i)
		if valid[i] = !strict.null(i); valid[i] {
			take = pick(take, i)
			counted = c.scratch(counted, cap(take), 4)
		}
		ends[i] = int32(len(take))
	}
	return listArray(c.Mem, t, ends, valid, takeElements(c.Mem, values, take))
}
