package textfile

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/klauspost/compress/snappy"
	"github.com/pierrec/lz4/v4"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
)

// maxBlock bounds the memory for one block of a file. Hadoop writes blocks of 256 KiB by default.
const maxBlock = 64 << 20

var errBlock = errors.New("a block is damaged")

// chunks is a reader of the texts that next returns, up to its first error.
type chunks struct {
	next func() ([]byte, error)
	text []byte // of the current chunk, not yet returned
	err  error
}

// Read implements io.Reader.
func (c *chunks) Read(p []byte) (int, error) {
	for len(c.text) == 0 {
		if c.err != nil {
			return 0, c.err
		}
		c.text, c.err = c.next()
	}
	n := copy(p, c.text)
	c.text = c.text[n:]
	return n, nil
}

// hadoopBlocks reads files written by Hadoop's Snappy, LZ4 and LZO codecs. Each block consists of its uncompressed length followed by chunks. Each chunk
// consists of its compressed length followed by the compressed bytes. Lengths are 4 bytes, big-endian.
type hadoopBlocks struct {
	in     io.Reader
	memory *budget.Buffers
	decode func(dst, src []byte) ([]byte, error) // into dst, which has room for the rest of the block
	left   int                                   // bytes of the block's text in the chunks to come
	dst    []byte
	src    []byte
}

// openHadoop returns the function that opens the files of one of Hadoop's codecs.
func openHadoop(name string, decode func(dst, src []byte) ([]byte, error)) openCodec {
	return func(o *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
		l := newExternal(name, path, raw, warn)
		h := &hadoopBlocks{in: l.in, memory: o.Memory, decode: decode}
		return l.reads(&chunks{next: h.chunk}), nil
	}
}

func (h *hadoopBlocks) chunk() (text []byte, err error) {
	if h.left == 0 {
		if h.left, err = h.length(); err != nil || h.left == 0 {
			return nil, err
		}
	}
	n, err := h.length()
	if err != nil {
		return nil, noEOF(err)
	}
	if err := chargeWindow(h.memory, int64(n+h.left)); err != nil {
		return nil, err
	}
	h.src, h.dst = slices.Grow(h.src[:0], n)[:n], slices.Grow(h.dst[:0], h.left)
	if _, err := io.ReadFull(h.in, h.src); err != nil {
		return nil, noEOF(err)
	}
	if text, err = h.decode(h.dst[:h.left], h.src); err != nil {
		return nil, err
	}
	h.left -= len(text)
	return text, nil
}

func (h *hadoopBlocks) length() (int, error) {
	var b [4]byte
	if _, err := io.ReadFull(h.in, b[:]); err != nil {
		return 0, err
	}
	n := binary.BigEndian.Uint32(b[:])
	if n > maxBlock {
		return 0, errBlock
	}
	return int(n), nil
}

func unsnap(dst, src []byte) ([]byte, error) {
	if n, err := snappy.DecodedLen(src); err != nil || n > len(dst) {
		return nil, errBlock
	}
	return snappy.Decode(dst, src)
}

func unlz4(dst, src []byte) ([]byte, error) {
	n, err := lz4.UncompressBlock(src, dst)
	return dst[:max(0, n)], err
}

func openSnappy(_ *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
	l := newExternal("snappy", path, raw, warn)
	return l.reads(snappy.NewReader(l.in)), nil
}

func openLZ4(_ *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
	l := newExternal("lz4", path, raw, warn)
	return l.reads(lz4.NewReader(&lz4Frames{frameReader: frameReader{file: l}})), nil
}
