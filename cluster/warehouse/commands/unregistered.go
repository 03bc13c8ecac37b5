package commands

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
)

// withEarlierPartitions returns the environment for a statement that removes partitions of the table. In it, the table
// also has the partitions that only earlier runs have registered.
func (t *transaction) withEarlierPartitions(ctx context.Context, table *catalog.Table) (*ddl.Env, error) {
	s := t.s
	if !s.managedOutside(table) || !table.IsPartitioned() || table.PathPartitioned() {
		return s.env, nil
	}
	all, err := s.env.Partitions(ctx, table)
	if err != nil {
		return nil, err
	}
	earlier, err := t.earlierPartitions(ctx, table, all)
	if kind := diag.KindOf(err); kind == diag.Denied || kind == diag.NotFound { // credentials can be limited to partitions
		return s.env, nil
	}
	env := *s.env
	env.Source = givenPartitions{s.env.Source, append(all, earlier...)}
	return &env, err
}

func (t *transaction) earlierPartitions(
	ctx context.Context, table *catalog.Table, known []catalog.PartitionSpec,
) ([]catalog.PartitionSpec, error) {
	s := t.s
	if err := t.join(ctx, table, tableFolder(table)); err != nil {
		return nil, err
	}
	found, err := discover.Walk(ctx, s.Set, table, nil)
	if err != nil {
		return nil, err
	}
	unknown, _ := difference(known, found.Partitions)
	if len(unknown) == 0 {
		return nil, nil
	}
	files, err := s.filesQuietly(ctx, table)
	if err == nil {
		files, err = s.earlierFiles(ctx, table, files, false)
	}
	written := map[string]bool{}
	for _, f := range files {
		written[connectors.Parent(f.Path)] = true
	}
	for _, p := range known {
		delete(written, folderOf(p))
	}
	return slices.DeleteFunc(unknown, func(p catalog.PartitionSpec) bool { return !written[folderOf(p)] }), err
}

// givenPartitions is a catalog with a fixed list of partitions.
type givenPartitions struct {
	catalog.Source
	all []catalog.PartitionSpec
}

// Partitions implements catalog.Source, for callers that do not prune.
func (g givenPartitions) Partitions(_ context.Context, t *catalog.Table, _ catalog.Pruner) (arrow.Record, int, error) {
	return catalog.PartitionRecord(t, g.all), len(g.all), nil
}
