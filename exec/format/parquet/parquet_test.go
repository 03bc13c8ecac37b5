package parquet

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
	"github.com/winnowdb/winnow/proto/settings/property"
)

// memorySource is a file in memory.
type memorySource []byte

func (m memorySource) OpenRange(off, n int64) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(m[off : off+n])), nil
}

func parse(t testing.TB, name string) arrow.DataType {
	typ, err := datatype.Parse(name)
	if err != nil {
		t.Fatal(err)
	}
	return typ
}

// types are columns of all kinds that can be written.
var types = []string{
	"boolean", "tinyint", "smallint", "int", "bigint", "float", "double", "decimal(5,2)", "decimal(18,0)", "decimal(38,10)", "string",
	"varchar(5)", "char(3)", "binary", "date", "timestamp", "timestamp with local time zone", "array<int>", "array<array<string>>",
	"map<string,int>", "map<int,array<decimal(20,1)>>", "struct<a:int,b:string>", "array<struct<a:int,b:array<string>,c:struct<d:date>>>",
	"struct<m:map<string,struct<x:timestamp,y:boolean>>,n:array<bigint>>",
}

// random appends a value to b, NULL now and then.
func random(r *rand.Rand, b array.Builder, t arrow.DataType, required bool) {
	if !required && r.IntN(5) == 0 {
		b.AppendNull()
		return
	}
	small := int64(r.IntN(100) - 50)
	switch b := b.(type) {
	case *array.BooleanBuilder:
		b.Append(small > 0)
	case *array.Int8Builder:
		b.Append(int8(small))
	case *array.Int16Builder:
		b.Append(int16(small * 100))
	case *array.Int32Builder:
		b.Append(int32(small) * 10_000_000)
	case *array.Int64Builder:
		b.Append(small * 1e15)
	case *array.Float32Builder:
		b.Append(float32(small) / 4)
	case *array.Float64Builder:
		b.Append(float64(small) / 3)
	case *array.Date32Builder:
		b.Append(arrow.Date32(small * 1000))
	case *array.Decimal128Builder:
		if datatype.IsDecimal(t) {
			b.Append(decimal128.FromI64(small * 900))
		} else {
			b.Append(datatype.TimestampOf(small*100_000_000, int32(small+50)*1000))
		}
	case *array.StringBuilder:
		b.Append([]string{"", "a", "äö", "xyz"}[r.IntN(4)])
	case *array.BinaryBuilder:
		b.Append([]byte{0xff, byte(small)}[:r.IntN(3)])
	case *array.MapBuilder:
		b.Append(true)
		for range r.IntN(4) {
			random(r, b.KeyBuilder(), t.(*arrow.MapType).KeyType(), true)
			random(r, b.ItemBuilder(), t.(*arrow.MapType).ItemType(), false)
		}
	case *array.ListBuilder:
		b.Append(true)
		for range r.IntN(4) {
			random(r, b.ValueBuilder(), t.(*arrow.ListType).Elem(), false)
		}
	case *array.StructBuilder:
		b.Append(true)
		for i := range b.NumField() {
			random(r, b.FieldBuilder(i), t.(*arrow.StructType).Field(i).Type, false)
		}
	}
}

// table returns the columns and a batch of random rows.
func table(t testing.TB, r *rand.Rand, rows int) ([]columnar.Column, arrow.Record) {
	var cols []columnar.Column
	var fields []arrow.Field
	var arrays []arrow.Array
	for _, name := range types {
		typ := parse(t, name)
		b := datatype.NewBuilder(memory.DefaultAllocator, typ)
		for range rows {
			random(r, b, typ, false)
		}
		label := "c" + string(rune('a'+len(cols)))
		cols = append(cols, columnar.Column{Name: label, Type: typ})
		fields = append(fields, arrow.Field{Name: label, Type: typ, Nullable: true})
		arrays = append(arrays, datatype.Finish(b, typ))
	}
	return cols, array.NewRecord(arrow.NewSchema(fields, nil), arrays, int64(rows))
}

// TestWhatIsWrittenIsRead writes random rows and reads them with batches of other sizes.
func TestWhatIsWrittenIsRead(t *testing.T) {
	for seed := range uint64(6) {
		r := rand.New(rand.NewPCG(seed, 1))
		cols, rec := table(t, r, 1+r.IntN(3000))
		props := map[string]string{property.ParquetCompression.Key: []string{"none", "snappy", "gzip", "zstd", "brotli", ""}[seed]}
		if seed%3 == 1 {
			props[property.ParquetTimestamp.Key] = "int96"
		}
		format, err := NewFormat(cols, props)
		if err != nil {
			t.Fatal(err)
		}
		format.Slot = slots.NewPool(1).Slot("", "")
		var out bytes.Buffer
		w, err := format.NewWriter(&out)
		if err != nil {
			t.Fatal(err)
		}
		n := rec.NumRows()
		for at := int64(0); at < n; { // slices, whose arrays do not begin at 0
			to := min(n, at+1+r.Int64N(n))
			part := rec.NewSlice(at, to)
			if err := w.Write(part); err != nil {
				t.Fatal(err)
			}
			if r.IntN(2) == 0 {
				if err := w.Flush(); err != nil {
					t.Fatal(err)
				}
			}
			at = to
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		f, err := Open("x", memorySource(out.Bytes()), int64(out.Len()), nil)
		if err != nil {
			t.Fatal(err)
		}
		if f.Rows() != n {
			t.Fatalf("%d rows of %d", f.Rows(), n)
		}
		at := int64(0)
		for _, b := range readAll(t, f, out.Bytes(), cols, 1+r.IntN(2000)) {
			for i, a := range b {
				if !datatype.Equal(a.DataType(), cols[i].Type) {
					t.Fatalf("column %s is %s", types[i], datatype.Name(a.DataType()))
				}
				for k := range a.Len() {
					if !vec.Equal(a, k, rec.Column(i), int(at)+k) {
						t.Fatalf("seed %d: %s row %d: %s, not %s", seed, types[i], int(at)+k, datatype.AppendText(nil, a, k),
							datatype.AppendText(nil, rec.Column(i), int(at)+k))
					}
				}
			}
			at += int64(b[0].Len())
		}
		if at != n {
			t.Fatalf("read %d rows of %d", at, n)
		}
	}
}

func readAll(t testing.TB, f columnar.File, data []byte, cols []columnar.Column, rows int) [][]arrow.Array {
	out, err := batchesOf(f, data, cols, rows)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// batchesOf reads all rows of a file.
func batchesOf(f columnar.File, data []byte, cols []columnar.Column, rows int) (out [][]arrow.Array, err error) {
	r, err := f.NewReader(memorySource(data), cols, columnar.Options{Rows: rows, Piece: 1000, Cast: funcs.CastStored})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for _, g := range f.Groups(0, int64(len(data))) {
		if err := r.Begin(g); err != nil {
			return nil, err
		}
		for n := r.Next(); n > 0; n = r.Next() {
			batch := make([]arrow.Array, len(cols))
			for i := 0; i < len(cols) && err == nil; i++ {
				batch[i], err = r.Values(i, firstRows(n))
			}
			if err == nil {
				out = append(out, batch)
			} else if !errors.Is(err, columnar.ErrTooLong) {
				return nil, err
			}
			err = nil
		}
	}
	return out, nil
}

func firstRows(n int) []int32 {
	rows := make([]int32, n)
	for i := range rows {
		rows[i] = int32(i)
	}
	return rows
}

// written returns a file of random rows in small row groups.
func written(t testing.TB, r *rand.Rand, rows int) ([]columnar.Column, arrow.Record, []byte) {
	cols, rec := table(t, r, rows)
	format, err := NewFormat(cols, nil)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	w, err := format.NewWriter(&out)
	if err != nil {
		t.Fatal(err)
	}
	for at := int64(0); at < rec.NumRows(); at += 100 {
		part := rec.NewSlice(at, min(rec.NumRows(), at+100))
		if err := errors.Join(w.Write(part), w.Flush()); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return cols, rec, out.Bytes()
}

// TestDamaged changes and cuts files: reading them gives rows or an error that names the file, and nothing worse.
func TestDamaged(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 1))
	cols, _, good := written(t, r, 250)
	errs := 0
	for range 100 {
		bad := bytes.Clone(good)
		for range 1 + r.IntN(3) {
			bad[r.IntN(len(bad))] ^= byte(1 + r.IntN(255))
		}
		if r.IntN(4) == 0 {
			bad = bad[:r.IntN(len(bad))]
		}
		err := func() error {
			f, err := Open("x.parquet", memorySource(bad), int64(len(bad)), nil)
			if err != nil {
				return err
			}
			_, err = batchesOf(f, bad, cols, 64)
			return err
		}()
		if err == nil {
			continue
		}
		if errs++; diag.KindOf(err) == diag.Internal || !strings.Contains(err.Error(), "x.parquet") {
			t.Fatalf("%v", err)
		}
	}
	if errs < 30 {
		t.Errorf("only %d of 100 damaged files are told of", errs)
	}
}

// TestBounds reads what row groups tell of their values.
func TestBounds(t *testing.T) {
	cols, rec, data := written(t, rand.New(rand.NewPCG(3, 1)), 450)
	f, err := Open("x", memorySource(data), int64(len(data)), nil)
	if err != nil {
		t.Fatal(err)
	}
	told := 0
	for _, g := range f.Groups(0, int64(len(data))) {
		for i, c := range cols {
			b := f.Bounds(g, c, funcs.CastStored)
			for k := range int(b.Rows) {
				at := g*100 + k
				if rec.Column(i).IsNull(at) {
					if b.Nulls == 0 {
						t.Errorf("%s has a NULL that is not told of", types[i])
					}
					continue
				}
				if b.Min != nil && vec.Compare(b.Min, 0, rec.Column(i), at) > 0 || b.Max != nil && vec.Compare(b.Max, 0, rec.Column(i), at) < 0 {
					t.Errorf("%s: %s is not within the bounds", types[i], datatype.AppendText(nil, rec.Column(i), at))
				}
			}
			if b.Min != nil {
				told++
			}
		}
	}
	if told < 5*10 {
		t.Errorf("only %d columns have bounds", told)
	}
}

// TestOldLists reads lists of two levels, as writers before 2014 made them, and fields that repeat without a list.
func TestOldLists(t *testing.T) {
	item := func(name string) schema.Node { return schema.NewInt32Node(name, parquet.Repetitions.Repeated, -1) }
	list, err := schema.NewGroupNodeLogical("a", parquet.Repetitions.Optional, schema.FieldList{item("array")}, schema.NewListLogicalType(), -1)
	if err != nil {
		t.Fatal(err)
	}
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{list, item("b")}, -1)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root)
	group := w.AppendRowGroup()
	for _, levels := range []struct{ def, rep []int16 }{
		{[]int16{2, 2, 1, 0, 2}, []int16{0, 1, 0, 0, 0}}, // [1, 2], [], NULL, [3]
		{[]int16{1, 1, 0, 0, 1}, []int16{0, 1, 0, 0, 0}}, // [1, 2], [], [], [3]
	} {
		c, err := group.NextColumn()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.(*file.Int32ColumnChunkWriter).WriteBatch([]int32{1, 2, 3}, levels.def, levels.rep); err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(group.Close(), w.Close()); err != nil {
		t.Fatal(err)
	}
	f, err := Open("x", memorySource(out.Bytes()), int64(out.Len()), nil)
	if err != nil {
		t.Fatal(err)
	}
	var cols []columnar.Column
	for _, c := range f.Columns() {
		cols = append(cols, columnar.Column{Name: c.Name, Type: c.Type})
	}
	var got []string
	for _, a := range readAll(t, f, out.Bytes(), cols, 100)[0] {
		for i := range a.Len() {
			got = append(got, string(datatype.AppendText(nil, a, i)))
		}
	}
	if want := []string{"[1,2]", "[]", "NULL", "[3]", "[1,2]", "[]", "[]", "[3]"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// TestUnpack compares with reading bit by bit.
func TestUnpack(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for width := range 33 {
		for range 50 {
			bit, dst := r.IntN(70), make([]uint32, r.IntN(70))
			b := make([]byte, (bit+len(dst)*width+7)/8)
			for i := range b {
				b[i] = byte(r.Uint32())
			}
			unpack(b, bit, width, dst)
			for i, got := range dst {
				want := uint32(0)
				for k := range width {
					at := bit + i*width + k
					want |= uint32(b[at>>3]>>(at&7)&1) << k
				}
				if got-1 != want {
					t.Fatalf("value %d of %d with %d bits from bit %d: got %d, want %d", i, len(dst), width, bit, got, want)
				}
			}
		}
	}
}
