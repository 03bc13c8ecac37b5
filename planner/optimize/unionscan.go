package optimize

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file is the part of shareUnionScans that builds the shared scan.

// shareScan adds to uses, for the scan of each branch, a plan that takes the same rows from one shared scan.
func shareScan(env *Env, group []unionBranch, uses map[logical.Node]logical.Node) {
	var columns scanColumns
	var wanted []expr.Expr
	var partitions []catalog.Pruner
	var times []keepFunc
	first, fields := group[0], make([][]logical.Field, len(group))
	scan, pruned := *first.scan, *first.scan.Pruned
	for i, b := range group {
		fields[i] = columns.add(env, b.scan)
		if len(b.rowConds) > 0 {
			wanted = append(wanted, expr.All(logical.Renumber(b.rowConds, b.scan.Fields(), fields[i])))
		}
		filter := b.scan.Pruned.Filter
		partitions, times = append(partitions, filter.Partitions), append(times, filter.Times)
		if filter.Misfits != nil && len(*filter.Misfits) > 0 {
			pruned.Filter.Misfits = filter.Misfits
		}
		if len(b.scan.Pruned.Conditions) == 0 { // a write must know that it has read the whole table
			pruned.Conditions = nil
		}
		if b.scan.Table.Named { // it holds for the statement, but is set in only one copy of the table
			scan.Table = b.scan.Table
		}
	}
	pruned.Filter.Partitions, pruned.Filter.Times = keepAny(partitions...), keepAny(times...)
	scan.ID, scan.Columns, scan.Pruned, scan.Stated, scan.Filters = env.NewID(), columns.list, &pruned, nil, nil
	scan.ForUnion = true
	if len(wanted) == len(group) {
		scan.Filters = logical.MapList(expr.Factor(expr.Any(wanted)), expr.Tentative)
	}
	// These come last, because one of them may count the remaining rows that have no time.
	scan.Filters = append(scan.Filters, logical.Renumber(first.fileConds, first.scan.Fields(), fields[0])...)

	all := scan.Fields()
	for i, b := range group {
		use := &logical.Shared{Input: &scan, ID: scan.ID, Out: slices.Clone(all)}
		for k := range use.Out {
			use.Out[k].ID = env.NewID()
		}
		own, values := b.scan.Fields(), logical.Renumber(logical.Columns(fields[i]), all, use.Out)
		uses[b.scan] = &logical.Project{Input: filtered(use, substituteAll(b.rowConds, own, values)), Exprs: values, Out: own}
	}
}

// scanColumns is the union of the columns of several scans.
type scanColumns struct {
	list   []logical.ScanColumn
	places map[columnKey]int
}

type columnKey struct {
	source logical.ColumnSource
	index  int
	name   string // tells apart the entries of a map
}

// add adds the columns of s, and returns the field that stands for each of them.
func (u *scanColumns) add(env *Env, s *logical.Scan) (fields []logical.Field) {
	if u.places == nil {
		u.places = map[columnKey]int{}
	}
	for _, c := range s.Columns {
		key := columnKey{c.Source, c.Index, c.Field.Name}
		if _, known := u.places[key]; !known {
			c.Field.ID = env.NewID()
			u.places[key], u.list = len(u.list), append(u.list, c)
		}
		merged := &u.list[u.places[key]]
		if !slices.Equal(merged.Path, c.Path) {
			merged.Path = bothPaths(merged.Path, c.Path, datatype.IsNested(c.Field.T))
		}
		fields = append(fields, merged.Field)
	}
	return fields
}

// bothPaths returns a logical.ScanColumn.Path that reads the parts of a and those of b.
func bothPaths(a, b []string, mayHaveEntries bool) []string {
	if len(a) == 0 || len(b) == 0 {
		return nil
	}
	both := uses{}
	for _, path := range slices.Concat(a, b) {
		both.add(0, path)
	}
	if mayHaveEntries { // one side may want all of an entry of which the other wants a part
		return withEntries(both.fields(0), false)
	}
	return both.fields(0)
}
