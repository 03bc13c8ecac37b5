// Package snappy decompresses Snappy blocks, whole or in parts. On columnar files it is faster than the libraries.
package snappy

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"
)

// Decode decompresses the block src into dst and returns its length.
func Decode(dst, src []byte) (int, error) {
	n, err := s2.DecodedLen(src)
	if err != nil {
		return 0, err
	}
	if n > len(dst) {
		return 0, io.ErrShortBuffer
	}
	return n, unsnap(dst[:n], src)
}

// unsnap decompresses a block into dst, which must have exactly the decompressed length.
func unsnap(dst, src []byte) error {
	if !HasKernel() {
		_, err := s2.Decode(dst, src)
		return err
	}
	_, header := binary.Uvarint(src)
	var p Parts
	d, s, err := p.Decode(dst, 0, src[header:])
	if err != nil || d < len(dst) || header+s < len(src) || p.InLiteral() {
		return s2.ErrCorrupt
	}
	return nil
}

const (
	// History is how far back the copies of most writers reach. The format has no such limit.
	History = 64 << 10
	// LongestCopy is the room in dst with which Parts.Decode always advances, and LongestHeader the bytes of src.
	LongestCopy, LongestHeader = 64, 5
)

// ErrOffset is the error for a copy of bytes that dst does not have.
var ErrOffset = errors.New("a copy has an invalid offset")

// Parts decompresses a block, after its length, in several calls. It is slow unless HasKernel is true.
type Parts struct {
	literal int64 // bytes of the current literal that are still to be copied
}

// InLiteral reports whether the block cannot end here.
func (p *Parts) InLiteral() bool { return p.literal > 0 }

// Decode continues the output in dst[:d] until src ends or dst is full. It returns the new length of the output and
// the number of bytes of src that it has used.
func (p *Parts) Decode(dst []byte, d int, src []byte) (end, used int, err error) {
	for s := 0; ; {
		if p.InLiteral() {
			n := copy(dst[d:], src[s:][:min(p.literal, int64(len(src)-s))])
			d, s, p.literal = d+n, s+n, p.literal-int64(n)
		}
		if p.InLiteral() || s == len(src) {
			return d, s, nil
		}
		d, s = decodeShort(dst, d, src, s)
		tag := int(src[s])
		size, extra := tag>>2+1, 1<<(tag&3)/2 // the bytes after the tag: an offset, or the length of a long literal
		if tag&3 == 0 {
			extra = max(0, size-60)
		}
		if s+extra >= len(src) {
			return d, s, nil
		}
		number := int64(0)
		for i, c := range src[s+1:][:extra] {
			number |= int64(c) << (8 * i)
		}
		if tag&3 == 1 {
			size, number = 4+tag>>2&7, int64(tag>>5<<8)|number
		}
		switch {
		case tag&3 == 0 && extra > 0:
			p.literal = number + 1
		case tag&3 == 0:
			p.literal = int64(size)
		case size > len(dst)-d:
			return d, s, nil
		case number == 0 || number > int64(d):
			return d, s, ErrOffset
		default:
			for from, to := d-int(number), d+size; d < to; {
				d += copy(dst[d:to], dst[from:d])
			}
		}
		s += 1 + extra
	}
}
