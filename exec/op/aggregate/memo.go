package aggregate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// sourceMemo remembers a number for each row of the arrays that batches select their keys from: the dictionary of a
// column, or one side of a join. The strings of such a row are read once, however often it is selected.
type sourceMemo struct {
	sources []arrow.Array // the arrays that the last batch selected from
	known   []uint32      // for each of their rows: its number plus one, or 0
	missed  []int32       // positions in the batch
	unknown []int32       // the distinct rows at those positions
	numbers []uint32      // of those rows
}

// maxSourceRows limits the rows of a source, because each task has its own memo.
const maxSourceRows = 1 << 18

// mayRepeat reports whether a memo pays off for some selected rows of source. It does not for the rows that a filter
// has left of one batch.
func mayRepeat(source arrow.Array, rows []int32, batchRows int) bool {
	return len(rows) > 0 && source.Len() <= maxSourceRows && (source.Len() > batchRows || !vec.Ascends(rows))
}

// number sets ids to the numbers of keys, whose columns select the same rows. It calls insert for those it lacks.
func (m *sourceMemo) number(keys keyRows, ids []uint32, insert func(keyRows, []uint32)) {
	if !slices.Equal(keys.cols, m.sources) {
		m.release()
		m.sources, m.known = vec.RetainAll(keys.cols), vec.Zeroed(m.known, keys.cols[0].Len())
	}
	rows, known := keys.rows[0], m.known
	if recall(ids, known, rows) {
		return
	}
	m.missed = vec.Sized(m.missed, len(ids))
	missed := m.missed[:findMissed(m.missed, ids)]
	m.unknown = vec.Sized(m.unknown, len(missed))
	unknown, n := m.unknown, 0
	for _, i := range missed {
		row := rows[i]
		unknown[n] = row
		n += int(1 - known[row])
		known[row] = 1
	}
	m.numbers = vec.Sized(m.numbers, n)
	insert(keyRows{cols: keys.cols, rows: slices.Repeat([][]int32{unknown[:n]}, len(keys.cols))}, m.numbers)
	for j, number := range m.numbers {
		known[unknown[j]] = number + 1
	}
	for _, i := range missed {
		ids[i] = known[rows[i]] - 1
	}
}

// recall sets ids to the numbers of rows, and reports whether all are known. The others have their top bit set.
//
//go:noinline
func recall(ids, known []uint32, rows []int32) bool {
	var all uint32
	for i, row := range rows[:len(ids)] {
		id := known[row] - 1
		ids[i] = id
		all |= id
	}
	return all>>31 == 0
}

//go:noinline
func findMissed(missed []int32, ids []uint32) (n int) {
	for i, id := range ids {
		missed[n] = int32(i)
		n += int(id >> 31)
	}
	return n
}

func (m *sourceMemo) size() int64 { return 4 * int64(len(m.known)) }

func (m *sourceMemo) release() {
	vec.ReleaseAll(m.sources)
	m.sources, m.known = nil, m.known[:0]
}
