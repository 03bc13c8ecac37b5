// Package zonemap describes what is known about the columns of zones, such as partitions and files. Package bounds tests
// conditions on that. The two are separate so that the catalog does not depend on the function library.
//
// Read Column first.
package zonemap

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/words"
)

// Verdict states whether a condition is true for all rows of a zone, for none, or possibly for some. A zone is a set of rows such as a file or a
// partition.
type Verdict uint8

// The verdicts.
const (
	Some Verdict = iota // it is not known
	None                // it is true for no row
	All                 // it is true for every row
)

// Column holds the known statistics of one column for a list of zones, such as files or partitions. Its Arrow arrays and slices have one entry per zone.
type Column struct {
	// Value, if set, says that every row of zone i has Value[i], which may be NULL. The other fields are then not used.
	Value arrow.Array
	// Least and Largest are bounds of the values that are not NULL, in the column's type and in the order of vec.Compare, in which NaN is largest.
	// A NULL entry or a nil array means that there is no such bound. No row needs to have these values.
	Least, Largest arrow.Array
	// Nulls says which rows are NULL; nil if that is not known.
	Nulls []Verdict
	// Has returns false if the zone has none of the values, which have the column's type and are not NULL. It may be nil.
	Has func(zone int, values arrow.Array) bool
	// HasWords returns false if no row of the zone has what is sought. It may be nil.
	HasWords func(zone int, sought *words.Sought) bool
	// ISOTime promises that the values and the bounds are times in ISO 8601 of one layout: all have the same character between date and time, and either
	// all or none have an offset. Both the wall-clock time of a value and the instant that it denotes are between those of the bounds. Functions that
	// parse times then preserve the order. If both bounds have the same offset, all values have it.
	ISOTime bool
}
