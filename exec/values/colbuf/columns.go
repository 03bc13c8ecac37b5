// Package colbuf stores rows column by column while they are decoded, and checks conditions on their values.
//
// A decoder adds a row in one of two ways. It appends one value to each column of Columns.Cols and then calls AddRows(1). Or it calls AddNullRow or
// AddBadRow for a record without values. A decoder with predicates checks them with Condition.Holds, and calls LeaveOut for a row that they reject.
//
// Writer and Reader turn the values of a column into bytes and back, for the column cache.
//
// Read Columns first, then Column.
package colbuf

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Columns holds decoded rows column by column. Finish converts the columns into Arrow arrays without copying, and the memory is reused once the arrays
// are released. A Columns is not safe for concurrent use.
type Columns struct {
	Cols        []*Column // one per needed column
	rows        int
	schema      *arrow.Schema // of FinishSelection
	RejectNulls bool          // the filters reject a row of NULLs
	Counts      Counts
	Skipped     SkippedKeys
}

// Counts counts anomalies in the decoded records, such as malformed or overlong records. For the counts of a single column, see Columns.BadValues.
type Counts struct {
	BadRows      int64 // records that do not have the format: rows of NULLs
	ExtraFields  int64 // records with more fields than the table has columns
	LongLines    int64 // records longer than the limit; BadRows counts them too
	BadUTF8      int64 // text values that are not UTF-8; their bytes are kept
	TrailingText int64 // JSON records with text after the value
	NoDelimiter  int64 // delimited records with one field, in a table of several columns
	FewFields    int64 // records with several fields, but fewer than the table has columns
	Unclosed     int64 // CSV records that end within quotes, delimited records that end with the escape character
	StrayQuotes  int64 // CSV records with quotes that RFC 4180 does not allow, which are kept as text
	LostEscapes  int64 // escape characters that CSV values have lost although they escape nothing
	UnknownKeys  int64 // keys of records that are read whole, for which the table has no column or field
	Recoded      int64 // records that are not UTF-8, and were read as Windows-1252
	LeftOut      int64 // records that the filters reject
	// InValues is the part of BadUTF8, Unclosed and LostEscapes that depends on which values were decoded and is not recorded in any column's log of oddities.
	InValues int64

	// Unread is the start of the first record that BadRows counts, if the format keeps it. UnreadAt is the number of records before it
	// since the last Finish or ResetCounts.
	Unread   string
	UnreadAt int64
}

// NewColumns returns empty columns of the given types. The Arrow arrays that Finish creates return their memory to mem when they are released. The
// Columns itself does not need to be released.
func NewColumns(types []arrow.DataType, mem memory.Allocator) *Columns {
	c := &Columns{Cols: make([]*Column, len(types))}
	for i, t := range types {
		c.Cols[i] = NewColumn(t, mem)
	}
	return c
}

// Rows returns the number of rows gathered since the last Finish.
func (c *Columns) Rows() int { return c.rows }

// Bytes returns roughly how much memory the rows take.
func (c *Columns) Bytes() int {
	n := len(c.Skipped.names)
	for _, col := range c.Cols {
		n += col.bytes()
	}
	return n
}

// AddNullRow adds a row of NULLs, unless the filters reject it.
func (c *Columns) AddNullRow() {
	if c.RejectNulls {
		c.LeaveOut()
		return
	}
	for _, col := range c.Cols {
		col.Truncate(c.rows)
		col.AppendNull()
	}
	c.rows++
}

// LeaveOut discards the values appended so far for a row that a filter has rejected, and increments Counts.LeftOut.
func (c *Columns) LeaveOut() {
	c.Truncate(c.rows)
	c.Counts.LeftOut++
}

// AddBadRow adds a row of NULLs for a record that does not match the format, and counts it.
func (c *Columns) AddBadRow() {
	c.AddNullRow()
	c.Counts.BadRows++
}

// AddUnread is like AddBadRow for the malformed record rec. It also saves the first such record for use in messages.
func (c *Columns) AddUnread(rec []byte) {
	if c.Counts.Unread == "" {
		c.Counts.Unread, c.Counts.UnreadAt = string(rec[:min(len(rec), maxShown)]), int64(c.rows)+c.Counts.LeftOut
	}
	c.AddBadRow()
}

// maxShown is the maximum number of bytes of a record that a message shows.
const maxShown = 100

// AddRows records that the values of n rows have been appended to all columns.
func (c *Columns) AddRows(n int) { c.rows += n }

// CountBadUTF8 adds the number of strings that are not valid UTF-8, from the given row onward, to Counts.BadUTF8. The strings are left unchanged, so
// that distinct values stay distinct.
func (c *Columns) CountBadUTF8(row int) {
	for _, col := range c.Cols {
		if col.Kind == KindString || col.Kind == KindVarchar || col.Kind == KindChar {
			c.Counts.BadUTF8 += col.badUTF8(row)
		}
	}
}

// BadValues returns how many values of column i did not parse since the last ResetCounts.
func (c *Columns) BadValues(i int) int64 { return c.Cols[i].badValues() }

// Unread returns sample strings of column i that did not parse since the last ResetCounts, and the type they should have.
func (c *Columns) Unread(i int) (arrow.DataType, []string) { return c.Cols[i].firstUnread() }

// ResetCounts sets all counts to zero.
func (c *Columns) ResetCounts() {
	c.Counts = Counts{}
	for _, col := range c.Cols {
		col.resetBad()
	}
}

// Truncate removes the rows from index n on.
func (c *Columns) Truncate(n int) {
	for _, col := range c.Cols {
		col.Truncate(n)
	}
	c.Skipped.truncate(n)
	c.rows = n
}

// Finish returns the rows as one Arrow array per column and empties c. The caller must release the arrays.
func (c *Columns) Finish() []arrow.Array {
	out := make([]arrow.Array, len(c.Cols))
	for i, col := range c.Cols {
		out[i] = col.Finish()
	}
	c.rows = 0
	return out
}
