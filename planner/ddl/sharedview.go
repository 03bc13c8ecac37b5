package ddl

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// Other engines read the views of an attached catalog. The text of such a view must therefore name only what they
// know, in their syntax.

// edits holds the replacements for parts of a text.
type edits map[diag.Span]string

func (e edits) insert(at int, text string) { e[diag.Span{Start: at, End: at}] += text }

// share rewrites the query of v for other engines, if v is in an attached catalog.
func (e *Env) share(v *catalog.Table, at diag.Span) error {
	if v.Catalog == "" {
		return nil
	}
	if err := e.rewriteShared(v); err != nil {
		if d, ok := err.(*diag.Error); ok {
			d.Span = at // it refers to the stored text
		}
		return err
	}
	if e.Bind.Rights != nil && !v.View.Invoker {
		e.Warn(warning.Definition.Newf("only administrators can read %s, because %s does not authenticate the owners "+
			"of views: with SECURITY INVOKER, it runs with the privileges of its reader", v.FullName(), v.Catalog))
	}
	return nil
}

func (e *Env) rewriteShared(v *catalog.Table) error {
	d, _ := dialect.Named(v.View.Dialect)
	d.Database = v.View.Database
	isAthena := d.Name == dialect.Athena.Name
	q, err := e.parseQuery(d, v.View.Text)
	if err != nil {
		return err
	}
	if call := bind.EarlierCall(q, v.View.Level); call != nil && isAthena {
		return diag.Errorf(diag.Unsupported, "a view in %s cannot use the %s of level %s, which other engines do not know",
			v.Catalog, call.Name.Name(), v.View.Level).WithHint("set %s=%s", settings.Compatibility.Key, compat.Default)
	}
	tables, fields, err := e.sharedTables(v, q)
	if err != nil {
		return err
	}
	changes := edits{}
	for at, t := range tables {
		// Hive looks for a bare name in the reader's database, and each engine has its own name for the catalog.
		if hasCatalog := strings.Count(v.View.Text[at.Start:at.End], ".") > 1; hasCatalog || !isAthena {
			changes[at] = ast.HiveName(t.DatabaseThere()) + "." + ast.HiveName(t.Name)
		}
	}
	quote := ast.StandardName
	if !isAthena {
		quote = ast.HiveName
		v.View.Dialect = ""
	}
	nameColumns(changes, v, q, fields)
	if db := e.snapshot().Database(v.View.Database); db == nil || db.Catalog == "" {
		v.View.Database = v.Database
	}
	if v.View.Text, err = parse.Requote(d, changes.apply(v.View.Text, 0), quote); err != nil {
		return err
	}
	d, _ = dialect.Named(v.View.Dialect)
	d.Database = v.View.Database
	if q, err = e.parseQuery(d, v.View.Text); err == nil { // a view that cannot be read must not replace a good one
		_, _, err = e.sharedTables(v, q)
	}
	return err
}

// sharedTables binds q, the query of v, and returns the tables that it names and its columns. It returns an error if q
// uses an object that is not in the catalog of v.
func (e *Env) sharedTables(v *catalog.Table, q *ast.Query) (map[diag.Span]*catalog.Table, []logical.Field, error) {
	tables, private := map[diag.Span]*catalog.Table{}, ""
	env := *e.Bind
	env.Warn = warning.Discard // the query was bound before
	env.Reads = func(name ast.QName, t *catalog.Table) {
		switch {
		case t == nil:
			if strings.HasSuffix(name.Name(), "$partitions") && v.View.Dialect == dialect.Athena.Name {
				if db := e.database(name); e.snapshot().Attached(db) {
					tables[name.Span()] = &catalog.Table{Catalog: v.Catalog, Database: db, Name: name.Name()}
					return
				}
			}
			if name.Database() != "information_schema" {
				private = "the system table " + name.Name()
			}
		case t.Temporary:
			private = "the temporary table " + t.Name
		case t.Catalog == "":
			private = "winnow." + t.FullName()
		default:
			tables[name.Span()] = t
		}
	}
	n, err := bind.Query(&env, q)
	if err != nil {
		return nil, nil, err
	}
	ast.Walk(q, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Table:
			if n.Path != "" {
				private = "a path in FROM"
			}
		case *ast.Call:
			if db := e.snapshot().Database(e.database(n.Name)); db != nil && db.Macros[n.Name.Name()] != nil {
				private = "the function " + n.Name.Name()
			}
		}
		return true
	})
	if private != "" {
		return nil, nil, diag.Errorf(diag.Unsupported, "a view in %s cannot use %s, which other engines do not know",
			v.Catalog, private).WithHint("create the view in a winnow database")
	}
	return tables, n.Fields(), nil
}

// nameColumns makes q, whose columns are fields, return the column names of v, as the other engines require.
func nameColumns(changes edits, v *catalog.Table, q *ast.Query, fields []logical.Field) {
	items := firstItems(q)
	byItems := len(items) == len(fields) // not so for VALUES and table functions
	var list, names []string
	renames, taken := false, map[string]bool{}
	for i, c := range v.Columns {
		name := fields[i].Name
		if byItems {
			name = nameItem(changes, items[i], name, taken)
		}
		renames = renames || name != c.Name
		names = append(names, ast.HiveName(c.Name))
		list = append(list, ast.HiveName(name)+" AS "+names[i])
	}
	alias := ast.HiveName(v.Name)
	if !byItems && v.View.Dialect == dialect.Athena.Name {
		list = names
		alias += " (" + strings.Join(names, ", ") + ")"
	} else if !renames {
		return
	}
	outer := "SELECT " + strings.Join(list, ", ") + " FROM ("
	if len(q.With) > 0 && !strings.HasPrefix(v.View.Text, "(") { // Hive has no WITH in a subquery
		changes.insert(q.With[len(q.With)-1].Span().End, " "+outer)
	} else {
		changes.insert(0, outer)
	}
	changes.insert(len(v.View.Text), ") "+alias)
}

// nameItem returns the name of a select item. It gives the item the alias want if it has no name, or one that is taken.
func nameItem(changes edits, item ast.SelectItem, want string, taken map[string]bool) string {
	alias := item.Alias
	if len(item.Aliases) == 1 {
		alias = item.Aliases[0]
	}
	name := alias.Name
	if column, ok := item.Expr.(*ast.Name); ok && name == "" {
		name = column.Parts[len(column.Parts)-1].Name
	}
	if item.Unit != "" && name != want { // the month of d + 1 month
		alias, name = ast.Ident{}, ""
	}
	if name == "" || taken[name] {
		for name = strings.ReplaceAll(want, ".", "_"); taken[name]; {
			name += "_"
		}
		if alias.Given() {
			changes[alias.Span()] = ast.HiveName(name)
		} else {
			changes.insert(item.Span().End, " AS "+ast.HiveName(name))
		}
	}
	taken[name] = true
	return name
}

// firstItems returns the select list that names the columns of q, or nil.
func firstItems(q ast.QueryExpr) []ast.SelectItem {
	switch q := q.(type) {
	case *ast.Query:
		return firstItems(q.Body)
	case *ast.SetOp:
		return firstItems(q.Left)
	case *ast.Select:
		return q.Items
	}
	return nil
}

// quoteColumns quotes the names in the expansion of a star, because other engines reserve other words.
func (e *Env) quoteColumns(columns string) (string, error) {
	const prefix = "select "
	q, err := e.parseQuery(dialect.Of(e.Bind.Session.Settings), prefix+columns)
	if err != nil {
		return "", err
	}
	changes := edits{}
	for _, item := range firstItems(q) {
		if name, ok := item.Expr.(*ast.Name); ok {
			for _, part := range name.Parts {
				changes[part.Span()] = ast.HiveName(part.Name)
			}
		}
	}
	return changes.apply(columns, len(prefix)), nil
}

// apply returns text with the replacements, except those within another one. text begins at the offset begin.
func (e edits) apply(text string, begin int) string {
	var out strings.Builder
	done := begin
	inOrder := func(a, b diag.Span) int { return cmp.Or(a.Start-b.Start, b.End-a.End) }
	for _, at := range slices.SortedFunc(maps.Keys(e), inOrder) {
		if at.Start >= done {
			out.WriteString(text[done-begin:at.Start-begin] + e[at])
			done = at.End
		}
	}
	return out.String() + text[done-begin:]
}
