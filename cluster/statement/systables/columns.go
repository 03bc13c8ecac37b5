package systables

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/planner/ast"
)

// columnSet holds the names of the columns of a table that a statement can read. nil means all columns.
type columnSet map[string]bool

func (c columnSet) has(name string) bool { return c == nil || c[name] }

// parts returns which large fields of the query history must be loaded, depending on whether c includes the columns "query" and "plan".
func (c columnSet) parts() (parts history.Parts) {
	if c.has("query") {
		parts |= history.SQL
	}
	if c.has("plan") {
		parts |= history.Plan
	}
	return parts
}

// columnsRead returns the columns of db.table that st may read, or nil for all columns. It derives them from the syntax, because the rows of a system
// table are produced before the optimiser knows which columns are needed. This works only for a single SELECT that reads just this table and names its
// columns.
func columnsRead(st ast.Statement, db, table string) columnSet {
	q, ok := st.(*ast.Query)
	if !ok || len(q.With) > 0 {
		return nil
	}
	body, ok := q.Body.(*ast.Select)
	if !ok {
		return nil
	}
	from, ok := body.From.(*ast.Table)
	if !ok || from.Path != "" || len(from.Columns) > 0 || from.Name.Name() != table || from.Name.Database() != db {
		return nil
	}
	names, plain := columnSet{}, true
	ast.Walk(q, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Name:
			for _, part := range n.Parts {
				names[part.Name] = true
			}
			plain = plain && !slices.ContainsFunc(n.Parts, isPattern)
		case *ast.Call:
			name := n.Name.Name()
			names[name] = true // a column such as user may be parsed as a function without arguments
			plain = plain && (!n.Star || name == "count" && !n.Distinct)
		case *ast.Query:
			plain = plain && n == q
		case *ast.Star:
			plain = false
		}
		return plain
	})
	if !plain {
		return nil
	}
	return names
}

// isPattern reports whether name may be a regular expression that selects columns by name.
func isPattern(name ast.Ident) bool {
	return name.Quoted && strings.Trim(name.Name, "abcdefghijklmnopqrstuvwxyz_") != ""
}
