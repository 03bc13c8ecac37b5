package hashtable

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
)

// keyBatch makes n rows of an int and two text columns, with NULLs, of about different keys. The last column has runs.
func keyBatch(r *rand.Rand, n, different int) []arrow.Array {
	ints, texts := array.NewInt64Builder(memory.DefaultAllocator), array.NewStringBuilder(memory.DefaultAllocator)
	runs := array.NewStringBuilder(memory.DefaultAllocator)
	for i := range n {
		runs.Append(fmt.Sprint("run ", i/20%different))
		switch v := r.IntN(different); {
		case v%11 == 0:
			ints.AppendNull()
			texts.Append(strings.Repeat("long ", v%5000))
		case v%13 == 0:
			ints.Append(int64(v))
			texts.AppendNull()
		default:
			ints.Append(int64(v % 100))
			texts.Append(fmt.Sprint(v))
		}
	}
	return []arrow.Array{ints.NewArray(), texts.NewArray(), runs.NewArray()}
}

// typedColumn makes a slice of n values of a type, with NULLs if nulls is set. value returns a number from which a value is made.
func typedColumn(t *testing.T, typ arrow.DataType, n int, nulls bool, value func() int64) arrow.Array {
	b := array.NewBuilder(memory.DefaultAllocator, typ)
	skip := 3 + n%2*5 // the slice begins within a byte of the bitmap, or with one
	for range n + skip {
		v := value()
		text := fmt.Sprint(v)
		switch typ.ID() {
		case arrow.BOOL:
			text = fmt.Sprint(v&1 == 0)
		case arrow.INT8:
			text = fmt.Sprint(int8(v))
		case arrow.INT32, arrow.DECIMAL128:
			text = fmt.Sprint(int32(v))
		case arrow.FLOAT64:
			text = []string{"NaN", "0", "-0", text}[min(3, v&15)]
		case arrow.STRING:
			text = strings.Repeat("é\xff\x00", int(v&7)) + text[:v>>3&1*int64(len(text))]
		case arrow.LIST:
			text = "[" + fmt.Sprint(int32(v)) + "]"
		}
		if err := b.AppendValueFromString(text); err != nil {
			t.Fatal(err)
		}
	}
	d := b.NewArray().Data()
	if buffers := slices.Clone(d.Buffers()); nulls { // the NULLs hide values
		buffers[0] = memory.NewBufferBytes(bytes.Repeat([]byte{0xdb}, n/8+3))
		d = array.NewData(typ, n+skip, buffers, d.Children(), array.UnknownNullCount, 0)
	}
	return array.NewSlice(array.MakeFromData(d), int64(skip), int64(n+skip))
}

// TestSet compares the numbers with those of a Go map, and the columns made of the numbers with the rows. The set is emptied and used for
// other types, as the aggregations of one query do. Integers move between the dense index and the slots, and some rounds have few hashes,
// or runs of equal keys.
func TestSet(t *testing.T) {
	r := rand.New(rand.NewPCG(21, 22))
	all := []arrow.DataType{
		datatype.BigInt, datatype.Int, datatype.String, arrow.PrimitiveTypes.Int8, datatype.Bool, datatype.Double, datatype.Decimal(20, 0), datatype.Array(datatype.Int),
	}
	var set Set
	for round := range 120 {
		types := []arrow.DataType{all[r.IntN(3)]}
		for range r.IntN(2) * r.IntN(4) {
			types = append(types, all[r.IntN(len(all))])
		}
		integers, run := round%3 == 1, 1+r.IntN(2)*r.IntN(20)
		if integers {
			types = []arrow.DataType{all[0], all[3], all[1], all[4]}[:2+r.IntN(3)]
		}
		set.AlwaysHash(round%4 == 3)
		numbers, base := map[string]uint32{}, []int64{0, -500, math.MaxInt64 - 2000, math.MinInt64}[r.IntN(4)]
		for _, n := range []int{1, 0, 5, stepRows, 1501, 100} {
			var cols []arrow.Array
			span := []int64{3, 1000, 20_000, math.MaxInt64}[r.IntN(4)]
			if integers && r.IntN(8) > 0 {
				span = 1 + r.Int64N(30)
			}
			last := base
			value := func() int64 {
				if r.IntN(run) == 0 {
					last = base + r.Int64N(span)
				}
				return last
			}
			for _, typ := range types {
				cols = append(cols, typedColumn(t, typ, n, r.IntN(3) == 0, value))
			}
			var k Keys
			var want, got vec.KeyBuffer
			vec.AppendKeyBytes(cols, n, &want)
			found, ids, known := make([]int32, n), make([]uint32, n), set.Len()
			k.Set(cols, n)
			collide := round%5 == 0 && slices.Contains(types, arrow.DataType(datatype.String)) && len(types) > 1 && !slices.ContainsFunc(types, func(t arrow.DataType) bool { return !isExact(t) })
			for i := 0; collide && i < n; i++ {
				k.Hashes()[i] &= 63 << 40
			}
			set.table.Find(&k, found)
			var fresh []int32
			if collide {
				fresh = set.table.Insert(&k, ids)
			} else {
				fresh = set.Add(cols, ids)
			}
			for j, i := range fresh {
				if !collide && set.Hashes()[i] != k.Hashes()[i] {
					t.Fatalf("%v: row %d has a wrong hash", types, i)
				}
				if _, ok := numbers[string(want.Key(int(i)))]; ok {
					t.Fatalf("%v: row %d is not new", types, i)
				}
				numbers[string(want.Key(int(i)))] = uint32(known + j)
			}
			vec.AppendKeyBytes(set.Columns(memory.DefaultAllocator, types, ids), n, &got)
			for i, id := range ids {
				number, ok := numbers[string(want.Key(i))]
				before := int32(number)
				if int(number) >= known {
					before = -1
				}
				if !ok || id != number || found[i] != before || !bytes.Equal(got.Key(i), want.Key(i)) {
					t.Fatalf("%v: row %d %q has number %d, found %d, key %q; want %d, found %d", types, i, want.Key(i), id, found[i], got.Key(i), number, before)
				}
			}
		}
		if set.Len() != len(numbers) {
			t.Errorf("%v: %d keys, want %d", types, set.Len(), len(numbers))
		}
		set.Reset()
	}
}

func TestSelectedRowsHashLikeTheirCopies(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	list := datatype.Array(datatype.Int)
	var k Keys
	for range 20 {
		var cols, copies []arrow.Array
		var lists [][]int32
		for _, typ := range []arrow.DataType{list, datatype.String, datatype.Double, list, datatype.Bool, datatype.Int} {
			col, rows := typedColumn(t, typ, 50, r.IntN(2) == 0, r.Int64), make([]int32, 70)
			if r.IntN(5) == 0 {
				col = datatype.Nulls(memory.DefaultAllocator, typ, 50)
			}
			for i := range rows {
				rows[i] = r.Int32N(50)
			}
			cols, lists, copies = append(cols, col), append(lists, rows), append(copies, vec.Take(memory.DefaultAllocator, col, rows))
		}
		if k.SetSelected(cols, lists, 70); !slices.Equal(k.Hashes(), new(Keys).Hash(copies, 70)) {
			t.Fatalf("rows %v of %v have other hashes than their copies", lists, cols)
		}
	}
}

// TestKeyTableAllocs: rows whose keys are known cost no allocation.
func TestKeyTableAllocs(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	all := keyBatch(r, 16384, 5000)
	for c, cols := range [][]arrow.Array{all[:1], all[1:2], all[:2], all} {
		table := New()
		var k Keys
		ids := make([]uint32, all[0].Len())
		k.Hash(cols, len(ids))
		table.Insert(&k, ids)
		if n := testing.AllocsPerRun(10, func() { table.Insert(&k, ids) }); n > 0 {
			t.Errorf("columns %d: %v allocations", c, n)
		}
	}
}

// benchColumn makes 16384 integers (0) or texts (1) of different values.
func benchColumn(r *rand.Rand, kind, different int) arrow.Array {
	ints, texts := array.NewInt64Builder(memory.DefaultAllocator), array.NewStringBuilder(memory.DefaultAllocator)
	for range 16384 {
		k := r.IntN(different)
		ints.Append(int64(k))
		texts.Append(fmt.Sprintf("/path/of/some/page/%d", k))
	}
	if kind == 0 {
		return ints.NewArray()
	}
	return texts.NewArray()
}

func BenchmarkKeyTable(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, different := range []int{100, 10_000, 1_000_000} {
		for c, name := range []string{"packed", "text"} {
			b.Run(fmt.Sprintf("%s %d", name, different), func(b *testing.B) {
				const rows = 1 << 20
				var batches []arrow.Array
				for range rows / 16384 {
					batches = append(batches, benchColumn(r, c, different))
				}
				b.ReportAllocs()
				for b.Loop() {
					table := New()
					var k Keys
					ids := make([]uint32, 16384)
					for _, col := range batches {
						k.Hash([]arrow.Array{col}, col.Len())
						table.Insert(&k, ids[:col.Len()])
					}
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/rows, "ns/row")
			})
		}
	}
}

// BenchmarkKeyTableMixed is a table that one task after the other uses, of texts of which every other row's is new.
func BenchmarkKeyTableMixed(b *testing.B) {
	const rows, batchRows = 1 << 17, 1 << 14
	r := rand.New(rand.NewPCG(7, 8))
	zipf := rand.NewZipf(r, 1.1, 50, 1<<22)
	var batches []arrow.Array
	size := int64(0)
	for range rows / batchRows {
		texts := array.NewStringBuilder(memory.DefaultAllocator)
		for range batchRows {
			v := zipf.Uint64() * 0x9e3779b97f4a7c15 >> 20
			text := fmt.Sprintf("/%x/articles/%d?page=%d", v, v%1_000_003, v%7)
			size += int64(len(text))
			texts.Append(text)
		}
		batches = append(batches, texts.NewArray())
	}
	table, ids := New(), make([]uint32, batchRows)
	var k Keys
	b.SetBytes(size)
	b.ReportAllocs()
	for b.Loop() {
		table.Reset()
		for _, col := range batches {
			k.Hash([]arrow.Array{col}, batchRows)
			table.Insert(&k, ids)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/rows, "ns/row")
	b.ReportMetric(float64(table.count)/rows, "keys/row")
}
