package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// This file is the part of prunePartitions for tables whose metadata lists their files. All filters stay in the scan.

// listVersion returns s with the files of its table's version in which a row can match.
func listVersion(ctx context.Context, env *Env, s *logical.Scan, outer []expr.Expr, prune bool) (logical.Node, error) {
	t := s.Table
	z := &zoneConditions{env: env, paths: map[uint32][]string{}, computed: map[uint32]expr.Expr{}}
	for _, c := range s.Columns {
		if c.Source == logical.Data {
			z.paths[c.Field.ID] = []string{t.Columns[c.Index].Name}
		} else if c.Value != nil {
			z.computed[c.Field.ID] = c.Value
		}
	}
	keys := t.Version.PartitionedBy()
	requireFilter := func(conds []expr.Expr) error {
		if len(keys) == 0 || !wantsFilter(env.Session, t) || s.Narrowed || z.readAny(conds, keys) {
			return nil
		}
		return diag.At(s.At, diag.Denied, "%s cannot be read without a filter on its partition columns", t.FullName()).
			WithHint("add one, or set %s=false", settings.PartitionFilter.Key)
	}
	if err := requireFilter(slices.Concat(s.Filters, outer)); err != nil {
		return nil, err
	}
	var keep catalog.ZoneFilter
	if prune && len(s.Filters) > 0 {
		var b expr.Builder
		all := b.All(s.Filters)
		if b.Err != nil {
			return nil, b.Err
		}
		keep = z.filter(ctx, z.overPaths(all))
	}
	list, err := t.Version.Files(ctx, keep)
	if err != nil {
		return nil, err
	}
	if readsAll := len(list.Files) == list.TotalFiles; readsAll && list.TotalFiles > 1 && s.Stated != nil {
		if err := requireFilter(slices.Concat(s.Stated.Own, s.Stated.Outer)); err != nil {
			return nil, err
		}
	}
	if env.WarnValues != nil { // every user must learn that rows may be missing
		for _, w := range list.Warnings {
			env.WarnValues(w)
		}
	}
	out := *s
	out.Pruned = &logical.Pruned{Partitions: []logical.Partition{{Location: t.Location}}, Total: 1, Listed: list}
	out.Pruned.Filter.Files = map[string][]catalog.Object{t.Location: list.Files}
	return &out, nil
}

// zoneConditions relates the conditions of a scan to the columns and fields that metadata has bounds of.
type zoneConditions struct {
	env      *Env
	paths    map[uint32][]string  // as in catalog.ZoneFilter, by column ID
	computed map[uint32]expr.Expr // the values of columns such as $time
}

// overPaths returns e with a column in the place of each field of a struct.
func (z *zoneConditions) overPaths(e expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		switch e := e.(type) {
		case *expr.Column:
			if value := z.computed[e.ID]; value != nil {
				return z.overPaths(value)
			}
		case *expr.Call:
			name, isField := fieldName(e)
			if !isField {
				break
			}
			if of, ok := e.Args[0].(*expr.Column); ok && z.paths[of.ID] != nil {
				field := &expr.Column{ID: z.env.NewID(), Name: name, T: e.Type()}
				z.paths[field.ID] = append(slices.Clip(z.paths[of.ID]), name)
				return field
			}
		}
		return e
	})
}

func (z *zoneConditions) readAny(conds []expr.Expr, columns []string) bool {
	among := func(id uint32) bool { return z.paths[id] != nil && slices.Contains(columns, z.paths[id][0]) }
	return slices.ContainsFunc(conds, func(e expr.Expr) bool { return slices.ContainsFunc(expr.Columns(z.overPaths(e)), among) })
}

func (z *zoneConditions) filter(ctx context.Context, cond expr.Expr) catalog.ZoneFilter {
	c := (&keyFilter{env: z.env}).context(ctx)
	return func(zones int, column func([]string) *bounds.Column) []bounds.Verdict {
		return bounds.Test(c, cond, zones, func(col *expr.Column) *bounds.Column {
			if path := z.paths[col.ID]; path != nil {
				return column(path)
			}
			return nil
		})
	}
}

// isPartitionSource reports whether the metadata of the table of s partitions its files by c.
func isPartitionSource(s *logical.Scan, c logical.ScanColumn) bool {
	t := s.Table
	return t.Version != nil && c.Source == logical.Data && slices.Contains(t.Version.PartitionedBy(), t.Columns[c.Index].Name)
}
