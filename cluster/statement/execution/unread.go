package execution

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file looks for rows that a query asks for in what its scans leave out. The query does not depend on those files,
// and may lack the permission to list them, so an error only ends the search.

// warnUnread warns about the partitions and files that scan leaves out or misreads.
func (s *Statement) warnUnread(ctx context.Context, scan *logical.Scan) error {
	if scan.Pruned == nil || scan.Pruned.Filter.Asked == nil {
		return nil
	}
	misfits, err := optimize.Misfits(ctx, s.Session, scan)
	for _, w := range misfits {
		s.Warn(w)
	}
	s.warnUnregistered(ctx, scan)
	s.warnAhead(ctx, scan)
	return cmp.Or(err, context.Cause(ctx))
}

// probedFolders is how many folders of each level a query lists in a remote store to find unregistered ones.
const probedFolders = 16

// warnUnregistered warns if scan would read a further folder, had it been registered.
func (s *Statement) warnUnregistered(ctx context.Context, scan *logical.Scan) {
	t := scan.Pruned.Filter.Asked
	isExpected := s.expectedFiles(t)
	if isExpected == nil {
		return
	}
	limit := probedFolders
	if connectors.Scheme(catalog.Canonical(t.Location)) == "" {
		limit = math.MaxInt
	}
	var read [][]catalog.Value
	for _, p := range scan.Pruned.Partitions {
		read = append(read, p.Values)
	}
	found, err := discover.Probe(ctx, s.stores, t, scan.Pruned.Filter.QuietPartitions, read, limit)
	if err != nil {
		return
	}
	known := map[string]bool{} // by name and by folder
	note := func(values []catalog.Value, location string) {
		folder, _ := connectors.Glob(location)
		known[t.PartitionName(values)], known[catalog.Canonical(folder)] = true, true
	}
	isKnown := func(p catalog.PartitionSpec) bool {
		return known[catalog.Canonical(p.Location)] || known[t.PartitionName(p.Values)] || t.Dropped.Has(p.Values)
	}
	for _, p := range scan.Pruned.Partitions {
		note(p.Values, p.Location)
	}
	unread := slices.DeleteFunc(found.Partitions, isKnown)
	if len(unread) == 0 {
		return
	}
	all, err := s.partitionsOf(ctx, t, nil) // a renamed partition keeps its folder
	if err != nil {
		return
	}
	for _, p := range all {
		note(p.Values, p.Location)
	}
	unread = slices.DeleteFunc(unread, isKnown)
	if folder := s.lastWithFiles(ctx, scan, unread[max(0, len(unread)-limit):], isExpected); folder != "" {
		s.Warn(warning.UnregisteredFolder.Newf("folders such as %s are not read, because they are not registered: "+
			"run ALTER TABLE %s ADD PARTITION or MSCK REPAIR TABLE, or set 'winnow.partitions'='list' to ignore them",
			folder, t.FullName()).OnTable(t.FullName()).InFile(folder))
	}
}

// fileTest reports whether a file counts.
type fileTest = func(connectors.Object) bool

func anyFile(connectors.Object) bool { return true }

// expectedFiles returns the test for the files that t is meant to read in an unregistered folder, or nil if there can
// be none. For a managed table, those are the files that other warehouses have added to it.
func (s *Statement) expectedFiles(t *catalog.Table) fileTest {
	hasOpenList := t.IsPartitioned() && !t.PathPartitioned() && property.Partitions.Get(t.Props) == ""
	switch {
	case !hasOpenList:
		return nil
	case t.ExpectsNewFolders():
		return anyFile
	case t.Temporary || !s.executor.trash.Outside(t):
		return nil
	}
	stamp, writes := ownership.ManagedStamp(t.FullName()), s.Splits().Visible.Snapshot.Files
	return func(o connectors.Object) bool {
		byThisWarehouse, err := writes.Wrote(o.Path)
		return err == nil && !byThisWarehouse && ownership.MarksOf(o.Path).Stamp == stamp
	}
}

// warnAhead warns if a projection ends at NOW, but a wanted folder is named after the time in a zone ahead of UTC.
func (s *Statement) warnAhead(ctx context.Context, scan *logical.Scan) {
	t, column := projection.Ahead(scan.Pruned.Filter.Asked, s.executor.Machine.Now())
	if t == nil {
		return
	}
	later, err := s.partitionsOf(ctx, t, scan.Pruned.Filter.Partitions)
	if err != nil {
		return
	}
	if folder := s.lastWithFiles(ctx, scan, later, anyFile); folder != "" {
		s.Warn(warning.UnprojectedFolder.Newf("%s is not read, because NOW is a time in UTC: end the property %q with NOW+1DAY",
			folder, property.ProjectionRange.For(column).Key).OnTable(t.FullName()).InFile(folder))
	}
}

func (s *Statement) partitionsOf(ctx context.Context, t *catalog.Table, prune catalog.Pruner) ([]catalog.PartitionSpec, error) {
	rec, _, err := s.partitionSource().Partitions(ctx, t, prune)
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	return catalog.Specs(t, rec), nil
}

// lastWithFiles returns the folder of the last partition that has a file for scan, or "".
func (s *Statement) lastWithFiles(
	ctx context.Context, scan *logical.Scan, parts []catalog.PartitionSpec, counts fileTest,
) string {
	for _, p := range slices.Backward(parts) {
		if s.hasFiles(ctx, scan, p.Location, counts) {
			return p.Location
		}
	}
	return ""
}

// hasFiles reports whether the partition at location has a data file, whatever the conditions of scan.
func (s *Statement) hasFiles(ctx context.Context, scan *logical.Scan, location string, counts fileTest) bool {
	r := filesource.RequestOf(scan)
	r.Filter = logical.FileFilter{}
	source := filesource.New(s.stores, s.Splits().Visible, r, warning.Discard)
	err := source.List(ctx, location, func(files []connectors.Object) error {
		if slices.ContainsFunc(files, counts) {
			return filesource.ErrStop
		}
		return nil
	})
	return errors.Is(err, filesource.ErrStop)
}
