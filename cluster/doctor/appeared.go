package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file reports the columns and fields that the files have and the table lacks.

// appearedInText does so for a table of text. guess was inferred from its location.
func (d *doctor) appearedInText(ctx context.Context, guess *sample.Table, files []File) error {
	if !serde.HasRecords(d.t.Format.Reader()) {
		return nil
	}
	var objects []connectors.Object
	for _, f := range files {
		if f.Size > 0 && strings.HasPrefix(f.Path, storeOf(guess.Location)) {
			objects = append(objects, f.Object)
		}
	}
	extended, err := guess.Extend(ctx, d.t.Table, objects)
	if err == nil {
		d.appeared(extended)
	}
	return err
}

// storeOf returns the scheme of a location. A partition may lie in another store than its table.
func storeOf(location string) string { return location[:strings.IndexByte(location, '/')+1] }

// extendByFooter adds the columns and fields of f to t, if t matches them by name.
func (d *doctor) extendByFooter(t *catalog.Table, f columnar.File) {
	if serde.Columnar(t.Format.Reader()) == nil || ByPosition(d.t.Table, f) {
		return
	}
	for _, c := range columnar.StoredColumns(f) {
		if at := slices.IndexFunc(t.Columns, func(old catalog.Column) bool { return old.Name == c.Name }); at >= 0 {
			combine := columnar.Widened
			if at < len(d.t.Columns) { // declared types stay, if they can
				combine = columnar.Extended
			}
			t.Columns[at].Type = combine(t.Columns[at].Type, c.Type)
		} else if !t.Has(c.Name) && c.Name != columnar.RowNumbers {
			t.Columns = append(t.Columns, catalog.Column{Name: c.Name, Type: c.Type})
		}
	}
}

// appeared reports what extended, a copy of the table with further columns at its end, has gained.
func (d *doctor) appeared(extended *catalog.Table) {
	alter, cascade := "alter table "+d.name, ""
	if d.t.IsPartitioned() && !d.t.PathPartitioned() {
		cascade = " cascade"
	}
	for i, c := range d.t.Columns {
		t := columnar.Declared(extended.Columns[i].Type)
		if name := ast.QuoteName(c.Name); !datatype.Equal(t, c.Type) {
			d.find(alter+" change column "+name+" "+name+" "+ast.TypeSQL(t)+cascade,
				"the files have fields or values that the type of column %q does not describe", c.Name)
		}
	}
	dropped := strings.Split(property.DroppedColumns.Get(d.t.Props), ",")
	var added []string
	for _, c := range extended.Columns[len(d.t.Columns):] {
		if !slices.Contains(dropped, c.Name) {
			added = append(added, ast.QuoteName(c.Name)+" "+ast.TypeSQL(columnar.Declared(c.Type)))
		}
	}
	if added != nil {
		d.find(alter+" add columns ("+strings.Join(added, ", ")+")"+cascade, "the files have columns that the table lacks")
	}
	d.newProperties("serdeproperties", d.t.Format.Props, extended.Format.Props)
	d.newProperties("tblproperties", d.t.Props, extended.Props)
}

func (d *doctor) newProperties(kind string, have, want map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if want[key] != have[key] {
			d.find(d.set(kind, key, want[key]), "the new values need a property")
		}
	}
}
