package bind

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// scope holds the columns that names can refer to: those of the tables in FROM, then those of the enclosing query.
type scope struct {
	cols  []column
	outer *scope
	// groups is set for the scope around a subquery in a clause that allows aggregates.
	groups *grouping
	index  *columnIndex     // nil until it is needed
	list   []ast.SelectItem // of the SELECT whose source rows these are
}

// column is one column of a table in FROM.
type column struct {
	logical.Field
	db string // database of a table without alias, for db.table.column
	// side is set if USING has merged the column with another one. The column is then accessible only as table.column, and is not part of *.
	side      bool
	repeated  repetition
	isPathKey bool // a key of only some paths; it gives way to a column of another table
}

// label returns the column name qualified with its table.
func (c column) label() string {
	if c.Qualifier == "" {
		return c.Name
	}
	return c.Qualifier + "." + c.Name
}

// columnsOf returns the output of n as the columns of the table or subquery called alias.
func columnsOf(n logical.Node, alias string) []column {
	fields := n.Fields()
	cols := make([]column, len(fields))
	for i, f := range fields {
		f.Qualifier = alias
		cols[i] = column{Field: f}
	}
	return cols
}

// tables reports whether the scope has columns of more than one table.
func (s *scope) tables() bool {
	if x := s.indexed(); x != nil {
		return len(x.byTable) > 1
	}
	for _, c := range s.cols {
		if c.Qualifier != s.cols[0].Qualifier {
			return true
		}
	}
	return false
}

// read returns an expression that reads c. In a join or a subquery, the expression is displayed as table.column.
func (s *scope) read(c column, at diag.Span) *expr.Column {
	e := c.Column(at)
	if s.outer != nil || s.tables() {
		e.Name = c.label()
	}
	return e
}

// resolve resolves name to a column, and to the names of struct fields after it. It searches s first, then the scopes around it. ok is
// false if there is no such column.
func (s *scope) resolve(name []ast.Ident) (col *expr.Column, fields []ast.Ident, ok bool, err error) {
	at := spanOf(name)
	inner := s
	for ; s != nil; s = s.outer {
		// As in Hive, a.b is a column of table a if there is one, even if there is also a struct column a.
		for n := min(3, len(name)); n > 0; n-- {
			found := s.match(name[:n])
			if len(found) > 1 {
				return nil, nil, false, ambiguous(name[:n], found)
			}
			if len(found) == 1 {
				col = s.read(found[0], at)
				if s != inner {
					col.Name = found[0].label()
				}
				return col, name[n:], true, nil
			}
		}
	}
	if len(name) > 3 && (ast.OwnCatalog(name[0].Name) || name[0].Name == "system") {
		return inner.resolve(name[1:])
	}
	return nil, nil, false, nil
}

// has reports whether id is a column of s or of a scope around it. s may be nil.
func (s *scope) has(id uint32) bool {
	for ; s != nil; s = s.outer {
		if s.position(id) >= 0 || s.groups.computes(id) {
			return true
		}
	}
	return false
}

// column returns the column of s or of a scope around it that has the given ID, or the zero value.
func (s *scope) column(id uint32) column {
	for ; s != nil; s = s.outer {
		if i := s.position(id); i >= 0 {
			return s.cols[i]
		}
	}
	return column{}
}

// match returns the columns called [[db.]table.]column.
func (s *scope) match(name []ast.Ident) []column {
	var found []column
	last, table := len(name)-1, ""
	if last > 0 {
		table = name[last-1].Name
	}
	for _, c := range s.candidates(table, name[last].Name) {
		if c.Name != name[last].Name || last == 0 && c.side ||
			last > 0 && c.Qualifier != name[last-1].Name || last > 1 && c.db != name[last-2].Name {
			continue
		}
		// A column can occur twice under the same name: select a, a.
		if !slices.ContainsFunc(found, func(f column) bool { return f.ID == c.ID }) {
			found = append(found, c)
		}
	}
	if slices.ContainsFunc(found, func(c column) bool { return !c.isPathKey }) {
		return slices.DeleteFunc(found, func(c column) bool { return c.isPathKey })
	}
	return found
}

// visible returns the columns that * expands to, or those of table.* if table is not empty.
func (s *scope) visible(table []ast.Ident) []column {
	var out []column
	for _, c := range s.cols {
		switch {
		case c.Hidden:
		case len(table) == 0 && c.side:
		case len(table) > 0 && !c.of(table):
		default:
			out = append(out, c)
		}
	}
	return out
}

// of reports whether c belongs to [db.]table.
func (c column) of(table []ast.Ident) bool {
	last := len(table) - 1
	return last < 2 && c.Qualifier == table[last].Name && (last == 0 || c.db == table[0].Name)
}

func ambiguous(name []ast.Ident, found []column) error {
	labels := make([]string, len(found))
	for i, c := range found {
		labels[i] = c.label()
	}
	return diag.At(spanOf(name), diag.Unknown, "%q is ambiguous: %s", text(name), strings.Join(labels, ", ")).
		WithHint("qualify the column with its table name or alias")
}

// text returns a dotted name as typed, without quotes.
func text(name []ast.Ident) string {
	parts := make([]string, len(name))
	for i, p := range name {
		parts[i] = p.Name
	}
	return strings.Join(parts, ".")
}

func spanOf(name []ast.Ident) diag.Span {
	return name[0].Span().Join(name[len(name)-1].Span())
}
