package ddl

import (
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file contains the forms of ALTER TABLE that change columns. Package commands checks whether the table's files are compatible with the change.

// needless reports whether the column action is a no-op for t because of its IF EXISTS or IF NOT EXISTS clause.
func needless(t *catalog.Table, a ast.AlterAction) bool {
	switch a := a.(type) {
	case *ast.AddColumn:
		return a.IfNotExists && t.Has(a.Column.Name.Name)
	case *ast.RenameColumn:
		return a.IfExists && !t.Has(a.Old.Name)
	case *ast.DropColumn:
		return a.IfExists && !t.Has(a.Name.Name)
	}
	return false
}

// dataColumn returns the index of a column of t that is to be renamed or dropped.
func dataColumn(t *catalog.Table, id ast.Ident) (int, error) {
	if i := t.ColumnIndex(id.Name); i >= 0 {
		return i, nil
	}
	if t.Has(id.Name) {
		return 0, diag.At(id.Span(), diag.Unsupported, "cannot change %s: it is a partition column of %s, so its name is part of the folder names", id.Name, t.FullName()).
			WithHint("%s", AnewHint(t))
	}
	return 0, noColumn(t, id)
}

// AnewHint returns a hint on how to make a column change that is incompatible with the existing files of t.
func AnewHint(t *catalog.Table) string {
	if t.Kind != catalog.Managed {
		return "a view can have the columns that you want: CREATE VIEW v AS SELECT … FROM " + t.FullName()
	}
	return "recreate the table with the columns that you want, and with its format and partitions: CREATE OR REPLACE TABLE " + t.FullName() +
		" AS SELECT … FROM " + t.FullName()
}

func renameColumn(t *catalog.Table, a *ast.RenameColumn) error {
	i, err := dataColumn(t, a.Old)
	if err != nil {
		return err
	}
	if t.Has(a.New.Name) {
		return diag.At(a.New.Span(), diag.Exists, "%s already has a column %q", t.FullName(), a.New.Name)
	}
	if len(a.New.Name) > maxName {
		return diag.At(a.New.Span(), diag.Limit, "a column name can be at most %d bytes long", maxName)
	}
	t.Columns[i].Name = a.New.Name
	renameInProperties(t, a.Old.Name, a.New.Name)
	timecolumn.Renamed(t, a.Old.Name, a.New.Name)
	eventtime.Renamed(t, a.Old.Name, a.New.Name)
	t.Bucketing.Columns, t.Bucketing.Sorted = slices.Clone(t.Bucketing.Columns), slices.Clone(t.Bucketing.Sorted)
	if at := slices.Index(t.Bucketing.Columns, a.Old.Name); at >= 0 {
		t.Bucketing.Columns[at] = a.New.Name
	}
	if at := slices.Index(t.Bucketing.Sorted, ast.QuoteName(a.Old.Name)); at >= 0 {
		t.Bucketing.Sorted[at] = ast.QuoteName(a.New.Name)
	}
	return nil
}

func dropColumn(t *catalog.Table, a *ast.DropColumn) error {
	i, err := dataColumn(t, a.Name)
	switch {
	case err != nil:
		return err
	case len(t.Columns) == 1:
		return diag.At(a.Name.Span(), diag.Unsupported, "cannot drop %s: it is the only data column of %s", a.Name.Name, t.FullName()).WithHint("add another one first, or drop the table")
	case slices.Contains(t.Bucketing.Columns, a.Name.Name), slices.Contains(t.Bucketing.Sorted, ast.QuoteName(a.Name.Name)):
		return diag.At(a.Name.Span(), diag.Unsupported, "cannot drop the column: the buckets of %s depend on %s", t.FullName(), a.Name.Name).
			WithHint("first write ALTER TABLE %s NOT CLUSTERED", t.FullName())
	}
	t.Columns = slices.Delete(t.Columns, i, i+1)
	forgetLostTime(t)
	return nil
}

// forgetLostTime removes the event time that CREATE TABLE AS may have declared unasked, once its column is gone.
func forgetLostTime(t *catalog.Table) {
	if property.CopiedZone.Get(t.Props) != "" && eventtime.Check(t) != nil {
		delete(t.Props, property.EventTime.Key)
		delete(t.Props, property.CopiedZone.Key)
	}
}

func setComment(t *catalog.Table, a *ast.SetComment) error {
	if !a.Column.Given() {
		t.Comment = a.Text
		delete(t.Props, "comment") // Hive's way to set it
		return nil
	}
	for _, columns := range [][]catalog.Column{t.Columns, t.Partition} {
		for i := range columns {
			if columns[i].Name == a.Column.Name {
				columns[i].Comment = a.Text
				return nil
			}
		}
	}
	return noColumn(t, a.Column)
}

func addColumns(t *catalog.Table, a *ast.AddColumns) error {
	cols, err := columns(a.Columns)
	if err != nil {
		return err
	}
	if a.Replace {
		t.Columns = cols
		forgetLostTime(t)
	} else {
		t.Columns = append(t.Columns, cols...)
	}
	return nil
}

// renameInProperties updates the properties of t so that a renamed column keeps its time patterns and its name in file headers.
func renameInProperties(t *catalog.Table, from, to string) {
	if from == to {
		return
	}
	t.Props, t.Format.Props = maps.Clone(t.Props), maps.Clone(t.Format.Props)
	own := []settings.Setting[string]{
		property.ColumnFormats, property.Currency, property.Mostly, property.Notation, property.Order, property.Shape,
	}
	detected := property.Detect.Get(t.Properties())
	readsHeaders := slices.Contains(detected, property.DetectHeader) || slices.Contains(detected, property.DetectColumns)
	patternWithOthers := property.OtherFormats.Get(t.Props) != "" && property.Regex.Get(t.Format.Props) != ""
	if readsHeaders || patternWithOthers {
		own = append(own, property.Mapping)
		if _, mapped := property.Mapping.For(from).Text(t.Properties()); !mapped {
			if t.Format.Props == nil {
				t.Format.Props = map[string]string{}
			}
			t.Format.Props[property.Mapping.For(from).Key] = from
		}
	}
	for _, props := range []map[string]string{t.Props, t.Format.Props} {
		for _, p := range own {
			for key, value := range maps.Clone(props) {
				part, ok := strings.CutPrefix(key, p.For(from).Key)
				isField := strings.HasPrefix(part, ".") && !t.Has(from+part)
				if ok && (part == "" || isField) {
					delete(props, key)
					props[p.For(to).Key+part] = value
				}
			}
		}
		if stated := property.Stated.Get(props); slices.Contains(stated, from) {
			stated[slices.Index(stated, from)] = to
			props[property.Stated.Key] = strings.Join(stated, ",")
		}
	}
}

func changeColumn(t *catalog.Table, a *ast.ChangeColumn) error {
	i := slices.IndexFunc(t.Columns, func(c catalog.Column) bool { return strings.EqualFold(c.Name, a.Old.Name) })
	if i < 0 {
		return noColumn(t, a.Old)
	}
	c, err := column(a.New)
	if err != nil {
		return err
	}
	timecolumn.Renamed(t, t.Columns[i].Name, c.Name)
	eventtime.Renamed(t, t.Columns[i].Name, c.Name)
	renameInProperties(t, t.Columns[i].Name, c.Name)
	if !a.HasNote {
		c.Comment = t.Columns[i].Comment
	}
	t.Columns = slices.Delete(t.Columns, i, i+1)
	at := i
	switch {
	case a.First:
		at = 0
	case a.After.Given():
		at = 1 + slices.IndexFunc(t.Columns, func(c catalog.Column) bool { return strings.EqualFold(c.Name, a.After.Name) })
		if at == 0 {
			return noColumn(t, a.After)
		}
	}
	t.Columns = slices.Insert(t.Columns, at, c)
	return nil
}

func partitionColumn(t *catalog.Table, a *ast.PartitionColumn) error {
	i, err := keyIndex(t, a.Column.Name)
	if err != nil {
		return err
	}
	c, err := column(a.Column)
	if err != nil {
		return err
	}
	t.Partition[i].Type = c.Type
	return nil
}

func noColumn(t *catalog.Table, id ast.Ident) error {
	var names []string
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	err := diag.At(id.Span(), diag.Unknown, "no column %q in %s", id.Name, t.FullName())
	return err.WithCandidates(id.Name, names)
}
