package orc

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

var codecs = []string{"none", "zlib", "snappy", "lzo", "lz4", "zstd"}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// source counts requests, and fails the one with the number failing.
type source struct {
	data              []byte
	requests, failing int
}

var errStore = errors.New("the store is down")

func (s *source) OpenRange(off, n int64) (io.ReadCloser, error) {
	if s.requests++; s.requests == s.failing {
		return nil, errStore
	}
	return io.NopCloser(bytes.NewReader(s.data[off : off+n])), nil
}

func (s *source) open() (columnar.File, error) { return Open("x", s, int64(len(s.data)), nil) }

func sample(t testing.TB, codec string) (*source, columnar.File) {
	data, err := os.ReadFile("testdata/" + codec + ".orc")
	check(t, err)
	src := &source{data: data}
	f, err := src.open()
	check(t, err)
	return src, f
}

func columnsOf(f columnar.File) (out []columnar.Column) {
	for _, c := range f.Columns() {
		out = append(out, columnar.Column{Name: c.Name, Type: c.Type})
	}
	return out
}

func firstRows(n int) (rows []int32) {
	for i := range int32(n) {
		rows = append(rows, i)
	}
	return rows
}

// batches calls read for each batch, with the number of its first row in the file.
func batches(f columnar.File, r columnar.Reader, read func(g, first, n int) error) error {
	first := 0
	for _, g := range f.Groups(0, math.MaxInt64) {
		if err := r.Begin(g); err != nil {
			return errors.Join(err, r.Close())
		}
		for n := r.Next(); n > 0 && first < 10_000; n = r.Next() {
			if err := read(g, first, n); err == nil {
				first += n
			} else if !errors.Is(err, columnar.ErrTooLong) {
				return errors.Join(err, r.Close())
			}
		}
	}
	return r.Close()
}

// readTexts returns the values of the batches that do not begin between rows 1 and skipTo.
func readTexts(f columnar.File, src *source, want []columnar.Column, opts columnar.Options, skipTo int) (out []string, err error) {
	opts.Rows, opts.Cast = 300, funcs.CastStored
	r, err := f.NewReader(src, want, opts)
	if err != nil {
		return nil, err
	}
	err = batches(f, r, func(g, first, n int) error {
		for i := 0; i < len(want) && (first == 0 || first >= skipTo); i++ {
			f.Bounds(g, want[i], funcs.CastStored)
			a, err := r.Values(i, firstRows(n))
			if err != nil {
				return err
			}
			for k := range n {
				out = append(out, textOf(a, k))
			}
			a.Release()
		}
		return nil
	})
	return out, err
}

func textOf(a arrow.Array, i int) string {
	if a == nil || a.IsNull(i) {
		return "null"
	}
	return strings.ReplaceAll(datatype.Text(a, i), `"`, "")
}

// wantText has the formulas of testdata/Write.java.
func wantText(t arrow.DataType, i int) string {
	if i%13 == 5 {
		return "null"
	}
	switch t := t.(type) {
	case *arrow.BooleanType:
		return fmt.Sprint(i%3 == 2)
	case *arrow.Int64Type:
		if i == 50 {
			return fmt.Sprint(1 << 40)
		}
		return fmt.Sprint(i*i%97 - 5)
	case *arrow.Date32Type:
		if i == 0 {
			return "0001-01-01"
		}
		return arrow.Date32(i).FormattedString()
	case *arrow.Float32Type, *arrow.Float64Type:
		return fmt.Sprint(i%9, ".5")
	case *arrow.Decimal128Type:
		v := decimal128.FromI64(int64(i%20-10) * 25).IncreaseScaleBy(t.Scale - 2).Add(decimal128.FromI64(int64(i % 2)))
		return string(datatype.AppendDecimal(nil, v, int(t.Scale)))
	case *datatype.TimestampType:
		return []string{
			"0001-01-01 00:00:00", "1500-06-01 12:00:00.5", "1850-01-01 00:00:00", "1969-12-30 23:59:58.25",
			"1969-06-01 00:00:00.000000001", "2014-12-31 23:59:59.999999999", "2024-07-01 12:00:00", "9999-12-31 23:59:59",
		}[i%8]
	case *arrow.StructType:
		return "{x:" + wantText(datatype.Int, i) + ",y:" + wantText(datatype.String, i+1) + "}"
	case *arrow.ListType:
		return "[" + strings.Join([]string{wantText(t.Elem(), i), wantText(t.Elem(), i+1)}[:i%3], ",") + "]"
	case *arrow.MapType:
		return "{" + strings.Repeat(wantText(t.KeyType(), i)+":"+wantText(t.ItemType(), i+1), i%2) + "}"
	case *arrow.StringType:
		return fmt.Sprint("w", i%17)
	}
	if i < 100 {
		return fmt.Sprint(i/4 - 9)
	}
	return fmt.Sprint(i * i % 100)
}

// TestValues reads random rows of random batches, several times and in each way, as the filters of a scan do.
func TestValues(t *testing.T) {
	for seed := range 120 {
		codec, random := codecs[seed%len(codecs)], rand.New(rand.NewPCG(1, uint64(seed)))
		src, f := sample(t, codec)
		mem, columns := memory.NewCheckedAllocator(memory.DefaultAllocator), columnsOf(f)
		r, err := f.NewReader(src, columns, columnar.Options{Rows: 1 + random.IntN(700), Mem: mem})
		check(t, err)
		rarity := 1 + seed/len(codecs)
		check(t, batches(f, r, func(g, first, n int) error {
			for i, c := range columns {
				if random.IntN(rarity) > 0 {
					continue
				}
				bounds := f.Bounds(g, c, funcs.CastStored)
				for rows := firstRows(n); len(rows) > 0; {
					if rarity == 1 || random.IntN(2) == 0 {
						a := readSomehow(t, r, i, rows, random.IntN(3))
						checkValues(t, codec, c, a, first, rows, bounds)
						a.Release()
					}
					rows = slices.DeleteFunc(slices.Clone(rows), func(int32) bool { return random.IntN(3) > 0 })
				}
			}
			return nil
		}))
		mem.AssertSize(t, 0)
	}
}

func readSomehow(t *testing.T, r columnar.Reader, i int, rows []int32, way int) arrow.Array {
	switch way {
	case 0:
		source, positions, err := r.Selected(i, rows)
		if check(t, err); source != nil {
			return vec.Take(memory.DefaultAllocator, source, positions)
		}
	case 1:
		coded, err := r.Codes(i, rows)
		if check(t, err); coded.Codes != nil {
			dictionary, err := r.Dictionary(i)
			check(t, err)
			defer dictionary.Release()
			return vec.Take(memory.DefaultAllocator, dictionary, vec.Pick(view[int32](coded.Codes), rows))
		}
	}
	a, err := r.Values(i, rows)
	check(t, err)
	return a
}

func checkValues(t *testing.T, codec string, c columnar.Column, a arrow.Array, first int, rows []int32, b columnar.Bounds) {
	for k, at := range rows {
		row := first + int(at)
		want := wantText(c.Type, row%211)
		if c.Name == "id" {
			want = fmt.Sprint(row)
		}
		if got := textOf(a, k); got != want {
			t.Fatalf("%s: %s of row %d is %s, want %s", codec, c.Name, row, got, want)
		}
		outside := b.Min != nil && vec.Compare(a, k, b.Min, 0) < 0 || b.Max != nil && vec.Compare(a, k, b.Max, 0) > 0
		if a.IsValid(k) && outside || a.IsNull(k) && b.Nulls == 0 {
			t.Fatalf("%s: %s of row %d is not within %v", codec, c.Name, row, b)
		}
	}
}

func TestUnfitKey(t *testing.T) {
	src, f := sample(t, "none")
	want := []columnar.Column{{Name: "pairs", Type: datatype.Map(datatype.Int, datatype.Int)}}
	if _, err := readTexts(f, src, want, columnar.Options{}, 0); diag.KindOf(err) != diag.BadValue {
		t.Error(err)
	}
}

func TestIndexSavesDecompression(t *testing.T) {
	src, f := sample(t, "zlib")
	r, err := f.NewReader(src, []columnar.Column{{Name: "d", Type: datatype.Double}}, columnar.Options{Rows: 100, Cast: funcs.CastStored})
	check(t, err)
	check(t, r.Begin(0))
	for range 41 {
		r.Next()
	}
	_, err = r.Values(0, firstRows(1))
	if check(t, err); r.BytesDecoded() > 5000 {
		t.Errorf("%d bytes are decompressed for row 4000", r.BytesDecoded())
	}
}

// pyarrow 27 wrote the column [{"b": {"c": i} if i % 2 else None} for i in range(1000)] with row_index_stride=100.
func TestSkippingAgreesWithReading(t *testing.T) {
	src, f := sample(t, "surplus")
	all, err := readTexts(f, src, columnsOf(f), columnar.Options{}, 0)
	check(t, err)
	ends, err := readTexts(f, src, columnsOf(f), columnar.Options{}, 900)
	if check(t, err); !slices.Equal(ends[300:], all[900:]) {
		t.Errorf("%v, want %v", ends[300:306], all[900:906])
	}
}

func TestRequests(t *testing.T) {
	src, f := sample(t, "zlib")
	f.(*file).tail = nil
	const requests = 4 // for each stripe, its footer and all its streams
	for failing := range requests + 1 {
		src.requests, src.failing = 0, failing
		_, err := readTexts(f, src, columnsOf(f), columnar.Options{Piece: 8 << 20}, 3000)
		if failing == 0 && (err != nil || src.requests != requests) {
			t.Errorf("%d requests: %v", src.requests, err)
		}
		if failing > 0 && (!errors.Is(err, errStore) || diag.KindOf(err) == diag.BadFile) {
			t.Errorf("request %d fails: %v", failing, err)
		}
	}
}

func TestTruncated(t *testing.T) {
	for _, codec := range []string{"none", "snappy", "lzo", "zstd"} {
		whole, _ := sample(t, codec)
		for size := 1; size < len(whole.data); size++ {
			if _, err := (&source{data: whole.data[:size]}).open(); diag.KindOf(err) != diag.BadFile {
				t.Fatalf("%s, cut to %d bytes: %v", codec, size, err)
			}
		}
	}
}

// readAnything requires that a file is read or properly refused, in limited memory that is all given back.
func readAnything(t *testing.T, data []byte) error {
	statement := budget.NewProcess(budget.LevelsOf(64<<20), nil).Statement(func(error) {})
	buffers := budget.NewBuffers(budget.NewContext(t.Context(), statement), budget.Reading)
	defer buffers.Release()
	src, mem := &source{data: data}, memory.NewCheckedAllocator(memory.DefaultAllocator)
	f, err := Open("x", src, int64(len(data)), buffers)
	if err == nil {
		_, err = readTexts(f, src, columnsOf(f), columnar.Options{Mem: mem, Memory: buffers}, 2100)
	}
	switch diag.KindOf(err) {
	case diag.BadFile, diag.Unsupported, diag.BadValue, diag.Limit:
	default:
		check(t, err)
	}
	mem.AssertSize(t, 0)
	return err
}

func TestDamaged(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	for codec, rounds := range []int{500, 10, 100, 100, 100, 20} {
		src, _ := sample(t, codecs[codec])
		noticed := 0
		for range rounds {
			data := bytes.Clone(src.data)
			data[random.IntN(len(data))] = byte(random.Uint32())
			if readAnything(t, data) != nil {
				noticed++
			}
		}
		if noticed == 0 {
			t.Errorf("%s: no damage is noticed", codecs[codec])
		}
	}
}

func FuzzFile(f *testing.F) {
	for _, codec := range codecs {
		src, _ := sample(f, codec)
		f.Add(src.data)
	}
	for _, c := range madeCases() {
		f.Add(c.file.bytes())
	}
	f.Fuzz(func(t *testing.T, data []byte) { _ = readAnything(t, data) })
}
