package parquet

import (
	"fmt"
	"math"
	"path"

	"github.com/winnowdb/winnow/exec/format/columnar"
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
				at, err := f.chunk(g, f.chunkMeta(g, l.node.leaf))
				if err != nil {
					return nil, err
				}
				out[i] = append(out[i], at)
			}
		}
	}
	return out, nil
}

// chunk returns where the pages of a chunk of row group g are.
func (f *File) chunk(g int, m chunkMeta) (at columnar.Section, err error) {
	if !m.known {
		return at, fmt.Errorf("row group %d lacks a column", g+1)
	}
	if m.encrypted {
		return at, encrypted(f.path)
	}
	if other := string(m.path); other != "" && path.Base(other) != path.Base(f.path) {
		return at, columnar.Unsupported(f.path, "its values are in another file, %s", other).WithHint("read the files that have the values")
	}
	start, size := m.start(), m.packed
	if start < 0 || size < 0 || start > f.size-size {
		return at, fmt.Errorf("row group %d extends beyond the end of the file", g+1)
	}
	return columnar.Section{From: start, To: min(start+size+oldSlack, f.size)}, nil
}

// open starts reading the pages of the chunk, which is in row group g.
func (p *pages) open(g int) error {
	f, m := p.of.file, p.chunk
	at, err := f.chunk(g, m)
	if err != nil {
		return err
	}
	if !m.codec.known() {
		return columnar.Unsupported(f.path, "compression %d is not supported", m.codec).WithHint("write it with snappy, gzip, zstd, brotli or lz4")
	}
	p.in.end, p.window = at.To, window{}
	p.left, p.ahead = m.entries, false
	p.most = min(max(m.size, m.packed)+oldSlack, math.MaxInt32)
	return p.in.seek(at.From)
}
