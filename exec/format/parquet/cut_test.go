package parquet

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/compress"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/metadata"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

func without(data []byte, rows ...int64) ([]byte, error) {
	var out bytes.Buffer
	err := Columnar().Cut("x.parquet", memorySource(data), int64(len(data)), slices.Values(rows), &out, nil)
	return out.Bytes(), err
}

func opened(t *testing.T, data []byte) *File {
	f, err := Open("x.parquet", memorySource(data), int64(len(data)), nil)
	check(t, err)
	return f.(*File)
}

// textsOf returns the values of a column as the engine reads them.
func textsOf(t *testing.T, data []byte, c columnar.Column) (out []string) {
	for _, b := range readAll(t, opened(t, data), data, []columnar.Column{c}, 1000) {
		for i := range b[0].Len() {
			out = append(out, datatype.Text(b[0], i))
		}
	}
	return out
}

// unpacked returns a file followed by all its pages, decompressed.
func unpacked(t *testing.T, data []byte) []byte {
	out, r := bytes.Clone(data), libraryReader(t, data)
	for g := range r.NumRowGroups() {
		for leaf := range r.MetaData().Schema.NumColumns() {
			pages, err := r.RowGroup(g).GetColumnPageReader(leaf)
			check(t, err)
			for pages.Next() {
				out = append(out, pages.Page().Data()...)
			}
			check(t, pages.Err())
		}
	}
	return out
}

func libraryReader(t *testing.T, data []byte) *file.Reader {
	r, err := file.NewParquetReader(bytes.NewReader(data))
	check(t, err)
	return r
}

// stored is an entry of a leaf. Its value is empty for NULL.
type stored struct {
	def, rep int16
	value    string
}

// secret begins the values of removed rows, as far as they are long enough.
const secret = "\xf1SECRET"

func randomFields(r *rand.Rand, depth int) (fields schema.FieldList) {
	for i := range 1 + r.IntN(3) {
		name, repetition := fmt.Sprint("Field", i), parquet.Repetition(r.IntN(3))
		if depth > 0 && r.IntN(3) == 0 {
			fields = append(fields, schema.MustGroup(schema.NewGroupNode(name, repetition, randomFields(r, depth-1), int32(i))))
		} else {
			fields = append(fields, schema.MustPrimitive(schema.NewPrimitiveNode(name, repetition, parquet.Type(r.IntN(8)), int32(i), 9)))
		}
	}
	return fields
}

// randomRow returns the entries of a row in a leaf. Leaves need not agree, since each is copied on its own.
func randomRow(r *rand.Rand, col *schema.Column, distinct int, nan, removed bool) (row []stored) {
	for rep := 0; rep == 0 || col.MaxRepetitionLevel() > 0 && r.IntN(2) == 0; rep = 1 {
		e := stored{def: col.MaxDefinitionLevel(), rep: int16(rep) * col.MaxRepetitionLevel()}
		if e.def > 0 && r.IntN(4) == 0 {
			row = append(row, stored{int16(r.IntN(int(e.def))), e.rep, ""})
			continue
		}
		n, top := r.IntN(distinct), byte(0xc0)
		if nan && n%2 == 0 {
			top = 0x7f
		}
		e.value = strings.Repeat(string([]byte{byte(n), byte(n >> 8), 0xff, top}), 4)
		if removed {
			e.value = secret + e.value
		}
		switch col.PhysicalType() {
		case parquet.Types.Boolean:
			e.value = string(byte(n % 2))
		case parquet.Types.ByteArray:
			e.value = e.value[:8+n%8]
		default:
			e.value = e.value[:width(col)]
		}
		row = append(row, e)
	}
	return row
}

// writeEntries calls WriteBatch, which has a different type for each physical type.
func writeEntries(t *testing.T, w file.ColumnChunkWriter, entries []stored) {
	write := reflect.ValueOf(w).MethodByName("WriteBatch")
	values, def, rep := reflect.Zero(write.Type().In(0)), []int16{}, []int16{}
	for _, e := range entries {
		if def, rep = append(def, e.def), append(rep, e.rep); e.value == "" {
			continue
		}
		v := reflect.New(values.Type().Elem()).Elem()
		if v.Kind() == reflect.Slice {
			v.SetBytes([]byte(e.value))
		} else {
			copy(memoryOf(v), e.value)
		}
		values = reflect.Append(values, v)
	}
	if err := write.Call([]reflect.Value{values, reflect.ValueOf(def), reflect.ValueOf(rep)})[1]; !err.IsNil() {
		t.Fatal(err)
	}
}

func memoryOf(v reflect.Value) []byte {
	if v.Kind() == reflect.Slice {
		return v.Bytes()
	}
	return reflect.SliceAt(reflect.TypeFor[byte](), v.Addr().UnsafePointer(), int(v.Type().Size())).Bytes()
}

// readEntries reads a chunk of n entries with the library.
func readEntries(t *testing.T, r file.ColumnChunkReader, n int) (out []stored) {
	read := reflect.ValueOf(r).MethodByName("ReadBatch")
	values, def, rep := reflect.MakeSlice(read.Type().In(1), 1, 1), []int16{0}, []int16{0}
	for range n {
		got := read.Call([]reflect.Value{reflect.ValueOf(int64(1)), values, reflect.ValueOf(def), reflect.ValueOf(rep)})
		if !got[2].IsNil() || got[0].Int() != 1 {
			t.Fatalf("entry %d of %d: %v", len(out), n, got[2])
		}
		e := stored{def[0], rep[0], ""}
		if got[1].Int() == 1 {
			e.value = string(memoryOf(values.Index(0)))
		}
		out = append(out, e)
	}
	return out
}

// TestCutOfRandomFiles has the library write the original and read the copy.
func TestCutOfRandomFiles(t *testing.T) {
	withBounds := 0
	for seed := range scaletest.Count[uint64](t, 200) {
		r := rand.New(rand.NewPCG(seed, 9))
		codecs := compress.Codecs
		codec := []compress.Compression{codecs.Uncompressed, codecs.Snappy, codecs.Gzip, codecs.Zstd, codecs.Brotli}[seed%5]
		props := parquet.NewWriterProperties(parquet.WithCompression(codec), parquet.WithDictionaryDefault(r.IntN(3) > 0),
			parquet.WithDataPageSize(int64(500+r.IntN(2000))), parquet.WithDictionaryPageSizeLimit(500),
			parquet.WithDataPageVersion(parquet.DataPageVersion(r.IntN(2))), parquet.WithCreatedBy("a test"))
		root := schema.MustGroup(schema.NewGroupNode("Root", parquet.Repetitions.Required, randomFields(r, 2), -1))
		var original bytes.Buffer
		w := file.NewParquetWriter(&original, root, file.WithWriterProps(props))
		check(t, w.AppendKeyValueMetadata("key", "value"))

		nan := !props.DictionaryEnabled() // the library's dictionaries lose the payload of a NaN
		var removed []int64
		var want [][]stored // by chunk
		rows := int64(0)
		for range 1 + r.IntN(4) {
			goes, share := make([]bool, 1+r.IntN(300)), []float64{0, 0.01, 0.5, 1}[r.IntN(4)]
			for i := range goes {
				if goes[i] = r.Float64() < share; goes[i] {
					removed = append(removed, rows)
				}
				rows++
			}
			group := w.AppendRowGroup()
			for range w.Schema.NumColumns() {
				chunk, err := group.NextColumn()
				check(t, err)
				var kept []stored
				distinct := []int{3, 5000}[r.IntN(2)]
				for _, gone := range goes {
					row := randomRow(r, chunk.Descr(), distinct, nan, gone)
					if writeEntries(t, chunk, row); !gone {
						kept = append(kept, row...)
					}
				}
				if check(t, chunk.Close()); kept != nil {
					want = append(want, kept)
				}
			}
			check(t, group.Close())
		}
		check(t, w.Close())

		data, err := without(original.Bytes(), removed...)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if bytes.Contains(unpacked(t, data), []byte(secret[:4])) {
			t.Errorf("seed %d: a removed value is still there", seed)
		}
		before, after := opened(t, original.Bytes()).meta, opened(t, data).meta
		if before.NumRows -= int64(len(removed)); !reflect.DeepEqual(before.FileMetaData, after.FileMetaData) {
			t.Errorf("seed %d: the footer has changed", seed)
		}
		var got [][]stored
		reader := libraryReader(t, data)
		for g, group := range reader.MetaData().RowGroups {
			for leaf, c := range group.Columns {
				chunk, err := reader.RowGroup(g).Column(leaf)
				check(t, err)
				entries := readEntries(t, chunk, int(c.MetaData.NumValues))
				if got = append(got, entries); compress.Compression(c.MetaData.Codec) != codec {
					t.Errorf("seed %d: the codec is %s", seed, c.MetaData.Codec)
				}
				if s := c.MetaData.Statistics; s != nil && s.MinValue != nil && len(removed) > 0 {
					withBounds++
				}
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: the remaining rows differ", seed)
		}
	}
	if withBounds == 0 {
		t.Error("no chunk has kept its bounds")
	}
}

// TestCutOfOwnFiles covers all SQL types, pages that are read through a window, and output of several pages.
func TestCutOfOwnFiles(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 9))
	allTypes, _, small := written(t, r, 350)
	large, _, windows := largePages(t, r)
	mixed, _, long := paged(t, r, 3*pageEntries, 20)
	for i, data := range [][]byte{small, windows, long} {
		var removed []int64
		for row := int64(100); row < opened(t, data).Rows(); row += 1 + r.Int64N(60) {
			removed = append(removed, row)
		}
		shorter, err := without(data, removed...)
		check(t, err)
		for _, c := range [][]columnar.Column{allTypes, large, mixed}[i] {
			want := textsOf(t, data, c)
			for _, row := range slices.Backward(removed) {
				want = slices.Delete(want, int(row), int(row)+1)
			}
			if !slices.Equal(textsOf(t, shorter, c), want) {
				t.Errorf("file %d: column %s differs", i, c.Name)
			}
		}
	}
	shorter, err := without(small, 150)
	check(t, err)
	f := opened(t, small)
	if !bytes.Contains(shorter, small[f.chunkMeta(2, 0).start():f.chunkMeta(3, 0).start()]) {
		t.Error("a row group without a removed row has changed")
	}
}

// checkCutOfFirst removes the first row from a file of TestHandmade.
func checkCutOfFirst(t *testing.T, name string, data []byte, typ arrow.DataType, want []string) {
	data, err := without(data, 0)
	if name == "a dictionary of booleans" && diag.KindOf(err) == diag.Unsupported {
		return
	}
	check(t, err)
	if got := textsOf(t, data, columnar.Column{Name: "v", Type: typ}); !slices.Equal(got, want) {
		t.Errorf("%s without its first row: %q", name, got)
	}
}

func TestCutKeepsNewTypes(t *testing.T) {
	const annotation = "\x6c\x9c\x00\x00" // no version of the format has member 9 of the logical types
	h := handmade{physical: parquet.Types.Int32, annotation: annotation, levels: parquet.Encodings.RLE}
	h.data = "\x02\x00\x00\x00\x06\x00"
	if data, err := without(h.bytes(), 0); err != nil || !bytes.Contains(data, []byte("v"+annotation)) {
		t.Errorf("%q, %v", data, err)
	}
}

// numbered returns a file with the column n. Each list of numbers is a row group.
func numbered(t *testing.T, frame string, dictionary []int32, groups ...[]int32) []byte {
	fields := schema.FieldList{schema.NewInt32Node("n", parquet.Repetitions.Required, -1)}
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, schema.MustGroup(schema.NewGroupNode("t", parquet.Repetitions.Required, fields, -1)))
	for _, numbers := range groups {
		group := w.AppendRowGroup()
		chunk, err := group.NextColumn()
		check(t, err)
		if dictionary != nil {
			b := array.NewInt32Builder(parquet.NewWriterProperties().Allocator())
			b.AppendValues(dictionary, nil)
			check(t, chunk.CurrentEncoder().(interface{ PutDictionary(arrow.Array) error }).PutDictionary(b.NewArray()))
		}
		_, err = chunk.(*file.Int32ColumnChunkWriter).WriteBatch(numbers, nil, nil)
		check(t, errors.Join(err, group.Close()))
	}
	check(t, errors.Join(w.AppendKeyValueMetadata("pandas", frame), w.Close()))
	return out.Bytes()
}

func TestCutOfBounds(t *testing.T) {
	for row, want := range []string{"[] []", "[1] [3]", "[] []"} {
		data, err := without(numbered(t, "", nil, []int32{1, 2, 3}), int64(row))
		check(t, err)
		m := opened(t, data).chunkMeta(0, 0)
		if got := fmt.Sprint(view[int32](m.min), view[int32](m.max)); got != want || m.nulls != 0 || len(m.oldMin) > len(m.min) {
			t.Errorf("without row %d: bounds %s, %d NULLs", row, got, m.nulls)
		}
	}
}

// TestCutOfCategories: a value also leaves the dictionaries of row groups that never used it, and the others stay in order.
func TestCutOfCategories(t *testing.T) {
	const erased = 0x5ec4e7aa
	data, err := without(numbered(t, "", []int32{7, erased, 5}, []int32{5}, []int32{erased, 7}), 1)
	check(t, err)
	all := unpacked(t, data)
	if bytes.Contains(all, bytesOf([]int32{erased})) || bytes.Count(all[len(data):], bytesOf([]int32{7, 5})) != 2 {
		t.Errorf("the pages are %x", all[len(data):])
	}
	if got := textsOf(t, data, columnar.Column{Name: "n", Type: datatype.Int}); !slices.Equal(got, []string{"5", "7"}) {
		t.Error(got)
	}
}

func TestCutKeepsBloomFilters(t *testing.T) {
	data := numbered(t, "", nil, []int32{1, 2}, []int32{3, 4})
	f := opened(t, data)
	meta, err := metadata.NewFileMetaData(f.footer, nil)
	check(t, err)
	data = data[:len(data)-lengthBytes-len(f.footer)]
	filter := func(g int) string {
		return "\x15\x40" + strings.Repeat("\x1c\x1c\x00\x00", 3) + "\x00" + strings.Repeat(fmt.Sprint(g), bloomBlock)
	}
	for g, group := range meta.RowGroups {
		group.Columns[0].MetaData.BloomFilterOffset = new(int64(len(data)))
		data = append(data, filter(g)...)
	}
	footer, err := meta.Serialize(t.Context())
	check(t, err)
	data, err = without(slices.Concat(data, footer, bytesOf([]int32{int32(len(footer))}), []byte(Magic)), 0)
	check(t, err)
	f = opened(t, data)
	if f.chunkMeta(0, 0).bloomAt != 0 || bytes.Contains(data, []byte(filter(0))) {
		t.Error("the filter with the removed value is still there")
	}
	if !bytes.HasPrefix(data[f.chunkMeta(1, 0).bloomAt:], []byte(filter(1))) {
		t.Error("the other filter is lost")
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

func TestCutFails(t *testing.T) {
	data := numbered(t, `{"index_columns": [{"kind": "range", "name": null, "start": 0}]}`, nil, []int32{1, 2, 3})
	for _, rows := range [][]int64{{3}, {-1}, {1, 1}, {2, 0}} {
		if _, err := without(data, rows...); err == nil || diag.KindOf(err) == diag.BadFile {
			t.Errorf("rows %v: %v", rows, err)
		}
	}
	first := slices.Values([]int64{0})
	if err := cut("x", memorySource(data), int64(len(data)), first, fullDisk{}, nil); !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("a full disk: %v", err)
	}
	data = numbered(t, `{"index_columns": [{"kind": "range", "name": "id", "start": 7}]}`, nil, []int32{1, 2})
	if _, err := without(data, 0); diag.KindOf(err) != diag.Unsupported || !strings.Contains(err.Error(), `"id"`) {
		t.Errorf("a named range: %v", err)
	}
	if _, err := without(handmade{codec: lz4Pages, data: "x"}.bytes(), 0); diag.KindOf(err) != diag.Unsupported {
		t.Errorf("LZ4: %v", err)
	}
	_, _, data = largePages(t, rand.New(rand.NewPCG(1, 9)))
	statement := budget.NewProcess(budget.LevelsOf(1<<20), nil).Statement(func(error) {})
	buffers := budget.NewBuffers(budget.NewContext(t.Context(), statement), budget.Reading)
	if err := cut("x", memorySource(data), int64(len(data)), first, io.Discard, buffers); diag.KindOf(err) != diag.Limit {
		t.Errorf("too little memory: %v", err)
	}
}

func TestCutOfDamagedFiles(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 9))
	_, _, good := written(t, r, 150)
	errs := 0
	for range 200 {
		bad := bytes.Clone(good)
		bad[r.IntN(len(bad))] ^= byte(1 + r.IntN(255))
		_, err := without(bad, 3, 101)
		if diag.KindOf(err) == diag.BadFile {
			errs++
		}
		if err != nil && !strings.Contains(err.Error(), "x.parquet") {
			t.Fatal(err)
		}
	}
	if errs < 30 {
		t.Errorf("only %d of 200 damaged files are reported", errs)
	}
}
