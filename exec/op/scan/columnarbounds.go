package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// groupFilter rules out row groups by the statistics of a column, for a join or a sort above the scan.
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

// mayHave reports whether a row group may contain rows that pass all filters, judging by the column statistics in the file.
func (p *columnarScan) mayHave(r *columnarRange, group int) bool {
	rulesOut := func(g groupFilter) bool { return !g.mayPass(r.file.Bounds(group, p.want[g.column], funcs.CastStored)) }
	return r.verdicts[group] != bounds.None && !slices.ContainsFunc(p.groupFilters, rulesOut)
}

// verdicts returns what the statistics of each row group tell about the conditions of the scan.
func (p *columnarScan) verdicts(r *columnarRange) map[int]bounds.Verdict {
	f, groups := r.file, r.groups
	if len(p.written) == 0 {
		return nil
	}
	known := make([]*bounds.Column, len(p.want))
	mayHideNaN := false
	statistics := func(c *expr.Column) *bounds.Column {
		if _, whole := p.columns.wholeColumn(c.Index); !whole {
			return nil
		}
		i := p.columns.from[c.Index].decoded
		mayHideNaN = mayHideNaN || datatype.IsFloating(c.T)
		if known[i] == nil {
			known[i] = zonesOf(f, groups, p.want[i], c.T)
			if !r.src.NeedsPlans() { // otherwise each lookup would be a round trip
				known[i].Has = func(zone int, values arrow.Array) bool { return f.MayContain(r.src, groups[zone], p.want[i], values) }
			}
		}
		return known[i]
	}
	out := map[int]bounds.Verdict{}
	for i, verdict := range bounds.Test(p.env.Funcs, expr.All(p.written), len(groups), statistics) {
		if verdict != bounds.All || !mayHideNaN {
			out[groups[i]] = verdict
		}
	}
	return out
}

// zonesOf returns the statistics of a column in the row groups, with bounds of type t.
func zonesOf(f columnar.File, groups []int, column columnar.Column, t arrow.DataType) *bounds.Column {
	nulls := make([]bounds.Verdict, len(groups))
	least, largest := make([]arrow.Array, len(groups)), make([]arrow.Array, len(groups))
	for i, g := range groups {
		b := f.Bounds(g, column, funcs.CastStored)
		least[i], largest[i] = b.Min, b.Max
		switch b.Nulls {
		case b.Rows:
			nulls[i] = bounds.All
		case 0:
			nulls[i] = bounds.None
		}
	}
	return &bounds.Column{Least: joinBounds(least, t), Largest: joinBounds(largest, t), Nulls: nulls}
}

// joinBounds returns the values as one array on the heap, with NULL for an unknown one, or nil if all are unknown.
func joinBounds(values []arrow.Array, t arrow.DataType) arrow.Array {
	isKnown := func(v arrow.Array) bool { return v != nil && datatype.Equal(v.DataType(), t) }
	switch {
	case !slices.ContainsFunc(values, isKnown):
		return nil
	case len(values) == 1:
		return values[0]
	}
	null := datatype.Nulls(memory.DefaultAllocator, t, 1)
	for i, v := range values {
		if !isKnown(v) {
			values[i] = null
		}
	}
	return vec.Concat(memory.DefaultAllocator, values)
}
