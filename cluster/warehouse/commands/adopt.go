package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file looks at the files that a table gets by ADD PARTITION or SET LOCATION. Those statements also accept a
// folder that cannot be read yet, so errors of the storage are left to the queries.

// filesAt returns the files with data that t would read at a location.
func (s *Statement) filesAt(ctx context.Context, t *catalog.Table, location string, deep bool) []connectors.Object {
	folder := strings.TrimSuffix(location, "/")
	visible := &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
	files, err := visible.List(ctx, s.Set, t, folder+"/", warning.Discard)
	if err != nil {
		return nil
	}
	if !deep && !bind.Recursive(s.env.Bind, t) {
		files = directlyIn(folder, files)
	}
	return slices.DeleteFunc(files, func(o connectors.Object) bool { return o.Size == 0 })
}

// hasTextAt reports whether t is columnar only by default, and the files at a location are text.
func (s *Statement) hasTextAt(ctx context.Context, t *catalog.Table, location string, deep bool) bool {
	if !ddl.ColumnarByDefault(t) {
		return false
	}
	files := s.filesAt(ctx, t, location, deep)
	if len(files) == 0 {
		return false
	}
	text, err := s.textFor(ctx, t, filesource.Spread(filesource.ToSample(files), 2))
	return err == nil && text != nil
}

// adoptLocation returns t, which has a new location, in the format of the files there.
func (s *Statement) adoptLocation(ctx context.Context, t *catalog.Table) *catalog.Table {
	readsLocation := !t.IsPartitioned() || t.PathPartitioned()
	if readsLocation && s.hasTextAt(ctx, t, t.Location, t.IsPartitioned()) {
		return ddl.AsText(t)
	}
	return t
}

// adoptFormats gives the text format to those of parts that need it.
func (s *Statement) adoptFormats(ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec) (err error) {
	for i, p := range parts {
		if p.Own != "" || !s.hasTextAt(ctx, t, p.Location, false) {
			continue
		}
		if parts[i].Own, err = ddl.AsText(t).Own(); err != nil {
			return err
		}
	}
	return nil
}

// checkedPartitions is the number of added partitions whose times are checked.
const checkedPartitions = 64

// adopt sets the formats of partitions with new locations, and warns of rows outside their times.
func (s *Statement) adopt(ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec) error {
	if err := s.adoptFormats(ctx, t, parts); err != nil {
		return err
	}
	if property.TimeColumn.Get(t.Properties()) == "" || t.Format.Links() || !s.mayRead(t, t) {
		return nil
	}
	byFormat := map[catalog.Own][]written{}
	for _, p := range filesource.Spread(parts, checkedPartitions) {
		for _, o := range s.filesAt(ctx, t, p.Location, false) {
			byFormat[p.Own] = append(byFormat[p.Own], written{path: o.Path, final: o.Path, partition: t.PartitionName(p.Values)})
		}
	}
	for own, files := range byFormat {
		defined, err := catalog.PartitionSpec{Own: own}.Defined(t)
		if err != nil {
			return err
		}
		if err := s.checkWrittenTimes(ctx, target{table: defined, seen: t}, files); err != nil {
			return err
		}
	}
	return nil
}
