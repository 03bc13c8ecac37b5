package colbuf

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/scaletest"
)

var primitiveTypes = []arrow.DataType{
	arrow.FixedWidthTypes.Boolean, arrow.PrimitiveTypes.Int8, arrow.PrimitiveTypes.Int16, arrow.PrimitiveTypes.Int32,
	arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64, arrow.FixedWidthTypes.Date32,
	arrow.FixedWidthTypes.MonthInterval, &arrow.Decimal128Type{Precision: 38, Scale: 2}, datatype.Timestamp, datatype.TimestampLTZ,
	datatype.DayTime, datatype.String, datatype.String, datatype.String, arrow.BinaryTypes.Binary, &datatype.Varchar{N: 200},
	&datatype.Char{N: 200},
}

func oneOf[T any](r *rand.Rand, v ...T) T { return v[r.IntN(len(v))] }

func randomType(r *rand.Rand, depth int) arrow.DataType {
	if depth == 0 {
		return oneOf(r, primitiveTypes...)
	}
	switch r.IntN(8) {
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
	case 3:
		return datatype.Union(randomType(r, depth-1), datatype.String)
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
	unit := oneOf(r, 0, 1, 10, 1e6, 1e9, 1e10)
	double := func(v int64) float64 {
		if unit == 0 {
			return math.Float64frombits(uint64(v))
		}
		if wide && r.IntN(50) == 0 {
			return oneOf(r, math.NaN(), math.Inf(1), math.Copysign(0, -1), 1<<31, 0.125)
		}
		return float64(int32(v)) / unit
	}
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
			c.Float64s = append(c.Float64s, double(v))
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

// stored is a Sink and a Source in memory.
type stored struct {
	data  []byte
	reads int
}

func (s *stored) Block(b []byte) { s.data = append(s.data, b...) }
func (s *stored) Offset() int64  { return int64(len(s.data)) }

func (s *stored) Between(from, to int64) ([]byte, error) {
	if s.reads++; from < 0 || to < from || to > s.Offset() {
		return nil, errMalformed
	}
	return s.data[from:to:to], nil
}

func (s *stored) ReadInto(buf []byte, from int64) ([]byte, error) {
	b, err := s.Between(from, from+int64(len(buf)))
	return append(buf[:0], b...), err
}

func (s *stored) Last(n int) ([]byte, int64, error) {
	from := s.Offset() - int64(n)
	b, err := s.Between(from, s.Offset())
	return b, from, err
}

// file writes columns and reads them back.
type file struct {
	stored
	Reader
	encoder Encoder
	writer  Writer
}

// write stores c in blocks of the given number of rows. If r is not nil, it ends the dictionaries at random.
func (f *file) write(c *Column, rows int, r *rand.Rand) {
	f.data = f.data[:0]
	f.writer.Begin(&f.encoder, &f.stored)
	for from := 0; from < c.N; from += rows {
		f.writer.Add(c, from, min(from+rows, c.N), nil)
		if r != nil && r.IntN(5) == 0 {
			f.writer.Shrink()
		}
	}
	f.writer.End()
}

func must(t testing.TB, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}

// readAll appends the n stored values to c.
func (f *file) readAll(c *Column, n int) error {
	err := f.Open(&f.stored, c, int64(n))
	for err == nil && c.N < n {
		if err = f.Load(); err == nil {
			f.AppendValues(c, f.Left())
			f.Skip(f.Left())
		}
	}
	return err
}

// eachStep stores c, and calls step for random runs of its rows, whose block is loaded.
func eachStep(t *testing.T, r *rand.Rand, c *Column, step func(f *file, at, n int)) {
	f := new(file)
	f.write(c, 1+c.N/(1+r.IntN(4)), r)
	must(t, f.Open(&f.stored, c, int64(c.N)))
	defer f.Close()
	for at := 0; at < c.N; {
		n := oneOf(r, f.Left(), 1+r.IntN(f.Left()))
		if r.IntN(4) > 0 {
			must(t, f.Load())
			step(f, at, n)
		}
		f.Skip(n)
		at += n
	}
}

func TestBlocksReturnTheirValues(t *testing.T) {
	for seed := range uint64(scaletest.Count(t, 700)) {
		r := rand.New(rand.NewPCG(seed, 1))
		shape := randomShape(r)
		src, got, want := fill(r, shape(), oneOf(r, 1, 2, 9, 70, 150, 150, 900)), shape(), shape()
		eachStep(t, r, src, func(f *file, at, n int) {
			rows := randomRows(r, n)
			if len(rows) == n && r.IntN(2) == 0 {
				f.AppendValues(got, n)
			} else {
				f.AppendRows(got, rows)
			}
			for _, i := range rows {
				copyValue(want, src, at+int(i))
			}
			if r.IntN(3) == 0 { // decoders remove and append values between files
				for _, c := range []*Column{got, want} {
					c.expand()
					c.Truncate(c.N - c.N/9)
					copyValue(c, src, 0)
				}
			}
		})
		if got.expand(); string(contents(got)) != string(contents(want)) {
			t.Fatalf("seed %d, %s: the values differ", seed, src.typ)
		}
	}
}

func TestSelectionsOfCodesHaveTheValues(t *testing.T) {
	field := func(name string, t arrow.DataType) arrow.Field {
		return arrow.Field{Name: name, Type: t, Nullable: true}
	}
	inner := arrow.StructOf(field("a", datatype.String), field("b", datatype.Int))
	outer := arrow.StructOf(field("c", inner), field("d", datatype.String), field("e", arrow.ListOf(datatype.String)))
	mem, coded, apart := memory.NewCheckedAllocator(memory.DefaultAllocator), 0, 0
	defer mem.AssertSize(t, 0)
	for seed := range uint64(scaletest.AtLeast(t, 300)) {
		r := rand.New(rand.NewPCG(seed, 6))
		typ := oneOf[arrow.DataType](r, datatype.String, inner, outer)
		cols := NewColumns([]arrow.DataType{typ}, memory.DefaultAllocator)
		src, want := fill(r, NewColumn(typ, memory.DefaultAllocator), 200), NewColumn(typ, memory.DefaultAllocator)
		var all []int
		eachStep(t, r, src, func(f *file, at, n int) {
			rows := randomRows(r, n)
			f.AppendRows(cols.Cols[0], rows)
			cols.AddRows(len(rows))
			for _, i := range rows {
				all = append(all, at+int(i))
			}
		})
		whole, from, some := cols.FinishSelection(mem), r.IntN(len(all)/2+1), []int32{}
		if source, _ := vec.Selected(whole, 0); source != nil {
			coded++
		} else if whole.Fields(0) != nil {
			apart++
		}
		for _, i := range randomRows(r, len(all)-from) {
			some = append(some, int32(i))
			copyValue(want, src, all[from+int(i)])
		}
		slice := whole.NewSlice(int64(from), whole.NumRows())
		got := vec.Gather(vec.Select(mem, slice, some))
		if want := want.Finish(); !array.Equal(got.Column(0), want) {
			t.Fatalf("seed %d: %v, want %v", seed, got.Column(0), want)
		}
		vec.ReleaseRecords([]arrow.Record{whole, slice, got})
	}
	if coded < 20 || apart < 20 {
		t.Errorf("only %d strings and %d structs kept their codes", coded, apart)
	}
}

func TestBlocksShareTheirDictionaryAndAreReadOnDemand(t *testing.T) {
	var f file
	c, cols := logColumns()[4].column(1000), NewColumns([]arrow.DataType{datatype.String}, memory.DefaultAllocator)
	f.write(c, 100, nil)
	must(t, f.Open(&f.stored, c, 1000))
	f.reads = 0
	sources := map[arrow.Array]bool{}
	for block := range 10 {
		if block%4 == 1 {
			must(t, f.Load())
			f.AppendRows(cols.Cols[0], []uint32{3, 50})
			cols.AddRows(2)
			source, _ := vec.Selected(cols.FinishSelection(memory.DefaultAllocator), 0)
			sources[source] = true
		}
		f.Skip(100)
	}
	if len(sources) != 1 || sources[nil] || f.reads != 4 {
		t.Errorf("three blocks took %d reads and select from %v", f.reads, sources)
	}
}

func TestCompactKeepsTheChosenValues(t *testing.T) {
	for seed := range uint64(scaletest.Count(t, 500)) {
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

// randomTextPredicate returns a predicate with parts of the values of c.
func randomTextPredicate(r *rand.Rand, c *Column) Predicate {
	p := Predicate{Op: oneOf(r, Contains, PredicateOp(r.IntN(int(IsNotNull)+1)))}
	values, n := array.NewStringBuilder(memory.DefaultAllocator), 1
	if p.Op == In || p.Op == InKeySet {
		n = 3
	}
	for range n {
		i := r.IntN(c.N)
		from, to := int(c.Offsets[i]), int(c.Offsets[i+1])
		if p.Op == Contains { // It may lie across values.
			from += r.IntN(to - from + 1)
			to = min(from+r.IntN(6), len(c.Data))
		}
		values.Append(string(c.Data[from:to]))
	}
	if p.Values = values.NewArray(); p.Op == InKeySet {
		p.Keys = NewKeySet(nil, p.Values)
	}
	return p
}

func TestKeepOfTextsAgreesWithMatchText(t *testing.T) {
	for seed := range uint64(scaletest.Count(t, 800)) {
		r := rand.New(rand.NewPCG(seed, 3))
		c := fill(r, NewColumn(datatype.String, memory.DefaultAllocator), oneOf(r, 1, 30, 400))
		where := []Predicate{randomTextPredicate(r, c), randomTextPredicate(r, c)}[:1+r.IntN(2)]
		cond := &NewConditions([]int{0}, where)[0]
		from := r.IntN(c.N/4 + 1)
		rows := randomRows(r, c.N-from)
		want := slices.DeleteFunc(slices.Clone(rows), func(row uint32) bool {
			i := from + int(row)
			return slices.ContainsFunc(cond.Tests, func(t Test) bool {
				if c.IsNull(i) || t.Op == IsNull || t.Op == IsNotNull {
					return c.IsNull(i) != (t.Op == IsNull)
				}
				return !t.MatchText(c.Data[c.Offsets[i]:c.Offsets[i+1]])
			})
		})
		if got := cond.Keep(c, from, slices.Clone(rows)); !slices.Equal(got, want) {
			t.Fatalf("seed %d: the column keeps %v, want %v", seed, got, want)
		}
	}
}

func TestBlocksKeepWhatColumnsKeep(t *testing.T) {
	coded, numeric, verdicts := 0, 0, map[Verdict]int{}
	for seed := range uint64(scaletest.AtLeast(t, 2000)) {
		r := rand.New(rand.NewPCG(seed, 7))
		typ := oneOf[arrow.DataType](r, datatype.String, datatype.Timestamp, primitiveTypes[1+r.IntN(7)])
		c := fill(r, NewColumn(typ, memory.DefaultAllocator), oneOf(r, 1, 30, 400))
		cond := new(Condition)
		for range 1 + r.IntN(2) {
			i := r.IntN(c.N)
			p := Predicate{Op: oneOf(r, PredicateOp(r.IntN(int(In)+1)), IsNotNull, IsNull, NotEqual, Less), Values: c.View(i, i+1)}
			if p.OrNull = c.Kind == KindTimestamp && r.IntN(4) == 0; c.Kind == KindString {
				p = randomTextPredicate(r, c)
			} else if keys := NewKeySet(nil, c.View(i, min(c.N, i+1+r.IntN(5)))); keys != nil && r.IntN(3) == 0 {
				p = Predicate{Op: InKeySet, Keys: keys}
			}
			p.OrNull = p.OrNull && p.Op < In
			if test, ok := NewTest(p); ok {
				cond.Tests = append(cond.Tests, test)
			}
		}
		eachStep(t, r, c, func(f *file, at, n int) {
			rows := randomRows(r, n)
			verdict, matches := f.Judge(cond), len(cond.Keep(c, at, slices.Clone(rows)))
			if (verdict == NoRows && matches > 0) || (verdict == AllRows && matches < len(rows)) {
				t.Fatalf("seed %d: the verdict is %d, but %d of %d rows match", seed, verdict, matches, len(rows))
			}
			verdicts[verdict]++
			got, ok := f.Keep(cond, slices.Clone(rows))
			if ok {
				rows = cond.Keep(c, at, rows)
			}
			if !slices.Equal(got, rows) {
				t.Fatalf("seed %d: the block keeps %v, want %v", seed, got, rows)
			}
			if f.block.texts.coded {
				coded++
			} else if ok && c.Kind != KindString {
				numeric++
			}
		})
	}
	if verdicts[NoRows] < 100 || verdicts[AllRows] < 100 {
		t.Errorf("bounds have decided too few blocks: %v", verdicts)
	}
	if coded < 100 || numeric < 100 {
		t.Errorf("only %d blocks were tested by their dictionary, and %d by their steps", coded, numeric)
	}
}

func TestKeepComparesDecimals(t *testing.T) {
	typ := &arrow.Decimal128Type{Precision: 38}
	c := NewColumn(typ, memory.DefaultAllocator)
	for _, v := range []decimal128.Num{decimal128.New(-2, 5), decimal128.FromI64(-5), decimal128.FromI64(5), decimal128.New(1, 5)} {
		c.AppendDecimal(v)
	}
	c.AppendNull()
	five := array.NewDecimal128Builder(memory.DefaultAllocator, typ)
	five.Append(decimal128.FromI64(5))
	values := five.NewArray()
	for op, want := range map[PredicateOp][]uint32{
		Equal: {2}, In: {2}, NotEqual: {0, 1, 3}, Less: {0, 1}, LessEqual: {0, 1, 2}, Greater: {3}, GreaterEqual: {2, 3},
	} {
		cond := NewConditions([]int{0}, []Predicate{{Op: op, Values: values}})[0]
		if got := cond.Keep(c, 0, []uint32{0, 1, 2, 3, 4}); !slices.Equal(got, want) {
			t.Errorf("comparison %d keeps %v, want %v", op, got, want)
		}
	}
}

// readDamaged reads data, which had n values, and reports whether it was accepted.
func readDamaged(data []byte, c *Column, n int) bool {
	f := file{stored: stored{data: data}}
	if f.Open(&f.stored, c, int64(n)) == nil && f.Load() == nil {
		kept, _ := f.Keep(&Condition{Tests: []Test{{Op: Equal, Texts: [][]byte{nil}}}}, []uint32{0})
		f.AppendRows(c, kept)
		c.expand()
		c.Truncate(0)
	}
	return f.readAll(c, n) == nil
}

func TestOpenChecksDamagedBlocks(t *testing.T) {
	for seed := range uint64(scaletest.Count(t, 300)) {
		var f file
		r := rand.New(rand.NewPCG(seed, 4))
		shape := randomShape(r)
		c := fill(r, shape(), 1+r.IntN(80))
		f.write(c, 50, r)
		if !readDamaged(f.data, shape(), c.N) || readDamaged(f.data, shape(), c.N+1) {
			t.Fatalf("seed %d: the number of rows is not checked", seed)
		}
		if n := r.IntN(len(f.data)); readDamaged(f.data[:n], shape(), c.N) {
			t.Fatalf("seed %d: %d of %d bytes were accepted", seed, n, len(f.data))
		}
		for range 20 {
			bad := slices.Clone(f.data)
			bad[r.IntN(min(len(bad), oneOf(r, 12, len(bad))))] = oneOf(r, 0, 1, 2, 0xff, byte(r.Uint32()))
			readDamaged(bad, shape(), c.N)
		}
	}
}

func FuzzOpen(f *testing.F) {
	const n = 40
	for seed := range uint64(40) {
		var intact file
		r := rand.New(rand.NewPCG(seed, 5))
		intact.write(fill(r, randomShape(r)(), n), n, nil)
		f.Add(seed, intact.data)
	}
	f.Fuzz(func(_ *testing.T, seed uint64, data []byte) {
		readDamaged(data, randomShape(rand.New(rand.NewPCG(seed, 5)))(), n)
	})
}

// logColumn is a column as logs have it, with the most bytes that a block may take for each value.
type logColumn struct {
	name  string
	typ   arrow.DataType
	bytes float64
	add   func(c *Column, i int)
}

func logColumns() []logColumn {
	const agent = "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/%d Safari/605.1.15"
	hash := func(i int) uint64 { return numberHash(uint64(i)) >> 8 }
	text := func(format string, distinct uint64) func(*Column, int) {
		return func(c *Column, i int) { c.AppendBytes(fmt.Appendf(nil, format, hash(i)%distinct)) }
	}
	return []logColumn{
		{"constant", arrow.PrimitiveTypes.Int64, 0.2, func(c *Column, _ int) { c.AppendInt(7) }},
		{"status", arrow.PrimitiveTypes.Int32, 2.1, func(c *Column, i int) { c.AppendInt(200 + int64(hash(i)%304)) }},
		{"milliseconds", datatype.Timestamp, 4.2, func(c *Column, i int) { c.AppendDecimal(decimal128.FromI64(1.7e18 + int64(i)*501e6)) }},
		{"seconds with NULLs", datatype.Timestamp, 1.3, func(c *Column, i int) {
			if i%9 == 0 {
				c.AppendNull()
			} else {
				c.AppendDecimal(decimal128.FromI64(1.7e18 + int64(i%200)*1e9))
			}
		}},
		{"method", datatype.String, 1.3, text("GET%d", 5)},
		{"request id", datatype.String, 16.1, text("%016x", math.MaxUint64)},
		{"few agents", datatype.String, 11, text(agent, 12)},
		{"many agents", datatype.String, 20, text(agent, 1e6)},
		{"latency", datatype.Double, 2.1, func(c *Column, i int) {
			c.Float64s = append(c.Float64s, float64(hash(i)%9000)/1000)
			c.Added()
		}},
	}
}

func (k logColumn) column(n int) *Column {
	c := NewColumn(k.typ, memory.DefaultAllocator)
	for i := range n {
		k.add(c, i)
	}
	return c
}

func TestBlocksOfLogsAreSmallAndAllocateNothing(t *testing.T) {
	const fileBytes, fileAllocations = 32, 16 // for the directory and a dictionary
	for _, k := range logColumns() {
		for _, n := range []int{150, 7000} {
			var f file
			c, got := k.column(n), k.column(0)
			allocations := testing.AllocsPerRun(20, func() {
				f.write(c, 350, nil)
				got.Truncate(0)
				must(t, f.readAll(got, n))
			})
			if size := float64(len(f.data)-fileBytes) / float64(n); size > k.bytes || allocations > fileAllocations {
				t.Errorf("%s, %d values: %.2f bytes for each and %v allocations, want at most %v bytes", k.name, n, size, allocations, k.bytes)
			}
			if string(contents(got)) != string(contents(c)) {
				t.Errorf("%s, %d values: the values differ", k.name, n)
			}
		}
	}
}

// The items of lists can be more than constant numbers may be, and a dictionary can fill up after or within a block.
func TestLargeBlocks(t *testing.T) {
	const n = 2*mostEntries + 100
	for _, k := range []logColumn{logColumns()[0], {name: "large dictionary", typ: datatype.String, add: func(c *Column, i int) {
		c.AppendBytes(fmt.Append(nil, i/2))
	}}} {
		c := k.column(n)
		for _, rows := range []int{n, 2 * mostEntries, n/2 + 1, 9000} {
			var f file
			got := k.column(0)
			f.write(c, rows, nil)
			if must(t, f.readAll(got, n)); string(contents(got)) != string(contents(c)) {
				t.Errorf("%s in blocks of %d: the values differ", k.name, rows)
			}
		}
	}
}

func BenchmarkBlocks(b *testing.B) {
	for _, k := range logColumns() {
		for _, n := range []int{150, 7000} {
			var f file
			c, out := k.column(n), k.column(0)
			f.write(c, n, nil)
			run := func(name string, do func()) {
				b.Run(fmt.Sprintf("%s/%d/%s", k.name, n, name), func(b *testing.B) {
					for b.Loop() {
						do()
					}
					b.ReportMetric(float64(b.Elapsed())/float64(b.N*n), "ns/value")
					b.ReportMetric(float64(len(f.data))/float64(n), "B/value")
				})
			}
			run("encode", func() { f.write(c, n, nil) })
			run("decode", func() {
				out.Truncate(0)
				must(b, f.readAll(out, n))
			})
		}
	}
}

func TestAvoidsNulls(t *testing.T) {
	for seed := range uint64(scaletest.Count(t, 500)) {
		r := rand.New(rand.NewPCG(seed, 8))
		valid, from := slices.Repeat([]byte{0xff}, 80), r.IntN(20)
		rows, want := randomRows(r, 620), true
		for range r.IntN(4) {
			at := oneOf(r, from, from+619, r.IntN(640), r.IntN(640))
			putBit(valid, at, 0)
			want = want && !slices.Contains(rows, uint32(at-from))
		}
		if got := avoidsNulls(valid, from, rows); got != (want && len(rows) > 100) {
			t.Fatalf("seed %d: %t for %d rows", seed, got, len(rows))
		}
	}
}
