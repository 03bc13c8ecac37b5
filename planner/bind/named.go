package bind

import (
	"cmp"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
)

// Named returns the tables and paths that st names, also through views, without binding it. It misses those in macros
// and row filters, and tables that have the name of a CTE. ok is false if a name is not in the catalog.
func Named(env *Env, st ast.Statement) (tables []*catalog.Table, paths []string, ok bool) {
	whole := cmp.Or(env.Snapshot.Whole, env.Snapshot) // a view can read tables that the user does not see
	seen := map[string]bool{}
	var visit func(st ast.Statement, database string) bool
	visit = func(st ast.Statement, database string) bool {
		names, files := namesIn(st)
		paths = append(paths, files...)
		for _, name := range names {
			t := whole.Table(cmp.Or(name.Database(), database), name.Name())
			if t == nil || t.Damaged != nil {
				return false
			}
			if seen[t.FullName()] {
				continue
			}
			seen[t.FullName()] = true
			if t.Kind != catalog.View {
				tables = append(tables, t)
				continue
			}
			written := viewDialect(t)
			query, err := env.ParseStored(written, t.View.Text)
			if err != nil || !visit(query, written.Database) { // the binder reports the error
				return false
			}
		}
		return true
	}
	ok = visit(st, env.Session.Database)
	return tables, paths, ok
}

// namesIn leaves out the names of CTEs, since each would cost a call to an attached catalog.
func namesIn(st ast.Statement) (tables []ast.QName, paths []string) {
	isCTE := map[string]bool{}
	ast.Walk(st, func(n ast.Node) bool {
		var with []ast.CTE
		switch n := n.(type) {
		case *ast.Query:
			with = n.With
		case *ast.Insert:
			with = n.With
		case *ast.Show:
			if n.Table != nil {
				tables = append(tables, *n.Table)
			}
		case *ast.Table:
			if n.Path != "" {
				paths = append(paths, n.Path)
			}
		}
		for _, c := range with {
			isCTE[c.Name.Name] = true
		}
		return true
	})
	for _, name := range ast.TableNames(st) {
		if len(name.Parts) > 1 || !isCTE[name.Name()] {
			tables = append(tables, name)
		}
	}
	return tables, paths
}
