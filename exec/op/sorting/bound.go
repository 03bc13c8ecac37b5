package sorting

import (
	"bytes"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// This file lets a sort with a limit, and the operators below it, drop the rows that cannot be among the first.

// Limit implements TopKeyFilter.
func (s *Sorter) Limit() int64 { return s.first.Count }

// Descending implements TopKeyFilter.
func (s *Sorter) Descending() bool { return s.keys.Orders[0].Desc }

// Borrow implements TopKeyFilter.
func (s *Sorter) Borrow(on bool) { s.borrows = on }

// Bound implements TopKeyFilter.
func (s *Sorter) Bound() *op.Bound {
	if s.borrows {
		return s.env.Top.Borrow(s.bound)
	}
	return s.bound
}

// Bounded implements TopKeyFilter.
func (s *Sorter) Bounded() bool { return s.Bound() != nil }

// shouldRank reports whether a new bound is worth a sort, although there are too few rows for a truncation. Below a
// selective condition, every further row can cost the pages of all its columns.
func (s *Sorter) shouldRank() bool {
	return s.borrows && s.limit() <= s.rows && s.rows <= spareRows && s.rows > s.ranked*9/8
}

// setBound takes the bound from the first rows, if there are enough of them.
func (s *Sorter) setBound(refs []vec.Ref) {
	if s.limit() == 0 || int64(len(refs)) < s.limit() {
		return
	}
	last := refs[len(refs)-1]
	cols := s.columns[last.Batch]
	s.bound = &op.Bound{
		Key:        s.keys.appendKey(nil, cols, int(last.Row)),
		First:      vec.Take(memory.DefaultAllocator, cols[0], []int32{last.Row}),
		NullsFirst: s.keys.Orders[0].NullsFirst,
	}
	s.bound.First.NullN() // it caches its result, which other tasks must not do at the same time
	s.env.Top.Offer(s.bound)
}

// belowBound returns the rows of rec that can still be among the top rows, or nil if there are none. It takes ownership of rec. It filters by the first
// sort key alone before it encodes the other keys.
func (s *Sorter) belowBound(rec arrow.Record) (arrow.Record, error) {
	first, err := expr.EvalArray(s.env.Funcs, s.keys.Exprs[0], rec)
	if err != nil {
		rec.Release()
		return nil, err
	}
	rec = op.KeepRows(s.env, rec, s.Candidates(first))
	first.Release()
	if rec == nil || len(s.keys.Exprs) == 1 || s.bound == nil {
		return rec, nil
	}
	if err := s.keys.Encode(s.env, rec, &s.buf); err != nil {
		rec.Release()
		return nil, err
	}
	var keep []int32
	for i := range int(rec.NumRows()) {
		if bytes.Compare(s.buf.Key(i), s.bound.Key) < 0 {
			keep = append(keep, int32(i))
		}
	}
	return op.KeepRows(s.env, rec, keep), nil
}

// Candidates implements TopKeyFilter.
func (s *Sorter) Candidates(first arrow.Array) []int32 {
	bound := s.Bound()
	// A borrowed bound can be the very row, from an earlier attempt of this task.
	tiesMayWin := len(s.keys.Exprs) > 1 || bound != s.bound
	return rowsBefore(first, s.keys.Orders[0], bound.First, 0, tiesMayWin)
}

// Contenders implements TopKeyFilter.
func (s *Sorter) Contenders(first arrow.Array) []int32 {
	order := s.keys.Orders[0]
	refs := vec.SortRows([][]arrow.Array{{first}}, s.keys.Orders[:1], vec.First{Count: s.limit()}, s.env.Slot.Yield)
	if len(refs) == 0 {
		return nil
	}
	last, at := first, int(refs[len(refs)-1].Row)
	if s.bound != nil && len(rowsBefore(s.bound.First, order, last, at, false)) > 0 {
		last, at = s.bound.First, 0
	}
	order.NullsFirst = order.NullsFirst || !vec.IsNull(last, at) // so NULLs pass
	return rowsBefore(first, order, last, at, true)
}

// rowsBefore returns the rows of a that sort before value at of bound, and those equal to it if ties is set.
func rowsBefore(a arrow.Array, o vec.Order, bound arrow.Array, at int, ties bool) (rows []int32) {
	var buf [wordsAtOnce]uint64
	exact := loadWords(buf[:1], bound, at, o)
	word := buf[0]
	exact = exact && word != 0 && word != math.MaxUint64
	if exact && !ties {
		word--
	}
	var key, boundKey []byte
	if !exact {
		boundKey = vec.AppendSortKey(nil, bound, at, o.Desc, o.NullsFirst)
	}
	for from := 0; from < a.Len(); from += len(buf) {
		words := buf[:min(len(buf), a.Len()-from)]
		loadWords(words, a, from, o)
		for i, w := range words {
			if w > word {
				continue
			}
			if w == word && !exact {
				key = vec.AppendSortKey(key[:0], a, from+i, o.Desc, o.NullsFirst)
				if c := bytes.Compare(key, boundKey); c > 0 || c == 0 && !ties {
					continue
				}
			}
			rows = append(rows, int32(from+i))
		}
		if from == 0 { // the other rows are probably alike
			rows = slices.Grow(rows, len(rows)*(a.Len()/len(buf)))
		}
	}
	return rows
}
