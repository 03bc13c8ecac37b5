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
// A dictionary is any array whose rows are selected repeatedly: that of a cached or stored column, or a side of a join.
//
// An entry is computed when a row first has it, so an entry that no row reaches can neither fail nor warn. Only an
// expression that can do neither may be computed for all remaining entries at once, which saves appending them.
type entryMemo struct {
	dictionary arrow.Array // identifies the entries, and is not retained; nil: places and values are not valid
	places     []int32     // the index in values of each entry plus 1, or 0 if it has not been computed
	values     arrow.Array // the computed entries, in memory of the garbage collector
	isWhole    bool        // values has all entries in their order, and places is not used
	staysLazy  bool        // computing the remaining entries has once been in vain
	budget     *budget.Budget
	charged    int64
	tooLarge   arrow.Array // the last dictionary whose values did not fit
}

const (
	// A lookup in a large memo misses the processor's cache. So a dictionary may have as many entries for each row of a
	// batch as the expression costs lookups, but no more than mostEntries.
	entryLookupCost, mostEntries = 16, 1 << 17
	// A batch with new entries copies all values, so they are limited to this size, and to this part of the budget.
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
	if entries == nil || in.hasNewEntries { // these do not repeat here, but another expression may have had them
		return dictionary, entries
	}
	most := min(mostEntries, max(in.n/2, in.n*n.cost/entryLookupCost))
	if dictionary.Len() > most || vec.Ascends(entries) { // a filter leaves ascending rows, which do not repeat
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
	if entries == nil {
		return nil, nil, nil
	}
	m := cmp.Or(slot.Swap(nil), new(entryMemo)) // no other goroutine can use it meanwhile
	defer slot.Store(m)
	if m.tooLarge == dictionary && dictionary.Len() > in.n/2 { // otherwise the repeats within one batch still pay
		return nil, nil, nil
	}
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
	if !m.staysLazy && suitsWhole(n, dictionary, m.count()+len(firsts), in.n) {
		m.staysLazy = true // also if the values do not fit in memory, which is a panic
		if all := m.computeWhole(c, n, dictionary, compute); all != nil {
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
	if !isQuiet {
		return vec.Concat(c.Mem, m.followedBy(fresh)), places, nil
	}
	return m.keep(c, dictionary, m.followedBy(fresh)...), places, nil
}

// count returns the number of entries that have been computed.
func (m *entryMemo) count() int {
	if m.values == nil {
		return 0
	}
	return m.values.Len()
}

// followedBy returns the values of m, if there are any, and then fresh.
func (m *entryMemo) followedBy(fresh arrow.Array) []arrow.Array {
	if m.values == nil {
		return []arrow.Array{fresh}
	}
	return []arrow.Array{m.values, fresh}
}

// locate returns the index in m.values of each entry. Entries that m lacks get the next indexes, and firsts has the
// positions at which they first occur. These ascend, so the first error is that of the first row that has one.
func (m *entryMemo) locate(entries []int32) (places, firsts []int32) {
	known, count := m.places, int32(m.count())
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

// suitsWhole reports whether to compute all entries of a dictionary, of which rows have reached some. A filter may
// keep later rows from the others, so those must be few, or few compared with the rows of a batch.
func suitsWhole(n *notes, dictionary arrow.Array, reached, rows int) bool {
	entries := dictionary.Len()
	isMostlyReached, isSmall := 2*reached >= entries, 8*reached >= entries && 4*entries <= rows
	if !isMostlyReached && !isSmall {
		return false
	}
	return datatype.Equal(dictionary.DataType(), n.source.Type()) && !MayComplain(n.of)
}

// computeWhole returns the values of all entries in their order, or nil as computeQuietly does. It does not change m.
func (m *entryMemo) computeWhole(c *funcs.Ctx, n *notes, dictionary arrow.Array, compute entryFunc) arrow.Array {
	known := int32(m.count())
	if known == 0 {
		return computeQuietly(c, n, dictionary, compute)
	}
	order, missing := make([]int32, len(m.places)), make([]int32, 0, len(m.places)-int(known))
	for entry, place := range m.places {
		if order[entry] = place - 1; place == 0 || place > known {
			order[entry], missing = known+int32(len(missing)), append(missing, int32(entry))
		}
	}
	rest := vec.Take(c.Mem, dictionary, missing)
	defer rest.Release()
	fresh := computeQuietly(c, n, rest, compute)
	if fresh == nil {
		return nil
	}
	defer fresh.Release()
	all := vec.Concat(c.Mem, m.followedBy(fresh))
	defer all.Release()
	return vec.Take(c.Mem, all, order)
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

// keep returns the concatenation of parts, and makes it the values of m if c.Budget has room. The caller releases the
// result. The charge ends when the budget is closed.
func (m *entryMemo) keep(c *funcs.Ctx, dictionary arrow.Array, parts ...arrow.Array) arrow.Array {
	m.budget.Grow(-m.charged)
	m.budget, m.charged = c.Budget, 0
	size := 4 * int64(cap(m.places))
	for _, a := range parts {
		size += vec.ArraySize(a)
	}
	isSmall := c.Budget != nil && size <= budget.Lower(mostMemoBytes, c.Budget.Limit()/memoPart)
	if !isSmall || !c.Budget.TakeSpare(size) {
		m.places, m.values, m.tooLarge = nil, nil, dictionary
		return vec.Concat(c.Mem, parts)
	}
	m.dictionary, m.values, m.charged = dictionary, vec.ConcatCopy(vec.UninitializedAllocator{}, parts), size
	m.values.Retain()
	return m.values
}
