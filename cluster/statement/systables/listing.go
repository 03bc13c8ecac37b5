package systables

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// This file finds the databases and tables that the filters of a scan allow.

// schema is a database with the names under which a scan lists it.
type schema struct {
	catalog, name string
	db            *catalog.Database
}

// listed is a table in a listing.
type listed struct {
	*catalog.Table
	in schema
}

// nameColumns returns the positions of the columns with the names of catalogs, databases and tables; -1 if there is none.
func (s *scan) nameColumns() (ofCatalog, ofSchema, ofTable int) {
	at := s.node.Table.ColumnIndex
	ofCatalog = max(at("table_catalog"), at("table_cat"), at("catalog_name"))
	ofSchema = max(at("table_schema"), at("table_schem"), at("schema_name"))
	return ofCatalog, ofSchema, at("table_name")
}

// catalogs returns the names of the catalogs that the session sees. All databases are listed in the first.
func (s *scan) catalogs() []string {
	name := settings.CatalogName.Get(s.Values.Settings)
	if name == s.Session.Dialect().Catalog { // that name cannot stand for the warehouse too
		return []string{CatalogName, name}
	}
	ofCatalog, _, _ := s.nameColumns()
	if asked := s.wanted.Values(ofCatalog); slices.Contains(asked, CatalogName) && !slices.Contains(asked, name) {
		return []string{CatalogName}
	}
	return []string{name}
}

// schemas returns the databases, sorted by name. The names within an attached catalog, and the built-in databases, are
// listed only if the query asks for them, so that a listing of everything has each stored table once.
func (s *scan) schemas() (all []schema) {
	ofCatalog, ofSchema, ofTable := s.nameColumns()
	catalogs, askedCatalogs, asked := s.catalogs(), s.wanted.Values(ofCatalog), s.wanted.Values(ofSchema)
	isAsked := func(name string) bool { return slices.Contains(asked, name) && s.snap.Database(name) == nil }
	for _, name := range sorted(s.snap.Databases) {
		db := s.snap.Databases[name]
		within := strings.TrimPrefix(name, db.Catalog+".")
		byOwnName := slices.Contains(askedCatalogs, db.Catalog) || isAsked(within)
		if byOwnName && slices.Contains(catalogs[1:], db.Catalog) {
			all = append(all, schema{db.Catalog, within, db})
		} else {
			all = append(all, schema{catalogs[0], name, db})
		}
	}
	listsItself := ofTable < 0 && ofSchema >= 0 && (s.ForTrino || s.node.Table.Database == trinoJDBC)
	for _, name := range builtinDatabases {
		within, isSystem := strings.CutPrefix(name, systemCatalog+".")
		switch {
		case s.snap.Database(name) != nil:
		case isSystem && slices.Contains(askedCatalogs, systemCatalog), isSystem && s.meansSystem(s.snap, within):
			all = append(all, schema{systemCatalog, within, s.builtin(name)})
		case name == InformationSchema && listsItself, ofTable >= 0 && isAsked(name):
			all = append(all, schema{catalogs[0], name, s.builtin(name)})
		}
	}
	if len(catalogs) > 1 {
		asked = nil // any name may be one of the attached catalog
	}
	s.warn(s.snap.Unlisted(asked))
	return all
}

// tables returns the tables whose names pass the filters. It reads no other databases or definitions.
func (s *scan) tables(ctx context.Context) ([]listed, error) {
	ofCatalog, ofSchema, ofTable := s.nameColumns()
	all := s.schemas()
	known := map[int]func(int) string{
		ofCatalog: func(i int) string { return all[i].catalog },
		ofSchema:  func(i int) string { return all[i].name },
	}
	var wanted []catalog.Selection
	byName := map[string]schema{}
	for _, in := range passing(ctx, s, all, known) {
		filter := func(names []string) []string {
			names = passing(ctx, s, names, map[int]func(int) string{ofTable: func(i int) string { return names[i] }})
			return passing(ctx, s, names, map[int]func(int) string{ // the dearer test, for conditions on several names
				ofCatalog: func(int) string { return in.catalog },
				ofSchema:  func(int) string { return in.name },
				ofTable:   func(i int) string { return names[i] },
			})
		}
		wanted = append(wanted, catalog.Selection{Database: in.db, Names: s.wanted.Values(ofTable), Filter: filter})
		byName[in.db.Name] = in
	}
	tables, lacks, err := catalog.Select(ctx, wanted)
	s.warn(lacks)
	if err == nil && s.node.Table.Has("column_name") {
		err = s.completeColumns(ctx, tables)
		s.warn(catalog.UnlistedColumns(tables))
	}
	out := make([]listed, len(tables))
	for i, t := range tables {
		out[i] = listed{t, byName[t.Database]}
	}
	return out, err
}

// completeColumns replaces the tables that lack columns by what DESCRIBE shows. One that it refuses stays as it is.
func (s *scan) completeColumns(ctx context.Context, tables []*catalog.Table) error {
	for i, t := range tables {
		if !t.LacksColumns {
			continue
		}
		env, err := s.Host.Env(ctx)
		if err != nil {
			return err
		}
		current, err := env.Current(ast.QName{Parts: []ast.Ident{{Name: t.Database}, {Name: t.Name}}})
		if err == nil {
			tables[i] = current
		} else if diag.KindOf(err) != diag.Denied {
			return err
		}
	}
	return nil
}

// passing returns the items that may pass the filters of s. known has, by column, the value for each item.
func passing[T any](ctx context.Context, s *scan, items []T, known map[int]func(item int) string) (kept []T) {
	if len(items) == 0 || len(s.node.Filters) == 0 {
		return items
	}
	ofCatalog, ofSchema, ofTable := s.nameColumns()
	columns := make([]arrow.Array, max(ofCatalog, ofSchema, ofTable)+1)
	defer vec.ReleaseAll(columns)
	for c := range columns {
		columns[c] = stringsOf(len(items), known[c])
	}
	keys := recordOf(columns, len(items))
	defer keys.Release()
	keep, err := s.wanted.Keep(ctx, keys)
	if err != nil { // it could quote a hidden name; the scan meets it again if a visible row causes it
		return items
	}
	for i, item := range items {
		if keep[i] {
			kept = append(kept, item)
		}
	}
	return kept
}

// stringsOf returns a column for a catalog.Pruner. value is nil if the values are unknown.
func stringsOf(rows int, value func(int) string) arrow.Array {
	if value == nil {
		return array.NewNull(rows)
	}
	b := array.NewStringBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.Reserve(rows)
	for i := range rows {
		b.Append(value(i))
	}
	return b.NewArray()
}

// perTable returns an opener for a table that has rows for each table of the catalog.
func perTable(add func(*scan, *batcher, listed)) opener {
	return func(s *scan, ctx context.Context) (supplied.Batches, error) {
		tables, err := s.tables(ctx)
		return streamed(s, tables, func(out *batcher, t listed) { add(s, out, t) }), err
	}
}

// perSchema is like perTable, for databases.
func perSchema(add func(*batcher, schema)) opener {
	return func(s *scan, _ context.Context) (supplied.Batches, error) { return streamed(s, s.schemas(), add), nil }
}

// perCatalog is like perTable, for the names of catalogs.
func perCatalog(add func(*batcher, string)) opener {
	return func(s *scan, _ context.Context) (supplied.Batches, error) { return streamed(s, s.catalogs(), add), nil }
}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
