package commands

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file implements the guarantee of ADD COLUMN, RENAME COLUMN and DROP COLUMN: each column keeps its values, and a new column does not get the
// values of another. No file is rewritten, so a change that is incompatible with the files is rejected. For Hive's column statements, the guarantee is
// enforced only in a table that has traces of RENAME COLUMN or DROP COLUMN.

// fitColumns sets the properties that c.New needs in order to read the existing files of c.Old after the column change in action. dependsOnFiles is true
// if the result is valid only for the files that exist now.
func (s *Statement) fitColumns(ctx context.Context, c catalog.ReplaceTable, action ast.AlterAction) (dependsOnFiles bool, err error) {
	fit := func(parts []filled) (string, error) { return fitAdded(c, parts), nil }
	switch a := action.(type) {
	case *ast.AddColumn:
	case *ast.AddColumns, *ast.ChangeColumn, *ast.SetColumnType:
		if dependsOnFiles, err = s.keepColumns(ctx, c); err != nil || len(dropped(c.Old))+len(renamed(c.Old)) == 0 {
			return dependsOnFiles, err
		}
	case *ast.DropColumn:
		fit = func(parts []filled) (string, error) { return fitDropped(c, a.Name.Name, parts), nil }
	case *ast.RenameColumn:
		fit = func(parts []filled) (string, error) { return s.fitRenamed(ctx, c, a.Old.Name, a.New.Name, parts) }
	default:
		return s.keepColumns(ctx, c)
	}
	why := "the handler " + c.Old.Handler + " determines the values of its columns"
	if c.Old.Handler == "" {
		parts, err := s.filled(ctx, c.Old)
		if err != nil {
			return false, err
		}
		if _, drops := action.(*ast.DropColumn); drops || len(dropped(c.Old)) > 0 {
			if err := s.findPositional(ctx, parts); err != nil {
				return false, err
			}
		}
		if c.New.Props == nil {
			c.New.Props = map[string]string{}
		}
		if len(parts) == 0 {
			delete(c.New.Props, property.DroppedColumns.Key)
		}
		if why, err = fit(parts); err != nil || why == "" {
			return true, err
		}
	}
	return false, diag.At(action.Span(), diag.Unsupported, "cannot alter %s without rewriting its files: %s", c.Old.FullName(), why).WithHint("%s", ddl.AnewHint(c.Old))
}

// filled is a partition or an unpartitioned table, together with its data files.
type filled struct {
	table *catalog.Table // as it reads them
	own   bool           // it has a definition of its own
	files []connectors.Object

	positional bool // see findPositional
}

// filled returns the partitions of t that have files or override the table's definition. A table without registered partitions counts as one partition.
// Partitions of an external table are included even without files, unless they are columnar, because other programs may write files there at any time.
func (s *Statement) filled(ctx context.Context, t *catalog.Table) (out []filled, err error) {
	parts, err := s.partitionsOrAll(ctx, t)
	if err != nil {
		return nil, err
	}
	for _, p := range parts {
		f := filled{own: p.Own != ""}
		if f.table, err = p.Defined(t); err != nil {
			return nil, err
		}
		if t.Kind == catalog.Managed || !serde.HasRecords(f.table.Format.Reader()) {
			if f.files, err = s.filesOf(ctx, t, p); err != nil {
				return nil, err
			}
		}
		if len(f.files) > 0 || f.own || t.Kind != catalog.Managed && serde.HasRecords(f.table.Format.Reader()) {
			out = append(out, f)
		}
	}
	return out, nil
}

// findPositional marks the first of parts that has a file which is read by position because of its names.
func (s *Statement) findPositional(ctx context.Context, parts []filled) error {
	for i, p := range parts {
		if format := serde.Columnar(p.table.Format.Reader()); format == nil || !format.MayLackNames {
			continue
		}
		for _, o := range p.files {
			f, err := doctor.Table{Table: p.table, Set: s.Set}.Footer(ctx, o)
			if err != nil {
				return err
			}
			if doctor.ByPosition(p.table, f) {
				parts[i].positional = true
				return nil
			}
		}
	}
	return nil
}

// byPosition reports whether any of the partitions matches columns to file contents by position instead of by name.
func byPosition(parts []filled) bool {
	return slices.ContainsFunc(parts, func(p filled) bool { return p.own || p.positional || !matchesByName(p.table) })
}

func dropped(t *catalog.Table) []string { return commaList(property.DroppedColumns.Get(t.Props)) }

func renamed(t *catalog.Table) []string { return commaList(property.RenamedColumns.Get(t.Props)) }

func commaList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
}

// jsonKey returns the key under which a column of t is found in JSON.
func jsonKey(t *catalog.Table, column string) string {
	return cmp.Or(t.Properties()["mapping."+column], column)
}

// fitAdded checks the columns and struct fields that c.New adds. It returns an explanation if one of them would read another column's values from the
// existing files, and "" otherwise.
func fitAdded(c catalog.ReplaceTable, parts []filled) string {
	gone := dropped(c.New)
	if n := len(c.Old.Columns); len(gone) > 0 && len(c.New.Columns) > n && (byPosition(parts) || !matchesByName(c.New)) {
		return c.New.Columns[n].Name + " would have the values of the dropped column " + gone[len(gone)-1]
	}
	byName := slices.ContainsFunc(parts, func(p filled) bool { return matchesByName(p.table) })
	for _, added := range c.New.Columns {
		if c.Old.Has(added.Name) {
			continue
		}
		key := jsonKey(c.New, added.Name)
		if byName && slices.Contains(gone, strings.ToLower(key)) {
			return added.Name + " would have the values of the dropped column of that name"
		}
		for _, other := range c.New.Columns {
			if other.Name != added.Name && strings.EqualFold(jsonKey(c.New, other.Name), key) {
				return added.Name + " would have the values of " + other.Name + ", which has that name in the files"
			}
		}
	}
	for _, name := range renamed(c.New) {
		if key := jsonKey(c.New, name); key != name && hasField(c.New, name) && !hasField(c.Old, name) {
			return "a struct field is named " + name + ", like a renamed column, and would be looked up under that column's old name, " + key
		}
	}
	return ""
}

// fitDropped returns the reason why the named column cannot be dropped, or "" if it can. Dropping it must not change the values that other columns read
// from the existing files.
func fitDropped(c catalog.ReplaceTable, name string, parts []filled) string {
	if len(parts) == 0 {
		return ""
	}
	last := c.Old.Columns[len(c.Old.Columns)-1].Name
	if byPosition(parts) && last != name {
		return "columns are matched by position, so only the last one, " + last + ", can be dropped"
	}
	if property.TakesRest.Get(c.Old.Properties()) {
		return "the last column takes the rest of each line"
	}
	if c.Old.Kind == catalog.Managed || slices.ContainsFunc(parts, detectsRenames) {
		c.New.Props[property.DroppedColumns.Key] = strings.Join(append(dropped(c.New), strings.ToLower(jsonKey(c.Old, name))), ",")
	}
	return ""
}

// detectsRenames reports whether a column that takes the position of a dropped one could pass for it under a new name.
func detectsRenames(p filled) bool {
	format := serde.Columnar(p.table.Format.Reader())
	return format != nil && format.DetectsRenames(p.table.Properties())
}

// fitRenamed configures c.New so that a renamed column still reads its values from the existing files. If that is not possible, it returns the reason.
// The two string arguments are the old and the new column name.
func (s *Statement) fitRenamed(ctx context.Context, c catalog.ReplaceTable, from, to string, parts []filled) (string, error) {
	for _, p := range parts {
		if c.Old.Catalog != "" && matchesByName(p.table) {
			return "other engines find a column in these files by its name, and would read " + to + " as NULL", nil
		}
		if p.own || !matchesByName(p.table) { // a partition with a definition of its own keeps its names
			continue
		}
		format, err := serde.Lookup(p.table.Format.Reader())
		switch {
		case err != nil:
			return "", err
		case format.JSON:
			return mapKey(c, from, to), nil
		case format.Columnar != nil:
			return s.matchByPosition(ctx, c, format.Columnar, parts)
		}
		return "the format " + format.Name + " matches columns by name", nil
	}
	if len(renamed(c.Old)) > 0 { // the table has no files now, but an earlier mapping may have taken the key to
		return mapKey(c, from, to), nil
	}
	return "", nil
}

// mapKey makes a renamed column of a JSON table keep reading and writing its old key. If that is not possible, it returns the reason. The two string
// arguments are the old and the new column name.
func mapKey(c catalog.ReplaceTable, from, to string) string {
	if hasField(c.New, to) {
		return "a struct field is also named " + to + ", and would be looked up under the column's old name"
	}
	if c.New.Format.Props == nil {
		c.New.Format.Props = map[string]string{}
	}
	c.New.Format.Props["mapping."+to] = jsonKey(c.Old, from)
	if !hasField(c.New, from) {
		delete(c.New.Format.Props, "mapping."+from)
	}
	others := slices.DeleteFunc(renamed(c.New), func(name string) bool { return name == from || name == to })
	c.New.Props[property.RenamedColumns.Key] = strings.Join(append(others, to), ",")
	return ""
}

// hasField reports whether any struct within the columns of t has a field called name. This matters because a JSON key mapping for that name also
// applies to such fields.
func hasField(t *catalog.Table, name string) bool {
	var within func(arrow.DataType) bool
	within = func(t arrow.DataType) bool {
		nested, ok := t.(arrow.NestedType)
		return ok && slices.ContainsFunc(nested.Fields(), func(f arrow.Field) bool {
			return t.ID() == arrow.STRUCT && strings.EqualFold(f.Name, name) || within(f.Type)
		})
	}
	return slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return within(c.Type) })
}

// matchByPosition configures c.New to match its columns to those of its columnar files by position. If the existing files do not allow that, it returns
// the reason.
func (s *Statement) matchByPosition(ctx context.Context, c catalog.ReplaceTable, format *columnar.Format, parts []filled) (string, error) {
	if format.ByPosition(c.Old.Properties()) {
		parts = nil // the names in the files no longer matter
	}
	for _, p := range withFilesOf(format, parts) {
		for _, o := range p.files {
			if why, err := (doctor.Table{Table: p.table, Set: s.Set}).Misplaced(ctx, o); why != "" || err != nil {
				return why, err
			}
		}
	}
	delete(c.New.Format.Props, format.Positional.Key) // it would override the table property
	c.New.Props[format.Positional.Key] = "true"
	s.Warn(warning.ExistingFiles.New("the " + format.Title + " files of " + c.Old.FullName() + " keep the old names " +
		"of its columns, so it matches columns by position: other tables and programs that read them by name do not see " +
		"the change"))
	return "", nil
}
