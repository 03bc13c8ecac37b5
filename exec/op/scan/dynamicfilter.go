package scan

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// PushFilter implements op.FilterTarget. A filter on a partition column skips whole files, and a filter on a data column skips rows while
// they are decoded. A scan with a limit ignores filters: it must return the same rows with and without them.
func (s *scan) PushFilter(key expr.Expr, f *op.DynamicFilter) error {
	if s.spec.Limit > 0 {
		return nil
	}
	if column, ok := dataColumn(s.spec, key); ok && f.Keys != nil {
		return s.addRowFilter(column, f.Keys)
	}
	return s.files.addFilter(s.env, s.spec, s.schema, key, f)
}

// dataColumn returns the output column that key is, if its values come from the files.
func dataColumn(spec *winnowpb.Scan, key expr.Expr) (int, bool) {
	column, ok := key.(*expr.Column)
	if !ok {
		return 0, false
	}
	return column.Index, spec.Columns[column.Index].Source == winnowpb.ScanColumn_DATA
}

// addRowFilter makes the decoder drop rows whose value in the given output column is not in keys, if the decoder supports that. It must be called before
// any row is read. Filters from joins lower in the plan arrive later but are tested first, since they exclude more rows.
func (s *scan) addRowFilter(column int, keys *colbuf.KeySet) error {
	data, ok := s.columns.wholeColumn(column)
	if !ok {
		return nil
	}
	p := colbuf.Predicate{Column: data, Op: colbuf.InKeySet, Keys: keys}
	if s.checksEveryValue() || !s.table.Pushes(p) || s.prunesBy(data) {
		return nil
	}
	where := s.columns.need.Where
	at := slices.IndexFunc(where, func(p colbuf.Predicate) bool { return p.Op == colbuf.InKeySet })
	if at < 0 {
		at = len(where)
	}
	s.columns.need.Where = slices.Insert(where, at, p)
	return s.openDecoder()
}
