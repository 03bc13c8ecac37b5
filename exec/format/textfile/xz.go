package textfile

import (
	"bufio"
	"io"

	"github.com/ulikunitz/xz"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
)

const xzMagic = "\xfd7zXZ\x00"

// xzStreams reads the streams of an xz file one by one. By itself, the library takes a file that is cut before a block
// for complete, and the bytes after the last stream for damage.
type xzStreams struct {
	file   *external
	memory *budget.Buffers
	source withoutEOF
	stream *xz.Reader // nil between streams
}

func openXZ(o *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
	l := newExternal("xz", path, raw, warn)
	x := &xzStreams{file: l, memory: o.Memory, source: withoutEOF{in: l.in}}
	if err := x.nextStream(); err != nil {
		return nil, l.fault(err)
	}
	return l.reads(x), nil
}

func (x *xzStreams) nextStream() error {
	if err := x.file.skipNULs(); err != nil {
		return err
	}
	head, err := peek(x.file.in, len(xzMagic))
	if err != nil {
		return err
	}
	if string(head) != xzMagic {
		return x.file.end(nil)
	}
	if err := chargeXZ(x.file.in, x.memory); err != nil {
		return err
	}
	x.stream, err = xz.ReaderConfig{DictCap: maxXZWindow, SingleStream: true}.NewReader(&x.source)
	return err
}

// Read implements io.Reader.
func (x *xzStreams) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil && len(p) > 0 {
		if x.stream == nil {
			err = x.nextStream()
			continue
		}
		n, err = x.stream.Read(p)
		if hasEnded := err != nil && err.Error() == "xz: unexpected data after stream"; hasEnded {
			x.stream, err = nil, x.source.unreadByte() // the library has tried to read one more
		}
	}
	return n, err
}

// withoutEOF is a reader that returns io.ErrUnexpectedEOF in place of io.EOF.
type withoutEOF struct {
	in  *bufio.Reader
	err error // the error of the last read
}

// Read implements io.Reader.
func (r *withoutEOF) Read(p []byte) (n int, _ error) {
	n, r.err = r.in.Read(p)
	return n, noEOF(r.err)
}

// unreadByte reverts a read of one byte. If that read has failed, it returns its original error.
func (r *withoutEOF) unreadByte() error {
	if r.err != nil {
		return r.err
	}
	return r.in.UnreadByte()
}
