package bounds

import (
	"slices"
	"sort"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// valueList holds the constants of x IN (list).
type valueList struct {
	sorted    arrow.Array // without NULLs; nil if none remain
	narrowed  arrow.Array // the same for Column.Has, or nil
	otherwise outcome     // of a value that is not in the list
	hasNoTime bool        // see isNoTime
}

// in returns the possible truth values of x IN (list) in each zone.
func (t *tester) in(e *expr.Call) []outcome {
	s := t.summarize(e.Args[0])
	list := t.listOf(e, &s)
	if list == nil || (s.promised && list.hasNoTime) {
		return t.unknown()
	}
	values := list.sorted
	if values == nil {
		return t.each(func(int) outcome { return isNull })
	}
	mayHave := t.lookup(e.Args[0], list.narrowed)
	order := func(k int, bound funcs.Vec, i int) int { return vec.Compare(values, k, bound.Array, bound.At(i)) }
	return t.each(func(i int) outcome {
		first := 0 // the least value that is not below the zone
		if has(s.least, i) {
			first = sort.Search(values.Len(), func(k int) bool { return order(k, s.least, i) >= 0 })
		}
		inside := first < values.Len() && (!has(s.largest, i) || order(first, s.largest, i) <= 0)
		always := inside && below(&s, &s, i, true)
		return (when(inside && s.null(i) != All && mayHave(i), isTrue) | when(!always, list.otherwise)).strict(s.null(i))
	})
}

// listOf returns the constants of e, or nil if they decide nothing. s summarizes its first argument.
func (t *tester) listOf(e *expr.Call, s *summary) *valueList {
	if t.memo == nil {
		return t.newList(e, s)
	}
	list, ok := t.memo.lists[e]
	if !ok && allConstant(e.Args[1:]) {
		made := len(t.made)
		list = t.newList(e, s)
		t.made = t.made[:made] // its arrays outlive t
	}
	t.memo.lists[e] = list
	return list
}

func (t *tester) newList(e *expr.Call, s *summary) *valueList {
	x, list := e.Args[0], &valueList{otherwise: isFalse}
	found := make([]arrow.Array, 0, len(e.Args))
	for _, item := range e.Args[1:] {
		v, ok := t.evaluate(item)
		switch {
		case !ok || !v.Const || !ordered(x.Type(), item.Type()) || hidesErrors(x, item):
			return nil
		case has(v, 0):
			found = append(found, v.Array)
		default:
			list.otherwise = isNull
		}
		list.hasNoTime = list.hasNoTime || isNoTime(item)
	}
	if len(found) == 0 {
		return list
	}
	mayLookUp := t.memo != nil || t.looksUp(x)
	if t.zones == 1 && !mayLookUp { // one value decides, which saves sorting a long list
		at := max(0, slices.IndexFunc(found, func(v arrow.Array) bool { return s.covers(v, 0) }))
		found = found[at : at+1]
	}
	slices.SortFunc(found, func(a, b arrow.Array) int { return vec.Compare(a, 0, b, 0) })
	list.sorted = t.keep(vec.Concat(t.c.Mem, found))
	if col := plainColumn(x); col != nil && mayLookUp {
		list.narrowed = t.narrowed(list.sorted, col.T)
	}
	return list
}
