package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/columnar"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
)

// groupFilter rules out row groups by the statistics of a column.
type groupFilter struct {
	column  int // among the needed data columns
	mayPass func(columnar.Bounds) bool
}

// addGroupFilter adds a filter on an output column, if the column has statistics.
func (p *columnarScan) addGroupFilter(column int, mayPass func(columnar.Bounds) bool) {
	if _, whole := p.columns.wholeColumn(column); whole {
		p.groupFilters = append(p.groupFilters, groupFilter{p.columns.from[column].decoded, mayPass})
	}
}

// addPredicates adds a group filter for each condition that compares a column with constants.
func (p *columnarScan) addPredicates() error {
	for _, f := range p.filters {
		c, ok, err := p.predicate(f)
		if err != nil {
			return err
		}
		if ok {
			column := slices.Index(p.columns.need.Columns, c.Column)
			p.groupFilters = append(p.groupFilters, groupFilter{column, func(b columnar.Bounds) bool { return mayHold(b, c) }})
		}
	}
	return nil
}

// mayHave reports whether a row group may contain rows that pass all filters, judging by the column statistics in the file.
func (p *columnarScan) mayHave(f columnar.File, group int) bool {
	return !slices.ContainsFunc(p.groupFilters, func(g groupFilter) bool { return !g.mayPass(f.Bounds(group, p.want[g.column])) })
}

// mayHold reports whether the condition can be true for a value within bounds.
func mayHold(b columnar.Bounds, c colbuf.Predicate) bool {
	switch c.Op {
	case colbuf.IsNull:
		return b.Nulls != 0
	case colbuf.HasSuffix, colbuf.Contains, colbuf.InKeySet, colbuf.NotEqual, colbuf.IsNotNull:
		return b.Nulls < b.Rows
	}
	if b.Nulls == b.Rows {
		return false
	}
	for i := range c.Values.Len() {
		if within(b, c.Op, c.Values, i) {
			return true
		}
	}
	return false
}

// within reports whether the comparison "x OP values[i]" can be true for some x within the bounds b. The second argument is the operator OP.
func within(b columnar.Bounds, how colbuf.PredicateOp, values arrow.Array, i int) bool {
	if b.Min != nil && !datatype.Equal(b.Min.DataType(), values.DataType()) || b.Max != nil && !datatype.Equal(b.Max.DataType(), values.DataType()) {
		return true
	}
	low, high := -1, 1 // how the least and the largest value compare with it
	if b.Min != nil {
		low = vec.Compare(b.Min, 0, values, i)
	}
	if b.Max != nil {
		high = vec.Compare(b.Max, 0, values, i)
	}
	switch how {
	case colbuf.Less:
		return low < 0
	case colbuf.LessEqual:
		return low <= 0
	case colbuf.Greater:
		return high > 0
	case colbuf.GreaterEqual:
		return high >= 0
	case colbuf.HasPrefix:
		return high >= 0
	}
	return low <= 0 && high >= 0
}
