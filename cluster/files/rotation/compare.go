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
)

// outcome says how the decoded bytes of a file relate to those of another. A damaged file ends at its damage, and is
// shorter than an intact one with the same bytes.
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
)

// compare reads a and b until they differ or one ends. It gives up after about limit bytes.
func compare(ctx context.Context, store connectors.Store, a, b connectors.Object, limit int64) (outcome, error) {
	x, y := openContent(ctx, store, a), openContent(ctx, store, b)
	defer x.close()
	defer y.close()
	for done, size := int64(0), firstBytes; done < limit; done, size = done+int64(size), blockBytes {
		p, q := x.next(size), y.next(size)
		if err := cmp.Or(x.failure(), y.failure()); err != nil {
			return undecided, unlessOfFile(err)
		}
		switch n := min(len(p), len(q)); {
		case !bytes.Equal(p[:n], q[:n]):
			return different, nil
		case n == size:
		case len(p) > n:
			return longer, nil
		case len(q) == n && isDamage(y.end) && !isDamage(x.end):
			return longer, nil
		case done == 0 && n == 0:
			return blank, nil
		case len(q) > n || isDamage(x.end):
			return shorter, nil
		default:
			return equal, nil
		}
	}
	return undecided, nil
}

// unlessOfFile drops the errors that a scan of the file meets again, and treats as its table says.
func unlessOfFile(err error) error {
	switch diag.KindOf(err) {
	case diag.BadFile, diag.Unsupported, diag.Denied:
		return nil
	}
	return err
}

func isDamage(err error) bool {
	_, ok := errors.AsType[*textfile.DamagedError](err)
	return ok
}

// content reads the decoded bytes of a file in blocks.
type content struct {
	raw     io.ReadCloser
	decoded io.ReadCloser
	block   []byte
	end     error // why there are no more
}

func openContent(ctx context.Context, store connectors.Store, o connectors.Object) *content {
	c := &content{raw: connectors.ReadInSteps(ctx, store, o, 4*firstBytes)}
	c.decoded, c.end = Rules{}.Decompress(ctx, o.Path, c.raw)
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
	return c.block[:filled]
}

func (c *content) failure() error {
	if c.end == io.EOF || isDamage(c.end) {
		return nil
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
	memory := budget.NewBuffers(ctx, budget.Reading)
	in, err := (&textfile.Opener{Memory: memory}).Decompress(name, raw)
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
