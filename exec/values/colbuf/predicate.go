package colbuf

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
)

// Predicate is a condition on the value of one column. For NULL it is true only with IsNull or OrNull.
//
// A decoder with predicates adds only the rows for which all predicates are true, and counts the others in Counts.LeftOut. It decodes the
// columns of predicates first, and stops at the first predicate that is false. Columns.BadValues therefore counts all values of added
// rows, and those values of rejected rows that were decoded: a predicate on a column full of bad values still reports them.
// Counts.BadUTF8 is about added rows, the other counts are about all records.
type Predicate struct {
	Column int // index in the table
	Op     PredicateOp
	// Values are the values to compare with, of the column's type and not NULL: one value, any number for In, none for IsNull and
	// IsNotNull.
	Values arrow.Array
	Keys   *KeySet // for InKeySet, in place of Values
	OrNull bool    // only for comparisons of timestamps
}

// PredicateOp is the comparison of a Predicate. It compares as Hive does: text by its bytes; NaN equals itself and is larger than all
// numbers.
type PredicateOp uint8

// The comparison operators.
const (
	Equal PredicateOp = iota
	NotEqual
	Less
	LessEqual
	Greater
	GreaterEqual
	In
	HasPrefix
	HasSuffix
	Contains
	// InKeySet is true for the values that are in Keys, and for a few others. It only saves work, and a decoder stops checking it if it
	// rejects too few rows, so the operator above must check the values again.
	InKeySet
	IsNull
	IsNotNull
)

// Condition holds the predicates of one column.
type Condition struct {
	Column int // index in the table
	Output int // index among the needed columns
	Tests  []Test
}

// NewConditions groups predicates by column. The parameter columns lists the columns to decode, and must include every column that a predicate tests.
func NewConditions(columns []int, where []Predicate) []Condition {
	var out []Condition
	for _, p := range where {
		i := 0
		for i < len(out) && out[i].Column != p.Column {
			i++
		}
		if i == len(out) {
			c := Condition{Column: p.Column}
			for place, col := range columns {
				if col == p.Column {
					c.Output = place
				}
			}
			out = append(out, c)
		}
		t, _ := NewTest(p)
		out[i].Tests = append(out[i].Tests, t)
	}
	return out
}

// Unconditional returns, in ascending order, the table indexes of the needed columns that have no condition in where. place maps a table column to its
// output position, which is negative if the column is not needed.
func Unconditional(place []int, where []Condition) (columns []int) {
	for col, o := range place {
		if o >= 0 && !slices.ContainsFunc(where, func(c Condition) bool { return c.Column == col }) {
			columns = append(columns, col)
		}
	}
	return columns
}

// NullPasses reports whether a row of NULLs can meet all predicates.
func NullPasses(where []Predicate) bool {
	for _, p := range where {
		if p.Op != IsNull && p.Op != InKeySet && !p.OrNull {
			return false
		}
	}
	return true
}

// Holds reports whether the last value of c, the condition's column, meets the condition.
func (cond *Condition) Holds(c *Column) bool {
	var one [1]uint32
	return len(cond.Keep(c, c.N-1, one[:])) == 1
}

// Keep filters sel in place and returns the indexes whose values in c pass all tests. The indexes must be ascending and are relative to start.
func (cond *Condition) Keep(c *Column, start int, sel []uint32) []uint32 {
	for i := range cond.Tests {
		t := &cond.Tests[i]
		if t.Idle {
			continue
		}
		n := len(sel)
		sel = t.keep(c, start, sel)
		t.Note(n, len(sel))
	}
	return sel
}

// SavedCounts is a snapshot of the counts of bad values, taken before a record is decoded. It is used to restore the counts if the record does not
// become a row.
type SavedCounts struct {
	bad     []valueCounts
	badUTF8 int64
}

// Save stores the counts of out.
func (s *SavedCounts) Save(out *Columns) {
	s.bad, s.badUTF8 = s.bad[:0], out.Counts.BadUTF8
	for _, c := range out.Cols {
		s.bad = c.saveBad(s.bad)
	}
}

// Restore reverts the counts of out to the last Save. The parameter looked lists the conditions that have already been evaluated; the counts of their
// columns are not reverted.
func (s *SavedCounts) Restore(out *Columns, looked []Condition) {
	saved := s.bad
	for place, c := range out.Cols {
		if slices.ContainsFunc(looked, func(cond Condition) bool { return cond.Output == place }) {
			saved = saved[1:]
			continue
		}
		saved = c.restoreBad(saved)
	}
	if looked != nil {
		out.Counts.BadUTF8 = s.badUTF8
	}
}

// Meets reports whether the last row of out satisfies the conditions, and removes the row if it does not. All values of the row must have been added
// since Save.
func (s *SavedCounts) Meets(where []Condition, out *Columns) bool {
	for i := range where {
		if !where[i].Holds(out.Cols[where[i].Output]) {
			s.Restore(out, where[:i+1])
			out.LeaveOut()
			return false
		}
	}
	return true
}
