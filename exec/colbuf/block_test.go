package colbuf

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
)

var primitiveTypes = []arrow.DataType{
	arrow.FixedWidthTypes.Boolean, arrow.PrimitiveTypes.Int8, arrow.PrimitiveTypes.Int16, arrow.PrimitiveTypes.Int32,
	arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64, arrow.FixedWidthTypes.Date32,
	arrow.FixedWidthTypes.MonthInterval, &arrow.Decimal128Type{Precision: 38, Scale: 2}, datatype.Timestamp, datatype.TimestampLTZ,
	datatype.DayTime, datatype.String, datatype.String, datatype.String, arrow.BinaryTypes.Binary,
}

func oneOf[T any](r *rand.Rand, v ...T) T { return v[r.IntN(len(v))] }

func randomType(r *rand.Rand, depth int) arrow.DataType {
	if depth == 0 {
		return oneOf(r, primitiveTypes...)
	}
	switch r.IntN(7) {
	case 0:
		return arrow.ListOf(randomType(r, depth-1))
	case 1:
		return arrow.MapOf(datatype.String, randomType(r, depth-1))
	case 2:
		fields := make([]arrow.Field, 1+r.IntN(3))
		for i := range fields {
			fields[i] = arrow.Field{Name: fmt.Sprint("f", i), Type: randomType(r, depth-1), Nullable: true}
		}
		return arrow.StructOf(fields...)
	}
	return randomType(r, 0)
}

// randomShape returns a function that makes empty columns of one shape.
func randomShape(r *rand.Rand) func() *Column {
	t, partly := randomType(r, 3), r.IntN(2) == 0
	if r.IntN(40) == 0 {
		t = oneOf[arrow.DataType](r, arrow.Null, arrow.ListOf(arrow.Null))
	}
	return func() *Column {
		if m, ok := t.(*arrow.MapType); ok && partly {
			return NewEntries(m, []string{"a", "b"}, memory.DefaultAllocator)
		}
		c := NewColumn(t, memory.DefaultAllocator)
		if partly {
			c.KeepFields([]string{"f1.f0", "f2"})
		}
		return c
	}
}

// randomNumbers returns a source of numbers with a random base, range and factor, and rarely a number that does not have the factor.
func randomNumbers(r *rand.Rand) func() int64 {
	base := oneOf(r, 0, -3, 1_700_000_000e9, math.MinInt64, math.MaxInt64-300, r.Int64())
	span := oneOf[uint64](r, 1, 2, 256, 257, 1<<16, 1<<16+1, 1<<32, 1<<32+1, math.MaxUint64)
	factor, odd := oneOf[int64](r, 1, 1, 1e3, 1e6, 1e9), r.IntN(3) == 0
	return func() int64 {
		v := base + factor*int64(oneOf(r, 0, span-1, r.Uint64N(span), r.Uint64N(span)))
		if odd && r.IntN(50) == 0 {
			v += oneOf[int64](r, 1, 512, 1000, 1953125)
		}
		return v
	}
}

// randomTexts returns a source of texts with a random number of distinct values, of random lengths.
func randomTexts(r *rand.Rand) func() []byte {
	distinct, longest, ragged := oneOf(r, 1, 3, 40, 300, 1<<30), oneOf(r, 0, 3, 9, 17, 40, 150), r.IntN(3) > 0
	filler := strings.Repeat(oneOf(r, "\x00", "ab", "Mozilla/5.0 "), longest)
	return func() []byte {
		k := r.IntN(distinct)
		pad := filler[:longest]
		if ragged {
			if pad = pad[:k*7%(longest+1)]; k%5 == 0 {
				return []byte(pad)
			}
		}
		return fmt.Append(nil, pad[:len(pad)/3], k, pad[len(pad)/3:])
	}
}

// filler returns a function that appends a random value to c.
func filler(r *rand.Rand, c *Column, nullable bool) func() {
	number, text, wide := randomNumbers(r), randomTexts(r), r.IntN(4) == 0
	nullShare, mostItems := oneOf(r, 0, 0, 0, 0.01, 0.5, 1), oneOf(r, 0, 1, 4)
	var children []func()
	for i, k := range c.Children {
		children = append(children, filler(r, k, c.Kind != KindMap || i > 0))
	}
	return func() {
		if c.Kind == kindAbsent {
			return
		}
		if c.Kind == KindNull || nullable && r.Float64() < nullShare {
			c.AppendNull()
			return
		}
		switch v := number(); c.Kind {
		case KindBool:
			c.AppendBool(r.IntN(2) == 0)
		case KindInt8:
			c.AppendInt(int64(int8(v)))
		case KindInt16:
			c.AppendInt(int64(int16(v)))
		case KindInt32, KindDate, KindYearMonth:
			c.AppendInt32(int32(v))
		case KindInt64:
			c.AppendInt(v)
		case KindFloat32:
			c.Float32s = append(c.Float32s, math.Float32frombits(uint32(v)))
			c.Added()
		case KindFloat64:
			c.Float64s = append(c.Float64s, math.Float64frombits(uint64(v)))
			c.Added()
		case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
			if wide && r.IntN(20) == 0 {
				c.AppendDecimal(decimal128.New(r.Int64N(3)-1, uint64(v)))
			} else {
				c.AppendDecimal(decimal128.FromI64(v))
			}
		case KindList, KindMap:
			for range r.IntN(mostItems + 1) {
				for _, add := range children {
					add()
				}
			}
			c.EndNested()
		case KindStruct:
			for _, add := range children {
				add()
			}
			c.Added()
		default:
			c.AppendBytes(text())
		}
	}
}

func fill(r *rand.Rand, c *Column, n int) *Column {
	add := filler(r, c, true)
	for range n {
		add()
	}
	return c
}

// copyValue appends value i of src to c, a column of the same shape.
func copyValue(c, src *Column, i int) {
	switch {
	case c.Kind == kindAbsent:
	case c.Kind == KindStruct && !src.IsNull(i):
		for j, k := range c.Children {
			copyValue(k, src.Children[j], i)
		}
		c.Added()
	default:
		c.appendFrom(src, i)
	}
}

// contents returns all that c holds, the placeholders of NULLs included.
func contents(c *Column) []byte {
	if c.Kind == kindAbsent {
		return nil
	}
	b := fmt.Append(nil, c.N, c.nulls)
	for i := range c.N {
		if c.IsNull(i) {
			b = append(b, 'N')
		}
		if c.Kind == KindBool && bitutil.BitIsSet(c.bits, i) {
			b = append(b, 'T')
		}
		b = append(b, ',')
	}
	for _, part := range [][]byte{bytesOf(c.i8), bytesOf(c.i16), bytesOf(c.Int32s), bytesOf(c.Int64s), bytesOf(c.Float32s),
		bytesOf(c.Float64s), bytesOf(c.Decimals), bytesOf(c.Offsets), c.Data} {
		b = append(b, part...)
	}
	for _, k := range c.Children {
		b = append(b, contents(k)...)
	}
	return b
}

func randomRows(r *rand.Rand, n int) (rows []uint32) {
	share := oneOf(r, 0.02, 0.5, 0.95, 1)
	for i := range n {
		if r.Float64() < share {
			rows = append(rows, uint32(i))
		}
	}
	return rows
}

func TestBlocksReturnTheirValues(t *testing.T) {
	var e Encoder
	var b Block
	for seed := range uint64(1500) {
		r := rand.New(rand.NewPCG(seed, 1))
		shape := randomShape(r)
		src, got, want := fill(r, shape(), oneOf(r, 1, 2, 9, 70, 150, 150, 900)), shape(), shape()
		for range 3 {
			first := r.IntN(src.N/4 + 1)
			n := src.N - first - r.IntN(src.N/4+1)
			if err := b.Open(e.Append([]byte("abc"), src, first, first+n)[3:], got); err != nil || b.Len() != n {
				t.Fatalf("seed %d, %s: %d of %d values, error %v", seed, src.typ, b.Len(), n, err)
			}
			from := r.IntN(n/2 + 1)
			if r.IntN(2) == 0 {
				n = r.IntN(n - from + 1)
				b.AppendRange(got, from, n)
				for i := range n {
					copyValue(want, src, first+from+i)
				}
			} else {
				rows := randomRows(r, n-from)
				b.AppendRows(got, from, rows)
				for _, i := range rows {
					copyValue(want, src, first+from+int(i))
				}
			}
			// Decoders remove and append values between blocks.
			for _, c := range []*Column{got, want} {
				c.Truncate(c.N - c.N/9)
				copyValue(c, src, 0)
			}
			if string(contents(got)) != string(contents(want)) {
				t.Fatalf("seed %d, %s: the values differ", seed, src.typ)
			}
		}
		a := got.Finish()
		if a.Len() != want.N {
			t.Fatalf("seed %d, %s: the array has %d values, want %d", seed, src.typ, a.Len(), want.N)
		}
		a.Release()
	}
}

func TestCompactKeepsTheChosenValues(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 2))
		shape := randomShape(r)
		c, want := fill(r, shape(), 1+r.IntN(60)), shape()
		start := r.IntN(c.N + 1)
		keep := randomRows(r, c.N-start)
		for i := range start {
			copyValue(want, c, i)
		}
		for _, i := range keep {
			copyValue(want, c, start+int(i))
		}
		if c.Compact(start, keep); string(contents(c)) != string(contents(want)) {
			t.Fatalf("seed %d, %s: the values differ", seed, c.typ)
		}
	}
}
