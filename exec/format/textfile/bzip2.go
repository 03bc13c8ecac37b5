package textfile

import (
	"bytes"
	"compress/bzip2"
	"encoding/binary"
	"io"
	"math/bits"
	"slices"
	"strings"
	"sync"
)

// The 48-bit markers at the start of a bzip2 block and at the end of a stream. They can occur at any bit offset.
const (
	bzip2Block = 0x314159265359
	bzip2End   = 0x177245385090
	// longestBzip2 is more than the size of any compressed block: 900,000 symbols of at most 20 bits, and tables.
	longestBzip2 = 3 << 20
	// emptyBzip2 is a stream without blocks.
	emptyBzip2 = "BZh9\x17\x72\x45\x38\x50\x90\x00\x00\x00\x00"
)

// bzip2Splitter splits a bzip2 file into streams of one block each. The format has no block index, so the splitter searches for the marker at the start
// of each block. In terabytes of data, the same bits can occur inside a block by chance. The block is then cut too short and is joined with the next
// one.
type bzip2Splitter struct {
	src    io.Reader
	srcErr error
	buf    []byte // the first byte has the bit where the next block begins
	bit    int    // its place in buf
	level  byte   // of the stream, '1' to '9'; 0 between two streams
	sum    uint32 // of the stream's blocks so far
	joined bool   // sum has blocks that are none
	ended  bool   // a stream has ended
	mask   uint64 // the bits of bzip2Block that count: all but in tests, which want to meet them by chance
}

func newBzip2Splitter(src io.Reader) *bzip2Splitter {
	return &bzip2Splitter{src: src, mask: 1<<48 - 1}
}

// has reads from the source until s.buf holds at least n bits. It returns false if the source ends or fails first.
func (s *bzip2Splitter) has(n int) bool {
	const step = 64 << 10
	for 8*len(s.buf) < n && s.srcErr == nil {
		at := len(s.buf)
		s.buf = slices.Grow(s.buf, step)[:at+step]
		n, err := s.src.Read(s.buf[at:])
		s.buf, s.srcErr = s.buf[:at+n], err
	}
	return 8*len(s.buf) >= n
}

// bits48 returns the 48 bits of s.buf that start at the given bit offset.
func (s *bzip2Splitter) bits48(bit int) uint64 {
	var b [8]byte
	copy(b[:], s.buf[bit/8:])
	return binary.BigEndian.Uint64(b[:]) << (bit % 8) >> 16
}

// next implements splitter.
func (s *bzip2Splitter) next() (*block, error) {
	for {
		if s.level == 0 {
			if !s.has(8) {
				return nil, s.srcErr
			}
			if !s.has(32) || string(s.buf[:3]) != "BZh" || s.buf[3] < '1' || s.buf[3] > '9' {
				if s.ended && !strings.HasPrefix("BZh", string(s.buf[:min(3, len(s.buf))])) { // else the next stream is cut
					return nil, errBehind
				}
				return &block{rest: s.behind()}, nil
			}
			s.level, s.sum, s.joined, s.bit = s.buf[3], 0, false, 32
		}
		if !s.has(s.bit+48) || s.bits48(s.bit) != bzip2End {
			break
		}
		if !s.has(s.bit + 80) {
			if s.srcErr == io.EOF {
				return nil, io.ErrUnexpectedEOF
			}
			return nil, s.srcErr
		}
		sum := uint32(s.bits48(s.bit+48) >> 16)
		s.buf, s.bit, s.level, s.ended = s.buf[(s.bit+80+7)/8:], 0, 0, true
		if sum != s.sum {
			return &block{rest: &wrongSum{s, s.behind()}}, nil
		}
	}
	end, found := s.find()
	if !found && s.srcErr != io.EOF {
		return nil, s.srcErr
	}
	b := &block{unpack: unbzip2}
	b.packed, b.bits = appendBits([]byte{'B', 'Z', 'h', s.level}, 32, s.buf, s.bit, end)
	b.whole = found
	s.sum = s.with()
	s.buf, s.bit = s.buf[end/8:], end%8
	if !found {
		s.level = 0
	}
	return b, nil
}

// with returns the stream's checksum updated with the checksum of the block at s.bit.
func (s *bzip2Splitter) with() uint32 {
	if !s.has(s.bit + 80) {
		return s.sum
	}
	return bits.RotateLeft32(s.sum, 1) ^ uint32(s.bits48(s.bit+48)>>16)
}

// behind returns a reader for the data after the end of a stream. If the data is invalid, the reader returns the same error as compress/bzip2.
func (s *bzip2Splitter) behind() io.Reader {
	s.has(8) // bunzip looks for trailing bytes in s.buf
	return bzip2.NewReader(io.MultiReader(strings.NewReader(emptyBzip2), bytes.NewReader(s.buf), s.src))
}

// wrongSum is a reader that returns an error because the checksum of a stream does not match its blocks. If the splitter had to rejoin blocks that it
// cut too short, wrongSum ignores the mismatch and reads the rest of the file.
type wrongSum struct {
	s    *bzip2Splitter
	rest io.Reader
}

// Read implements io.Reader.
func (w *wrongSum) Read(p []byte) (int, error) {
	if !w.s.joined {
		return 0, bzip2.StructuralError("file checksum mismatch")
	}
	return w.rest.Read(p) // each block had its own right
}

// find returns the end of the block that begins at s.bit. In a truncated or damaged file, found is false and end is the end of the file.
func (s *bzip2Splitter) find() (end int, found bool) {
	likely, sum := likelyBzip2(), s.with()
	for at := s.bit/8 + 10; s.has(8*at + 64); at++ {
		if at > longestBzip2 { // the block is damaged, which its decoder reports
			return 8 * at, true
		}
		if s.mask>>47 == 1 && !likely[s.buf[at+3]] {
			continue
		}
		w := binary.BigEndian.Uint64(s.buf[at:])
		for i := range 8 {
			if v := w << i >> 16; (v^bzip2Block)&s.mask == 0 || v == bzip2End && s.isEnd(8*at+i, sum) {
				return 8*at + i, true
			}
		}
	}
	return 8 * len(s.buf), false
}

// isEnd reports whether the bzip2End marker at bit really ends the stream, whose blocks have the checksum sum. The marker's bits can also occur by
// chance.
func (s *bzip2Splitter) isEnd(bit int, sum uint32) bool {
	behind := (bit + 80 + 7) / 8
	return s.has(bit+80) && uint32(s.bits48(bit+48)>>16) == sum ||
		!s.has(8*behind+8) || s.has(8*behind+24) && string(s.buf[behind:behind+3]) == "BZh"
}

// likelyBzip2 returns a lookup table for finding block markers and end markers quickly. A marker can start at any bit of a byte. The table holds the
// values that are then possible three bytes later.
var likelyBzip2 = sync.OnceValue(func() (is [256]bool) {
	for i := range 8 {
		is[byte(uint64(bzip2Block)<<16>>i>>32)], is[byte(uint64(bzip2End)<<16>>i>>32)] = true, true
	}
	return is
})

// appendBits appends the bits [from, to) of src to dst, which holds n bits, and returns dst and its new length in bits.
func appendBits(dst []byte, n int, src []byte, from, to int) ([]byte, int) {
	for from < to {
		c, k := src[from/8]<<(from%8), min(8, to-from)
		if from%8 > 0 && from/8+1 < len(src) {
			c |= src[from/8+1] >> (8 - from%8)
		}
		c &= 0xff << (8 - k)
		if free := -n & 7; free > 0 {
			dst[len(dst)-1] |= c >> (8 - free)
			if k > free {
				dst = append(dst, c<<free)
			}
		} else {
			dst = append(dst, c)
		}
		n, from = n+k, from+k
	}
	return dst, n
}

// join implements splitter.
func (s *bzip2Splitter) join(a, b *block) *block {
	if b.rest != nil || a.bits+b.bits > 8*longestBzip2 {
		return nil
	}
	s.joined = true
	both := &block{whole: b.whole, unpack: unbzip2}
	both.packed, both.bits = appendBits(bytes.Clone(a.packed), a.bits, b.packed, 32, b.bits)
	return both
}

// unbzip2 decompresses b, which holds a stream header followed by one block. If decodeBzip2 rejects the block, compress/bzip2 is used to recover the
// text before the damage and to produce the error.
func unbzip2(b *block) ([]byte, error) {
	stream := b.packed
	if b.whole {
		if text, ok := decodeBzip2(stream, b.bits); ok {
			return text, nil
		}
		var end [10]byte
		binary.BigEndian.PutUint64(end[:], bzip2End<<16)
		copy(end[6:], b.packed[10:14]) // its checksum is then the stream's
		stream, _ = appendBits(bytes.Clone(stream), b.bits, end[:], 0, 80)
	}
	text := bytes.NewBuffer(make([]byte, 0, int(stream[3]-'0')*100_000+bytes.MinRead))
	z := bzip2.NewReader(bytes.NewReader(stream))
	n, err := text.ReadFrom(io.LimitReader(z, mostBlockText))
	if n == mostBlockText {
		b.more = z
	}
	if err == io.ErrUnexpectedEOF && b.whole {
		err = bzip2.StructuralError("a block ends early")
	}
	return text.Bytes(), err
}
