package funcs

import (
	"bytes"
	"encoding/binary"
	"math/big"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/simd"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// exactSum is the aggregate state that sums and counts bigints or decimals. It adds in 64 bits and carries any overflow into a 192-bit sum. If the final
// total fits the result type, no intermediate sum can overflow, whatever the order of the rows.
type exactSum struct {
	groups []narrowSum
	rest   []int192 // by group; it ends after the last group that needs it
	read   readSums
}

type narrowSum struct{ sum, n int64 }

// int192 is a 192-bit integer, stored as three words with the least significant first.
type int192 [3]uint64

const int192Bytes = 24

func int192Of(lo uint64, hi int64) int192 { return int192{lo, uint64(hi), uint64(hi >> 63)} }

func (a *int192) add(b int192) {
	var c uint64
	a[0], c = bits.Add64(a[0], b[0], 0)
	a[1], c = bits.Add64(a[1], b[1], c)
	a[2] += b[2] + c
}

func (a int192) big() *big.Int {
	n := big.NewInt(int64(a[2]))
	n.Lsh(n, 64).Add(n, new(big.Int).SetUint64(a[1]))
	return n.Lsh(n, 64).Add(n, new(big.Int).SetUint64(a[0]))
}

// exactSumType is the type of the partial state of an exactSum, which is sent between tasks. The field named rest holds the overflow as an int192, and
// is empty if the overflow is zero.
var exactSumType = datatype.Struct(
	arrow.Field{Name: "n", Type: datatype.BigInt},
	arrow.Field{Name: "sum", Type: datatype.BigInt},
	arrow.Field{Name: "rest", Type: datatype.Binary},
)

// readSums computes an aggregate's result column from the sums and counts in an exactSum.
type readSums func(s *exactSum, mem memory.Allocator) (arrow.Array, error)

// boundExact returns an aggregate whose state is an exactSum. out is the type of its result, and read computes the result.
func boundExact(out arrow.DataType, casts []arrow.DataType, read readSums) AggBound {
	return AggBound{
		Casts: casts, Type: out, Partial: exactSumType, Core: "exact sum and count",
		New:  func(*Ctx) State { return &exactSum{read: read} },
		Read: func(s State, mem memory.Allocator) (arrow.Array, error) { return read(s.(*exactSum), mem) },
	}
}

func (s *exactSum) Reuse(old State) {
	if o, ok := old.(*exactSum); ok {
		s.groups = o.groups[:0]
	}
}

func (s *exactSum) Grow(n int) { s.groups = grow(s.groups, n) }

func (s *exactSum) addRest(g uint32, v int192) {
	s.rest = grow(s.rest, int(g)+1)
	s.rest[g].add(v)
}

// add adds v to the 64-bit sum. It returns false and leaves the sum unchanged if the addition would overflow.
func (p *narrowSum) add(v int64) bool {
	sum := p.sum + v
	if (sum^p.sum)&(sum^v) < 0 {
		return false
	}
	p.sum = sum
	return true
}

// addWide adds a 128-bit value to the 192-bit sum of group g. It is used when the value does not fit into the group's 64-bit sum. It also moves the
// 64-bit sum into the 192-bit sum, to make room for the next values.
func (s *exactSum) addWide(g uint32, lo uint64, hi int64) {
	p := &s.groups[g]
	s.addRest(g, int192Of(lo, hi))
	s.addRest(g, int192Of(uint64(p.sum), p.sum>>63))
	p.sum = 0
}

func (s *exactSum) Update(groups []uint32, args []Vec) error {
	if args[0].DataType().ID() == arrow.INT64 {
		eachPresent(groups, args[0], s.addIntegers)
	} else {
		eachPresent(groups, args[0], s.addDecimals)
	}
	return nil
}

func (s *exactSum) addIntegers(groups []uint32, values []int64) {
	all := s.groups
	if len(values) > 0 && len(values) < 1<<31 && (len(all) == 1 || oneGroup(groups)) {
		wrapped, upper := simd.Sum(values)
		total := int192Of(uint64(upper<<32), upper>>32)
		total.add(int192{uint64(wrapped - upper<<32)})
		p := &all[groups[0]]
		if p.n += int64(len(values)); int64(total[1]) != wrapped>>63 || !p.add(wrapped) {
			s.addWide(groups[0], total[0], int64(total[1]))
		}
		return
	}
	for i := 0; i < len(values); i++ {
		if i += addNarrowIntegers(all, groups[i:], values[i:]); i < len(values) {
			all[groups[i]].n++
			s.addWide(groups[i], uint64(values[i]), values[i]>>63)
		}
	}
}

// oneGroup reports whether all rows are in the same group, as they often are if the input is sorted.
func oneGroup(groups []uint32) bool {
	return bytes.Equal(arrow.GetBytes(groups[1:]), arrow.GetBytes(groups[:len(groups)-1]))
}

func (s *exactSum) addDecimals(groups []uint32, values []decimal128.Num) {
	for i := 0; i < len(values); i++ {
		if i += addNarrowDecimals(s.groups, groups[i:], values[i:]); i < len(values) {
			s.groups[groups[i]].n++
			s.addWide(groups[i], values[i].LowBits(), values[i].HighBits())
		}
	}
}

// addNarrowDecimals adds values up to the first that does not fit the narrow sum of its group, and returns how many it has added. It calls
// nothing, so that its variables stay in registers.
//
//go:noinline
func addNarrowDecimals(all []narrowSum, groups []uint32, values []decimal128.Num) int {
	groups = groups[:len(values)]
	for i, v := range values {
		p, lo := &all[groups[i]], int64(v.LowBits())
		sum := p.sum + lo
		if v.HighBits() != lo>>63 || (sum^p.sum)&(sum^lo) < 0 {
			return i
		}
		p.sum, p.n = sum, p.n+1
	}
	return len(values)
}

// addNarrowIntegers is addNarrowDecimals for integers.
//
//go:noinline
func addNarrowIntegers(all []narrowSum, groups []uint32, values []int64) int {
	groups = groups[:len(values)]
	for i, v := range values {
		p := &all[groups[i]]
		if !p.add(v) {
			return i
		}
		p.n++
	}
	return len(values)
}

func (s *exactSum) Merge(groups []uint32, partial arrow.Array) error {
	p := partial.(*array.Struct)
	n, sum, rest := p.Field(0).(*array.Int64).Int64Values(), p.Field(1).(*array.Int64).Int64Values(), bytesOf(Vec{Array: p.Field(2)})
	for i, g := range groups {
		to := &s.groups[g]
		if to.n += n[i]; !to.add(sum[i]) {
			s.addWide(g, uint64(sum[i]), sum[i]>>63)
		}
		if b := rest.at(i); len(b) == int192Bytes {
			s.addRest(g, int192{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:]), binary.LittleEndian.Uint64(b[16:])})
		}
	}
	return nil
}

// isNarrow reports whether the sum of group g is held entirely in its 64-bit part.
func (s *exactSum) isNarrow(g int) bool { return g >= len(s.rest) || s.rest[g] == int192{} }

func (s *exactSum) Partial(mem memory.Allocator) (arrow.Array, error) {
	n, wide := len(s.groups), 0
	for g := range s.rest {
		if !s.isNarrow(g) {
			wide++
		}
	}
	counts := vec.FixedColumn(mem, datatype.BigInt, n, 8*n, nil, func(b []byte) {
		for g, to := 0, arrow.GetData[int64](b); g < n; g++ {
			to[g] = s.groups[g].n
		}
	})
	sums := vec.FixedColumn(mem, datatype.BigInt, n, 8*n, nil, func(b []byte) {
		for g, to := 0, arrow.GetData[int64](b); g < n; g++ {
			to[g] = s.groups[g].sum
		}
	})
	rest := vec.StringColumn(mem, datatype.Binary, n, wide*int192Bytes, nil, func(offsets []int32, data []byte) {
		if wide == 0 {
			clear(offsets)
			return
		}
		data, offsets[0] = data[:0], 0
		for g := range n {
			for w := 0; !s.isNarrow(g) && w < len(int192{}); w++ {
				data = binary.LittleEndian.AppendUint64(data, s.rest[g][w])
			}
			offsets[g+1] = int32(len(data))
		}
	})
	return structArray(exactSumType, n, counts, sums, rest), nil
}

func (s *exactSum) Final(mem memory.Allocator) (arrow.Array, error) { return s.read(s, mem) }

func (s *exactSum) Size() int64 { return sizeOf(s.groups) + sizeOf(s.rest) }

// total returns the sum of group g.
func (s *exactSum) total(g int) int192 {
	v := s.groups[g].sum
	t := int192Of(uint64(v), v>>63)
	if g < len(s.rest) {
		t.add(s.rest[g])
	}
	return t
}

// bigintSum returns the sums as bigints. A sum that does not fit is an error.
func bigintSum(s *exactSum, mem memory.Allocator) (arrow.Array, error) {
	for g := range s.rest {
		if t := s.total(g); t != int192Of(t[0], int64(t[0])>>63) {
			return nil, diag.Errorf(diag.Type, "sum overflow: %s does not fit bigint", t.big()).WithHint("write sum(cast(x as decimal(38,0))) for a larger range")
		}
	}
	null := make([]int8, len(s.groups))
	return vec.FixedColumn(mem, datatype.BigInt, len(null), 8*len(null), null, func(b []byte) {
		out := arrow.GetData[int64](b)
		for g, v := range s.groups {
			out[g], null[g] = v.sum, int8(b2i(v.n == 0))
		}
		for g := range s.rest {
			out[g] = int64(s.total(g)[0])
		}
	}), nil
}

// decimalResults returns a decimal column of type t that holds value(g) for each group g. The result is NULL for a group without rows and, as in Hive,
// for a value with too many digits.
func decimalResults(s *exactSum, mem memory.Allocator, t arrow.DataType, value func(g int) (decimal128.Num, bool)) arrow.Array {
	limit := decimal128.GetScaleMultiplier(int(t.(*arrow.Decimal128Type).Precision))
	below := limit.Negate()
	n := len(s.groups)
	null := make([]int8, n)
	return vec.FixedColumn(mem, t, n, arrow.Decimal128SizeBytes*n, null, func(b []byte) {
		out := arrow.GetData[decimal128.Num](b)
		for g, v := range s.groups {
			var ok bool
			if v.n > 0 {
				out[g], ok = value(g)
			}
			if !ok || !out[g].Less(limit) || !below.Less(out[g]) {
				out[g], null[g] = decimal128.Num{}, 1
			}
		}
	})
}

// sumOf returns a function that reads the sums as decimals of type t.
func sumOf(t arrow.DataType) readSums {
	return func(s *exactSum, mem memory.Allocator) (arrow.Array, error) {
		return decimalResults(s, mem, t, func(g int) (decimal128.Num, bool) {
			if g >= len(s.rest) {
				return decimal128.FromI64(s.groups[g].sum), true
			}
			v := s.total(g)
			return decimal128.New(int64(v[1]), v[0]), v == int192Of(v[0], int64(v[1]))
		}), nil
	}
}

// meanOf returns a function that computes each group's mean as a decimal of type t, by dividing the exact sum by the count and rounding half up. digits
// is the scale of t minus the scale of the arguments.
func meanOf(t arrow.DataType, digits int) readSums {
	shift := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(digits)), nil)
	return func(s *exactSum, mem memory.Allocator) (arrow.Array, error) {
		return decimalResults(s, mem, t, func(g int) (decimal128.Num, bool) {
			const small = 1 << 48 // such a sum fits 63 bits with the four digits that a mean has more
			v := s.groups[g]
			if s.isNarrow(g) && -small < v.sum && v.sum < small {
				return decimal128.FromI64((v.sum*shift.Int64() + v.n/2*(v.sum>>63|1)) / v.n), true
			}
			q := divHalfUp(new(big.Int).Mul(s.total(g).big(), shift), big.NewInt(v.n))
			if q.BitLen() >= 128 {
				return decimal128.Num{}, false
			}
			return decimal128.FromBigInt(q), true
		}), nil
	}
}

// divHalfUp returns a / b (b > 0), rounded half away from zero.
func divHalfUp(a, b *big.Int) *big.Int {
	q, r := new(big.Int).QuoRem(a, b, new(big.Int))
	if r.Lsh(r.Abs(r), 1).Cmp(b) >= 0 {
		q.Add(q, big.NewInt(int64(a.Sign())))
	}
	return q
}
