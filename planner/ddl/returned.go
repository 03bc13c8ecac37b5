package ddl

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Returned is where UNDELETE puts a removed partition.
type Returned struct {
	Destination
	Index     int  // the position in catalog.Removal.Partitions
	Registers bool // the catalog lacks the partition, and must have it
}

// Returned returns the destinations in t for those partitions of r that st names. It fails if t no longer reads their files
// as it did.
func (e *Env) Returned(ctx context.Context, t *catalog.Table, r *catalog.Removal, st *ast.Undelete) ([]Returned, error) {
	all, err := e.askedOf(ctx, t, r, st.Partition)
	if err != nil {
		return nil, err
	}
	if t.IsPartitioned() {
		if err := e.findExisting(ctx, t, all); err != nil {
			return nil, err
		}
	}
	before, err := r.Definition.Definition()
	if err != nil {
		return nil, err
	}
	// RENAME COLUMN and DROP COLUMN have checked only the files that the table had then.
	if !st.Force && !beginsWith(t.Columns, before.Columns) {
		return nil, diag.At(st.Span(), diag.Conflict, "columns of %s have been renamed, moved or dropped since the %s, "+
			"so the old files may no longer fit them", t.FullName(), r.Statement).
			WithHint("add FORCE to return them all the same, and then check their values")
	}
	for i := range all {
		if err := all[i].keepFormat(t, r); err != nil {
			return nil, diag.Place(err, st.Span())
		}
	}
	return all, nil
}

func beginsWith(columns, start []catalog.Column) bool {
	names := catalog.ColumnNames(columns)
	return slices.Equal(names[:min(len(names), len(start))], catalog.ColumnNames(start))
}

// askedOf returns the partitions of r that match spec, which may be nil, at their old places in t.
func (e *Env) askedOf(ctx context.Context, t *catalog.Table, r *catalog.Removal, spec *ast.PartSpec) ([]Returned, error) {
	var all []Returned
	var parts []catalog.PartitionSpec
	for i, p := range r.Partitions {
		all = append(all, Returned{Destination: Destination{PartitionSpec: p.In(t)}, Index: i})
		parts = append(parts, p.In(t))
	}
	if spec == nil {
		return all, nil
	}
	if !t.IsPartitioned() {
		return nil, diag.At(spec.Span(), diag.Type, "table %s is not partitioned", t.FullName())
	}
	matching, err := e.Among(ctx, t, parts, *spec)
	if err != nil {
		return nil, err
	}
	if len(matching) == 0 {
		return nil, diag.At(spec.Span(), diag.Unknown, "no partition of the entry matches the PARTITION clause")
	}
	asked := map[string]bool{}
	for _, p := range matching {
		asked[t.PartitionName(p.Values)] = true
	}
	return slices.DeleteFunc(all, func(p Returned) bool { return !asked[t.PartitionName(p.Values)] }), nil
}

// findExisting adds to each destination the partitions that t has for its values now. A registered partition with
// the same spelling becomes the destination.
func (e *Env) findExisting(ctx context.Context, t *catalog.Table, all []Returned) error {
	var values [][]catalog.Value
	for _, p := range all {
		values = append(values, p.Values)
	}
	existing, err := e.equal(ctx, ByFolders(t), values)
	if err != nil {
		return err
	}
	for i := range all {
		p := &all[i]
		p.Existing, p.Registers = existing[i], !t.PathPartitioned()
		for _, have := range p.Existing {
			if p.Registers && catalog.CompareValues(have.Values, p.Values) == 0 {
				p.PartitionSpec, p.Registers = have, false
			}
		}
		if t.PathPartitioned() { // a folder has no format of its own
			p.Own = ""
		}
	}
	return nil
}

// ByFolders returns t without its projection, which has partitions without folders and folders without partitions.
func ByFolders(t *catalog.Table) *catalog.Table {
	if !property.Projection.Get(t.Props) {
		return t
	}
	t = t.Clone()
	t.Props = map[string]string{property.Partitions.Key: property.PathPartitions}
	return t
}

// keepFormat makes sure that p reads the kind of files that it had in r. As with ALTER TABLE, a registered partition can
// keep a format that its table no longer has.
func (p *Returned) keepFormat(t *catalog.Table, r *catalog.Removal) error {
	was := catalog.PartitionSpec{Values: p.Values, Own: r.Partitions[p.Index].Own}
	if was.Own == "" {
		was.Own = r.Definition
	}
	before, err := was.Defined(t)
	if err != nil {
		return err
	}
	now, err := p.Defined(t)
	if err != nil {
		return err
	}
	switch {
	case serde.SameFiles(before.Format.SerDe, now.Format.SerDe):
		return nil
	case p.Registers:
		p.Own = was.Own
		return nil
	}
	return diag.Errorf(diag.Conflict, "%s has another file format than at the time of the %s, and could not read the old "+
		"files", t.FullName(), r.Statement).WithHint("change the format back with ALTER TABLE … SET FILEFORMAT")
}
