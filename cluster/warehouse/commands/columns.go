package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// keepColumns checks that the existing files of a table stay readable when its columns change.
//
// It applies to tables that are columnar because no format was specified. Such tables must behave like text tables, so if columns are renamed,
// keepColumns configures c.New to match columns by position. A change that is incompatible with the files is an error. dependsOnFiles is true if the
// result is valid only for the files that exist now.
func (s *Statement) keepColumns(ctx context.Context, c catalog.ReplaceTable) (dependsOnFiles bool, err error) {
	old, next := c.Old, c.New
	if !ddl.ColumnarByDefault(old) {
		return false, nil
	}
	format := serde.Columnar(old.Format.Reader())
	renamed, retyped := len(next.Columns) < len(old.Columns), ""
	for i, was := range old.Columns[:min(len(old.Columns), len(next.Columns))] {
		is := next.Columns[i]
		renamed = renamed || is.Name != was.Name
		if !columnar.Holds(is.Type, was.Type) {
			retyped = fmt.Sprintf("the %s values of column %s, which is %s, would be read as %s",
				format.Title, was.Name, datatype.Name(was.Type), datatype.Name(is.Type))
		}
	}
	positional := format.ByPosition(old.Properties())
	if !renamed && retyped == "" && (!positional || len(next.Columns) == len(old.Columns)) {
		return false, nil
	}
	parts, err := s.filled(ctx, old)
	if err != nil {
		return false, err
	}
	if parts = withFilesOf(format, parts); len(parts) == 0 {
		return true, nil
	}
	why := retyped
	if why == "" && renamed {
		if why, err = s.matchByPosition(ctx, c, format, parts); err != nil {
			return false, err
		}
	}
	for _, p := range parts {
		if why == "" && !p.own {
			if why, err = s.misfit(ctx, next, p.files, warning.Discard); err != nil {
				return false, err
			}
		}
	}
	if why != "" {
		return false, diag.Errorf(diag.Unsupported, "cannot alter %s, because it would lose values: %s", old.FullName(), why).
			WithHint("convert its rows: create table %[1]s_copy as select * from %[1]s; truncate table %[1]s; run this statement again; "+
				"insert into %[1]s select … from %[1]s_copy; drop table %[1]s_copy", old.FullName())
	}
	return true, nil
}

// withFilesOf returns the parts that have files of a format.
func withFilesOf(format *columnar.Format, parts []filled) []filled {
	return slices.DeleteFunc(slices.Clone(parts), func(p filled) bool {
		return len(p.files) == 0 || !serde.SameFiles(p.table.Format.Reader(), format.Name)
	})
}

// filesOf returns the files that t reads in its partition p.
func (s *Statement) filesOf(ctx context.Context, t *catalog.Table, p catalog.PartitionSpec) ([]connectors.Object, error) {
	return s.objectsIn(ctx, t, folderOf(p), t.PathPartitioned() || bind.Recursive(s.env.Bind, t))
}

// partitionsOrAll returns the registered partitions of t. If t does not use registered partitions, it returns a single pseudo-partition for the table's
// whole folder.
func (s *Statement) partitionsOrAll(ctx context.Context, t *catalog.Table) ([]catalog.PartitionSpec, error) {
	if t.IsPartitioned() && !t.PathPartitioned() {
		return s.env.Partitions(ctx, t)
	}
	return []catalog.PartitionSpec{{Location: t.Location}}, nil
}

// warnLostName warns if a renamed column no longer matches the column name stored in the existing files. The last argument holds the
// changes to partitions that override the table's format.
func (s *Statement) warnLostName(ctx context.Context, c catalog.ReplaceTable, partitions []catalog.Change) error {
	t := c.Old
	lost := slices.IndexFunc(t.Columns, func(was catalog.Column) bool { return !c.New.Has(was.Name) })
	added := slices.IndexFunc(c.New.Columns, func(is catalog.Column) bool { return !t.Has(is.Name) })
	if t.Handler != "" || lost < 0 || added < 0 {
		return nil
	}
	byName := matchesByName(c.New)
	for _, change := range partitions {
		if p, ok := change.(catalog.ReplacePartition); ok {
			defined, err := p.New.Defined(c.New)
			if err != nil {
				return err
			}
			byName = byName || matchesByName(defined)
		}
	}
	if !byName {
		return nil
	}
	hasLostValues, err := s.filesUseOldName(ctx, c, t.Columns[lost].Name, c.New.Columns[added].Name)
	if hasLostValues {
		s.Warn(warning.ExistingFiles.Newf("%s matches the columns of its files by name, "+
			"so %s is NULL in rows that were written under the name %s: "+
			"to keep the values, change the name back and use RENAME COLUMN",
			t.FullName(), c.New.Columns[added].Name, t.Columns[lost].Name))
	}
	return err
}

// filesUseOldName reports whether the files of a table are likely to store a renamed column under its old name.
func (s *Statement) filesUseOldName(ctx context.Context, c catalog.ReplaceTable, oldName, newName string) (bool, error) {
	t := c.Old
	folder := strings.TrimSuffix(t.Location, "/")
	if t.Kind == catalog.Managed || t.Catalog != "" {
		files, err := s.objectsIn(ctx, t, folder, true)
		return len(files) > 0, err
	}
	// The new name may correct the definition of an external table, so a sample decides. Such a table can be
	// altered even if its files cannot be read.
	if serde.Columnar(t.Format.Reader()) == nil {
		if !s.mayRead(t, t) {
			return false, nil
		}
		loses, err := s.sampled(t, t).LosesValues(ctx, oldName, c.New, newName)
		return err == nil && loses, nil
	}
	files, err := s.objectsIn(ctx, t, folder, true)
	first := slices.IndexFunc(files, func(o connectors.Object) bool { return o.Size > 0 })
	if err != nil || first < 0 {
		return false, nil
	}
	footer, err := doctor.Table{Table: t, Set: s.Set}.Footer(ctx, files[first])
	return err == nil && hasColumn(footer, oldName) && !hasColumn(footer, newName), nil
}

func hasColumn(f columnar.File, name string) bool {
	for _, c := range f.Columns() {
		if strings.EqualFold(c.Name, name) {
			return true
		}
	}
	return false
}

func matchesByName(t *catalog.Table) bool {
	format, err := serde.Lookup(t.Format.Reader())
	return err == nil && format.ByName && (format.Columnar == nil || !format.Columnar.ByPosition(t.Properties()))
}
