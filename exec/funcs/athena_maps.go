package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
)

// athenaMaps lists the map functions that Hive lacks.
var athenaMaps = []Scalar{
	{Name: "map_join", Bind: bindMapJoin},
	{Name: "multimap_from_entries", Bind: bindMultimap},
}

// bindMapJoin binds map_join, which merges an array of maps into one map. If a key occurs several times, the last value wins.
func bindMapJoin(args []Arg) (Bound, error) {
	if err := wantArgs("map_concat", args, 1, 1); err != nil {
		return Bound{}, err
	}
	list, ok := args[0].Type.(*arrow.ListType)
	if !ok {
		return Bound{}, badArg("map_concat", 0, "maps", args[0].Type)
	}
	t, ok := list.Elem().(*arrow.MapType)
	if !ok {
		return Bound{}, badArg("map_concat", 0, "maps", list.Elem())
	}
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := explodeLists(args[0], n)
		values, _ := listOf(args[0].Array)
		maps := values.(*array.Map)
		var take []int32
		ends, from := make([]int32, n), int32(0)
		for i, end := range x.ends {
			for _, e := range x.elem[from:end] {
				if maps.IsNull(int(e)) {
					continue
				}
				first, last := maps.ValueOffsets(int(e))
				for j := first; j < last; j++ {
					take = append(take, int32(j))
				}
			}
			ends[i], from = int32(len(take)), end
		}
		keys, items := vec.Take(c.Mem, maps.Keys(), take), vec.Take(c.Mem, maps.Items(), take)
		defer keys.Release()
		defer items.Release()
		return uniqueMap(c.Mem, t, ends, x.valid, keys, items), nil
	}}, nil
}

// bindMultimap binds multimap_from_entries, which takes an array of (key, value) rows and returns a map from each key to the array of its values.
func bindMultimap(args []Arg) (Bound, error) {
	const name = "multimap_from_entries"
	if err := wantArgs(name, args, 1, 1); err != nil {
		return Bound{}, err
	}
	list, ok := args[0].Type.(*arrow.ListType)
	if !ok || list.Elem().ID() != arrow.STRUCT || len(list.Elem().(*arrow.StructType).Fields()) != 2 {
		return Bound{}, badArg(name, 0, "an array of rows of two fields", args[0].Type)
	}
	pair := list.Elem().(*arrow.StructType)
	group := datatype.Array(pair.Field(1).Type)
	t := datatype.Map(pair.Field(0).Type, group).(*arrow.MapType)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := explodeLists(args[0], n)
		values, _ := listOf(args[0].Array)
		pairs := fieldsOf(values)
		var keys, items, groupEnds []int32 // the first of each key; the values of all groups in turn, and where each ends
		ends, from := make([]int32, n), int32(0)
		var key []byte
		for i, end := range x.ends {
			places, order := map[string][]int32{}, []string{}
			for _, e := range x.elem[from:end] {
				if vec.IsNull(pairs[0].Array, int(e)) {
					continue
				}
				key = vec.AppendKey(key[:0], pairs[0].Array, int(e))
				if _, known := places[string(key)]; !known {
					order = append(order, string(key))
				}
				places[string(key)] = append(places[string(key)], e)
			}
			for _, k := range order {
				keys, items = append(keys, places[k][0]), append(items, places[k]...)
				groupEnds = append(groupEnds, int32(len(items)))
			}
			ends[i], from = int32(len(keys)), end
		}
		groups := listArray(c.Mem, group, groupEnds, allValid(len(groupEnds)), vec.Take(c.Mem, pairs[1].Array, items))
		return mapArray(c.Mem, t, ends, x.valid, vec.Take(c.Mem, pairs[0].Array, keys), groups), nil
	}}, nil
}
