package textfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"math/bits"

	"github.com/ulikunitz/xz/lzma"

	"github.com/winnowdb/winnow/proto/budget"
)

// noMemory wraps the reason why a decompressor got no memory, so that it is not taken for damage.
type noMemory struct{ error }

func (e noMemory) Unwrap() error { return e.error }

// chargeWindow charges the memory without which a file cannot be decompressed.
func chargeWindow(memory *budget.Buffers, n int64) error {
	if err := memory.Need("window", n); err != nil {
		return noMemory{err}
	}
	return nil
}

// peek returns the next n bytes, or fewer at the end of the file.
func peek(in *bufio.Reader, n int) ([]byte, error) {
	b, err := in.Peek(n)
	if err == io.EOF {
		return b, nil
	}
	return b, err
}

// maxXZWindow is the largest dictionary of an xz file. xz -9 uses half of it.
const maxXZWindow = 128 << 20

// chargeXZ charges the dictionary of the first block of an xz stream. The xz program gives all blocks the same.
func chargeXZ(in *bufio.Reader, memory *budget.Buffers) error {
	const flagsAt, lzma2 = 13, "\x21\x01"
	head, err := peek(in, flagsAt+1+2*binary.MaxVarintLen64+len(lzma2)+1)
	if err != nil || len(head) <= flagsAt {
		return err
	}
	rest := head[flagsAt+1:]
	for range bits.OnesCount8(head[flagsAt] >> 6) { // the optional sizes
		_, n := binary.Uvarint(rest)
		rest = rest[max(n, 0):]
	}
	if rest, ok := bytes.CutPrefix(rest, []byte(lzma2)); ok && len(rest) > 0 {
		if size, err := lzma.DecodeDictCap(rest[0]); err == nil && size <= maxXZWindow {
			return chargeWindow(memory, size)
		}
	}
	return nil // the block is missing, or the decoder refuses it
}
