package op

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// DynamicFilter holds the values that one join key has on the build side. Probe-side rows with any other value cannot be in the result, so they can be
// dropped early.
type DynamicFilter struct {
	// Keys is the set of values, for tests while records are decoded. It is nil if the plan does not request it or the type does not allow it.
	Keys *colbuf.KeySet
	// Values returns the key of each build row, for columns with one value per file. It returns nil if there are too many rows. The caller
	// releases the array.
	Values func() (arrow.Array, error)
	// MatchNull is true if NULL matches NULL.
	MatchNull bool
}

// FilterTarget is an operator that applies dynamic filters to its output columns, or passes them on to its input. It may ignore a filter. Filters are
// pushed before the first call of Next.
type FilterTarget interface {
	// PushFilter applies f to the values of key, an expression over the output columns.
	PushFilter(key expr.Expr, f *DynamicFilter) error
}

// PushFilter passes f, which filters the values of key, to o. Nothing happens if o accepts no filters.
func PushFilter(o Operator, key expr.Expr, f *DynamicFilter) error {
	const mostParts = 200 // each projection on the way can double a key
	parts := 0
	expr.Walk(key, func(expr.Expr) bool {
		parts++
		return parts <= mostParts
	})
	t, ok := As[FilterTarget](o)
	if !ok || parts > mostParts || expr.IsVolatile(key) {
		return nil
	}
	return t.PushFilter(key, f)
}

// MapColumns is expr.Inline with a nil result for false.
func MapColumns(key expr.Expr, f func(*expr.Column) expr.Expr) expr.Expr {
	if key, ok := expr.Inline(key, f); ok {
		return key
	}
	return nil
}

// TopKeyFilter filters rows by the first key of a sort with a limit (top-N). It rejects rows that cannot be among the top rows.
type TopKeyFilter interface {
	// Limit returns the limit of the sort.
	Limit() int64
	// Descending reports whether large keys come first.
	Descending() bool
	// Bounded reports whether the sort has seen enough rows to exclude others.
	Bounded() bool
	// Bound returns the row after which they are excluded, or nil.
	Bound() *Bound
	// Borrow sets whether the rows of other tasks count too; see BoundShare. Which rows are excluded then varies between runs.
	Borrow(on bool)
	// Candidates returns the indexes of the keys that can still be among the first. Call it only if Bounded is true.
	Candidates(keys arrow.Array) []int32
	// Contenders is like Candidates, but the keys also compete with each other, so all of their rows must be certain to
	// reach the sort. It always includes NULL keys, and may be called at any time.
	Contenders(keys arrow.Array) []int32
}

// TopKeyTarget is an operator that accepts a TopKeyFilter. It either omits rows that the sort above it would drop, or passes the filter on to its input.
// The parameter every is true if all output rows of the operator reach the sort.
type TopKeyTarget interface {
	PushTopKey(column int, f TopKeyFilter, every bool)
}

// PushTopKey passes f, which filters the values of e, to o. Nothing happens if e is not a column or o is not a TopKeyTarget.
func PushTopKey(o Operator, e expr.Expr, f TopKeyFilter, every bool) {
	if call, ok := e.(*expr.Call); ok && call.Name == "coalesce" && datatype.IsTimestamp(call.T) { // such as $time
		e, f = call.Args[0], nullsReplaced{unshared{f}}
	}
	if column, ok := e.(*expr.Column); ok {
		if t, ok := As[TopKeyTarget](o); ok {
			t.PushTopKey(column.Index, f, every)
		}
	}
}

// Before returns f for the input of an operator that computes es. If a row can make them fail or warn, the rows that
// reach them must depend neither on the caches nor on the progress of other tasks.
func Before(f TopKeyFilter, es ...expr.Expr) TopKeyFilter {
	if slices.ContainsFunc(es, expr.MayComplain) {
		return unshared{f}
	}
	return f
}

// unshared is a filter that neither shows its bound to the column cache nor borrows one.
type unshared struct{ TopKeyFilter }

func (unshared) Bound() *Bound { return nil }
func (unshared) Borrow(bool)   {}

// nullsReplaced is the filter for keys whose NULLs get other values before they reach the sort.
type nullsReplaced struct{ TopKeyFilter }

func (nullsReplaced) Bounded() bool { return false }

func (f nullsReplaced) Contenders(keys arrow.Array) []int32 {
	if keys.NullN() == 0 {
		return f.TopKeyFilter.Contenders(keys)
	}
	all := make([]int32, keys.Len())
	for i := range all {
		all[i] = int32(i)
	}
	return all
}

// partitioned is implemented by operators that can return batches whose rows all belong to one output partition.
type partitioned interface {
	// OutputPartition returns the partition of the last batch, or -1 if it can have rows of several.
	OutputPartition() int
}

// PartitionOf returns the output partition of the last batch of o, or -1 if the batch may contain rows of several partitions.
func PartitionOf(o Operator) int {
	if p, ok := As[partitioned](o); ok {
		return p.OutputPartition()
	}
	return -1
}

// As returns o, or the operator that it wraps, as a T. It returns false if neither is a T.
func As[T any](o Operator) (T, bool) {
	for {
		if t, ok := o.(T); ok {
			return t, true
		}
		w, ok := o.(Wrapper)
		if !ok {
			var none T
			return none, false
		}
		o = w.Unwrap()
	}
}

// Wrapper is an operator that returns the rows of another operator unchanged.
type Wrapper interface{ Unwrap() Operator }
