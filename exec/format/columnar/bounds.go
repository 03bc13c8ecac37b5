package columnar

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// Bounds holds the statistics of one column in a row group.
type Bounds struct {
	Rows  int64
	Nulls int64 // -1 if unknown
	// Min and Max have one value each. All values of the column are between them. They are nil if unknown. Max never covers NaN, which is the largest
	// number.
	Min, Max arrow.Array
	// Exact says that Min and Max, if known, are values of the column. Writers shorten strings and round times.
	Exact bool
}

// Extremes returns the least and the largest known value of column c in f, for estimates. Either may be nil.
func Extremes(f File, c Column, cast Cast) (least, largest arrow.Array) {
	for _, g := range f.Groups(0, math.MaxInt64) {
		b := f.Bounds(g, c, cast)
		if b.Min != nil && (least == nil || vec.Compare(b.Min, 0, least, 0) < 0) {
			least = b.Min
		}
		if b.Max != nil && (largest == nil || vec.Compare(b.Max, 0, largest, 0) > 0) {
			largest = b.Max
		}
	}
	return least, largest
}
