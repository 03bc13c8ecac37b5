package parquet

import (
	"bytes"
	"encoding/binary"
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
	"github.com/klauspost/compress/s2"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/snappy"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// largePages returns a file by the library whose pages and dictionary need several windows, as do a few values.
func largePages(t *testing.T, r *rand.Rand) ([]columnar.Column, []arrow.Array, []byte) {
	const rows = 80000
	optional, required := parquet.Repetitions.Optional, parquet.Repetitions.Required
	root := schema.MustGroup(schema.NewGroupNode("t", required,
		schema.FieldList{schema.NewInt64Node("n", required, -1), schema.NewByteArrayNode("s", optional, -1)}, -1))
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root, file.WithWriterProps(parquet.NewWriterProperties(
		parquet.WithDataPageSize(2*windowBytes), parquet.WithDictionaryPageSizeLimit(2*windowBytes),
		parquet.WithDictionaryFor("n", false), parquet.WithCompression(compress.Codecs.Snappy))))
	numbers, texts := array.NewInt64Builder(memory.DefaultAllocator), array.NewStringBuilder(memory.DefaultAllocator)
	var ss []parquet.ByteArray
	def := make([]int16, rows)
	for i := range def {
		numbers.Append(r.Int64() >> (i / 2000))
		repeats := r.IntN(1 << r.IntN(7))
		if i%30000 == 5000 {
			repeats = windowBytes / 3
		} else if r.IntN(9) == 0 {
			texts.AppendNull()
			continue
		}
		s := strings.Repeat(fmt.Sprint(i), repeats)
		def[i], ss = 1, append(ss, []byte(s))
		texts.Append(s)
	}
	want := []arrow.Array{numbers.NewArray(), texts.NewArray()}
	group := w.AppendBufferedRowGroup()
	n, err1 := group.Column(0)
	s, err2 := group.Column(1)
	_, err3 := n.(*file.Int64ColumnChunkWriter).WriteBatch(want[0].(*array.Int64).Int64Values(), nil, nil)
	_, err4 := s.(*file.ByteArrayColumnChunkWriter).WriteBatch(ss, def, nil)
	check(t, errors.Join(err1, err2, err3, err4, group.Close(), w.Close()))
	return []columnar.Column{{Name: "n", Type: datatype.BigInt}, {Name: "s", Type: datatype.String}}, want, out.Bytes()
}

func TestLargePages(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 5))
	cols, want, data := largePages(t, r)
	f, err := Open("x", memorySource(data), int64(len(data)), nil)
	check(t, err)
	windowed := map[int]bool{}
	for round := range 12 {
		reader, err := f.NewReader(memorySource(data), cols, columnar.Options{Rows: 100 + r.IntN(5000)})
		check(t, errors.Join(err, reader.Begin(0)))
		for at, n := 0, reader.Next(); n > 0; at, n = at+n, reader.Next() {
			share := []int{1, 3, 500, 20000}[round%4]
			rows := slices.DeleteFunc(firstRows(n), func(int32) bool { return r.IntN(share) > 0 })
			for i := 0; i < len(cols) && len(rows) > 0; i++ {
				got, err := reader.Values(i, rows)
				check(t, err)
				if !array.Equal(got, vec.Take(memory.DefaultAllocator, array.NewSlice(want[i], int64(at), int64(at+n)), rows)) {
					t.Fatalf("round %d: column %d differs after row %d", round, i, at)
				}
				windowed[i] = windowed[i] || reader.(*Reader).cols[i].leaves[0].pages.pending() > 0
			}
		}
		if check(t, reader.Close()); reader.(*Reader).wholePages {
			t.Errorf("round %d: a page was read again", round)
		}
	}
	if snappy.HasKernel() && !(windowed[0] && windowed[1]) {
		t.Errorf("the columns with a window: %v", windowed)
	}
	errs := 0
	for range 30 {
		bad := bytes.Clone(data)
		copy(bad[r.IntN(len(bad)):], data[r.IntN(len(data)-20):][:20])
		if _, err := batchesOf(f, bad, cols, 4000); err != nil {
			if errs++; diag.KindOf(err) != diag.BadFile || strings.Contains(err.Error(), "runtime") {
				t.Error(err)
			}
		}
	}
	if errs < 15 {
		t.Errorf("%d of 30 damaged files give an error", errs)
	}
}

// TestFarCopies: a page is read again if, in its middle, it copies bytes that have left the window.
func TestFarCopies(t *testing.T) {
	var want []byte
	for r := rand.New(rand.NewPCG(6, 6)); len(want) < 2*windowBytes; {
		want = fmt.Append(want, r.IntN(1e6), " and ")
	}
	block := s2.EncodeSnappy(nil, want)
	binary.PutUvarint(block, uint64(len(want)+snappy.LongestCopy))
	block = binary.LittleEndian.AppendUint32(append(block, 0xff), uint32(len(want)))
	want = append(want, want[:snappy.LongestCopy]...)
	r := &Reader{src: memorySource(block), opts: columnar.Options{Mem: memory.DefaultAllocator}}
	p := pages{of: r, in: input{of: r, end: int64(len(block))}, chunk: chunkMeta{codec: snappyPages}}
	p.cur = page{size: int32(len(want)), packed: int32(len(block))}
	check(t, errors.Join(p.in.seek(0), p.openWindow()))
	var rest []byte
	for part := range slices.Chunk(want, 1000) {
		got, err := p.atLeast(rest, len(part))
		if check(t, err); !bytes.HasPrefix(got, part) {
			t.Fatalf("got %.30q, want %.30q", got, part)
		}
		rest = got[len(part):]
	}
	if !r.wholePages || r.decoded != int64(len(want)) {
		t.Errorf("read again: %v, %d of %d bytes are counted", r.wholePages, r.decoded, len(want))
	}
}

func BenchmarkCopyTexts(b *testing.B) {
	const n = 2000
	var page []byte
	for range n {
		page = appendPlain(page, make([]byte, rand.IntN(150)))
	}
	for name, runes := range map[string]int{"kernel": 0, "portable": 1000} { // a limit that cuts nothing
		b.Run(name, func(b *testing.B) {
			t := &texts{runes: runes}
			t.use(memory.DefaultAllocator, nil)
			b.SetBytes(int64(len(page)))
			for b.Loop() {
				t.reset()
				_, err := t.plain(page, n)
				check(b, err)
			}
		})
	}
}
