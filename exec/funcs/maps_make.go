package funcs

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// mapMakers lists the functions that merge maps or group values by their keys.
var mapMakers = []Scalar{
	{Name: "map_concat", Bind: bindMapConcat,
		Doc: "map_concat(m, n, …): the entries of all maps. For duplicate keys, the last value is used; " +
			"map_concat(map('a', 1), map('a', 2))['a'] is 2"},
	{Name: "multimap_from_entries", Uses: Equated.Each, Bind: bindMultimap,
		Doc: "multimap_from_entries(array of structs of two fields): a map from each key to the array of its values; " +
			"multimap_from_entries(array(struct('a', 1), struct('a', 2)))['a'][1] is 2"},
	strict("split_to_multimap",
		"split_to_multimap(s, between, within): like split_to_map, but maps each key to the array of its values; "+
			"split_to_multimap('a=1&a=2', '&', '=')['a'][1] is '2'",
		textMultimap, then(splitToPairs("split_to_multimap", false), groupEntries(textMultimap)),
		onlyText, onlyText, onlyText),
}

var textMultimap = arrow.MapOf(datatype.String, datatype.Array(datatype.String))

func bindMapConcat(args []Arg) (Bound, error) {
	if err := wantArgs("map_concat", args, 2, -1); err != nil {
		return Bound{}, err
	}
	t, err := commonArgs("map_concat", args, 0, commonBranch)
	if err != nil {
		return Bound{}, err
	}
	maps, err := bindArray(args)
	if err != nil {
		return Bound{}, err
	}
	joined, err := bindMapJoin([]Arg{{Type: maps.Type}})
	return Bound{Casts: maps.Casts, Type: t, Kernel: nullForNulls(then(maps.Kernel, joined.Kernel))}, err
}

// nullForNulls wraps k so that its result is NULL if any argument is.
func nullForNulls(k Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := k(c, args, n)
		valid := strictValidity(c.Mem, n, args...)
		defer valid.release()
		if err != nil || valid.bits == nil {
			return out, err
		}
		defer out.Release()
		return choose(c, out.DataType(), []Vec{{Array: out}}, n, func(i int) int {
			if valid.null(i) {
				return -1
			}
			return 0
		}), nil
	}
}

// bindMapJoin binds map_join, which merges an array of maps into one map. For duplicate keys, the last value wins.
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

// entryTypes checks that the only argument is an array of pairs, and returns the types of their fields.
func entryTypes(name string, args []Arg) (key, value arrow.DataType, err error) {
	if err := wantArgs(name, args, 1, 1); err != nil {
		return nil, nil, err
	}
	if list, ok := args[0].Type.(*arrow.ListType); ok {
		if pair, ok := list.Elem().(*arrow.StructType); ok && pair.NumFields() == 2 {
			return pair.Field(0).Type, pair.Field(1).Type, nil
		}
	}
	return nil, nil, badArg(name, 0, "an array of structs of a key and a value", args[0].Type)
}

// entriesOf returns the keys and values of n maps or arrays of pairs, in the order of x. The caller releases them.
func entriesOf(c *Ctx, v Vec, n int) (x exploded, keys, values arrow.Array) {
	x = explodeLists(v, n)
	all, _ := listOf(v.Array)
	pairs := x.take(c, all).Array.(*array.Struct)
	defer pairs.Release()
	return x, vec.Field(c.Mem, pairs, 0), vec.Field(c.Mem, pairs, 1)
}

func bindMapFromEntries(args []Arg) (Bound, error) {
	key, value, err := entryTypes("map_from_entries", args)
	if err != nil {
		return Bound{}, err
	}
	t := arrow.MapOf(key, value)
	return Bound{Type: t, Kernel: convertEntries(t, sameKernel, sameKernel)}, nil
}

// convertEntries returns a kernel that makes maps of type t from maps or arrays of pairs, with one kernel for the keys
// and one for the values. See uniqueMap for keys that are NULL or equal.
func convertEntries(t *arrow.MapType, key, value Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x, oldKeys, oldValues := entriesOf(c, args[0], n)
		defer oldKeys.Release()
		defer oldValues.Release()
		keys, err := key(c, []Vec{{Array: oldKeys}}, len(x.elem))
		if err != nil {
			return nil, err
		}
		defer keys.Release()
		values, err := value(c, []Vec{{Array: oldValues}}, len(x.elem))
		if err != nil {
			return nil, err
		}
		defer values.Release()
		return uniqueMap(c.Mem, t, x.ends, x.valid, keys, values), nil
	}
}

func bindMultimap(args []Arg) (Bound, error) {
	key, value, err := entryTypes("multimap_from_entries", args)
	if err != nil {
		return Bound{}, err
	}
	t := arrow.MapOf(key, datatype.Array(value))
	return Bound{Type: t, Kernel: groupEntries(t)}, nil
}

// groupEntries returns a kernel that makes maps of type t, from each key to the array of its values.
func groupEntries(t *arrow.MapType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x, keys, values := entriesOf(c, args[0], n)
		defer keys.Release()
		defer values.Release()
		if keys.NullN() > 0 {
			return nil, diag.Errorf(diag.BadValue, "multimap_from_entries: an entry or its key cannot be NULL")
		}
		var firsts, next []int32 // of each group: its first entry; its size, and later the place of its next value
		groupOf, ends := make([]int32, keys.Len()), make([]int32, n)
		seen, entry := newValueSet(keys, keys), int32(0)
		for i, end := range x.ends {
			seen.reset()
			for base := len(firsts); entry < end; entry++ {
				place, isNew := seen.add(int(entry))
				if isNew {
					firsts, next = append(firsts, entry), append(next, 0)
				}
				groupOf[entry] = int32(base + place)
				next[base+place]++
			}
			ends[i] = int32(len(firsts))
		}
		start := int32(0)
		for g, size := range next {
			next[g] = start
			start += size
		}
		order := make([]int32, len(groupOf))
		for entry, g := range groupOf {
			order[next[g]] = int32(entry)
			next[g]++
		}
		groups := listArray(c.Mem, t.ItemType(), next, allValid(len(next)), takeElements(c.Mem, values, order))
		return mapArray(c.Mem, t, ends, x.valid, takeElements(c.Mem, keys, firsts), groups), nil
	}
}

// splitToPairs returns a kernel that splits strings into the entries of maps. Unless unique is set, keys can repeat.
func splitToPairs(name string, unique bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s, between, within := stringsOf(args[0]), stringsOf(args[1]), stringsOf(args[2])
		var places keyPlaces
		return textMapRows(c, args, n, func(keys, values *textItems, i int) (bool, error) {
			between, within := between.at(i), within.at(i)
			if between == within || between == "" || within == "" {
				return false, diag.Errorf(diag.BadValue, "%s needs two different delimiters that are not empty", name)
			}
			places.reset()
			for pair := range strings.SplitSeq(s.at(i), between) {
				if pair == "" {
					continue
				}
				key, value, ok := strings.Cut(pair, within)
				if !ok {
					return false, diag.Errorf(diag.BadValue, "%s: %q is not a key-value pair", name, pair)
				}
				if _, isNew := places.add(key); unique && !isNew {
					return false, diag.Errorf(diag.BadValue, "%s: %q repeats a key", name, pair).
						WithHint("split_to_multimap accepts duplicate keys")
				}
				keys.add(key)
				values.add(value)
			}
			return true, nil
		})
	}
}
