package ddl

import (
	"cmp"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// namedFormat returns the table format that ROW FORMAT or STORED names. Both may be nil.
func namedFormat(row *ast.RowFormat, stored *ast.Stored) (f tableformat.Format) {
	row, stored = cmp.Or(row, &ast.RowFormat{}), cmp.Or(stored, &ast.Stored{})
	for _, name := range []string{stored.By, stored.As, stored.Input, row.SerDe} {
		f = cmp.Or(f, tableformat.Named(name))
	}
	return f
}

// tableFormat returns the table format that st gives to t, which has only its names so far.
func (e *Env) tableFormat(t *catalog.Table, st *ast.CreateTable) tableformat.Format {
	row, stored := cmp.Or(st.Format, &ast.RowFormat{}), cmp.Or(st.Stored, &ast.Stored{})
	stated := &catalog.Table{
		Catalog: t.Catalog, Format: catalog.Format{InputFormat: stored.Input},
		Props: props(nil, slices.Concat(st.Props, row.Props), true),
	}
	f := cmp.Or(namedFormat(row, stored), tableformat.Declared(stated))
	if st.Like != nil {
		if model, _ := e.Table(*st.Like); model != nil && tableformat.Of(model) != tableformat.Plain { // shape reports errors
			stated.Format, stated.Props = model.Format, model.Props
			f = cmp.Or(f, tableformat.Declared(stated))
		}
	}
	return f
}

// Keeps reports whether st has no effect, because a table with the name of t exists.
func (e *Env) Keeps(st *ast.CreateTable, t *catalog.Table) bool {
	return st.IfNotExists && e.snapshot().Table(t.Database, t.Name) != nil
}

// declare completes t as a read-only reference to an existing table of the format f. Partitions, file formats and the
// properties of other engines are left out, because the table's own metadata has them.
func (e *Env) declare(t *catalog.Table, st *ast.CreateTable, f tableformat.Format) (_ *catalog.Table, err error) {
	isNew := st.As != nil || st.Location == "" || t.Catalog != ""
	switch {
	case e.Keeps(st, t) && st.As == nil:
		return e.snapshot().Table(t.Database, t.Name), nil
	case isNew:
		return nil, diag.Place(f.Unchanged(t.FullName()), st.Name.Span())
	case !f.Readable():
		return nil, diag.Place(f.Undeclarable(t.FullName()), st.Name.Span())
	}
	// The metadata replaces these columns, so they may have types that a plain table cannot store.
	if t.Columns, err = columns(st.Columns); err != nil && diag.KindOf(err) != diag.Unsupported {
		return nil, err
	}
	t.Props = props(t.Props, st.Props, false)
	maps.DeleteFunc(t.Props, func(key, _ string) bool { return !settings.Own(key) })
	if err := e.checkProperties(t, among(st.Props), st.Span()); err != nil {
		return nil, err
	}
	tableformat.Declare(t)
	t.Location = e.location(t, st.Location)
	if err := e.locateTable(t, st.Span()); err != nil {
		return nil, err
	}
	return t, cmp.Or(distinct(t, st.Name.Span()), e.check(t, st.Span()))
}

// checkConversion returns an error if a statement would give the table format f to the plain table t.
func checkConversion(t *catalog.Table, f tableformat.Format, at diag.Span) error {
	if f == tableformat.Plain {
		return nil
	}
	return diag.At(at, diag.Unsupported, "winnow cannot make %s %s", t.Name, f.ATable()).WithHint("%s", f.Unchanged(t.Name).Hint)
}
