package funcs

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/proto/diag"
)

// extremes lists the aggregates min and max.
var extremes = []Aggregate{
	{
		Name: "max", Uses: Maximized.Each, IgnoresDistinct: true,
		Doc:    "max(x): the greatest x; strings compare byte by byte, arrays and structs element by element, and NaN is greater than all numbers",
		Bind:   func(args []Arg) (AggBound, error) { return bindExtreme("max", args, true) },
		Traits: AggTraits{IgnoresOrder: true, MergedBy: "max", Extreme: Largest},
	},
	{
		Name: "min", Uses: Minimized.Each, IgnoresDistinct: true,
		Doc:    "min(x): the least x; strings compare byte by byte, arrays and structs element by element, and NaN is greater than all numbers",
		Bind:   func(args []Arg) (AggBound, error) { return bindExtreme("min", args, false) },
		Traits: AggTraits{IgnoresOrder: true, MergedBy: "min", Extreme: Least},
	},
}

func bindExtreme(name string, args []Arg, greatest bool) (AggBound, error) {
	if err := wantArgs(name, args, 1, 1); err != nil {
		return AggBound{}, err
	}
	t := args[0].Type
	b := AggBound{Type: t, Partial: t}
	switch t.ID() {
	case arrow.NULL:
		b.New = func(*Ctx) State { return &voidState{t: t} }
	case arrow.BOOL:
		b.New = func(*Ctx) State { return &boolState{all: !greatest} }
	case arrow.INT8:
		b.New = integerExtreme[int8](t, greatest, math.MinInt8)
	case arrow.INT16:
		b.New = integerExtreme[int16](t, greatest, math.MinInt16)
	case arrow.INT32, arrow.DATE32, arrow.INTERVAL_MONTHS:
		b.New = integerExtreme[int32](t, greatest, math.MinInt32)
	case arrow.INT64:
		b.New = integerExtreme[int64](t, greatest, math.MinInt64)
	case arrow.FLOAT32:
		b.New = floatExtreme[float32](t, greatest)
	case arrow.FLOAT64:
		b.New = floatExtreme[float64](t, greatest)
	case arrow.DECIMAL128:
		b.New = func(*Ctx) State { return &extremeDecimal{t: t, greatest: greatest} }
	case arrow.STRING, arrow.BINARY:
		b.New = func(*Ctx) State { return &extremeBytes{t: t, greatest: greatest} }
	case arrow.LIST, arrow.STRUCT:
		if hasMap(t) || datatype.HasUnion(t) {
			return AggBound{}, badArg(name, 0, "values that can be ordered", t)
		}
		return bestBound(t, greatest), nil
	default:
		return AggBound{}, badArg(name, 0, "values that can be ordered", t)
	}
	return b, nil
}

// hasMap reports whether t is or contains a map, which has no order.
func hasMap(t arrow.DataType) bool {
	switch t := t.(type) {
	case *arrow.MapType:
		return true
	case *arrow.ListType:
		return hasMap(t.Elem())
	case *arrow.StructType:
		for _, f := range t.Fields() {
			if hasMap(f.Type) {
				return true
			}
		}
	}
	return false
}

// ordered is the constraint for fixed-width types that can be compared with <.
type ordered interface {
	cmp.Ordered
	arrow.FixedWidthType
}

// minMax is the state of min or max over fixed-width values.
type minMax[T ordered] struct {
	t      arrow.DataType
	start  T // the value of a group without rows, which any value replaces
	update func(best []T, seen []bool, groups []uint32, values []T)
	val    []T
	seen   []bool
}

func integerExtreme[T int8 | int16 | int32 | int64](t arrow.DataType, greatest bool, lowest T) func(*Ctx) State {
	if greatest {
		return func(*Ctx) State { return &minMax[T]{t: t, start: lowest, update: raiseIntegers[T]} }
	}
	return func(*Ctx) State { return &minMax[T]{t: t, start: ^lowest, update: lowerIntegers[T]} }
}

func floatExtreme[T float32 | float64](t arrow.DataType, greatest bool) func(*Ctx) State {
	update := lowerFloats[T]
	if greatest {
		update = raiseFloats[T]
	}
	return func(*Ctx) State { return &minMax[T]{t: t, start: T(math.NaN()), update: update} }
}

func (s *minMax[T]) Reuse(old State) {
	if o, ok := old.(*minMax[T]); ok {
		s.val, s.seen = o.val[:0], o.seen[:0]
	}
}

func (s *minMax[T]) Grow(n int) {
	had := len(s.val)
	s.val, s.seen = grow(s.val, n), grow(s.seen, n)
	for g := had; g < n; g++ {
		s.val[g] = s.start
	}
}

func (s *minMax[T]) Update(groups []uint32, args []Vec) error {
	eachPresent(groups, args[0], func(groups []uint32, values []T) { s.update(s.val, s.seen, groups, values) })
	return nil
}

func raiseIntegers[T integer](best []T, seen []bool, groups []uint32, values []T) {
	if len(best) == 1 && len(values) > 0 {
		_, most := simd.Extremes(values)
		best[0], seen[0] = max(best[0], most), true
		return
	}
	seen = seen[:len(best)]
	for i, g := range groups[:len(values)] {
		best[g], seen[g] = max(best[g], values[i]), true
	}
}

func lowerIntegers[T integer](best []T, seen []bool, groups []uint32, values []T) {
	if len(best) == 1 && len(values) > 0 {
		least, _ := simd.Extremes(values)
		best[0], seen[0] = min(best[0], least), true
		return
	}
	seen = seen[:len(best)]
	for i, g := range groups[:len(values)] {
		best[g], seen[g] = min(best[g], values[i]), true
	}
}

// raiseFloats needs one comparison for most rows. It fails for a new group and for NaN, which is above every number.
func raiseFloats[T ordered](best []T, seen []bool, groups []uint32, values []T) {
	for i, g := range groups[:len(values)] {
		v := values[i]
		if v <= best[g] {
			continue
		}
		if isNumber := best[g] == best[g]; isNumber || !seen[g] {
			best[g], seen[g] = v, true
		}
	}
}

func lowerFloats[T ordered](best []T, seen []bool, groups []uint32, values []T) {
	for i, g := range groups[:len(values)] {
		v := values[i]
		if v >= best[g] {
			continue
		}
		if isNumber := v == v; isNumber || !seen[g] {
			best[g], seen[g] = v, true
		}
	}
}

func (s *minMax[T]) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

func (s *minMax[T]) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *minMax[T]) Final(mem memory.Allocator) (arrow.Array, error) {
	out := fixedArray(mem, s.t, s.val, s.seen)
	if out.NullN() > 0 { // a kernel that also computes the rows that are NULL would overflow on start
		values := arrow.GetValues[T](out.Data(), 1)
		for g, seen := range s.seen {
			if !seen {
				clear(values[g : g+1])
			}
		}
	}
	return out, nil
}

func (s *minMax[T]) Size() int64 { return sizeOf(s.val) + sizeOf(s.seen) }

// extremeDecimal is the state of min or max over types that are stored in 128 bits: decimals, timestamps and day-time intervals.
type extremeDecimal struct {
	t        arrow.DataType
	greatest bool
	val      []decimal128.Num
	seen     []bool
}

func (s *extremeDecimal) Reuse(old State) {
	if o, ok := old.(*extremeDecimal); ok {
		s.val, s.seen = o.val[:0], o.seen[:0]
	}
}

func (s *extremeDecimal) Grow(n int) { s.val, s.seen = grow(s.val, n), grow(s.seen, n) }

func (s *extremeDecimal) Update(groups []uint32, args []Vec) error {
	eachPresent(groups, args[0], func(groups []uint32, values []decimal128.Num) {
		best, seen, greatest := s.val, s.seen[:len(s.val)], s.greatest
		for i, g := range groups[:len(values)] {
			if v := values[i]; best[g].Less(v) == greatest || !seen[g] {
				best[g], seen[g] = v, true
			}
		}
	})
	return nil
}

func (s *extremeDecimal) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

func (s *extremeDecimal) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *extremeDecimal) Final(mem memory.Allocator) (arrow.Array, error) {
	return fixedArray(mem, s.t, s.val, s.seen), nil
}

func (s *extremeDecimal) Size() int64 { return sizeOf(s.val) + sizeOf(s.seen) }

// extremeBytes is the state of min or max over strings or binary values, compared bytewise.
type extremeBytes struct {
	t        arrow.DataType
	greatest bool
	val      bytesPerGroup
	ranks    []uint64 // the rank of each value; 0 for a group without rows
}

func (s *extremeBytes) Grow(n int) {
	s.val.grow(n)
	s.ranks = grow(s.ranks, min(n, mostRankedGroups))
}

// mostRankedGroups limits the groups that have ranks. With more groups, a larger share of the rows wins anyway.
const mostRankedGroups = 1 << 14

// rankOf returns a number for a string of n bytes that begins with head. A string with a lower rank loses against one
// with a higher rank. flip is 0 for max, and has all bits set for min.
func rankOf(head []byte, n int, flip uint64) uint64 {
	return binary.BigEndian.Uint64(head)&^(math.MaxUint64>>uint(8*n)) ^ flip
}

// leadingLosers counts the first strings that lose by their ranks alone, as most do.
//
//go:noinline
func leadingLosers(ranks []uint64, groups []uint32, offsets []int32, data []byte, flip uint64) int {
	from := int(offsets[0])
	for i, end := range offsets[1:][:len(groups)] {
		g := int(groups[i])
		if g >= len(ranks) || from+8 > len(data) || rankOf(data[from:from+8], int(end)-from, flip) >= ranks[g] {
			return i
		}
		from = int(end)
	}
	return len(groups)
}

func (s *extremeBytes) Update(groups []uint32, args []Vec) error {
	const undecidedRows = 8 // are compared in full after a row that its rank did not decide, as with a common prefix
	in, flip, nextTry := bytesOf(args[0]), uint64(b2i(s.greatest))-1, 0
	for i := 0; i < len(groups); i++ {
		if i >= nextTry && !args[0].Const {
			losers := leadingLosers(s.ranks, groups[i:], in.offsets[i:], in.data, flip)
			if losers == 0 {
				nextTry = i + undecidedRows
			}
			i += losers
		}
		if i == len(groups) || in.nulls.at(i) {
			continue
		}
		g, v := groups[i], in.at(i)
		if s.val.has(g) {
			if c := bytes.Compare(v, s.val.at(g)); c == 0 || c > 0 != s.greatest {
				continue
			}
		}
		s.val.set(g, v)
		if int(g) < len(s.ranks) {
			var head [8]byte
			s.ranks[g] = rankOf(head[:], copy(head[:], v), flip)
		}
	}
	return nil
}

func (s *extremeBytes) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

func (s *extremeBytes) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *extremeBytes) Final(mem memory.Allocator) (arrow.Array, error) {
	return s.val.array(mem, s.t)
}

func (s *extremeBytes) Size() int64 { return s.val.size() + sizeOf(s.ranks) }

// byteView is a view of a string or binary argument.
type byteView struct {
	offsets []int32
	data    []byte
	mask    int
	nulls   nullView
}

// bytesOf returns the view of v, which is stored as String or Binary.
func bytesOf(v Vec) byteView {
	b := byteView{mask: -1, nulls: nullsOf(v)}
	if v.Const {
		b.mask = 0
	}
	d := v.Data()
	if d.Len() == 0 {
		return b
	}
	b.offsets = arrow.Int32Traits.CastFromBytes(d.Buffers()[1].Bytes())[d.Offset() : d.Offset()+d.Len()+1]
	if d.Buffers()[2] != nil {
		b.data = d.Buffers()[2].Bytes()
	}
	return b
}

// at returns the bytes of row i, which must not be NULL. The result points into the Arrow array's buffer.
func (b *byteView) at(i int) []byte {
	i &= b.mask
	return b.data[b.offsets[i]:b.offsets[i+1]]
}

// bytesReader returns a function that returns the bytes of v in a row.
func bytesReader(v Vec) func(i int) []byte {
	in := bytesOf(v)
	return in.at
}

// bytesArray builds an Arrow array of type t from vals. t must be stored as String or Binary. valid marks the non-NULL values, as in fixedArray.
func bytesArray(mem memory.Allocator, t arrow.DataType, vals [][]byte, valid []bool) (arrow.Array, error) {
	total := 0
	for _, v := range vals {
		total += len(v)
	}
	if total > 1<<31-1 {
		return nil, diag.Errorf(diag.Limit, "the results of an aggregate take %d bytes, more than one column of a batch can hold", total)
	}
	b := array.NewBinaryBuilder(mem, arrow.BinaryTypes.Binary)
	defer b.Release()
	b.Reserve(len(vals))
	b.ReserveData(total)
	for i, v := range vals {
		if valid != nil && !valid[i] {
			b.AppendNull()
			continue
		}
		b.Append(v)
	}
	a := b.NewArray()
	defer a.Release()
	return datatype.Relabel(a, t), nil
}

// voidState is the state of an aggregate whose argument has type void. The result is always NULL.
type voidState struct {
	t arrow.DataType
	n int
}

func (s *voidState) Grow(n int)                                        { s.n = max(s.n, n) }
func (s *voidState) Update([]uint32, []Vec) error                      { return nil }
func (s *voidState) Merge([]uint32, arrow.Array) error                 { return nil }
func (s *voidState) Size() int64                                       { return 0 }
func (s *voidState) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *voidState) Final(mem memory.Allocator) (arrow.Array, error) {
	return datatype.Nulls(mem, s.t, s.n), nil
}
