package commands

import (
	"context"
	"path"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// The files of a managed table outlive the warehouse of a job, but the list of its partitions does not. This file finds
// the partitions in which earlier runs have written. Folders with only the files of other programs are left to MSCK,
// because a job that adds one day of an archive does not expect the other days.

// registersOutside reports whether t is a managed table outside the warehouse whose partitions are in the catalog.
func (s *Statement) registersOutside(t *catalog.Table) bool {
	return s.managedOutside(t) && t.IsPartitioned() && !t.PathPartitioned()
}

// adoptPartitions registers the partitions of earlier runs for a new table, unless the transaction removes their rows.
func (t *transaction) adoptPartitions(ctx context.Context, table *catalog.Table) error {
	startsAfresh := len(t.replacedPaths()) > 0
	if !t.s.registersOutside(table) || startsAfresh {
		return nil
	}
	first := t.s.firstFiles(ctx, tableFolder(table))
	if seenAll := len(first) < probedFiles; seenAll && !slices.ContainsFunc(first, t.isEarlierWrite) {
		return nil
	}
	earlier, written, err := t.s.earlierPartitions(ctx, table, nil)
	if len(earlier) == 0 || err != nil {
		return unlessBeyondCredentials(err)
	}
	for i := range earlier {
		earlier[i].Adopted = true
	}
	if err := t.s.adoptEarlierFormats(ctx, table, earlier, written); err != nil {
		return err
	}
	t.found.ofRuns = true
	t.change(catalog.AddPartitions{Database: table.Database, Name: table.Name, Partitions: earlier, Found: true})
	return nil
}

// adoptEarlierFormats is adoptFormats for the partitions of earlier runs. written has a file of those runs for each
// folder. winnow names a file after its format, so one partition is probed for each extension.
func (s *Statement) adoptEarlierFormats(
	ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec, written map[string]string,
) error {
	byExtension := map[string]catalog.Own{}
	for i, p := range parts {
		extension := path.Ext(written[folderOf(p)])
		if _, probed := byExtension[extension]; !probed {
			if err := s.adoptFormats(ctx, t, parts[i:i+1]); err != nil {
				return err
			}
			byExtension[extension] = parts[i].Own
		}
		parts[i].Own = byExtension[extension]
	}
	return nil
}

// withoutAdopted filters the changes with which partitions keep their format when their table gets that of c.New. An
// adopted partition can have the new format already, because the earlier run has altered its table in the same way.
func (s *Statement) withoutAdopted(
	ctx context.Context, c catalog.ReplaceTable, changes []catalog.Change,
) (kept []catalog.Change, _ error) {
	if !s.registersOutside(c.Old) || serde.SameFiles(c.Old.Format.SerDe, c.New.Format.SerDe) {
		return changes, nil
	}
	for _, change := range changes {
		p, err := s.Source.Partition(ctx, c.Old, change.(catalog.ReplacePartition).Old)
		if err != nil {
			return nil, err
		}
		if p != nil && p.Adopted {
			files := s.filesAt(ctx, c.Old, p.Location, false)
			if why, err := s.misfit(ctx, c.New, files[:min(len(files), 1)], warning.Discard); err != nil {
				return nil, err
			} else if why == "" {
				continue
			}
		}
		kept = append(kept, change)
	}
	return kept, nil
}

// unlessBeyondCredentials drops the errors of a table's folder for credentials that are limited to its partitions.
func unlessBeyondCredentials(err error) error {
	if kind := diag.KindOf(err); kind == diag.Denied || kind == diag.NotFound {
		return nil
	}
	return err
}

// withEarlierPartitions returns the environment for a statement that removes partitions of the table. In it, the table
// also has the partitions that only earlier runs have registered.
func (t *transaction) withEarlierPartitions(ctx context.Context, table *catalog.Table) (*ddl.Env, error) {
	s := t.s
	if !s.registersOutside(table) {
		return s.env, nil
	}
	all, err := s.env.Partitions(ctx, table)
	if err != nil {
		return nil, err
	}
	if err := t.join(ctx, table, tableFolder(table)); err != nil {
		return s.env, unlessBeyondCredentials(err)
	}
	earlier, _, err := s.earlierPartitions(ctx, table, all)
	env := *s.env
	env.Source = givenPartitions{s.env.Source, append(all, earlier...)}
	return &env, unlessBeyondCredentials(err)
}

// earlierPartitions returns the partitions besides the known ones in which other warehouses have written for the table.
// written has one of their files for each folder.
func (s *Statement) earlierPartitions(
	ctx context.Context, table *catalog.Table, known []catalog.PartitionSpec,
) (_ []catalog.PartitionSpec, written map[string]string, _ error) {
	found, err := discover.Walk(ctx, listing.Once(ctx, s.Set), table, nil) // it lists many small folders in one request
	if err != nil {
		return nil, nil, err
	}
	unknown, _ := difference(known, found.Partitions)
	if len(unknown) == 0 {
		return nil, nil, nil
	}
	files, err := s.filesQuietly(ctx, table)
	if err != nil {
		return nil, nil, err
	}
	if continues, err := s.continuesRuns(ctx, table, files); !continues || err != nil {
		return nil, nil, err
	}
	written = map[string]string{}
	for _, f := range files {
		if !ownership.ForManaged(f.Path) {
			continue
		}
		if unrelated, err := s.ofUnrelated(f.Path); err != nil {
			return nil, nil, err
		} else if unrelated {
			written[connectors.Parent(f.Path)] = f.Path
		}
	}
	for _, p := range known {
		delete(written, folderOf(p))
	}
	isUnwritten := func(p catalog.PartitionSpec) bool { return written[folderOf(p)] == "" }
	return slices.DeleteFunc(unknown, isUnwritten), written, nil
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
