package commands

import (
	"context"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ddl"
)

// InEscapedTable reports whether location is in the folder of a table that has escapes by default.
func InEscapedTable(ctx context.Context, source catalog.Warehouse, location string) (bool, error) {
	location, err := connectors.Absolute(location)
	if err != nil {
		return false, err
	}
	folder, _ := connectors.Glob(location)
	owners, err := source.Owners(ctx, catalog.At(folder))
	var r catalog.Resolver
	return slices.ContainsFunc(owners, func(o catalog.Owner) bool {
		return o.Live() && ddl.EscapedByDefault(o.Table) && slices.Contains(catalog.Upwards(r.Folder(folder)), o.Folder)
	}), err
}

// withBackslash returns the path of the first of files whose values depend on whether t has escapes, or "".
func (s *Statement) withBackslash(ctx context.Context, t *catalog.Table, files []connectors.Object) (string, error) {
	for _, o := range files {
		if has, err := (inspect.Table{Table: t, Set: s.Set}).HasBackslash(ctx, o); has || err != nil {
			return o.Path, err
		}
	}
	return "", nil
}

// warnEscapes warns if a table's default escaping makes t interpret the backslashes in loaded files differently from how they were written.
func (s *Statement) warnEscapes(ctx context.Context, t *catalog.Table, files []connectors.Object) error {
	written, err := InEscapedTable(ctx, s.Source, files[0].Path)
	read := ddl.EscapedByDefault(t)
	if err != nil || written == read || !read && !ddl.PlainText(t) {
		return err
	}
	file, err := s.withBackslash(ctx, t, files)
	switch {
	case err != nil || file == "":
	case read:
		s.Warn(fmt.Sprintf("%s contains backslashes, which %s reads as escape characters, like every table created with AS SELECT: "+
			"if they are part of the values, load the file into a table that is STORED AS TEXTFILE", file, t.FullName()))
	default:
		s.Warn(fmt.Sprintf("files in %s contain escape characters, which %s reads as part of the values: to preserve the values, use INSERT … SELECT from their table",
			parent(file), t.FullName()))
	}
	return err
}

// exchangedFormat returns own, the table definition that partition p keeps when it moves from table from to t. It returns no definition if the tables
// differ only in escaping that the partition's files do not use.
func (s *Statement) exchangedFormat(ctx context.Context, t, from *catalog.Table, p catalog.PartitionSpec, own catalog.Own) (catalog.Own, error) {
	if own == "" || p.Own != "" {
		return own, nil
	}
	if ddl.EscapedByDefault(from) && ddl.PlainText(t) || ddl.EscapedByDefault(t) && ddl.PlainText(from) {
		files, err := s.objectsIn(ctx, from, folderOf(p), true)
		if err != nil {
			return "", err
		}
		if file, err := s.withBackslash(ctx, from, files); file == "" || err != nil {
			return "", err
		}
	}
	s.Warn(fmt.Sprintf("partition %s of %s keeps the format of %s: INSERT INTO must name it by its values, until INSERT OVERWRITE replaces its rows",
		t.PartitionName(p.Values), t.FullName(), from.FullName()))
	return own, nil
}
