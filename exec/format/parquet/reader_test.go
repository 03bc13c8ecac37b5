package parquet

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/compress"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// paged returns a file by the library with small pages, whose dictionaries overflow in the middle. One of nulls values is NULL.
func paged(t *testing.T, r *rand.Rand, rows, nulls int) ([]columnar.Column, []arrow.Array, []byte) {
	optional := parquet.Repetitions.Optional
	root := schema.MustGroup(schema.NewGroupNode("t", parquet.Repetitions.Required,
		schema.FieldList{schema.NewInt64Node("n", optional, -1), schema.NewByteArrayNode("s", optional, -1)}, -1))
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root, file.WithWriterProps(parquet.NewWriterProperties(parquet.WithDataPageSize(int64(50+r.IntN(2000))),
		parquet.WithBatchSize(50), parquet.WithDictionaryPageSizeLimit(2000), parquet.WithCompression(compress.Codecs.Snappy))))
	numbers, texts := array.NewInt64Builder(memory.DefaultAllocator), array.NewStringBuilder(memory.DefaultAllocator)
	var ns []int64
	var ss []parquet.ByteArray
	def := make([]int16, rows)
	for i := range def {
		if r.IntN(nulls) == 0 {
			numbers.AppendNull()
			texts.AppendNull()
			continue
		}
		v := int64(i / (9 + i/1000*20) % 3)
		if i/300%2 == 0 {
			v = r.Int64N(int64(20 + max(0, i-rows/2)))
		}
		s := strings.Repeat("ä\xff", int(v%17)) + fmt.Sprint(v)[1:]
		def[i], ns, ss = 1, append(ns, v), append(ss, []byte(s))
		numbers.Append(v)
		texts.Append(s)
	}
	group := w.AppendBufferedRowGroup()
	n, err1 := group.Column(0)
	s, err2 := group.Column(1)
	_, err3 := n.(*file.Int64ColumnChunkWriter).WriteBatch(ns, def, nil)
	_, err4 := s.(*file.ByteArrayColumnChunkWriter).WriteBatch(ss, def, nil)
	if err := errors.Join(err1, err2, err3, err4, group.Close(), w.Close()); err != nil {
		t.Fatal(err)
	}
	return []columnar.Column{{Name: "n", Type: datatype.BigInt}, {Name: "s", Type: datatype.String}}, []arrow.Array{numbers.NewArray(), texts.NewArray()}, out.Bytes()
}

// TestSomeRows asks for random columns in ever fewer random rows, and compares values and codes with what was written.
func TestSomeRows(t *testing.T) {
	coded := 0
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 2))
		cols, want, data := paged(t, r, 6000, []int{2, 20, 1 << 30, 1}[seed%4])
		if seed%5 == 0 {
			var rec arrow.Record
			cols, rec, data = written(t, r, 400)
			want = rec.Columns()
		}
		f, err := Open("x", memorySource(data), int64(len(data)), nil)
		check(t, err)
		reader, err := f.NewReader(memorySource(data), cols, columnar.Options{Rows: 1 + r.IntN(want[0].Len()/8)})
		check(t, err)
		at := 0
		for _, g := range f.Groups(0, int64(len(data))) {
			check(t, reader.Begin(g))
			for n := reader.Next(); n > 0; at, n = at+n, reader.Next() {
				for rows := firstRows(n); r.IntN(6) > 0; {
					share := []int{1, 1, 2, 30}[r.IntN(4)]
					if rows = slices.DeleteFunc(slices.Clone(rows), func(int32) bool { return r.IntN(share) > 0 }); len(rows) == 0 {
						break
					}
					i := r.IntN(len(cols))
					codes, err := reader.Codes(i, rows)
					check(t, err)
					got, err := reader.Values(i, rows)
					check(t, err)
					var dictionary arrow.Array
					if codes.Codes != nil {
						coded++
						dictionary, err = reader.Dictionary(i)
						check(t, err)
					}
					for k, row := range rows {
						if !vec.Equal(got, k, want[i], at+int(row)) || dictionary != nil && !vec.Equal(got, k, dictionary, int(codes.Codes[row])) {
							t.Fatalf("seed %d: column %s differs in row %d", seed, cols[i].Name, at+int(row))
						}
					}
				}
			}
		}
		check(t, reader.Close())
	}
	if coded == 0 {
		t.Error("no batch had codes")
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestSkipCoded: the rows that are left out have values of the dictionary, and those after them are read.
func TestSkipCoded(t *testing.T) {
	cols, want, data := paged(t, rand.New(rand.NewPCG(1, 3)), 6000, 20)
	f, err := Open("x", memorySource(data), int64(len(data)), nil)
	check(t, err)
	r, err := f.NewReader(memorySource(data), cols, columnar.Options{Rows: 10})
	check(t, errors.Join(err, r.Begin(0)))
	_, err = r.Codes(0, firstRows(r.Next()))
	check(t, errors.Join(err, r.SkipCoded(0)))
	at := 6000 - int(r.Left())
	if at < 3000 || at == 6000 {
		t.Fatalf("%d rows are left out", at)
	}
	rows := firstRows(r.Next())
	for i := range cols {
		got, err := r.Values(i, rows)
		if check(t, err); !array.SliceEqual(got, 0, 10, want[i], int64(at), int64(at+10)) {
			t.Errorf("column %s has %v", cols[i].Name, got)
		}
	}
}

// TestLongDictionaryValues: a small file whose values are too long for one batch is read in smaller ones.
func TestLongDictionaryValues(t *testing.T) {
	const rows, size = 1200, 64 << 10
	cols := []columnar.Column{{Name: "s", Type: datatype.String}}
	b := array.NewStringBuilder(memory.DefaultAllocator)
	b.AppendValues(slices.Repeat([]string{strings.Repeat("x", size)}, 100), nil)
	rec := array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "s", Type: datatype.String}}, nil), []arrow.Array{b.NewArray()}, 100)
	format, err := NewFormat(cols, nil)
	check(t, err)
	var out bytes.Buffer
	w, err := format.NewWriter(&out)
	check(t, err)
	for range rows / 100 {
		check(t, w.Write(rec))
	}
	check(t, w.Close())
	f, err := Open("x", memorySource(out.Bytes()), int64(out.Len()), nil)
	check(t, err)
	read := 0
	for _, batch := range readAll(t, f, out.Bytes(), cols, rows) {
		if read += batch[0].Len(); batch[0].Len()*size > mostText {
			t.Errorf("a batch has %d rows", batch[0].Len())
		}
	}
	if read != rows {
		t.Errorf("%d rows are read", read)
	}
}

// TestWrittenPages writes columns of several pages whose dictionaries are kept, overflow, or are dropped at once.
func TestWrittenPages(t *testing.T) {
	const rows, batch = 60000, 2000
	r := rand.New(rand.NewPCG(9, 9))
	var cols []columnar.Column
	var fields []arrow.Field
	var want []arrow.Array
	for _, value := range []func(i int) int{func(i int) int { return i / 100 }, func(i int) int { return r.IntN(1 + i) }, func(i int) int { return i }} {
		texts, numbers := array.NewStringBuilder(memory.DefaultAllocator), array.NewInt32Builder(memory.DefaultAllocator)
		for i := range rows {
			valid := []bool{r.IntN(50) > 0 && i/25000 != 1}
			texts.AppendValues([]string{fmt.Sprintf("%070d", value(i))}, valid)
			numbers.AppendValues([]int32{int32(value(i))}, valid)
		}
		want = append(want, texts.NewArray(), numbers.NewArray())
	}
	for i, a := range want {
		cols, fields = append(cols, columnar.Column{Name: fmt.Sprint("c", i), Type: a.DataType()}), append(fields, arrow.Field{Type: a.DataType()})
	}
	format, err := NewFormat(cols, nil)
	check(t, err)
	var out bytes.Buffer
	w, err := format.NewWriter(&out)
	check(t, err)
	for rec, at := array.NewRecord(arrow.NewSchema(fields, nil), want, rows), int64(0); at < rows; at += batch {
		check(t, w.Write(rec.NewSlice(at, at+batch)))
	}
	check(t, w.Close())
	f, err := Open("x", memorySource(out.Bytes()), int64(out.Len()), nil)
	check(t, err)
	batches := readAll(t, f, out.Bytes(), cols, rows)
	for i := range cols {
		var parts []arrow.Array
		for _, batch := range batches {
			parts = append(parts, batch[i])
		}
		got := vec.Concat(memory.DefaultAllocator, parts)
		if b := f.Bounds(0, cols[i], funcs.CastStored); !array.Equal(got, want[i]) || b.Nulls != int64(want[i].NullN()) {
			t.Errorf("column %d differs, or has not %d NULLs", i, b.Nulls)
		}
	}
}
