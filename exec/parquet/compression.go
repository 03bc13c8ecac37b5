package parquet

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/winnowdb/winnow/exec/inflate"
	"github.com/winnowdb/winnow/exec/snappy"
)

// codecKind is a page compression codec, numbered as in the file format.
type codecKind int32

const (
	uncompressed codecKind = iota
	snappyPages
	gzipPages
	lzoPages
	brotliPages
	lz4Hadoop
	zstdPages
	lz4Pages
)

func (c codecKind) known() bool { return c >= uncompressed && c <= lz4Pages && c != lzoPages }

// decompressor holds the state that the columns of a reader share to decompress their pages.
type decompressor struct {
	packed []byte // the page as it is stored
	zstd   *zstd.Decoder
	gunzip *inflate.Reader
}

// decompress decompresses src into dst, which has exactly the right length.
func (p *decompressor) decompress(codec codecKind, dst, src []byte) error {
	n, err := 0, error(nil)
	switch codec {
	case snappyPages:
		n, err = snappy.Decode(dst, src)
	case gzipPages:
		if p.gunzip == nil {
			p.gunzip = inflate.NewReader(bytes.NewReader(src))
		} else {
			p.gunzip.Reset(bytes.NewReader(src))
		}
		n, err = io.ReadFull(p.gunzip, dst)
	case brotliPages:
		n, err = io.ReadFull(brotli.NewReader(bytes.NewReader(src)), dst)
	case zstdPages:
		if p.zstd == nil {
			// Use a single goroutine, because the task is the unit of parallelism.
			if p.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
				return err
			}
		}
		var out []byte
		out, err = p.zstd.DecodeAll(src, dst[:0:len(dst)])
		n = len(out)
	case lz4Pages:
		n, err = lz4.UncompressBlock(src, dst)
	case lz4Hadoop:
		n, err = unpackHadoop(dst, src)
	}
	if err == nil && n != len(dst) {
		err = fmt.Errorf("it decompresses to %d bytes instead of %d", n, len(dst))
	}
	if err != nil {
		return fmt.Errorf("a page cannot be decompressed: %w", err)
	}
	return nil
}

// unpackHadoop decompresses LZ4 in Hadoop's framing, in which each block is preceded by its compressed and uncompressed lengths. Some writers omit the
// framing.
func unpackHadoop(dst, src []byte) (int, error) {
	n := 0
	for b := src; len(b) > 0; {
		if len(b) < 8 {
			return lz4.UncompressBlock(src, dst)
		}
		size, packed := int64(binary.BigEndian.Uint32(b)), int64(binary.BigEndian.Uint32(b[4:]))
		if packed > int64(len(b)-8) || size > int64(len(dst)-n) {
			return lz4.UncompressBlock(src, dst)
		}
		m, err := lz4.UncompressBlock(b[8:8+packed], dst[n:])
		if err != nil || int64(m) != size {
			return lz4.UncompressBlock(src, dst)
		}
		n += m
		b = b[8+packed:]
	}
	return n, nil
}
