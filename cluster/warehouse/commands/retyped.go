package commands

import (
	"context"
	"fmt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// checkedFiles limits the files that warnUnreadable opens, so that ALTER TABLE stays quick on a large table.
const checkedFiles = 100

// warnUnreadable warns if queries will fail because of new column types in a table or in its partitions. It refuses
// nothing, even if the files cannot be checked: Hive accepts such changes, and the user may be about to replace the files.
func (s *Statement) warnUnreadable(ctx context.Context, c catalog.ReplaceTable, partitions []catalog.Change) {
	switch why, err := s.unreadable(ctx, c, partitions); {
	case err != nil:
		s.Warn(warning.ExistingFiles.Newf("the files of %s could not be checked against the new column types: %v",
			c.New.FullName(), err))
	case why != "":
		s.Warn(warning.ExistingFiles.Newf("%s can no longer read its existing files: %s; to read them, change the type back",
			c.New.FullName(), why))
	}
}

// unreadable returns the reason why the changed table cannot read a partition, or "".
func (s *Statement) unreadable(ctx context.Context, c catalog.ReplaceTable, partitions []catalog.Change) (string, error) {
	affected, err := s.affectedPartitions(ctx, c, partitions)
	if err != nil {
		return "", err
	}
	left := checkedFiles
	for _, p := range affected {
		before, err := p.Was.Defined(c.Old)
		if err != nil {
			return "", err
		}
		after, err := p.New.Defined(c.New)
		if err != nil {
			return "", err
		}
		if why := uncastable(after, c.New); why != "" {
			return fmt.Sprintf("partition %s has a definition of its own, and %s", c.New.PartitionName(p.New.Values), why), nil
		}
		hasTypedFiles := serde.Columnar(after.Format.Reader()) != nil && !after.Format.Links()
		narrowed := narrows(before, after) || narrows(c.Old, c.New)
		if left <= 0 || !hasTypedFiles || !narrowed {
			continue
		}
		files, err := s.filesOf(ctx, c.Old, p.New)
		if err != nil {
			return "", err
		}
		if why, err := s.misfit(ctx, after, files[:min(len(files), left)], warning.Discard); why != "" || err != nil {
			return why, err
		}
		left -= max(1, len(files))
	}
	return "", nil
}

// affectedPartitions returns the changes to partitions, and if c narrows a column, the other partitions as unchanged.
func (s *Statement) affectedPartitions(
	ctx context.Context, c catalog.ReplaceTable, partitions []catalog.Change,
) (affected []catalog.ReplacePartition, err error) {
	changed := map[string]bool{}
	for _, change := range partitions {
		if p, ok := change.(catalog.ReplacePartition); ok && p.Was != nil {
			affected = append(affected, p)
			changed[p.Was.Location] = true
		}
	}
	if c.Old.Handler != "" || !narrows(c.Old, c.New) {
		return affected, nil
	}
	all, err := s.partitionsOrAll(ctx, c.Old)
	for _, p := range all {
		if !changed[p.Location] {
			affected = append(affected, catalog.ReplacePartition{Was: &p, New: p})
		}
	}
	return affected, err
}

// narrows reports whether a column of next cannot hold all values of the column of old that has its name or position.
func narrows(old, next *catalog.Table) bool {
	for i, is := range next.Columns {
		named := old.ColumnIndex(is.Name)
		for _, at := range []int{i, named} {
			if at >= 0 && at < len(old.Columns) && !columnar.Holds(is.Type, old.Columns[at].Type) {
				return true
			}
		}
	}
	return false
}

// uncastable describes a column of a partition that queries cannot cast to the type of the table's, or returns "".
func uncastable(partition, table *catalog.Table) string {
	for i, c := range table.Columns[:min(len(table.Columns), len(partition.Columns))] {
		own := partition.Columns[i].Type
		if _, err := funcs.CastKernel(own, c.Type); err != nil {
			return fmt.Sprintf("column %s is %s there and %s in the table", c.Name, datatype.Name(own), datatype.Name(c.Type))
		}
	}
	return ""
}
