package textfile

import (
	"encoding/binary"
	"io"
	"math"

	"github.com/klauspost/compress/zstd"

	"github.com/winnowdb/winnow/proto/budget"
)

// This file finds the frames of zstd and lz4, because their decoders take the bytes after the last one for damage.

const (
	zstdMagic      = "\x28\xb5\x2f\xfd"
	lz4Magic       = "\x04\x22\x4d\x18"
	legacyLZ4Magic = "\x02\x21\x4c\x18"
)

// isSkippable reports whether b begins with a skippable frame, which zstd and lz4 share.
func isSkippable(b []byte) bool {
	return len(b) >= 4 && b[0]>>4 == 5 && string(b[1:4]) == "\x2a\x4d\x18"
}

// skippableBytes returns the length of the skippable frame at the start of b.
func skippableBytes(b []byte) int64 { return 8 + int64(littleEndian(b[4:])) }

// afterSkippable returns b without the skippable frames at its start.
func afterSkippable(b []byte) []byte {
	for isSkippable(b) {
		b = b[min(skippableBytes(b), int64(len(b))):]
	}
	return b
}

// littleEndian returns the number in the first four bytes of b, or in all if it has fewer.
func littleEndian(b []byte) uint32 {
	var padded [4]byte
	copy(padded[:], b)
	return binary.LittleEndian.Uint32(padded[:])
}

// frameReader passes on the bytes of a file up to the end of its last frame. The decoder reports damage.
type frameReader struct {
	file    *external
	left    int64 // bytes before the next header
	inFrame bool  // that header is a block's
}

// read is like Read. Both functions look at the next header, and set left and inFrame.
func (f *frameReader) read(p []byte, beginFrame, beginBlock func() error) (n int, err error) {
	switch {
	case f.left > 0:
	case f.inFrame:
		err = beginBlock()
	default:
		err = beginFrame()
	}
	if err != nil {
		return 0, err
	}
	n, err = f.file.in.Read(p[:min(int64(len(p)), f.left)])
	f.left -= int64(n)
	return n, err
}

// zstdFrames is the frameReader of zstd. It charges the window of each frame before the decoder sees its header.
type zstdFrames struct {
	frameReader
	memory   *budget.Buffers
	checksum bool // follows the last block
}

func newZstdFrames(file *external, memory *budget.Buffers) *zstdFrames {
	return &zstdFrames{frameReader: frameReader{file: file}, memory: memory}
}

// Read implements io.Reader.
func (f *zstdFrames) Read(p []byte) (int, error) { return f.read(p, f.beginFrame, f.beginBlock) }

func (f *zstdFrames) beginFrame() error {
	const longestHeader = 18
	b, err := peek(f.file.in, longestHeader)
	if err == nil && !hasPrefix(b, zstdMagic) && !isSkippable(b) {
		return f.file.end(nil)
	}
	var h zstd.Header
	if err != nil || h.Decode(b) != nil {
		f.left = math.MaxInt64
		return err
	}
	f.left, f.inFrame, f.checksum = int64(h.HeaderSize)+int64(h.SkippableSize), !h.Skippable, h.HasCheckSum
	if h.SingleSegment {
		h.WindowSize = h.FrameContentSize
	}
	if h.WindowSize > maxZstdWindow { // the decoder refuses it
		return nil
	}
	return chargeWindow(f.memory, int64(h.WindowSize))
}

func (f *zstdFrames) beginBlock() error {
	const headerBytes, checksumBytes, repeatedByte = 3, 4, 1
	b, err := peek(f.file.in, headerBytes)
	header := littleEndian(b)
	last, kind, size := header&1 == 1, header>>1&3, int64(header>>3)
	if kind == repeatedByte {
		size = 1
	}
	if last && f.checksum {
		size += checksumBytes
	}
	f.left, f.inFrame = headerBytes+size, !last
	return err
}

// lz4Frames is the frameReader of lz4.
type lz4Frames struct {
	frameReader
	flags byte // the flags of the current frame
}

// The flags of an lz4 frame that announce optional fields.
const (
	lz4Dictionary = 1 << 0
	lz4FrameSum   = 1 << 2
	lz4Size       = 1 << 3
	lz4BlockSums  = 1 << 4
)

// Read implements io.Reader.
func (f *lz4Frames) Read(p []byte) (int, error) { return f.read(p, f.beginFrame, f.beginBlock) }

// optional returns the length of a field, or 0 if the frame lacks its flag.
func (f *lz4Frames) optional(flag byte, length int64) int64 {
	if f.flags&flag == 0 {
		return 0
	}
	return length
}

func (f *lz4Frames) beginFrame() error {
	const shortestHeader = 7
	b, err := peek(f.file.in, shortestHeader+1)
	switch {
	case err != nil:
		return err
	case isSkippable(b):
		f.left = skippableBytes(b)
	case hasPrefix(b, legacyLZ4Magic): // such a frame has no end mark
		f.left = math.MaxInt64
	case !hasPrefix(b, lz4Magic):
		return f.file.end(nil)
	case len(b) < shortestHeader:
		return io.ErrUnexpectedEOF
	default:
		f.flags, f.inFrame = b[len(lz4Magic)], true
		f.left = shortestHeader + f.optional(lz4Size, 8) + f.optional(lz4Dictionary, 4)
	}
	return nil
}

func (f *lz4Frames) beginBlock() error {
	const headerBytes, checksumBytes, uncompressed = 4, 4, 1 << 31
	b, err := peek(f.file.in, headerBytes)
	header := littleEndian(b)
	if isEndMark := header == 0; isEndMark {
		f.left, f.inFrame = headerBytes+f.optional(lz4FrameSum, checksumBytes), false
	} else {
		f.left = headerBytes + int64(header&^uncompressed) + f.optional(lz4BlockSums, checksumBytes)
	}
	return err
}
