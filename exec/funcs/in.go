package funcs

import (
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// membership holds the IN operator.
var membership = []Scalar{
	{Name: "in", Uses: Equated.Each, Doc: "x IN (v, …): whether x equals one of the values, or NULL if there is no match and one of the values is NULL; 2 in (1, 2) is true", Bind: bindIn,
		Traits: Traits{NeverFails: always, Trivial: comparesDirectly, OnlyCompares: always, Nulls: NullIfFirst, Cost: TextCost}},
}

func bindIn(args []Arg) (Bound, error) { return bindInSet(args, &inSet{}) }

func bindInSet(args []Arg, s *inSet) (Bound, error) {
	if err := wantArgs("in", args, 2, -1); err != nil {
		return Bound{}, err
	}
	t, err := inType(args)
	if err != nil {
		return Bound{}, err
	}
	if isVoid(t) {
		return Bound{Type: datatype.Bool, Kernel: nullKernel(datatype.Bool)}, nil
	}
	for i, a := range args[1:] {
		if a.Const == nil { // a CASE can be constant for one batch and not for the next
			s.varia = append(s.varia, i+1)
		}
	}
	if datatype.IsText(args[0].Type) {
		t = datatype.WithoutDigits(t) // the text is not rounded
	}
	casts := castsTo(t, len(args))
	if datatype.IsText(args[0].Type) && !datatype.IsText(t) {
		casts[0] = nil
		if t.ID() == arrow.INT64 {
			s.convert = wholeNumbers
		} else if s.convert, err = CastKernel(args[0].Type, t); err != nil {
			return Bound{}, err
		}
	}
	return Bound{Casts: casts, Type: datatype.Bool, Kernel: s.kernel}, nil
}

// inType returns the type in which IN compares its operands. This is normally their common type. As in Hive, it is string if the left side is a string
// and the list mixes strings with other values.
func inType(args []Arg) (arrow.DataType, error) {
	first := args[0].Type
	if !slices.ContainsFunc(args, func(a Arg) bool { return !datatype.IsTimeOfDay(a.Type) && !isVoid(a.Type) }) {
		// Times with zones are compared as a different type, which has no common type with the next time in the list.
		t, err := commonArgs("in", args, 0, commonBranch)
		if err != nil {
			return nil, err
		}
		return CommonCompare(t, t)
	}
	whole, text, other := first.ID() == arrow.INT64, false, false
	for _, a := range args[1:] {
		whole = whole && isWholeText(a)
		text = text || datatype.IsText(a.Type)
		other = other || !datatype.IsText(a.Type) && !isVoid(a.Type)
	}
	switch {
	case whole, datatype.IsText(first) && areBigints(args[1:]):
		return datatype.BigInt, nil // exactly, as = does
	case datatype.IsText(first) && text && other:
		return datatype.String, nil
	}
	t := first
	for _, a := range args[1:] {
		var err error
		if t, err = compareType("in", t, a.Type); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// areBigints reports whether all values are integers or NULL, and at least one is a bigint.
func areBigints(args []Arg) bool {
	return slices.ContainsFunc(args, func(a Arg) bool { return a.Type.ID() == arrow.INT64 }) &&
		!slices.ContainsFunc(args, func(a Arg) bool { return !datatype.IsInteger(a.Type) && !isVoid(a.Type) })
}

// wholeNumbers converts strings to the bigints that they equal. The result is NULL for a string such as 1.5, which a cast would truncate.
func wholeNumbers(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	o, texts := newFixed[int64](c, datatype.BigInt, n, args[0]), bytesOf(args[0])
	for i := range n {
		if o.null(i) {
			continue
		}
		text := texts.at(i)
		if v, ok := parseWhole(text); ok {
			o.vals[i] = v
		} else if d, ok := datatype.ParseDouble(text); ok && d == math.Trunc(d) && math.Abs(d) < 1<<63 {
			o.vals[i] = int64(d)
		} else {
			o.setNull(i)
		}
	}
	return o.finish(), nil
}

// isWholeText reports whether a is an integer, or a constant string that represents one.
func isWholeText(a Arg) bool {
	if datatype.IsInteger(a.Type) {
		return true
	}
	s, ok := a.Const.(*array.String)
	if !ok || s.IsNull(0) {
		return isVoid(a.Type)
	}
	_, ok = parseWhole([]byte(s.Value(0)))
	return ok
}

// inSet holds the constant values of an IN list, collected when the kernel first runs.
type inSet struct {
	// convert converts a string on the left side to the type of the list. A string that cannot be converted is not in the list: '-' not in (404) is
	// true, as in Hive, although '-' <> 404 is NULL.
	convert Kernel
	once    sync.Once
	keys    map[string]struct{}
	ints    map[int64]struct{}
	null    bool // a constant is NULL
	varia   []int

	withoutNaN bool // NaN is in no list
}

func (s *inSet) collect(args []Vec) {
	s.keys, s.ints = map[string]struct{}{}, map[int64]struct{}{}
	for i, a := range args[1:] {
		switch _, varies := slices.BinarySearch(s.varia, i+1); {
		case varies:
		case vec.IsNull(a.Array, 0):
			s.null = true
		case datatype.IsInteger(a.DataType()):
			s.ints[int64At(a.Array, 0)] = struct{}{}
		case a.DataType().ID() == arrow.STRING:
			s.keys[a.Array.(*array.String).Value(0)] = struct{}{}
		default:
			s.keys[string(vec.AppendKey(nil, a.Array, 0))] = struct{}{}
		}
	}
}

// fewValues is the maximum length of an IN list whose constants are compared one by one instead of through a hash set.
const fewValues = 8

// comparesInBulk reports whether a vectorized comparison of x with a constant costs much less than a hash lookup for each row.
func comparesInBulk(x Vec) bool {
	t := x.DataType()
	return !x.Const && (datatype.IsInteger(t) || t.ID() == arrow.STRING || t.ID() == arrow.DATE32 || t.ID() == arrow.DECIMAL128)
}

func (s *inSet) kernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	s.once.Do(func() { s.collect(args) })
	o := newBools(c, n, args[0])
	x := args[0]
	if s.convert != nil {
		converted, err := s.convert(c, []Vec{{Array: x.Array}}, x.Len())
		if err != nil {
			return nil, err
		}
		defer converted.Release()
		x.Array = converted
	}
	if len(args)-1 <= fewValues && len(s.varia) == 0 && !s.null && s.convert == nil && comparesInBulk(x) {
		one := make([]byte, len(o.bits))
		for _, value := range args[1:] {
			clear(one)
			equalBits(one, x, value, n)
			for i, b := range one {
				o.bits[i] |= b
			}
		}
		return o.finish(), nil
	}
	find := s.finder(x)
	for i := range n {
		if o.null(i) {
			continue
		}
		excluded := s.withoutNaN && vec.IsNaN(x.Array, x.At(i))
		is := !excluded && !vec.IsNull(x.Array, x.At(i))
		found, null := is && find(i), s.null
		for _, k := range s.varia {
			if found {
				break
			}
			v := args[k]
			if vec.IsNull(v.Array, v.At(i)) {
				null = true
			} else {
				found = is && vec.Equal(x.Array, x.At(i), v.Array, v.At(i))
			}
		}
		switch {
		case found:
			o.set(i)
		case null:
			o.setNull(i)
		}
	}
	return o.finish(), nil
}

// finder returns a function that reports whether row i of x is among the constants.
func (s *inSet) finder(x Vec) func(i int) bool {
	switch a := x.Array.(type) {
	case *array.Int8:
		return findInt[int8](s, x)
	case *array.Int16:
		return findInt[int16](s, x)
	case *array.Int32:
		return findInt[int32](s, x)
	case *array.Int64:
		return findInt[int64](s, x)
	case *array.String:
		b := bytesOf(x)
		return func(i int) bool { _, ok := s.keys[string(b.at(i))]; return ok }
	default:
		var buf []byte
		return func(i int) bool {
			buf = vec.AppendKey(buf[:0], a, x.At(i))
			_, ok := s.keys[string(buf)]
			return ok
		}
	}
}

func findInt[T integer](s *inSet, x Vec) func(i int) bool {
	f := fixedOf[T](x)
	return func(i int) bool { _, ok := s.ints[int64(f.at(i))]; return ok }
}
