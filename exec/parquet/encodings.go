package parquet

import (
	"encoding/binary"
	"errors"

	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/file"

	"github.com/winnowdb/winnow/exec/vec"
)

// countValues counts the values of the open page.
func (l *leaf) countValues() int {
	if l.valid != nil {
		return countBits(l.valid, 0, l.left)
	}
	if l.defs == nil {
		return l.left
	}
	n := 0
	for _, d := range l.defs {
		if d == l.node.col.MaxDefinitionLevel() {
			n++
		}
	}
	return n
}

// byteStreamSplit is an encoding that the library does not support: the first bytes of all values, then all second bytes, and so on.
const byteStreamSplit parquet.Encoding = 9

// decoded returns the values of a page in another encoding as PLAIN.
func (l *leaf) decoded(p *page, data []byte) ([]byte, error) {
	if p.encoding == byteStreamSplit {
		w := width(l.node.col)
		n := l.countValues()
		if w == 0 || len(data) < n*w {
			return nil, errCut
		}
		out := make([]byte, n*w)
		for k := range w {
			for i, c := range data[k*n : (k+1)*n] {
				out[i*w+k] = c
			}
		}
		return out, nil
	}
	_, _, out, err := l.byLibrary(p)
	return out, err
}

// openOther reads a page with levels in an old encoding.
func (l *leaf) openOther(p *page) error {
	if p.encoding != parquet.Encodings.Plain {
		return errors.New("its levels have the encoding used before 2014, which is supported only for plain values")
	}
	var err error
	l.beginPage(nil)
	if l.defs, l.reps, l.data, err = l.byLibrary(p); l.flat && l.defs != nil {
		l.valid = make([]byte, l.left/8+wordPad)
		for i, d := range l.defs {
			bitutil.SetBitTo(l.valid, i, d > 0)
		}
	}
	return err
}

// onePage passes a page that has been read to the library.
type onePage struct {
	file.PageReader
	page file.Page
	read bool
}

func (o *onePage) Next() bool      { read := o.read; o.read = true; return !read }
func (o *onePage) Page() file.Page { return o.page }
func (o *onePage) Err() error      { return nil }

// byLibrary decodes a page with the library's decoders, and returns the values as PLAIN.
func (l *leaf) byLibrary(p *page) (defs, reps []int16, data []byte, err error) {
	n := int64(p.entries)
	if l.node.col.MaxDefinitionLevel() > 0 {
		defs = make([]int16, n)
	}
	if l.node.col.MaxRepetitionLevel() > 0 {
		reps = make([]int16, n)
	}
	var entries int64
	switch r := file.NewColumnReader(l.node.col, &onePage{page: p.library()}, vec.UninitializedAllocator{}, nil).(type) {
	case *file.BooleanColumnChunkReader:
		v, there := make([]bool, n), 0
		if entries, there, err = r.ReadBatch(n, v, defs, reps); err == nil {
			data = make([]byte, (there+7)/8)
			for i, set := range v[:there] {
				if set {
					data[i/8] |= 1 << (i % 8)
				}
			}
		}
	case *file.Int32ColumnChunkReader:
		v, there := make([]int32, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		data = bytesOf(v[:there])
	case *file.Int64ColumnChunkReader:
		v, there := make([]int64, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		data = bytesOf(v[:there])
	case *file.Float32ColumnChunkReader:
		v, there := make([]float32, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		data = bytesOf(v[:there])
	case *file.Float64ColumnChunkReader:
		v, there := make([]float64, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		data = bytesOf(v[:there])
	case *file.Int96ColumnChunkReader:
		v, there := make([]parquet.Int96, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		data = bytesOf(v[:there])
	case *file.ByteArrayColumnChunkReader:
		v, there := make([]parquet.ByteArray, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		for _, b := range v[:there] {
			data = append(binary.LittleEndian.AppendUint32(data, uint32(len(b))), b...)
		}
	case *file.FixedLenByteArrayColumnChunkReader:
		v, there := make([]parquet.FixedLenByteArray, n), 0
		entries, there, err = r.ReadBatch(n, v, defs, reps)
		for _, b := range v[:there] {
			data = append(data, b...)
		}
	}
	if err == nil && entries != n {
		err = errCut
	}
	return defs, reps, data, err
}
