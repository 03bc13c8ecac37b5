package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
)

// These functions decide which elements of the first array a set function keeps, by whether the second array has them.
func keepFirst(bool) bool      { return true }
func keepAbsent(in bool) bool  { return !in }
func keepPresent(in bool) bool { return in }

// bindArraySet binds a function that returns some elements of its first array, without duplicates.
func bindArraySet(name string, count int, keep func(inSecond bool) bool) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, count, count); err != nil {
			return Bound{}, err
		}
		casts, t, err := sameArrays(name, args)
		return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			values, offset := listOf(args[0].Array)
			others, otherOffset := listOf(args[count-1].Array)
			texts := plainTexts(values) && plainTexts(others)
			keyOf, otherKey := elementKeys(values, texts), elementKeys(others, texts)
			var seen, second keySet
			return takeLists(c, t, args, n, values, func(take []int32, i int) []int32 {
				seen.clear()
				if count == 2 && (!args[1].Const || len(second.keys) == 0) {
					second.clear()
					for j, to := otherOffset(args[1].At(i)); j < to; j++ {
						second.add(otherKey(j))
					}
				}
				for j, to := offset(args[0].At(i)); j < to; j++ {
					if key := keyOf(j); keep(second.has(key)) && seen.add(key) {
						take = append(take, int32(j))
					}
				}
				return take
			}), nil
		}}, err
	}
}

// plainTexts reports whether values are texts without a NULL, which can be their own keys.
func plainTexts(values arrow.Array) bool {
	return values.DataType().ID() == arrow.STRING && values.NullN() == 0
}

// elementKeys returns a function for the key of each of values. A key is valid until the next call.
func elementKeys(values arrow.Array, texts bool) func(j int) []byte {
	if texts {
		view := bytesOf(Vec{Array: values})
		return func(j int) []byte { return view.at(j) }
	}
	var key []byte
	return func(j int) []byte {
		key = vec.AppendKey(key[:0], values, j)
		return key
	}
}

// keySet is a set of keys. Most sets are small, so a mark made of the length and the last byte spares the hashing of most absent keys.
type keySet struct {
	keys  map[string]struct{}
	marks uint64
}

func markOf(key []byte) uint64 {
	if len(key) == 0 {
		return 1
	}
	return 1 << ((7*len(key) + int(key[len(key)-1])) & 63)
}

func (s *keySet) has(key []byte) bool {
	if s.marks&markOf(key) == 0 {
		return false
	}
	_, ok := s.keys[string(key)]
	return ok
}

// add reports whether key is new.
func (s *keySet) add(key []byte) bool {
	if s.has(key) {
		return false
	}
	if s.keys == nil {
		s.keys = map[string]struct{}{}
	}
	s.keys[string(key)], s.marks = struct{}{}, s.marks|markOf(key)
	return true
}

func (s *keySet) clear() {
	clear(s.keys)
	s.marks = 0
}

// sameArrays returns an error unless all args are arrays of one type. Different integer types are cast to the widest.
func sameArrays(name string, args []Arg) ([]arrow.DataType, arrow.DataType, error) {
	var elems []arrow.DataType
	for i := range args {
		t, err := elementType(name, args, i)
		if err != nil {
			return nil, nil, err
		}
		if len(elems) > 0 && !isVoid(t) && !isVoid(elems[0]) && datatype.IsText(t) != datatype.IsText(elems[0]) {
			return nil, nil, badArg(name, i, datatype.Name(args[0].Type), args[i].Type)
		}
		elems = append(elems, t)
	}
	t, err := CommonBranch(elems...)
	if err != nil {
		return nil, nil, err
	}
	list := datatype.Array(t)
	return castsTo(list, len(args)), list, nil
}

func bindArrayUnion(args []Arg) (Bound, error) {
	if err := wantArgs("array_union", args, 2, 2); err != nil {
		return Bound{}, err
	}
	casts, t, err := sameArrays("array_union", args)
	return Bound{Casts: casts, Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		a, atA := listOf(args[0].Array)
		b, atB := listOf(args[1].Array)
		both := vec.Concat(c.Mem, []arrow.Array{a, b})
		defer both.Release()
		var seen keySet
		keyOf := elementKeys(both, plainTexts(both))
		return takeLists(c, t, args, n, both, func(take []int32, i int) []int32 {
			seen.clear()
			add := func(from, to int) {
				for j := from; j < to; j++ {
					if seen.add(keyOf(j)) {
						take = append(take, int32(j))
					}
				}
			}
			add(atA(args[0].At(i)))
			from, to := atB(args[1].At(i))
			add(from+a.Len(), to+a.Len())
			return take
		}), nil
	}}, err
}
