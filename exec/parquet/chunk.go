package parquet

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"path"

	"github.com/winnowdb/winnow/exec/columnar"
)

// Sizes of reads from a column, in bytes.
const (
	leastPiece = 64 << 10
	leastAhead = 1 << 10
	readAhead  = 32 << 10 // unless the header of a page is longer
)

// pieces reads a section of a file with a series of fixed-size range requests, so that no request stays open for long.
type pieces struct {
	src       columnar.Source
	off, left int64
	piece     int64
	cur       io.ReadCloser
	have      int64 // left in cur
	total     *int64
	failed    error
}

func (p *pieces) fail(err error) error {
	p.failed = &sourceError{err}
	return p.failed
}

// Read implements io.Reader.
func (p *pieces) Read(b []byte) (int, error) {
	if p.cur == nil {
		if p.left == 0 {
			return 0, io.EOF
		}
		p.have = min(p.piece, p.left)
		cur, err := p.src.OpenRange(p.off, p.have)
		if err != nil {
			return 0, p.fail(err)
		}
		p.cur = cur
		p.off += p.have
		p.left -= p.have
	}
	n, err := p.cur.Read(b[:min(int64(len(b)), p.have)])
	p.have -= int64(n)
	*p.total += int64(n)
	switch {
	case err != nil && err != io.EOF:
		return n, p.fail(err)
	case err == io.EOF && p.have > 0:
		return n, p.fail(io.ErrUnexpectedEOF)
	case p.have == 0:
		if err = p.Close(); err != nil {
			return n, p.fail(err)
		}
	}
	return n, nil
}

// Close closes the current range request, if any.
func (p *pieces) Close() error {
	if p.cur == nil {
		return nil
	}
	err := p.cur.Close()
	p.cur = nil
	return err
}

// skip skips n bytes. Skipped bytes beyond the current range request are not fetched.
func (p *pieces) skip(n int64) error {
	if p.cur != nil && n < p.have {
		_, err := io.CopyN(io.Discard, p, n)
		return err
	}
	if n -= p.have; n > p.left {
		return errCut
	}
	p.off, p.left, p.have = p.off+n, p.left-n, 0
	if err := p.Close(); err != nil {
		return p.fail(err)
	}
	return nil
}

// open starts reading the pages of the leaf column n in row group g.
func (p *pages) open(g int, n *node) error {
	f := p.of.file
	group := f.meta.RowGroups[g]
	if n.leaf >= len(group.Columns) || group.Columns[n.leaf].MetaData == nil {
		return fmt.Errorf("row group %d lacks a column", g+1)
	}
	if group.Columns[n.leaf].CryptoMetadata != nil {
		return encrypted(f.path)
	}
	if other := group.Columns[n.leaf].GetFilePath(); other != "" && path.Base(other) != path.Base(f.path) {
		return columnar.Unsupported(f.path, "its values are in another file, %s", other).WithHint("read the files that have the values")
	}
	m := group.Columns[n.leaf].MetaData
	start, size := m.DataPageOffset, m.TotalCompressedSize
	if d := m.DictionaryPageOffset; d != nil && *d > 0 && *d < start {
		start = *d
	}
	if start < 0 || size < 0 || start > f.size-size {
		return fmt.Errorf("row group %d extends beyond the end of the file", g+1)
	}
	codec := codecKind(m.Codec)
	if !codec.known() {
		return columnar.Unsupported(f.path, "compression %s is not supported", m.Codec).WithHint("write it with snappy, gzip, zstd, brotli or lz4")
	}
	// Writers from before 2016 omit the header of the dictionary page from the size.
	const oldSlack = 100
	size = min(size+oldSlack, f.size-start)
	p.src = pieces{src: p.of.src, off: start, left: size, piece: max(p.of.opts.Piece, leastPiece), total: &p.of.total}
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
