package scan

import (
	"slices"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// topKey is the first key of an ORDER BY with LIMIT above the scan. Where rows are stored by column, it is tested
// against the sort's bound before the other columns are read.
type topKey struct {
	filter op.TopKeyFilter // nil: there is none
	column int             // among the output columns
	every  bool            // all output rows reach the sort

	// For the column cache.
	bound      *op.Bound
	conditions []colbuf.Condition // that of bound, and then the scan's own; nil: bound cannot be tested
}

// cachedConditions returns the conditions for the next rows from the column cache.
func (s *scan) cachedConditions() []colbuf.Condition {
	t, u := &s.top, &s.unfiltered
	if t.filter == nil || u.hasOddities() { // those are counted as in the text
		return u.conditions
	}
	t.filter.Borrow(true)
	if bound := t.filter.Bound(); bound != t.bound {
		s.setBound(bound)
	}
	key := &u.parts[s.columns.from[t.column].decoded]
	if t.conditions == nil || (t.bound.NullsFirst && key.reader.HasNulls()) {
		return u.conditions
	}
	return t.conditions
}

func (s *scan) setBound(bound *op.Bound) {
	t := &s.top
	t.bound, t.conditions = bound, nil
	data, _ := s.columns.wholeColumn(t.column)
	p := colbuf.Predicate{Column: data, Op: colbuf.LessEqual, Values: bound.First}
	if t.filter.Descending() {
		p.Op = colbuf.GreaterEqual
	}
	if s.table.Pushes(p) {
		t.conditions = slices.Concat(colbuf.NewConditions(s.columns.need.Columns, []colbuf.Predicate{p}), s.unfiltered.conditions)
	}
}

// hasFirstRows reports whether the batch has enough rows to give the sort a better bound.
func (s *scan) hasFirstRows() bool {
	return s.top.filter != nil && int64(s.cols.Rows()) >= s.top.filter.Limit()
}
