package sorting

import (
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// leaders finds rows that cannot be among the first of their partitions, without sorting. It keeps the best words (see
// loadWords) of the first key that orders a partition. A row whose word is behind all of them has lost.
type leaders struct {
	first      vec.First
	order      vec.Order
	partitions *hashtable.Table
	keys       hashtable.Keys
	best       []uint64 // first.Count for each partition, inverted so that 0 is a free place, the largest first
	seen       int64    // rows
	memory     op.Reservation

	ids   []uint32
	words []uint64
	rows  []int32
}

const (
	mostLeaders     = 32 // of a partition; they are inserted one by one
	maxLeadersBytes = 32 << 20
)

// startLeaders is called before a truncation, and reports whether it has made the leaders. They only cost time unless
// rows lose, which a sort must have shown first.
func (s *Sorter) startLeaders() bool {
	first := s.first
	ranksPartitions := first.Per > 0 && first.Per < len(s.keys.Exprs) && first.Count <= mostLeaders
	rowsLose := (s.rows-s.kept)*uselessDrop >= s.rows
	if s.hadLeaders || !ranksPartitions || !rowsLose || slices.ContainsFunc(s.keys.Exprs, expr.IsVolatile) {
		return false
	}
	s.hadLeaders = true
	s.leaders = &leaders{
		first: first, order: s.keys.Orders[first.Per], partitions: hashtable.New(), memory: op.NewReservation(s.env.Budget),
	}
	return true
}

// unbeaten returns the rows that have not lost, given all their sort keys. Each row must be passed once as new, and may
// then be tested again. The result is valid until the next call.
func (l *leaders) unbeaten(cols []arrow.Array, areNew bool) []int32 {
	l.ids = l.partitionsOf(cols[:l.first.Per], l.ids)
	return l.unbeatenBy(cols[l.first.Per], areNew)
}

// partitionsOf returns the number of the partition of each row, in the memory of ids.
func (l *leaders) partitionsOf(keys []arrow.Array, ids []uint32) []uint32 {
	ids = vec.Sized(ids, keys[0].Len())
	l.keys.Set(keys, len(ids))
	l.partitions.Insert(&l.keys, ids)
	return ids
}

// unbeatenBy is unbeaten for the rows whose partitions are in l.ids, given the first key that orders them.
func (l *leaders) unbeatenBy(key arrow.Array, areNew bool) []int32 {
	n, count := len(l.ids), int(l.first.Count)
	l.rows = vec.Sized(l.rows, n)
	if size := count * l.partitions.Len(); size > cap(l.best) {
		l.best = append(make([]uint64, 0, 2*size), l.best...)
	}
	l.best = l.best[:count*l.partitions.Len()]
	l.memory.Add(l.partitions.Size() + 8*int64(cap(l.best)) - l.memory.Bytes())

	if areNew {
		l.seen += int64(n)
	}
	l.words = vec.Sized(l.words, n)
	loadWords(l.words, key, 0, l.order)
	if areNew {
		l.insertAll()
	}
	return l.test(l.rows)
}

// insertAll enters the words of a batch. It begins at the end with the better word, since rows are often in order, and
// the others then lose at once.
func (l *leaders) insertAll() {
	ids, words, count := l.ids, l.words, int(l.first.Count)
	i, step := 0, 1
	if last := len(words) - 1; last > 0 && words[last] < words[0] {
		i, step = last, -1
	}
	for best := l.best; uint(i) < uint(len(words)); i += step {
		if end := (int(ids[i]) + 1) * count; ^words[i] > best[end-1] {
			l.insert(best[end-count:end], ^words[i])
		}
	}
}

// test returns, in out, the rows that have not lost.
func (l *leaders) test(out []int32) []int32 {
	best, words, count, n := l.best, l.words, int(l.first.Count), 0
	for i, id := range l.ids[:len(words)] {
		out[n] = int32(i)
		_, lost := bits.Sub64(^words[i], best[int(id)*count+count-1], 0) // a branch would be mispredicted
		n += 1 - int(lost)
	}
	return out[:n]
}

func (l *leaders) insert(best []uint64, word uint64) {
	if l.first.By == vec.DenseRank && slices.Contains(best, word) {
		return
	}
	for i, other := range best {
		best[i], word = max(other, word), min(other, word)
	}
}

// dropLosers takes new rows with their sort keys, and returns those that have not lost, or nil.
func (s *Sorter) dropLosers(rec arrow.Record, cols []arrow.Array) (arrow.Record, []arrow.Array) {
	rows := s.leaders.unbeaten(cols, true)
	s.limitLeaders()
	defer vec.ReleaseAll(cols)
	if rec = op.KeepRows(s.env, rec, rows); rec == nil {
		return nil, nil
	}
	kept := make([]arrow.Array, len(cols))
	for k, e := range s.keys.Exprs {
		if c, ok := e.(*expr.Column); ok {
			kept[k] = rec.Column(c.Index)
			kept[k].Retain()
		} else {
			kept[k] = vec.Take(s.env.Mem, cols[k], rows)
		}
	}
	return rec, kept
}

// addSelected is addBatch for rows that select their partition from few strings, such as a dictionary. It looks up only
// these strings, and copies only the rows that have not lost. For other rows it does nothing, and ok is false.
func (s *Sorter) addSelected(rec arrow.Record) (ok bool, err error) {
	isComputed := func(e expr.Expr) bool { _, isColumn := e.(*expr.Column); return !isColumn }
	l := s.leaders
	if l == nil || s.first.Per != 1 || slices.ContainsFunc(s.keys.Exprs, isComputed) {
		return false, nil
	}
	source, selected := expr.Selected(rec, s.keys.Exprs[0])
	if _, isText := source.(*array.String); !isText || source.Len() > len(selected) {
		return false, nil
	}
	l.ids = vec.Sized(l.ids, len(selected))
	ids, ofSource := l.ids, l.partitionsOf([]arrow.Array{source}, nil)
	for i, row := range selected {
		ids[i] = ofSource[row]
	}
	rows := l.unbeatenBy(rec.Column(s.keys.Exprs[1].(*expr.Column).Index), true)
	s.limitLeaders()
	if len(rows) > 0 {
		_, err = s.keep(vec.Gather(vec.Select(s.env.Mem, rec, rows)), false)
	}
	return true, err
}

// limitLeaders drops the leaders if they take too much memory.
func (s *Sorter) limitLeaders() {
	if m := &s.leaders.memory; m.Bytes() > maxLeadersBytes || m.ShouldSpill() {
		s.dropLeaders()
	}
}

func (s *Sorter) dropLeaders() {
	if s.leaders != nil {
		s.leaders.memory.Free()
		s.leaders = nil
	}
}

// survivors is like sort, but if there are leaders, the result may be unsorted and have some more rows. Equal rows keep
// their order.
func (s *Sorter) survivors() []vec.Ref {
	if s.leaders == nil {
		return s.sort()
	}
	refs := make([]vec.Ref, 0, min(s.rows, int64(len(s.leaders.best))))
	for b, cols := range s.columns {
		for _, row := range s.leaders.unbeaten(cols, false) {
			refs = append(refs, vec.Ref{Batch: int32(b), Row: row})
		}
	}
	if len(refs) <= 2*len(s.leaders.best) {
		return refs
	}
	if 2*int64(len(refs)) > s.leaders.seen { // the words hardly tell the rows apart
		s.dropLeaders()
	}
	return s.sort()
}
