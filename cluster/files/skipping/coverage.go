package skipping

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Coverage describes which rows of a split are known to pass a filter. If the coverage is known, the split's result does not depend on the constants in
// the filter.
type Coverage uint8

// The kinds of coverage.
const (
	Unknown   Coverage = iota
	AllRows            // it keeps every row
	AllValues          // it tests one column, and keeps exactly the rows in which that is not NULL; most logs have a few rows without a time
)

// Holds returns the coverage of each of the scan's filters for split. When called after Store, it also uses the summaries that the task returned.
func (s *Scan) Holds(split *winnowpb.Split) ([]Coverage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.zones(split.Files)
	defer z.close()
	z.onlyRanges = true // a Bloom filter is rarely what proves a condition
	holds := make([]Coverage, len(s.spec.Filters))
	for _, f := range s.filters {
		verdicts, err := z.test(f.cond)
		switch {
		case err != nil:
			return nil, err
		case !slices.ContainsFunc(verdicts, func(v bounds.Verdict) bool { return v != bounds.All }):
			holds[f.index] = AllRows
		default:
			holds[f.index] = z.byNulls(f.cond)
		}
	}
	return holds, nil
}

// byNulls returns the coverage of a condition on a single column, by considering the column's NULLs separately from its other values. The condition must
// already have been passed to z.test.
func (z *zones) byNulls(cond expr.Expr) Coverage {
	columns := z.s.inputsOf(cond)
	if len(columns) != 1 || columns[0].ofFile() || z.known[columns[0]] == nil {
		return Unknown
	}
	known := z.known[columns[0]]
	given := func(nulls bounds.Verdict) []bounds.Verdict {
		c := *known
		c.Nulls = slices.Repeat([]bounds.Verdict{nulls}, len(z.files))
		return z.s.memo.Test(z.s.funcs, cond, len(z.files), func(*expr.Column) *bounds.Column { return &c })
	}
	ofValues, ofNulls := given(bounds.None), given(bounds.All)
	for i := range z.files {
		if ofNulls[i] != ofNulls[0] || ofValues[i] != bounds.All && known.Nulls[i] != bounds.All {
			return Unknown
		}
	}
	switch ofNulls[0] {
	case bounds.All:
		return AllRows
	case bounds.None:
		return AllValues
	}
	return Unknown
}
