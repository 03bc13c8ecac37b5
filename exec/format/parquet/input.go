package parquet

import (
	"errors"
	"io"

	"github.com/winnowdb/winnow/exec/format/columnar"
)

// readAhead is the number of bytes that are read with the header of a page, unless that is longer.
const readAhead = 32 << 10

// input buffers the stored bytes of a chunk. Unlike a bufio.Reader, it takes its memory from the query's allocator.
type input struct {
	of      *Reader
	src     columnar.Pieces
	at, end int64  // the offsets in the file of the next byte and of the end of the chunk
	have    []byte // the next bytes, in buffer
	buffer  []byte
	held    int64
}

// seek goes to an offset in the file.
func (in *input) seek(at int64) error {
	if err := in.src.Close(); err != nil {
		return &sourceError{err}
	}
	in.at, in.have = at, nil
	in.src = columnar.NewPieces(in.of.src, at, in.end-at, in.of.opts.Piece)
	return nil
}

// peek returns at least n bytes, or the rest of the chunk. If it has to read, it asks for up to ahead bytes.
func (in *input) peek(n, ahead int) ([]byte, error) {
	size := int(min(int64(max(n, ahead)), in.end-in.at))
	if n = min(n, size); n <= len(in.have) {
		return in.have, nil
	}
	if err := in.of.hold(&in.held, int64(size)); err != nil {
		return nil, err
	}
	kept := len(in.have)
	in.buffer = grow(in.of.opts.Mem, append(in.buffer[:0], in.have...), size-kept)
	read, err := io.ReadAtLeast(&in.src, in.buffer[kept:size], n-kept)
	in.have = in.buffer[:kept+read]
	return in.have, in.explain(err)
}

// skip consumes n bytes.
func (in *input) skip(n int) error {
	buffered := min(n, len(in.have))
	in.at, in.have = in.at+int64(n), in.have[buffered:]
	if n == buffered {
		return nil
	}
	return in.explain(in.src.Skip(int64(n - buffered)))
}

// read fills b.
func (in *input) read(b []byte) error {
	buffered := copy(b, in.have)
	in.at, in.have = in.at+int64(len(b)), in.have[buffered:]
	_, err := io.ReadFull(&in.src, b[buffered:])
	return in.explain(err)
}

// explain returns the source's error if the source failed, and errCut if the chunk ended early.
func (in *input) explain(err error) error {
	if in.src.Failed() != nil {
		return &sourceError{in.src.Failed()}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errCut
	}
	return err
}
