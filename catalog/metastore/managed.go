package metastore

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// Table parameters that winnow keeps for itself.
const (
	// managedFlag marks a table that was created without EXTERNAL. It is stored as an external one, because Athena has
	// no others, and Hive 3 and 4 expect managed tables to be transactional. Its value is the table's name, so that a
	// copy of the definition does not own the files too.
	managedFlag = "winnow.managed"
	// incompleteFlag is set until a new table has all its partitions. Meanwhile winnow finds them by their folders.
	incompleteFlag = "winnow.incomplete"
)

func managedName(t *hmspb.Table) string { return strings.ToLower(t.DbName + "." + t.TableName) }

// readFlags moves those parameters from the properties of t to its fields.
func readFlags(t *catalog.Table, stored *hmspb.Table) {
	t.OthersManage = t.Kind == catalog.Managed
	if t.Kind == catalog.External && t.Props[managedFlag] == managedName(stored) {
		t.Kind = catalog.Managed
		delete(t.Props, "EXTERNAL")
	}
	t.Found = t.Props[incompleteFlag] == "true" && t.IsPartitioned()
	delete(t.Props, managedFlag)
	delete(t.Props, incompleteFlag)
}

// fresh returns the present definition of t. The error is ErrStale if that is another table.
func (s *Source) fresh(ctx context.Context, t *catalog.Table) (*definition, error) {
	db, _ := s.within(t.Database)
	there, err := s.service.Table(ctx, db, t.Name)
	if err != nil && !isNone(err) {
		return nil, err
	}
	if err == nil {
		now := s.fromTable(there)
		if now.Kind == t.Kind && now.Location == t.Location && now.Created.Equal(t.Created) {
			return &definition{there, now}, nil
		}
	}
	s.Refresh(t)
	return nil, catalog.ErrStale
}

// countsRows reports whether params has statistics from which an engine may answer or plan a query.
func countsRows(params map[string]string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(params)), func(key string) bool {
		isCount := key == "numRows" && params[key] != "-1"
		return isCount || key == "COLUMN_STATS_ACCURATE" || strings.HasPrefix(key, "spark.sql.statistics.")
	})
}

// forgetStatistics alters only what has statistics, since each update adds a version in Glue and needs a permission.
func (s *Source) forgetStatistics(ctx context.Context, c catalog.DropStatistics) error {
	db, _ := s.within(c.Table.Database)
	there, err := s.service.Table(ctx, db, c.Table.Name)
	if isNone(err) { // the commit reports it
		return nil
	}
	if err == nil && countsRows(there.Parameters) {
		err = s.alterTable(ctx, c.Table, func(t *hmspb.Table) error {
			dropStatistics(t.Parameters)
			return nil
		})
	}
	if err != nil || !c.Table.IsPartitioned() {
		return err
	}
	names := make([]string, len(c.Partitions))
	for i, p := range c.Partitions {
		names[i] = c.Table.PartitionName(p.Values)
	}
	slices.Sort(names)
	parts, err := s.partitionsNamed(ctx, there, slices.Compact(names))
	if err != nil {
		return err
	}
	var counted []string
	for _, p := range parts {
		if countsRows(p.Parameters) {
			counted = append(counted, c.Table.PartitionName(valuesOf(p.Values)))
		}
	}
	if counted == nil {
		return nil
	}
	return s.alterPartitions(ctx, &definition{there, c.Table}, counted, func(p *hmspb.Partition) error {
		dropStatistics(p.Parameters)
		return nil
	})
}

func (s *Source) partitionsNamed(ctx context.Context, t *hmspb.Table, names []string) (all []*hmspb.Partition, _ error) {
	for page := range slices.Chunk(names, partitionsPage) {
		found, err := s.service.Partitions(ctx, t, page)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}
