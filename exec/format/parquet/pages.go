package parquet

import (
	"errors"
	"hash/crc32"
	"io"

	"github.com/apache/arrow/go/v15/parquet"
)

// Kinds of pages.
const (
	dataPage       = 0
	dictionaryPage = 2
	dataPageV2     = 3
)

// page is one page of a column: its header and, after read, its data.
type page struct {
	kind, size, packed int32 // size and packed are its bytes after and before decompression
	crc                int32
	checked            bool // it has crc, of the bytes as they are stored
	entries            int32
	encoding           parquet.Encoding
	defEncoding        parquet.Encoding // of the first version
	repEncoding        parquet.Encoding
	defBytes, repBytes int32 // of the second version, whose levels are not compressed
	plain              bool  // its values are not compressed either
	data               []byte
}

// pages reads the pages of a column chunk. The Arrow Parquet library's page reader is not used because it makes an extra copy of each page, does not
// support LZ4, and trusts the headers of damaged files.
type pages struct {
	of     *Reader
	in     input
	window window
	chunk  chunkMeta
	left   int64 // entries whose headers have not been read
	most   int64 // bytes that a page may have
	cur    page
	ahead  bool // cur is a header whose data comes next
	data   []byte
	held   held
}

// indexed reports whether the page contains dictionary indexes instead of values.
func (h *page) indexed() bool {
	return h.encoding == parquet.Encodings.PlainDict || h.encoding == parquet.Encodings.RLEDict
}

// peek returns the header of the next page without consuming the page; call read or skip to consume it. It returns io.EOF at the end of the column.
func (p *pages) peek() (*page, error) {
	h := &p.cur
	if p.ahead {
		return h, nil
	}
	if p.left <= 0 {
		return nil, io.EOF
	}
	if err := p.closeWindow(); err != nil {
		return nil, err
	}
	if err := p.header(); err != nil {
		return nil, err
	}
	if h.size < 0 || h.packed < 0 || h.entries < 0 || int64(h.size) > p.most || int64(h.packed) > p.most || h.defBytes < 0 || h.repBytes < 0 ||
		int64(h.defBytes)+int64(h.repBytes) > int64(min(h.size, h.packed)) {
		return nil, errors.New("a page has an invalid header")
	}
	if h.kind == dataPage || h.kind == dataPageV2 {
		p.left -= int64(h.entries)
	}
	p.ahead = true
	return h, nil
}

// skip skips the data of the page.
func (p *pages) skip() error {
	p.ahead = false
	return p.in.skip(int(p.cur.packed))
}

// read reads the data of the page, which is valid until the next call.
func (p *pages) read() error {
	p.ahead = false
	h, mem, shared := &p.cur, p.of.opts.Mem, &p.of.decompressor
	if err := p.holdPage(); err != nil {
		return err
	}
	p.data = resize(mem, p.data, int(h.size))
	h.data = p.data
	p.of.decoded += int64(h.size)
	stored, compressed := p.data, p.chunk.codec != uncompressed && !h.plain
	if compressed {
		shared.packed = resize(mem, shared.packed, int(h.packed))
		stored = shared.packed
	} else if h.size != h.packed {
		return errors.New("the length of a page differs from that in its header")
	}
	if err := p.in.read(stored); err != nil {
		return err
	}
	if h.checked && crc32.ChecksumIEEE(stored) != uint32(h.crc) {
		return errors.New("the checksum of a page is wrong")
	}
	if !compressed {
		return nil
	}
	levels := copy(p.data, stored[:h.defBytes+h.repBytes])
	if levels == len(p.data) { // the page has no values
		return nil
	}
	return shared.decompress(p.chunk.codec, p.data[levels:], stored[levels:])
}

// header reads the header of a page. A header can be as long as the column, because it may contain the minimum and maximum value.
func (p *pages) header() error {
	for size := 256; ; size *= 4 {
		b, err := p.in.peek(size, readAhead)
		if err != nil {
			return err
		}
		t := compact{b: b}
		p.cur = page{}
		p.cur.read(&t)
		switch {
		case !t.bad:
			return p.in.skip(len(b) - len(t.b))
		case len(b) < size || len(t.b) > 0: // more bytes would not help
			return errors.New("a page has no header")
		}
	}
}

func (h *page) read(t *compact) {
	t.fields(func(id int, kind byte) bool {
		switch id {
		case 1:
			h.kind = t.int()
		case 2:
			h.size = t.int()
		case 3:
			h.packed = t.int()
		case 4:
			h.crc, h.checked = t.int(), true
		case 5:
			t.fields(h.first(t))
		case 7:
			t.fields(h.first(t))
		case 8:
			t.fields(h.second(t))
		default:
			return false
		}
		return true
	})
}

// first returns a callback for compact.fields that parses the header of a version 1 data page. It also handles the header of a dictionary page, which
// begins with the same fields.
func (h *page) first(t *compact) func(int, byte) bool {
	return func(id int, kind byte) bool {
		switch {
		case id == 1:
			h.entries = t.int()
		case id == 2:
			h.encoding = parquet.Encoding(t.int())
		case id == 3 && kind == compactInt:
			h.defEncoding = parquet.Encoding(t.int())
		case id == 4:
			h.repEncoding = parquet.Encoding(t.int())
		default:
			return false
		}
		return true
	}
}

func (h *page) second(t *compact) func(int, byte) bool {
	return func(id int, kind byte) bool {
		switch id {
		case 1:
			h.entries = t.int()
		case 4:
			h.encoding = parquet.Encoding(t.int())
		case 5:
			h.defBytes = t.int()
		case 6:
			h.repBytes = t.int()
		case 7:
			h.plain = kind == compactFalse
		default:
			return false
		}
		return true
	}
}
