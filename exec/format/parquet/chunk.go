package parquet

import (
	"bufio"
	"fmt"
	"math"
	"path"

	"github.com/winnowdb/winnow/exec/format/columnar"
)

// Sizes of reads from a column, in bytes.
const (
	leastAhead = 1 << 10
	readAhead  = 32 << 10 // unless the header of a page is longer
)

// Writers from before 2016 omit the header of the dictionary page from the size of a chunk.
const oldSlack = 100

// Directory implements columnar.File.
func (f *File) Directory(int) columnar.Section { return columnar.Section{} }

// Sections implements columnar.File.
func (f *File) Sections(_ columnar.Source, groups []int, want []columnar.Column, _ columnar.Options) ([][]columnar.Section, error) {
	out := make([][]columnar.Section, len(want))
	for i, w := range want {
		c, err := f.bind(w)
		if err != nil {
			return nil, err
		}
		if c == nil {
			continue
		}
		for _, l := range c.leaves {
			for _, g := range groups {
				at, err := f.chunk(g, l.node)
				if err != nil {
					return nil, err
				}
				out[i] = append(out[i], at)
			}
		}
	}
	return out, nil
}

// chunk returns where the pages of the leaf column n in row group g are.
func (f *File) chunk(g int, n *node) (at columnar.Section, err error) {
	group := f.meta.RowGroups[g]
	if n.leaf >= len(group.Columns) || group.Columns[n.leaf].MetaData == nil {
		return at, fmt.Errorf("row group %d lacks a column", g+1)
	}
	if group.Columns[n.leaf].CryptoMetadata != nil {
		return at, encrypted(f.path)
	}
	if other := group.Columns[n.leaf].GetFilePath(); other != "" && path.Base(other) != path.Base(f.path) {
		return at, columnar.Unsupported(f.path, "its values are in another file, %s", other).WithHint("read the files that have the values")
	}
	m := group.Columns[n.leaf].MetaData
	start, size := m.DataPageOffset, m.TotalCompressedSize
	if d := m.DictionaryPageOffset; d != nil && *d > 0 && *d < start {
		start = *d
	}
	if start < 0 || size < 0 || start > f.size-size {
		return at, fmt.Errorf("row group %d extends beyond the end of the file", g+1)
	}
	return columnar.Section{From: start, To: min(start+size+oldSlack, f.size)}, nil
}

// open starts reading the pages of the leaf column n in row group g.
func (p *pages) open(g int, n *node) error {
	f := p.of.file
	at, err := f.chunk(g, n)
	if err != nil {
		return err
	}
	m := f.meta.RowGroups[g].Columns[n.leaf].MetaData
	codec := codecKind(m.Codec)
	if !codec.known() {
		return columnar.Unsupported(f.path, "compression %s is not supported", m.Codec).WithHint("write it with snappy, gzip, zstd, brotli or lz4")
	}
	size := at.Size()
	p.src = columnar.NewPieces(p.of.src, at.From, size, p.of.opts.Piece)
	if buffer := min(max(size, leastAhead), readAhead); p.r == nil || int64(p.r.Size()) < buffer {
		if err := p.of.hold(&p.held.input, buffer); err != nil {
			return err
		}
		p.r = bufio.NewReaderSize(nil, int(buffer))
	}
	p.r.Reset(&p.src)
	p.codec, p.left, p.ahead = codec, m.NumValues, false
	p.most = min(max(m.TotalUncompressedSize, m.TotalCompressedSize)+oldSlack, math.MaxInt32)
	return nil
}
