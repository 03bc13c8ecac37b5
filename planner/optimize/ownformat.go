package optimize

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/logical"
)

// byDefinition reads partitions that have their own definition in separate scans, and returns the union of the scans.
func byDefinition(env *Env, s *logical.Scan) (logical.Node, error) {
	groups := map[catalog.Own][]logical.Partition{}
	var order []catalog.Own
	for _, p := range s.Pruned.Partitions {
		if groups[p.Own] == nil {
			order = append(order, p.Own)
		}
		groups[p.Own] = append(groups[p.Own], p)
	}
	if len(order) == 0 || len(order) == 1 && order[0] == "" {
		return s, nil
	}
	slices.Sort(order) // partitions with the definition of the table come first
	u := &logical.Union{Out: s.Fields()}
	for _, own := range order {
		c := *s
		c.ID = env.NewID()
		c.Pruned = &logical.Pruned{Partitions: groups[own], Total: s.Pruned.Total, Time: s.Pruned.Time, Filter: s.Pruned.Filter}
		n, err := defined(env, &c, own)
		if err != nil {
			return nil, err
		}
		u.In = append(u.In, n)
	}
	return u, nil
}

// defined returns a plan that reads the partitions of s with the given partition-level definition, and converts the rows to the columns of the table.
// All partitions of s must have that definition.
func defined(env *Env, s *logical.Scan, own catalog.Own) (logical.Node, error) {
	t, err := catalog.PartitionSpec{Values: s.Pruned.Partitions[0].Values, Own: own}.Defined(s.Table)
	if err != nil {
		return nil, err
	}
	filters := s.Filters
	read := *s
	read.Table, read.Filters, read.Columns = t, nil, nil
	p := &logical.Project{}
	ids := map[uint32]uint32{}
	for _, c := range s.Columns {
		out := c.Field
		out.ID = env.NewID()
		ids[c.Field.ID] = out.ID
		p.Out = append(p.Out, out)
		if isComputed(c) {
			p.Exprs = append(p.Exprs, computedIn(t, s, c, p.Exprs))
			continue
		}
		addedLater := c.Source == logical.Data && c.Index >= len(t.Columns)
		lacksRecords := c.Source == logical.Line && c.Field.Name == offsetSource && !serde.HasRecords(t.Format.Reader())
		if addedLater || lacksRecords {
			p.Exprs = append(p.Exprs, expr.Null(c.Field.T))
			continue
		}
		want := c.Field.T
		c.Field.ID = env.NewID()
		if c.Source == logical.Data {
			c.Field.T = t.Columns[c.Index].Type
		}
		read.Columns = append(read.Columns, c)
		e, err := expr.NewCast(c.Field.Column(s.At), want, s.At)
		if err != nil {
			return nil, err
		}
		p.Exprs = append(p.Exprs, e)
	}
	p.Input = &read
	if len(filters) == 0 {
		return p, nil
	}
	f := &logical.Filter{Input: p}
	for _, cond := range filters {
		f.Conds = append(f.Conds, expr.Rewrite(cond, func(e expr.Expr) expr.Expr {
			col, ok := e.(*expr.Column)
			if !ok {
				return e
			}
			moved := *col
			moved.ID = ids[col.ID]
			return &moved
		}))
	}
	return f, nil
}

// computedIn returns the value of the computed column c of s in partitions with the definition t. values holds the
// columns before c.
func computedIn(t *catalog.Table, s *logical.Scan, c logical.ScanColumn, values []expr.Expr) expr.Expr {
	values = slices.Clone(values)
	for i, v := range values {
		if s.Columns[i].Source == logical.Line && !serde.HasRecords(t.Format.Reader()) {
			values[i] = expr.Null(v.Type())
		}
	}
	return substitute(c.Value, s.Fields()[:len(values)], values)
}
