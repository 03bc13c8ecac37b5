package sheet

// Batch measures the rows that a reader has collected for one Arrow record. The zero value is empty.
type Batch struct {
	Rows  int
	bytes int
}

const (
	batchRows  = 4096
	batchBytes = 4 << 20
	cellBytes  = 8 // without its text
)

// Add counts a cell.
func (b *Batch) Add(c Cell) { b.bytes += cellBytes + len(c.Text) }

// Full reports whether the record should end.
func (b *Batch) Full() bool { return b.Rows >= batchRows || b.bytes >= batchBytes }
