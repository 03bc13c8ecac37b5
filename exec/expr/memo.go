package expr

import (
	"cmp"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
)

// entryMemo holds the values of an expression for the entries of a dictionary, across the batches that select from it.
// A dictionary is any array whose rows are selected repeatedly: that of a cached or a stored column, or a side of a join.
//
// An entry is computed when a row first has it, so an entry that no row reaches can neither fail nor warn. Only an
// expression that can do neither may be computed for all entries at once, which saves copying and appending them.
type entryMemo struct {
	dictionary arrow.Array // identifies the entries, and is not retained; nil: the other fields are not valid
	places     []int32     // the index in values of each entry plus 1, or 0 if it has not been computed
	values     arrow.Array // the computed entries, in memory of the garbage collector
	isWhole    bool        // values has all entries in their order, and places is not used
	staysLazy  bool        // computing a whole dictionary has been in vain
	budget     *budget.Budget
	charged    int64
}

const (
	// A dictionary needs a table with a place for each entry, so it must not be too large for the rows of a batch.
	mostEntries, mostEntriesPerRow = 1 << 18, 64
	// A batch with new entries copies all values, so they are forgotten at this size, or at this part of the budget.
	mostMemoBytes, memoPart = 2 << 20, 64
)

// entryFunc computes an expression, or the truth of a condition, for an input.
type entryFunc func(c *funcs.Ctx, in *input) (funcs.Vec, error)

// dictionaryOf returns the dictionary from which the input selects the source of n, and the entry of each row. Both are
// nil if there is none, or if computing the expression for each row is cheaper.
func (in *input) dictionaryOf(n *notes) (dictionary arrow.Array, entries []int32) {
	switch {
	case in.distinct || in.n < minDistinctRows:
		return nil, nil
	case n.source == nil || n.source == n.of: // a constant, or a function of several columns
		return nil, nil
	case in.hasNewEntries && !n.shared: // the memo of the enclosing expression suffices
		return nil, nil
	case n.cost < funcs.TextCost && !datatype.IsText(n.source.Type()): // a string would at least have to be copied
		return nil, nil
	}
	dictionary, entries = in.selected(n.source)
	if entries == nil || dictionary.Len() > min(mostEntries, mostEntriesPerRow*in.n) {
		return nil, nil
	}
	// A filter leaves ascending rows, which do not repeat. New entries ascend too, but another expression may have had them.
	if !in.hasNewEntries && vec.Ascends(entries) {
		return nil, nil
	}
	return dictionary, entries
}

// byEntry calls compute only for the entries of the dictionary of n that the memo in slot lacks. places has the index in
// values for each row of the input. The caller releases values, which is nil if the input has no such dictionary.
func (in *input) byEntry(
	c *funcs.Ctx, n *notes, slot *atomic.Pointer[entryMemo], compute entryFunc,
) (values arrow.Array, places []int32, err error) {
	dictionary, entries := in.dictionaryOf(n)
	if dictionary == nil {
		return nil, nil, nil
	}
	m := cmp.Or(slot.Swap(nil), new(entryMemo)) // no other goroutine can use it meanwhile
	defer slot.Store(m)
	if m.dictionary != dictionary {
		m.places, m.values, m.isWhole = vec.Zeroed(m.places, dictionary.Len()), nil, false
	}
	var firsts []int32
	if places = entries; !m.isWhole {
		places, firsts = m.locate(entries)
	}
	if len(firsts) == 0 {
		m.values.Retain()
		return m.values, places, nil
	}
	m.dictionary = nil // the new places have no values yet, and computing them may fail
	if m.values == nil && !m.staysLazy && suitsWhole(n, dictionary, len(firsts), in.n) {
		m.staysLazy = true // also if the values do not fit in memory, which is a panic
		if all := computeQuietly(c, n, dictionary, compute); all != nil {
			defer all.Release()
			m.staysLazy, m.isWhole = false, true
			return m.keep(c, dictionary, all), entries, nil
		}
	}
	fresh, isQuiet, err := in.computeEntries(c, firsts, compute)
	if err != nil {
		return nil, nil, err
	}
	defer fresh.Release()
	parts := []arrow.Array{fresh}
	if m.values != nil {
		parts = []arrow.Array{m.values, fresh}
	}
	if !isQuiet {
		return vec.Concat(c.Mem, parts), places, nil
	}
	return m.keep(c, dictionary, parts...), places, nil
}

// suitsWhole reports whether to compute all entries of a dictionary, of which the rows of its first batch reach some.
// A filter may keep later rows from the others, so those must be few, or few compared with the rows.
func suitsWhole(n *notes, dictionary arrow.Array, reached, rows int) bool {
	entries := dictionary.Len()
	isMostlyReached, isSmall := 2*reached >= entries, 8*reached >= entries && 4*entries <= rows
	if !isMostlyReached && !isSmall {
		return false
	}
	return datatype.Equal(dictionary.DataType(), n.source.Type()) && !MayComplain(n.of)
}

// keep returns the concatenation of parts, and makes it the values of m if there is room. The caller releases it.
func (m *entryMemo) keep(c *funcs.Ctx, dictionary arrow.Array, parts ...arrow.Array) arrow.Array {
	if !m.reserve(c.Budget, parts) {
		return vec.Concat(c.Mem, parts)
	}
	m.dictionary, m.values = dictionary, vec.ConcatCopy(vec.UninitializedAllocator{}, parts)
	m.values.Retain()
	return m.values
}

// locate returns the index in m.values of each entry. Entries that m lacks get the next indexes, and firsts has the
// positions at which they first occur. These ascend, so the first error is that of the first row that has one.
func (m *entryMemo) locate(entries []int32) (places, firsts []int32) {
	known, count := m.places, int32(0)
	if m.values != nil {
		count = int32(m.values.Len())
	}
	places = make([]int32, len(entries))
	for i, entry := range entries {
		if known[entry] == 0 {
			count++
			known[entry], firsts = count, append(firsts, int32(i))
		}
		places[i] = known[entry] - 1
	}
	return places, firsts
}

// computeEntries returns the values for some rows of the input. isQuiet is false if one of them may have a warning. Such
// values must be computed again for later rows, because the caller may have discarded the warning or not needed the row.
func (in *input) computeEntries(
	c *funcs.Ctx, rows []int32, compute entryFunc,
) (values arrow.Array, isQuiet bool, err error) {
	some := in.sub(rows)
	defer some.release()
	some.hasNewEntries = true
	watched, warned := *c, false
	watched.Warn = func(w warning.Warning) {
		warned = true
		c.Warn(w)
	}
	v, err := compute(&watched, some)
	if err != nil {
		return nil, false, err
	}
	defer v.Release()
	values, err = Expand(c, v, some.n)
	return values, !warned && !in.whole().hasLosses, err
}

// reserve charges b for the memo with these values, and reports whether there is room. Closing b releases the bytes.
func (m *entryMemo) reserve(b *budget.Budget, values []arrow.Array) bool {
	m.budget.Grow(-m.charged)
	m.budget, m.charged = b, 0
	size := 4 * int64(cap(m.places))
	for _, a := range values {
		size += vec.ArraySize(a)
	}
	if b == nil || size > budget.Lower(mostMemoBytes, b.Limit()/memoPart) || !b.TakeSpare(size) {
		m.places, m.values = nil, nil
		return false
	}
	m.charged = size
	return true
}
