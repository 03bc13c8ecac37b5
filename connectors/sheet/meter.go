package sheet

import (
	"io"

	"github.com/winnowdb/winnow/proto/budget"
)

// ParsedCopies is about how much more memory than its length a text needs while it is parsed.
const ParsedCopies = 5

// Meter is a reader for a parser that holds one item at a time, such as a row. It charges the longest item, which in a
// damaged file can be all the rest.
type Meter struct {
	r      io.Reader
	memory *budget.Buffers
	length int64 // of the current item
}

// NewMeter returns a Meter that reads r.
func NewMeter(r io.Reader, memory *budget.Buffers) *Meter { return &Meter{r: r, memory: memory} }

// EndItem tells m that the parser no longer holds what it has read.
func (m *Meter) EndItem() { m.length = 0 }

// Read implements io.Reader.
func (m *Meter) Read(p []byte) (int, error) {
	if err := m.memory.Need("item", ParsedCopies*m.length); err != nil {
		return 0, err
	}
	m.memory.Advance()
	n, err := m.r.Read(p)
	m.length += int64(n)
	return n, err
}
