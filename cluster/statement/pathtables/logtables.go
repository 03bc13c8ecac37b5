package pathtables

import (
	"cmp"
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/planner/ast"
)

// LogStatements returns the statements that create the tables which st reads and which do not exist, if they are for
// logs of an opened folder. database is the current one.
func LogStatements(
	ctx context.Context, source *catalog.Layered, database string, st ast.Statement,
) (statements []string, err error) {
	temporary, err := source.Temp.Load(ctx)
	if err != nil || len(temporary.Databases) == 0 {
		return nil, err
	}
	for _, name := range namesRead(st) {
		db := temporary.Database(cmp.Or(name.Database(), database))
		if db == nil {
			continue
		}
		for t := range db.Tables.All() {
			sql := sample.LogStatement(t, name.Name())
			if sql == "" || slices.Contains(statements, sql) {
				continue
			}
			if snap, err := source.Load(ctx); err != nil {
				return nil, err
			} else if snap.Table(t.Database, name.Name()) == nil {
				statements = append(statements, sql)
			}
		}
	}
	return statements, nil
}

// namesRead returns the tables that st reads or describes, without those that are named like one of its CTEs.
func namesRead(st ast.Statement) (names []ast.QName) {
	var ctes []ast.CTE
	ast.Walk(st, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Table:
			names = append(names, n.Name) // that of a path is a function, or empty
		case *ast.Describe:
			names = append(names, n.Name)
		case *ast.Analyze:
			names = append(names, n.Name)
		case *ast.CreateTable:
			names = append(names, *cmp.Or(n.Like, &ast.QName{}))
		case *ast.Show:
			names = append(names, *cmp.Or(n.Table, &ast.QName{}))
		case *ast.Query:
			ctes = append(ctes, n.With...)
		case *ast.Insert:
			ctes = append(ctes, n.With...)
		}
		return true
	})
	return slices.DeleteFunc(names, func(q ast.QName) bool {
		return q.Parts == nil || slices.ContainsFunc(ctes, func(c ast.CTE) bool { return c.Name.Name == q.Name() })
	})
}
