package window

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/hashtable"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// slider computes common aggregates over frames whose bounds never move back. Each row enters the frame once and leaves it once, so the time does
// not depend on the length of the frames.
type slider struct {
	p        *block
	c        *boundCall
	x        arrow.Array // the argument; nil: count(*)
	y        arrow.Array // the second argument of an aggregate of pairs, or nil
	counts   []int32     // counts[i] rows before row i count: they pass the filter and are not NULL
	from, to []int32     // the frames of the rows from p.from on
}

// slide returns the values of an aggregate over the frames [from, to), or nil if a slider cannot compute them.
func (p *block) slide(c *boundCall, args []funcs.Vec, from, to []int32, skip []bool) values {
	s := slider{p: p, c: c, from: from[p.from:p.to], to: to[p.from:p.to]}
	if len(args) > 0 {
		s.x = args[0].Array
	}
	if len(args) > 1 && c.agg.OfMoment != nil && !args[1].Const {
		s.y = args[1].Array
	}
	if p.env.Plain || len(args) > 0 && (args[0].Const || s.x.DataType().ID() == arrow.NULL) || len(args) > 1 && c.agg.OfSorted == nil && s.y == nil ||
		c.frame.GetExclude() != winnowpb.Frame_NO_OTHERS || !slices.IsSorted(s.from) || !slices.IsSorted(s.to) {
		return nil
	}
	compute := s.method()
	if compute == nil {
		return nil
	}
	s.counts = make([]int32, p.n+1)
	nulls := s.x != nil && s.x.NullN() > 0
	for i := range p.n {
		if s.counts[i+1] = s.counts[i]; (skip == nil || !skip[i]) && !(nulls && s.x.IsNull(i)) && (s.y == nil || s.y.IsValid(i)) {
			s.counts[i+1]++
		}
	}
	return compute()
}

// maxSlidingDigits is the greatest precision of decimals whose sum has 10 more digits, and so cannot overflow in a block.
const maxSlidingDigits = 28

// method returns the function that computes the call, or nil if there is none.
func (s *slider) method() func() values {
	name := strings.TrimPrefix(s.c.name, dialect.Athena.Functions) // its sum and avg differ only in the types of decimals
	switch {
	case name == "count" && !s.c.distinct:
		return s.count
	case s.x == nil:
		return nil
	case name == "count":
		return s.countDistinct
	case s.c.distinct:
		return nil
	case name == "min" || name == "max":
		return s.extreme
	case s.c.agg.OfSorted != nil:
		return s.percentile
	case s.c.agg.OfMoment != nil:
		return s.moments
	}
	switch x := s.x.(type) {
	case *array.Float64:
		if name == "sum" || name == "avg" {
			return func() values { return s.sumDoubles(x.Float64Values(), name == "avg") }
		}
	case *array.Int64:
		if name == "sum" {
			return func() values { return s.sumInts(x.Int64Values()) }
		}
	case *array.Decimal128:
		if t, ok := x.DataType().(*arrow.Decimal128Type); ok && name == "sum" && s.c.out.ID() == arrow.DECIMAL128 && t.Precision <= maxSlidingDigits {
			return func() values { return s.sumDecimals(x.Values()) }
		}
	}
	return nil
}

// counted reports whether row i contributes to the aggregate.
func (s *slider) counted(i int32) bool { return s.counts[i+1] > s.counts[i] }

// size returns the number of rows of frame k that contribute to the aggregate.
func (s *slider) size(k int) int32 { return s.counts[s.to[k]] - s.counts[s.from[k]] }

// hasRows reports whether any row of frame k contributes to the aggregate.
func (s *slider) hasRows(k int) bool { return s.size(k) > 0 }

// mover returns a function that moves the frame on to frame k. It calls enter and leave with the rows that contribute to the aggregate.
func (s *slider) mover(enter, leave func(i int32)) func(k int) {
	var from, to int32
	return func(k int) {
		for ; from < min(s.from[k], to); from++ {
			if s.counted(from) {
				leave(from)
			}
		}
		from = s.from[k]
		for to = max(to, from); to < s.to[k]; to++ {
			if s.counted(to) {
				enter(to)
			}
		}
	}
}

// results wraps data, which holds one value per frame, as values. If present is not nil, the frames that it rejects are NULL.
func (s *slider) results(data []byte, present func(k int) bool) values {
	buffers, nulls := []*memory.Buffer{nil, memory.NewBufferBytes(data)}, 0
	if present != nil {
		valid := make([]byte, bitutil.BytesForBits(int64(len(s.from))))
		for k := range s.from {
			if present(k) {
				bitutil.SetBit(valid, k)
			} else {
				nulls++
			}
		}
		buffers[0] = memory.NewBufferBytes(valid)
	}
	d := array.NewData(s.c.out, len(s.from), buffers, nil, nulls, 0)
	defer d.Release()
	return computed{array.MakeFromData(d), s.p.from}
}

func (s *slider) count() values {
	out := make([]int64, len(s.from))
	for k := range out {
		out[k] = int64(s.size(k))
	}
	return s.results(arrow.GetBytes(out), nil)
}

func (s *slider) countDistinct() values {
	var keys hashtable.Keys
	keys.Hash([]arrow.Array{s.x}, s.p.n)
	table, ids := hashtable.New(), make([]uint32, s.p.n)
	table.Insert(&keys, ids)
	times, distinct := make([]int32, table.Len()), int64(0)
	move := s.mover(func(i int32) {
		if times[ids[i]]++; times[ids[i]] == 1 {
			distinct++
		}
	}, func(i int32) {
		if times[ids[i]]--; times[ids[i]] == 0 {
			distinct--
		}
	})
	out := make([]int64, len(s.from))
	for k := range out {
		move(k)
		out[k] = distinct
	}
	return s.results(arrow.GetBytes(out), nil)
}

// sumInts computes integer sums. It returns nil if a sum overflows, which the aggregate itself then reports.
func (s *slider) sumInts(x []int64) values {
	var sum decimal128.Num
	move := s.mover(func(i int32) { sum = sum.Add(decimal128.FromI64(x[i])) }, func(i int32) { sum = sum.Sub(decimal128.FromI64(x[i])) })
	out := make([]int64, len(s.from))
	for k := range out {
		move(k)
		if out[k] = int64(sum.LowBits()); out[k]>>63 != sum.HighBits() {
			return nil
		}
	}
	return s.results(arrow.GetBytes(out), s.hasRows)
}

func (s *slider) sumDecimals(x []decimal128.Num) values {
	var sum decimal128.Num
	move := s.mover(func(i int32) { sum = sum.Add(x[i]) }, func(i int32) { sum = sum.Sub(x[i]) })
	out := make([]decimal128.Num, len(s.from))
	for k := range out {
		move(k)
		out[k] = sum
	}
	return s.results(arrow.GetBytes(out), s.hasRows)
}

// inTwoParts computes aggregates of doubles without subtracting: a huge value or NaN would spoil all later results. A frame is cut at the row mid. The
// states from each earlier row up to mid are stored, and later rows are added to another state as they enter. Once the frame starts beyond mid, it is
// cut again at its end. result gets the two parts of frame k.
func inTwoParts[S any](s *slider, add func(state *S, i int32), result func(k int, upToMid, afterMid *S)) {
	var mid, end int32
	var empty, afterMid S
	upToMid := make([]S, 1) // by the number of rows
	for k, from := range s.from {
		if from >= end {
			mid, end, afterMid = from, from, empty
		} else if from > mid {
			mid, afterMid, upToMid = end, empty, upToMid[:1]
			for i := end - 1; i >= from; i-- {
				if upToMid = append(upToMid, upToMid[len(upToMid)-1]); s.counted(i) {
					add(&upToMid[len(upToMid)-1], i)
				}
			}
		}
		for ; end < s.to[k]; end++ {
			if s.counted(end) {
				add(&afterMid, end)
			}
		}
		result(k, &upToMid[mid-from], &afterMid)
	}
}

func (s *slider) sumDoubles(x []float64, mean bool) values {
	out := make([]float64, len(s.from))
	inTwoParts(s, func(sum *float64, i int32) { *sum += x[i] }, func(k int, a, b *float64) {
		if out[k] = *a + *b; mean {
			out[k] /= float64(max(1, s.size(k)))
		}
	})
	return s.results(arrow.GetBytes(out), s.hasRows)
}

// moments computes variances, correlations and the like.
func (s *slider) moments() values {
	first := s.x.(*array.Float64).Float64Values()
	add := func(m *funcs.Moment, i int32) { m.Add(first[i]) }
	if s.y != nil {
		second := s.y.(*array.Float64).Float64Values()
		add = func(m *funcs.Moment, i int32) { m.AddPair(first[i], second[i]) }
	}
	out, valid := make([]float64, len(s.from)), make([]bool, len(s.from))
	inTwoParts(s, add, func(k int, a, b *funcs.Moment) {
		m := *a
		m.Merge(*b)
		out[k], valid[k] = s.c.agg.OfMoment(m)
	})
	return s.results(arrow.GetBytes(out), func(k int) bool { return valid[k] })
}

// extreme computes min and max. It keeps a queue of those rows of the frame that no later row beats; the first of them is the result.
func (s *slider) extreme() values {
	compare, sign := vec.Comparator(s.x, s.x), 1
	if s.c.name == "min" {
		sign = -1
	}
	queue, head := []int32(nil), 0
	move := s.mover(func(i int32) {
		for len(queue) > head && sign*compare(int(i), int(queue[len(queue)-1])) > 0 {
			queue = queue[:len(queue)-1]
		}
		queue = append(queue, i)
	}, func(i int32) {
		if queue[head] == i {
			head++
		}
	})
	idx := make([]int32, len(s.from))
	for k := range idx {
		move(k)
		if idx[k] = -1; head < len(queue) {
			idx[k] = queue[head]
		}
	}
	return picked{s.p, s.x, idx}
}

// percentile sorts the block once. A Fenwick tree over the positions in that order counts the rows of the frame, and finds its i-th least value
// in logarithmic time.
func (s *slider) percentile() values {
	order := vec.SortRows([][]arrow.Array{{s.x}}, []vec.Order{{}}, vec.First{}, nil)
	position, tree := make([]int32, len(order)), make([]int32, len(order)+1)
	for at, r := range order {
		position[r.Row] = int32(at)
	}
	add := func(i, n int32) {
		for at := int(position[i]) + 1; at < len(tree); at += at & -at {
			tree[at] += n
		}
	}
	least := func(i int64) float64 {
		at := 0
		for step := 1 << bits.Len(uint(len(order))); step > 0; step /= 2 {
			if at+step < len(tree) && int64(tree[at+step]) <= i {
				at += step
				i -= int64(tree[at])
			}
		}
		if x, ok := s.x.(*array.Int64); ok {
			return float64(x.Value(int(order[at].Row)))
		}
		return s.x.(*array.Float64).Value(int(order[at].Row))
	}
	move := s.mover(func(i int32) { add(i, 1) }, func(i int32) { add(i, -1) })
	return computed{s.c.agg.OfSorted(s.p.env.Mem, len(s.from), func(k int) int64 {
		move(k)
		return int64(s.size(k))
	}, least), s.p.from}
}
