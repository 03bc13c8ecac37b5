package concat

import (
	"io"
	"math"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
)

// localCopy keeps the bytes of a remote file, such as an output whose upload is held, and so cannot be read back. The
// checksums of an upload ensure that the store has the same bytes.
type localCopy struct {
	file sys.File
	data []byte // if there is no file
}

func newLocalCopy(m *sys.Machine) *localCopy {
	file, err := m.Spill()
	if err != nil { // a machine without a disk can still merge
		return &localCopy{}
	}
	return &localCopy{file: file}
}

// Write implements io.Writer.
func (c *localCopy) Write(p []byte) (int, error) {
	if c.file == nil {
		c.data = append(c.data, p...)
	} else if n, err := c.file.Write(p); err != nil {
		return n, op.SpillError(err)
	}
	return len(p), nil
}

func (c *localCopy) store() oneFile {
	if c.file == nil {
		return storeOf(c.data)
	}
	return oneFile{open: func(off int64) (io.Reader, error) {
		return io.NewSectionReader(c.file, off, math.MaxInt64-off), nil
	}}
}

// release frees the bytes. c may be nil.
func (c *localCopy) release() {
	if c == nil {
		return
	}
	if c.file != nil {
		c.file.Close() // its bytes are no longer needed
	}
	*c = localCopy{}
}
