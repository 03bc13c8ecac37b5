package parquet

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/winnowdb/winnow/exec/format/snappy"
)

// Some writers put a whole chunk of many megabytes into one page. Such a page is decompressed through a window, as far
// as its values are read. The window stays in the processor's cache, and needs no fresh memory.

const (
	windowBytes = 256 << 10
	windowInput = 96 << 10
)

// window is the state of a page of which pages.data has only the part that was decompressed last.
type window struct {
	parts    snappy.Parts
	from, to int64 // the offsets of the stored page in the file
	pending  int   // bytes that have not been decompressed
}

var errIrregular = errors.New("the page cannot be decompressed in parts")

// suitsWindow reports whether the next page is worth reading in parts. A checksum must be tested before any value is used.
func (p *pages) suitsWindow() bool {
	h := &p.cur
	isOneBlock := p.chunk.codec == snappyPages && h.kind != dataPageV2
	return isOneBlock && h.size > windowBytes && !h.checked && !p.of.wholePages && snappy.HasKernel()
}

// openWindow is like read, but the data of the page comes from atLeast.
func (p *pages) openWindow() error {
	b, err := p.in.peek(snappy.LongestHeader, windowInput)
	if err != nil {
		return err
	}
	size, header := binary.Uvarint(b)
	if size != uint64(p.cur.size) || header > int(p.cur.packed) {
		return p.read() // for its error
	}
	p.ahead, p.data = false, p.data[:0]
	p.window = window{from: p.in.at, to: p.in.at + int64(p.cur.packed), pending: int(size)}
	return p.in.skip(header)
}

// closeWindow skips what has not been read of the current page.
func (p *pages) closeWindow() error {
	if p.pending() == 0 {
		return nil
	}
	p.window.pending = 0
	return p.in.skip(int(p.window.to - p.in.at))
}

// pending returns the number of bytes that atLeast can still add. p may be nil.
func (p *pages) pending() int {
	if p == nil {
		return 0
	}
	return p.window.pending
}

// atLeast extends rest, the unread part of the page's data, to n bytes or more. Earlier slices of the data become
// invalid. p may be nil.
func (p *pages) atLeast(rest []byte, n int) ([]byte, error) {
	switch {
	case n < 0 || n > len(rest)+p.pending():
		return nil, errCut
	case n <= len(rest):
		return rest, nil
	}
	unread := len(rest) + p.pending()
	err := p.slide(len(rest), n-len(rest))
	if errors.Is(err, errIrregular) { // it is damaged, or its writer copies from further back
		p.of.wholePages = true
		p.of.decoded -= int64(int(p.cur.size) - p.pending())
		p.window.pending = 0
		if err = p.in.seek(p.window.from); err == nil {
			err = p.read()
		}
	}
	if err != nil {
		return nil, err
	}
	return p.data[len(p.data)+p.pending()-unread:], nil
}

// wholeText is atLeast for the bytes of one length-prefixed value.
func (p *pages) wholeText(rest []byte) ([]byte, error) {
	rest, err := p.atLeast(rest, 4)
	if err != nil {
		return nil, err
	}
	return p.atLeast(rest, int(min(4+int64(binary.LittleEndian.Uint32(rest)), math.MaxInt32)))
}

// after returns the data of the page that follows the next n bytes. It treats rest as atLeast does.
func (p *pages) after(rest []byte, n int) (_ []byte, err error) {
	for n > len(rest) {
		n -= len(rest)
		if rest, err = p.atLeast(nil, 1); err != nil {
			return nil, err
		}
	}
	return rest[n:], nil
}

// slide keeps at least the last keep bytes of the window, and decompresses at least n more.
func (p *pages) slide(keep, n int) error {
	w := &p.window
	keep = min(max(keep, snappy.History), len(p.data))
	size := max(windowBytes, keep+n+snappy.LongestCopy)
	if err := p.of.hold(&p.held.page, int64(size)); err != nil {
		return err
	}
	p.data = grow(p.of.opts.Mem, append(p.data[:0], p.data[len(p.data)-keep:]...), size-keep)
	dst := p.data[:min(size, keep+w.pending)]
	for w.pending > 0 && len(p.data) < size-snappy.LongestCopy {
		src, err := p.in.peek(snappy.LongestHeader, windowInput)
		if err != nil {
			return err
		}
		end, used, err := w.parts.Decode(dst, len(p.data), src[:min(int64(len(src)), w.to-p.in.at)])
		if err != nil || used == 0 {
			return errIrregular
		}
		w.pending -= end - len(p.data)
		p.of.decoded += int64(end - len(p.data))
		p.data = dst[:end]
		if err := p.in.skip(used); err != nil {
			return err
		}
	}
	if w.pending == 0 && (p.in.at < w.to || w.parts.InLiteral()) {
		return errIrregular
	}
	return nil
}
