package orc

import (
	"io"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/inflate"
)

const (
	padding      = inflate.Margin // bytes of capacity after the window, so that loops can load whole words
	trustedBytes = 4 << 20        // may be allocated before the data is seen
	headerBytes  = 3
	plainChunk   = 64 << 10 // what a stream without compression reads at once
)

// stream decompresses a section of the file, chunk by chunk, into a window in which values are contiguous.
type stream struct {
	in *input
	section
	src    columnar.Pieces
	next   int64             // the offset of the next chunk
	header [headerBytes]byte // of that chunk, if ahead is set
	ahead  bool

	window []byte
	pos    int   // of the first unread byte in window
	last   int64 // the offset of the chunk that ends the window, or -1
	lastAt int   // and its start in window
}

func (s *stream) open(in *input, at section) {
	s.in, s.section = in, at
	s.restart(at.from)
}

func (s *stream) restart(offset int64) {
	s.src = columnar.NewPieces(s.in, offset, s.to-offset, s.in.opts.Piece)
	s.forget(offset)
}

func (s *stream) forget(next int64) {
	s.next, s.ahead = next, false
	s.window, s.pos, s.last = s.window[:0], 0, -1
}

func (s *stream) close() error {
	free(s.in, &s.window)
	return s.src.Close()
}

// peek returns the unread bytes of the window, which are at least n unless the stream ends. Memory grows only as data
// arrives, so n need not be trusted.
func (s *stream) peek(n int) ([]byte, error) {
	for len(s.window)-s.pos < n && s.next < s.to {
		if s.pos > 0 {
			s.window = s.window[:copy(s.window, s.window[s.pos:])]
		}
		s.pos, s.last, s.lastAt = 0, s.next, len(s.window)
		if err := s.addChunk(); err != nil {
			return nil, err
		}
		s.in.decoded += int64(len(s.window) - s.lastAt)
	}
	return s.window[s.pos:], nil
}

// need is peek, but fails if the stream ends.
func (s *stream) need(n int) ([]byte, error) {
	b, err := s.peek(n)
	if err == nil && len(b) < n {
		return nil, errCut
	}
	return b, err
}

// confirm makes sure that the stream has n more bytes, if that is implausible for its size.
func (s *stream) confirm(n int) (err error) {
	const usualRatio = 32
	if int64(n) > trustedBytes+usualRatio*s.size() {
		_, err = s.need(n)
	}
	return err
}

// take consumes n bytes. They are valid until the next call.
func (s *stream) take(n int) ([]byte, error) {
	b, err := s.need(n)
	if err != nil {
		return nil, err
	}
	s.pos += n
	return b[:n], nil
}

func (s *stream) skip(n int) error {
	for n > 0 {
		b, err := s.need(1)
		if err != nil {
			return err
		}
		s.pos += min(n, len(b))
		n -= len(b)
	}
	return nil
}

func (s *stream) addChunk() error {
	in := s.in
	if in.file.codec == uncompressed {
		return s.appendStored(&s.window, int(min(s.to-s.next, plainChunk)))
	}
	if s.to-s.next < headerBytes {
		return errCut
	}
	if !s.ahead {
		if _, err := io.ReadFull(&s.src, s.header[:]); err != nil {
			return err
		}
	}
	s.next += headerBytes
	header := int(s.header[0]) | int(s.header[1])<<8 | int(s.header[2])<<16
	size, original := header>>1, header&1 != 0
	if original {
		return s.appendStored(&s.window, size)
	}
	in.packed = in.packed[:0]
	if err := s.appendStored(&in.packed, size); err != nil {
		return err
	}
	if s.next < s.to {
		return in.appendUnpacked(&s.window)
	}
	// The last chunk is often tiny, and a wide table has thousands of streams: it gets only the room that it needs.
	in.unpacked = in.unpacked[:0]
	if err := in.appendUnpacked(&in.unpacked); err != nil {
		return err
	}
	if err := reserve(in, &s.window, len(s.window)+len(in.unpacked)+padding); err != nil {
		return err
	}
	s.window = append(s.window, in.unpacked...)
	return nil
}

// appendStored appends the next n bytes of the file to *dst. The same read gets the header that follows them.
func (s *stream) appendStored(dst *[]byte, n int) error {
	if s.next += int64(n); s.next > s.to {
		return errCut
	}
	from, to := len(*dst), len(*dst)+n
	if err := reserve(s.in, dst, to+padding); err != nil {
		return err
	}
	*dst = (*dst)[:to]
	if s.ahead = s.in.file.codec != uncompressed && s.to-s.next >= headerBytes; s.ahead {
		n += headerBytes
	}
	_, err := io.ReadFull(&s.src, (*dst)[from:from+n])
	copy(s.header[:], (*dst)[to:from+n])
	return err
}

func (in *input) appendUnpacked(dst *[]byte) error {
	at := len(*dst)
	if err := reserve(in, dst, at+in.file.block+padding); err != nil {
		return err
	}
	n, err := in.decompress(in.file.codec, (*dst)[at:at+in.file.block], in.packed)
	*dst = (*dst)[:at+n]
	return err
}

// The position of a stream is the offset of a chunk and an offset within it, or without compression a single offset.
func (s *stream) positions() int {
	if s.in.file.codec == uncompressed {
		return 1
	}
	return 2
}

func (s *stream) seek(position []int64) error {
	chunk, within := s.from+position[0], int64(0)
	if len(position) > 1 {
		within = position[1]
	} else if 0 <= s.last && s.last <= chunk && chunk < s.next {
		chunk, within = s.last, chunk-s.last
	}
	fetched := s.next
	if s.ahead {
		fetched += headerBytes
	}
	switch {
	case chunk > s.to:
		return damage("its index points beyond its data")
	case chunk == s.last:
		s.pos = s.lastAt
	case chunk == s.next:
		s.pos = len(s.window)
	case chunk >= fetched:
		if err := s.src.Skip(chunk - fetched); err != nil {
			return err
		}
		s.forget(chunk)
	default:
		if err := s.src.Close(); err != nil {
			return err
		}
		s.restart(chunk)
	}
	return s.skip(int(within))
}

// read consumes as many bytes as fill out.
func (s *stream) read(out []byte) error {
	for len(out) > 0 {
		b, err := s.need(1)
		if err != nil {
			return err
		}
		n := copy(out, b)
		s.pos += n
		out = out[n:]
	}
	return nil
}
