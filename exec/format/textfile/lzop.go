package textfile

import (
	"encoding/binary"
	"errors"
	"hash/adler32"
	"hash/crc32"
	"io"
	"slices"

	"github.com/anchore/go-lzo"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

const lzopMagic = "\x89LZO\x00\r\n\x1a\n"

// The flags of an lzop header.
const (
	lzopTextAdler   = 0x1
	lzopPackedAdler = 0x2
	lzopExtraField  = 0x40
	lzopTextCRC     = 0x100
	lzopPackedCRC   = 0x200
	lzopMultipart   = 0x400
	lzopFilter      = 0x800
	lzopHeaderCRC   = 0x1000
)

var errChecksum = errors.New("a checksum is wrong")

// lzopBlocks decodes the files of the lzop program and of Hadoop's LzopCodec. A file has one or more members, each with
// a header, blocks and a length of 0. A block has its two lengths, its checksums and its bytes.
type lzopBlocks struct {
	file   *external
	memory *budget.Buffers

	inMember bool
	flags    uint32
	src, dst []byte
	err      error // the first one of take
}

func openLzop(o *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
	l := newExternal("lzo", path, raw, warn)
	z := &lzopBlocks{file: l, memory: o.Memory}
	if err := z.header(); err != nil {
		return nil, l.fault(err)
	}
	return l.reads(&chunks{next: z.next}), nil
}

// take appends the next n bytes of the file to z.src and returns them. They are valid only if z.err stays nil.
func (z *lzopBlocks) take(n int) []byte {
	from := len(z.src)
	z.src = slices.Grow(z.src, n)[:from+n]
	if z.err == nil {
		_, err := io.ReadFull(z.file.in, z.src[from:])
		z.err = noEOF(err)
	}
	return z.src[from:]
}

func (z *lzopBlocks) number() uint32 { return binary.BigEndian.Uint32(z.take(4)) }

// numberIf reads a number that only members with the given flag have.
func (z *lzopBlocks) numberIf(flag uint32) uint32 {
	if !z.has(flag) {
		return 0
	}
	return z.number()
}

func (z *lzopBlocks) has(flags uint32) bool { return z.flags&flags != 0 }

func (z *lzopBlocks) header() error {
	z.src = z.src[:0]
	magic := string(z.take(len(lzopMagic)))
	z.take(6) // three versions
	method := z.take(2)[0]
	z.flags = z.number()
	z.numberIf(lzopFilter)
	z.take(12)                // the mode and time of the original file
	z.take(int(z.take(1)[0])) // its name
	checksum := adler32.Checksum
	if z.has(lzopHeaderCRC) {
		checksum = crc32.ChecksumIEEE
	}
	computed := checksum(z.src[len(magic):])
	stored := z.number()
	isLZO1X := method >= 1 && method <= 3
	switch {
	case z.err != nil:
		return z.err
	case magic != lzopMagic || stored != computed:
		return errChecksum
	case !isLZO1X || z.has(lzopFilter|lzopMultipart|lzopExtraField):
		return diag.Errorf(diag.Unsupported, "%s: lzo with filters, extensions or a method other than LZO1X is not supported",
			z.file.path).WithHint("compress it with the default options")
	}
	z.inMember = true
	return nil
}

// nextMember reads the header of the next member. As with gzip, other bytes at the end are ignored with a warning.
func (z *lzopBlocks) nextMember() error {
	head, err := z.file.in.Peek(len(lzopMagic))
	if len(head) == 0 {
		return err
	}
	if string(head) == lzopMagic[:len(head)] {
		return z.header()
	}
	return z.file.end(nil)
}

// next returns the text of the next block, or none between members.
func (z *lzopBlocks) next() ([]byte, error) {
	if !z.inMember {
		return nil, z.nextMember()
	}
	z.src = z.src[:0]
	size := z.number()
	if size == 0 {
		z.inMember = false
		return nil, z.err
	}
	packed := z.number()
	adler := z.numberIf(lzopTextAdler)
	crc := z.numberIf(lzopTextCRC)
	if z.err != nil {
		return nil, z.err
	}
	if size > maxBlock || packed > size {
		return nil, errBlock
	}
	text, err := z.unpack(int(size), int(packed))
	if err != nil {
		return nil, err
	}
	wrongAdler := z.has(lzopTextAdler) && adler != adler32.Checksum(text)
	wrongCRC := z.has(lzopTextCRC) && crc != crc32.ChecksumIEEE(text)
	if wrongAdler || wrongCRC {
		return nil, errChecksum
	}
	return text, nil
}

// unpack reads the bytes of a block and returns its text. A block that would not shrink is stored as it is.
func (z *lzopBlocks) unpack(size, packed int) ([]byte, error) {
	if err := chargeWindow(z.memory, int64(size+packed)); err != nil {
		return nil, err
	}
	if packed < size { // the checksums of the text make these redundant
		z.numberIf(lzopPackedAdler)
		z.numberIf(lzopPackedCRC)
	}
	src := z.take(packed)
	if z.err != nil || packed == size {
		return src, z.err
	}
	z.dst = slices.Grow(z.dst[:0], size)[:size]
	if text, err := unlzo(z.dst, src); err != nil || len(text) != size {
		return nil, errBlock
	}
	return z.dst, nil
}

func unlzo(dst, src []byte) ([]byte, error) {
	n, err := lzo.Decompress(src, dst)
	if err != nil {
		return nil, errBlock
	}
	return dst[:n], nil
}
