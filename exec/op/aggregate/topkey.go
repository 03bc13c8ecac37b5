package aggregate

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
)

// topKeyFilter drops groups that a downstream sort with a limit does not need. It applies if the first sort key is the result of an aggregate call. It
// saves building the key columns for the dropped groups.
type topKeyFilter struct {
	filter op.TopKeyFilter
	call   int
}

// PushTopKey implements op.TopKeyTarget.
func (a *aggregate) PushTopKey(column int, f op.TopKeyFilter, every bool) {
	call := column - len(a.keys)
	if call < 0 || a.partialOutput {
		return
	}
	a.topKey = &topKeyFilter{f, call}
	ranksBySum := every && f.Descending() && a.calls[call].bound.Adds && !a.calls[call].distinct
	if a.sieve == nil || !ranksBySum || f.Limit() > maxTopGroups {
		return
	}
	if states, ok := a.calls[call].args[0].(*expr.Column); ok {
		a.sieve.top = &topGroups{sort: f, column: states.Index}
	}
}

// unboundedBatch is the number of groups per output batch until the downstream sort has seen enough rows to exclude groups.
const unboundedBatch = 1024

// batchGroups returns the maximum number of groups to test against the filter at a time.
func (f *topKeyFilter) batchGroups() int {
	if f.filter.Bounded() {
		return math.MaxInt
	}
	return unboundedBatch
}

// candidates returns the subset of ids whose groups can still be among the top rows of the sort. ids must be consecutive group numbers, and from is the
// first of them.
func (f *topKeyFilter) candidates(states []arrow.Array, from int, ids []uint32) []uint32 {
	if !f.filter.Bounded() {
		return ids
	}
	values := array.NewSlice(states[f.call], int64(from), int64(from+len(ids)))
	defer values.Release()
	n := 0
	for _, i := range f.filter.Candidates(values) {
		ids[n] = ids[i]
		n++
	}
	return ids[:n]
}
