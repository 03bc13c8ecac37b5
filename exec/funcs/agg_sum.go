package funcs

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// sums lists the aggregates sum and avg.
var sums = []Aggregate{
	{
		Name: "sum", Uses: AsValue.Each,
		Doc:    "sum(x): the sum of x. The result is bigint for integers, decimal(p+10,s) for decimals, an interval for intervals, and otherwise double. A bigint overflow causes an error",
		Bind:   bindSum,
		Traits: AggTraits{IgnoresOrder: true, MergedBy: "sum"},
	},
	{
		Name:   "avg",
		Doc:    "avg(x): the mean of x. The result is decimal(p+4,s+4) for decimals, an interval for intervals, and otherwise double",
		Bind:   bindAvg,
		Traits: AggTraits{IgnoresOrder: true},
	},
}

func bindSum(args []Arg) (AggBound, error) {
	if err := wantArgs("sum", args, 1, 1); err != nil {
		return AggBound{}, err
	}
	t := args[0].Type
	switch {
	case isInterval(t):
		return bindIntervalTotal(t, sumOf), nil
	case datatype.IsInteger(t):
		return boundExact(datatype.BigInt, []arrow.DataType{datatype.BigInt}, bigintSum), nil
	case datatype.IsDecimal(t):
		d := t.(*arrow.Decimal128Type)
		out := datatype.Decimal(min(38, int(d.Precision)+10), int(d.Scale))
		return boundExact(out, nil, sumOf(out)), nil
	}
	b := AggBound{
		Casts: []arrow.DataType{datatype.Double}, Type: datatype.Double, Partial: datatype.Double,
		New: func(*Ctx) State { return &sumDouble{} },
	}
	switch {
	case datatype.IsText(t):
		b.Casts, b.New = nil, func(c *Ctx) State { return &sumText{c: c, column: args[0].Name} }
		return b, nil
	case isTimestamp(t):
		return inSeconds(b), nil
	}
	return b, doubleArg("sum", args, 0)
}

// sumDouble is the state of sum over doubles. It adds them sequentially, as Hive does, so the last digits depend on the order of the rows.
type sumDouble struct {
	sum  []float64
	seen []bool
}

func (s *sumDouble) Reuse(old State) {
	if o, ok := old.(*sumDouble); ok {
		s.sum, s.seen = o.sum[:0], o.seen[:0]
	}
}

func (s *sumDouble) Grow(n int) { s.sum, s.seen = grow(s.sum, n), grow(s.seen, n) }

func (s *sumDouble) Update(groups []uint32, args []Vec) error {
	eachPresent(groups, args[0], func(groups []uint32, values []float64) {
		sum, seen := s.sum, s.seen[:len(s.sum)]
		if len(sum) == 1 && len(values) > 0 {
			sum[0], seen[0] = addInOrder(sum[0], values), true
			return
		}
		for i, g := range groups[:len(values)] {
			sum[g] += values[i]
			seen[g] = true
		}
	})
	return nil
}

// addInOrder keeps the sum of a lone group in a register. Through memory, each addition waits several times as long.
func addInOrder(sum float64, values []float64) float64 {
	for _, v := range values {
		sum += v
	}
	return sum
}

func (s *sumDouble) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

func (s *sumDouble) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *sumDouble) Final(mem memory.Allocator) (arrow.Array, error) {
	return fixedArray(mem, datatype.Double, s.sum, s.seen), nil
}

func (s *sumDouble) Size() int64 { return sizeOf(s.sum) + sizeOf(s.seen) }

// sumText sums strings as doubles. As in Hive, and unlike avg, a string that is not a number counts as 0, so the sum of only such strings is 0, not
// NULL.
type sumText struct {
	sumDouble
	c      *Ctx
	column string
}

func (s *sumText) Update(groups []uint32, args []Vec) error {
	in := bytesOf(args[0])
	var lost []byte // the least, as the example
	for i, g := range groups {
		if in.nulls.at(i) {
			continue
		}
		text := in.at(i)
		if v, ok := datatype.ParseDouble(text); ok {
			s.sum[g] += v
		} else if isLeast := lost == nil || bytes.Compare(text, lost) < 0; isLeast && !IsBlank(text) {
			lost = text
		}
		s.seen[g] = true
	}
	if lost != nil && s.column != "" {
		s.c.Warn(warning.Unconverted(s.column, datatype.Name(datatype.Double), lost))
	}
	return nil
}

// inSeconds adapts an aggregate over doubles to accept timestamps, which it converts to seconds since 1970-01-01 00:00:00.
func inSeconds(b AggBound) AggBound {
	inner := b.New
	b.Casts = nil
	b.New = func(c *Ctx) State { return &secondsState{State: inner(c)} }
	return b
}

type secondsState struct {
	State
	buf []float64
}

func (s *secondsState) Update(groups []uint32, args []Vec) error {
	in := fixedOf[decimal128.Num](args[0])
	n := args[0].Len()
	valid := make([]bool, n)
	s.buf = grow(s.buf[:0], n)
	for i := range n {
		if valid[i] = !in.nulls.at(i); valid[i] {
			sec, nano := datatype.SplitTimestamp(in.at(i))
			s.buf[i] = float64(sec) + float64(nano)/1e9
		}
	}
	seconds := fixedArray(heap, datatype.Double, s.buf, valid)
	return s.State.Update(groups, []Vec{{Array: seconds, Const: args[0].Const}})
}

func bindAvg(args []Arg) (AggBound, error) {
	if err := wantArgs("avg", args, 1, 1); err != nil {
		return AggBound{}, err
	}
	if t := args[0].Type; isInterval(t) {
		return bindIntervalTotal(t, func(number arrow.DataType) readSums { return meanOf(number, 0) }), nil
	}
	if t := args[0].Type; datatype.IsDecimal(t) {
		d := t.(*arrow.Decimal128Type)
		whole := int(d.Precision - d.Scale)
		scale := min(int(d.Scale)+4, datatype.MaxPrecision-whole)
		out := datatype.Decimal(min(datatype.MaxPrecision, whole+scale), scale)
		return boundExact(out, nil, meanOf(out, scale-int(d.Scale))), nil
	}
	b := AggBound{
		Casts: []arrow.DataType{datatype.Double}, Type: datatype.Double, Partial: avgType,
		New: func(*Ctx) State { return &avgDouble{} },
	}
	if isTimestamp(args[0].Type) {
		return inSeconds(b), nil
	}
	return b, doubleArg("avg", args, 0)
}

var avgType = datatype.Struct(
	arrow.Field{Name: "n", Type: datatype.BigInt},
	arrow.Field{Name: "sum", Type: datatype.Double},
)

// avgDouble is the state of avg over doubles.
type avgDouble struct {
	sum []float64
	n   []int64
}

func (s *avgDouble) Reuse(old State) {
	if o, ok := old.(*avgDouble); ok {
		s.sum, s.n = o.sum[:0], o.n[:0]
	}
}

func (s *avgDouble) Grow(n int) { s.sum, s.n = grow(s.sum, n), grow(s.n, n) }

func (s *avgDouble) Update(groups []uint32, args []Vec) error {
	eachPresent(groups, args[0], func(groups []uint32, values []float64) {
		sum, n := s.sum, s.n[:len(s.sum)]
		if len(sum) == 1 {
			sum[0] = addInOrder(sum[0], values)
			n[0] += int64(len(values))
			return
		}
		for i, g := range groups[:len(values)] {
			sum[g] += values[i]
			n[g]++
		}
	})
	return nil
}

func (s *avgDouble) Merge(groups []uint32, partial arrow.Array) error {
	p := partial.(*array.Struct)
	n, sum := p.Field(0).(*array.Int64).Int64Values(), p.Field(1).(*array.Float64).Float64Values()
	for i, g := range groups {
		s.n[g] += n[i]
		s.sum[g] += sum[i]
	}
	return nil
}

func (s *avgDouble) Partial(mem memory.Allocator) (arrow.Array, error) {
	return structArray(avgType, len(s.n), fixedArray(mem, datatype.BigInt, s.n, nil),
		fixedArray(mem, datatype.Double, s.sum, nil)), nil
}

func (s *avgDouble) Final(mem memory.Allocator) (arrow.Array, error) {
	null := make([]int8, len(s.n))
	return vec.FixedColumn(mem, datatype.Double, len(s.n), 8*len(s.n), null, func(b []byte) {
		out := arrow.GetData[float64](b)
		for g, n := range s.n {
			out[g], null[g] = s.sum[g]/float64(max(n, 1)), int8(b2i(n == 0))
		}
	}), nil
}

func (s *avgDouble) Size() int64 { return sizeOf(s.sum) + sizeOf(s.n) }
