package skipping

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// firstRows describes an ORDER BY with a LIMIT, or min or max of a time, directly above a scan without filters. If the
// statistics show that enough rows sort at or before some value, a file range whose rows all sort after that value can
// be skipped.
type firstRows struct {
	column     *column // the first key
	count      int64
	descending bool
	nullsFirst bool  // rows in which the column is NULL may come first
	last       bound // no row after it is among the first; unknown until foresee finds one
}

// bound refers to one value in an Arrow array. The zero value means that the bound is unknown.
type bound struct {
	values arrow.Array
	at     int
}

func (b bound) known() bool { return b.values != nil && !vec.IsNull(b.values, b.at) }

// findFirstRows sets s.first if the plan tree n needs only the first rows of the scan.
func (s *Scan) findFirstRows(n *winnowpb.Node) error {
	for _, in := range n.Inputs {
		if err := s.findFirstRows(in); err != nil {
			return err
		}
	}
	keys, count := firstKeys(n)
	var all []*firstRows
	for _, key := range keys {
		c, replacesNulls, err := s.columnBelow(n, key.Expr)
		if c == nil {
			return err
		}
		isOtherAggregate := n.GetAggregate() != nil && (!c.ofTime || datatype.IsFloating(c.t)) // dialects differ on NaN
		if isOtherAggregate || s.use(c, bounds.Range) == 0 {
			return nil
		}
		nullsFirst := key.NullsFirst || replacesNulls
		all = append(all, &firstRows{column: c, count: count, descending: key.Descending, nullsFirst: nullsFirst})
	}
	s.first = append(s.first, all...)
	return nil
}

// firstKeys returns orders such that the first count rows in each decide the output of n.
func firstKeys(n *winnowpb.Node) (keys []*winnowpb.SortKey, count int64) {
	if sort := n.GetSort(); sort.GetLimit() > 0 && len(sort.Keys) > 0 {
		return sort.Keys[:1], sort.Limit
	}
	for _, call := range n.GetAggregate().GetCalls() {
		extreme := funcs.AggregateTraits(call.Name).Extreme
		isExtreme := extreme != 0 && len(call.Args) == 1
		if !isExtreme || call.Filter != nil || len(n.GetAggregate().Keys) > 0 {
			return nil, 0
		}
		keys = append(keys, &winnowpb.SortKey{Expr: call.Args[0], Descending: extreme == funcs.Largest})
	}
	return keys, 1
}

// columnBelow returns the column of the scan that an expression of n reads, if only projections lie between them.
// replacesNulls is set for a time that has another value where the column is NULL.
func (s *Scan) columnBelow(n *winnowpb.Node, key *winnowpb.Expr) (_ *column, replacesNulls bool, _ error) {
	for n = n.Inputs[0]; n.GetProject() != nil; n = n.Inputs[0] {
		col, ok := key.Kind.(*winnowpb.Expr_Column)
		if !ok {
			return nil, false, nil
		}
		key = n.GetProject().Exprs[col.Column]
	}
	if n.GetScan() != s.spec {
		return nil, false, nil
	}
	e, err := expr.FromProto(key)
	if err != nil {
		return nil, false, err
	}
	e = s.overColumns(e)
	if call, ok := e.(*expr.Call); ok && call.Name == "coalesce" {
		e, replacesNulls = call.Args[0], true
	}
	if col, ok := e.(*expr.Column); ok && (!replacesNulls || s.columns[col.Index].ofTime) {
		return s.columns[col.Index], replacesNulls, nil
	}
	return nil, false, nil
}

// excludeBeyondFirst marks the file ranges that have none of the first rows in any of the orders.
func (z *zones) excludeBeyondFirst() {
	if z.s.first == nil {
		return
	}
	beyond := slices.Repeat([]bool{true}, len(z.files))
	for _, f := range z.s.first {
		c := z.summarized(f.column)
		for i := range z.files {
			beyond[i] = beyond[i] && f.excludes(c, i) && z.vouchesFor(i)
		}
	}
	z.excluded = beyond
}

// compare orders two known values as the sort does.
func (f *firstRows) compare(a, b bound) int {
	if f.descending {
		a, b = b, a
	}
	return vec.Compare(a.values, a.at, b.values, b.at)
}

// ends returns the minimum and maximum of file range i, ordered so that the first result sorts first.
func (f *firstRows) ends(c *bounds.Column, i int) (early, late bound) {
	if f.descending {
		return bound{c.Largest, i}, bound{c.Least, i}
	}
	return bound{c.Least, i}, bound{c.Largest, i}
}

// excludes reports whether file range i can be skipped because none of its rows can fall within the LIMIT.
func (f *firstRows) excludes(c *bounds.Column, i int) bool {
	if !f.last.known() || f.nullsFirst && c.Nulls[i] != bounds.None {
		return false
	}
	early, _ := f.ends(c, i)
	return c.Nulls[i] == bounds.All || early.known() && f.compare(early, f.last) > 0
}

func (s *Scan) foresee(splits []*winnowpb.Split) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.first {
		s.findLast(f, splits)
	}
}

// findLast tightens f.last, if the statistics know of enough rows.
func (s *Scan) findLast(f *firstRows, splits []*winnowpb.Split) {
	type rows struct {
		count int64
		last  bound
	}
	var all []rows
	for _, split := range splits {
		z := s.zones(s.withRangesOf(f.column, split.Files))
		c := z.summarized(f.column)
		for i := range z.files {
			if _, late := f.ends(c, i); late.known() {
				all = append(all, rows{summary.CountValues(z.extent(f.column, i)), late})
			}
		}
		z.close()
	}
	slices.SortFunc(all, func(a, b rows) int { return f.compare(a.last, b.last) })
	missing := f.count
	for _, r := range all {
		if missing -= r.count; missing <= 0 {
			if !f.last.known() || f.compare(r.last, f.last) < 0 {
				f.last = r.last
			}
			return
		}
	}
}
