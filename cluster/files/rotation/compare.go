package rotation

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// outcome says how the decoded bytes of a file relate to those of another. A half-written file is shorter than an
// intact one with the same bytes. Any other damage leaves it undecided.
type outcome byte

const (
	undecided outcome = iota
	different
	equal
	blank   // it has none
	shorter // they are a prefix of the other's
	longer  // the other's are a prefix of them
)

const (
	firstBytes = 16 << 10 // show the difference of most files
	blockBytes = 256 << 10

	frameBytes   = 20 // what gzip adds to a text that it cannot shrink
	trailerBytes = 64 // the most that follows the last compressed byte
)

// compare reads a and b until they differ or one ends. It gives up after about limit bytes.
func compare(ctx context.Context, store connectors.Store, a, b connectors.Object, limit int64) (outcome, error) {
	x, y := openContent(ctx, store, a, a.Size), openContent(ctx, store, b, b.Size)
	defer x.close()
	defer y.close()
	for size := firstBytes; x.length < limit; size = blockBytes {
		p, q := x.next(size), y.next(size)
		if err := cmp.Or(x.failure(), y.failure()); err != nil {
			return undecided, unlessOfFile(err)
		}
		n := min(len(p), len(q))
		if !bytes.Equal(p[:n], q[:n]) {
			return different, nil
		}
		if n == size {
			continue
		}
		is, part, whole := shorter, x, y
		switch {
		case len(p) > n, len(q) == n && y.endsEarly() && !x.endsEarly():
			is, part, whole = longer, y, x
		case x.length == 0:
			is = blank
		case len(q) == n && !x.endsEarly():
			is = equal
		}
		if part.endsEarly() {
			if fits, err := restFits(ctx, store, part, whole); err != nil {
				return undecided, unlessOfFile(err)
			} else if !fits {
				return different, nil
			}
		}
		return is, nil
	}
	return undecided, nil
}

// restFits reports whether the bytes of part that did not decode can stem from whole. Most codecs decode only whole
// blocks, so these bytes may hold many records.
func restFits(ctx context.Context, store connectors.Store, part, whole *content) (bool, error) {
	if !whole.reaches(part.file.Size - frameBytes) {
		return false, whole.failure()
	}
	if whole.length > part.length || part.file.Size <= trailerBytes {
		return true, nil
	}
	// All of whole was decoded, so no more than a trailer may have followed.
	start := openContent(ctx, store, part.file, part.file.Size-trailerBytes)
	defer start.close()
	return !start.reaches(part.length), start.failure()
}

// unlessOfFile drops the errors that a scan of the file meets again, and treats as its table says.
func unlessOfFile(err error) error {
	if errors.As(err, new(*textfile.DamagedError)) {
		return nil
	}
	switch diag.KindOf(err) {
	case diag.BadFile, diag.Unsupported, diag.Denied:
		return nil
	}
	return err
}

// content reads the decoded bytes of a file in blocks.
type content struct {
	file    connectors.Object
	raw     io.ReadCloser
	decoded io.ReadCloser
	block   []byte
	length  int64 // of the blocks so far
	end     error // why there are no more
	excess  error // other bytes follow the compressed ones
}

// openContent decodes the first size bytes of o.
func openContent(ctx context.Context, store connectors.Store, o connectors.Object, size int64) *content {
	c := &content{file: o, raw: connectors.ReadInSteps(ctx, store, o, 4*firstBytes)}
	c.decoded, c.end = decompress(ctx, o.Path, io.LimitReader(c.raw, size), func(w warning.Warning) {
		if w.Code == warning.TrailingBytes {
			c.excess = &textfile.DamagedError{What: w.Text}
		}
	})
	return c
}

// next returns the next size bytes, or fewer at the end.
func (c *content) next(size int) []byte {
	if len(c.block) < size {
		c.block = make([]byte, size)
	}
	filled := 0
	for filled < size && c.end == nil {
		var n int
		n, c.end = c.decoded.Read(c.block[filled:size])
		filled += n
	}
	c.length += int64(filled)
	return c.block[:filled]
}

// reaches reads on, and reports whether there are at least length bytes in all.
func (c *content) reaches(length int64) bool {
	for c.length < length && c.end == nil {
		c.next(firstBytes)
	}
	return c.length >= length
}

func (c *content) endsEarly() bool {
	damage, ok := errors.AsType[*textfile.DamagedError](c.end)
	return ok && damage.EndsEarly()
}

func (c *content) failure() error {
	if c.end == io.EOF || c.endsEarly() {
		return c.excess
	}
	return c.end
}

func (c *content) close() {
	if c.decoded != nil {
		c.decoded.Close()
	}
	c.raw.Close() // nothing was written
}

// Decompress implements local.Rotations.
func (Rules) Decompress(ctx context.Context, name string, raw io.Reader) (io.ReadCloser, error) {
	return decompress(ctx, name, raw, warning.Discard)
}

func decompress(ctx context.Context, name string, raw io.Reader, warn warning.Func) (io.ReadCloser, error) {
	memory := budget.NewBuffers(ctx, budget.Reading)
	in, err := (&textfile.Opener{Memory: memory}).Decompress(name, raw, warn)
	if err != nil {
		memory.Release()
		return nil, err
	}
	return decompressed{in, memory}, nil
}

type decompressed struct {
	*textfile.Input
	memory *budget.Buffers
}

func (d decompressed) Close() error {
	d.Input.Close()
	d.memory.Release()
	return nil
}
