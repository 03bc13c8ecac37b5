package ddl

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// storable returns the type of a column that stores the values of an expression of type t. NULL becomes string, as in Hive.
func storable(t arrow.DataType) arrow.DataType {
	if datatype.Equal(t, datatype.Void) {
		return datatype.String
	}
	return t
}

// checkMapKeys returns an error if the catalog cannot hold the type of c because of the keys of a map.
func checkMapKeys(c catalog.Column, at diag.Span) error {
	if datatype.CheckMapKeys(c.Type) != nil {
		return diag.At(at, diag.Unsupported, "column %s cannot be stored, because the keys of its map are nested", c.Name).
			WithHint("store map_entries(m), and read it with map_from_entries")
	}
	return nil
}

func nestedKey(c catalog.Column) bool { return datatype.IsNested(c.Type) }

// CreateView validates CREATE VIEW and returns the catalog change. The query must be valid at the time the view is created.
func (e *Env) CreateView(st *ast.CreateView) (catalog.Change, error) {
	n, def, err := e.viewQuery(st.Name, st.Query, string(st.Text), st.End)
	if err != nil {
		return nil, err
	}
	if err := e.checkLongName(st.Name); err != nil {
		return nil, err
	}
	def.Invoker = st.Invoker
	t := &catalog.Table{
		Database: e.database(st.Name), Name: strings.ToLower(st.Name.Name()), Kind: catalog.View, Comment: st.Comment,
		Owner: e.Bind.Session.User, Claimed: e.Bind.Rights != nil, Created: e.Now, Props: props(nil, st.Props, false),
		View: def,
	}
	if e.snapshot().Database(t.Database) == nil {
		err := e.snapshot().NoDatabase(t.Database)
		err.Span = st.Name.Span()
		return nil, err
	}
	if t.Columns, err = viewColumns(st.Columns, n.Fields(), st.Name.Span()); err != nil {
		return nil, err
	}
	if err := eventtime.Check(t); err != nil {
		return nil, diag.Place(err, st.Name.Span())
	}
	if err := distinct(t, st.Name.Span()); err != nil {
		return nil, err
	}
	if old := e.snapshot().Table(t.Database, t.Name); st.OrReplace && old != nil && old.Kind == catalog.View {
		if _, err := privileges.Redefine(e.Bind.Rights, old, t, nil); err != nil {
			return nil, diag.Place(err, st.Name.Span())
		}
	}
	if t.Catalog = e.snapshot().Database(t.Database).Catalog; t.Catalog != "" && len(st.PartitionedOn) > 0 {
		return nil, notShared("PARTITIONED ON", t.Catalog, st.Name.Span())
	}
	return catalog.CreateTable{Table: t, IfNotExists: st.IfNotExists, Replace: st.OrReplace}, e.share(t, st.Query.Span())
}

// viewQuery binds the query of a view. end is the offset in the statement at which the query's text ends. Each * in the stored text is replaced by the
// current columns, so that the view does not change when a table gains a column.
func (e *Env) viewQuery(view ast.QName, q *ast.Query, text string, end int) (logical.Node, catalog.ViewDef, error) {
	stars := edits{}
	env := *e.Bind
	env.Star = func(at diag.Span, columns string) { stars[at] = columns }
	if file := env.File; file != nil {
		env.File = func(t *ast.Table, level compat.Level, warn func(warning.Warning)) (*catalog.Table, *logical.Values, error) {
			if t.IsStdin() {
				return nil, nil, diag.Errorf(diag.Unsupported, "a view cannot read standard input, which ends with this process").
					WithHint("store the rows with CREATE TABLE … AS, or name the query in a WITH clause")
			}
			return file(t, level, warn)
		}
	}
	n, err := bind.Query(&env, q)
	if err != nil {
		return nil, catalog.ViewDef{}, err
	}
	if e.snapshot().Attached(e.database(view)) {
		for at, columns := range stars {
			if stars[at], err = e.quoteColumns(columns); err != nil {
				return nil, catalog.ViewDef{}, err
			}
		}
	}
	expanded := stars.apply(text, end-len(text))
	if dialect.DoubleLiterals(env.Session.Settings) && ast.HasFraction(q) {
		if expanded, err = e.withExponents(expanded); err != nil {
			return nil, catalog.ViewDef{}, err
		}
	}
	def := catalog.ViewDef{Original: text, Text: expanded, Database: e.Bind.Session.Database, Dialect: written(e.Bind.Session.Settings)}
	def.Level = e.level()
	def.Verbatim = e.Bind.Verbatim && strings.Contains(def.Text, "${")
	return n, def, nil
}

// level returns the compatibility level that new definitions store.
func (e *Env) level() compat.Level { return compat.Of(e.Bind.Session.Settings) }

// withExponents rewrites the literals of a query that the session reads as doubles, such as 1.5, to 1.5E0. The text
// then means the same to every session, to earlier versions and to other engines.
func (e *Env) withExponents(query string) (string, error) {
	env, d := *e.Bind, dialect.Athena
	d.Database = env.Session.Database
	q, err := e.parseQuery(d, query)
	if err != nil {
		return "", err
	}
	doubles := map[int]bool{}
	env.Fraction = func(end int, isDouble bool) { doubles[end] = isDouble }
	if _, err := bind.Query(&env, q); err != nil {
		return "", err
	}
	var out []byte
	for i := range len(query) {
		out = append(out, query[i])
		if doubles[i+1] {
			out = append(out, "E0"...)
		}
	}
	return string(out), nil
}

func (e *Env) parseQuery(d dialect.Dialect, text string) (*ast.Query, error) {
	st, err := e.Bind.ParseStored(d, text)
	if err != nil {
		return nil, err
	}
	q, ok := st.(*ast.Query)
	if !ok {
		return nil, diag.Errorf(diag.Syntax, "the definition of a view must be a query")
	}
	return q, nil
}

// written returns the dialect name to store with a view that is created under the given settings. It returns "" for the Hive dialect.
func written(settings map[string]string) string {
	if d := dialect.Of(settings); d.Name != dialect.Hive.Name {
		return d.Name
	}
	return ""
}

func viewColumns(names []ast.ColumnDef, fields []logical.Field, at diag.Span) ([]catalog.Column, error) {
	if len(names) > 0 && len(names) != len(fields) {
		return nil, diag.At(at, diag.Type, "%d column names are given, but the query returns %d columns", len(names), len(fields))
	}
	out := make([]catalog.Column, len(fields))
	for i, f := range fields {
		out[i] = catalog.Column{Name: f.Name, Type: storable(f.T)}
		if len(names) > 0 {
			out[i].Name, out[i].Comment = strings.ToLower(names[i].Name.Name), names[i].Comment
		}
		if err := checkMapKeys(out[i], at); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// AlterViewAs checks ALTER VIEW … AS, which replaces the query of a view. The change is nil if there is nothing to do.
func (e *Env) AlterViewAs(st *ast.AlterViewAs) (catalog.Change, error) {
	t, err := e.Table(st.Name)
	if t == nil && st.IfExists && diag.KindOf(err) == diag.Unknown {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if t.Kind != catalog.View {
		return nil, diag.At(st.Name.Span(), diag.Type, "%s is a table, not a view", t.FullName())
	}
	n, def, err := e.viewQuery(st.Name, st.Query, string(st.Text), st.End)
	if err != nil {
		return nil, err
	}
	next := t.Clone()
	def.Invoker = t.View.Invoker
	next.View = def
	if next.Columns, err = viewColumns(nil, n.Fields(), st.Name.Span()); err != nil {
		return nil, err
	}
	if next.Grants, err = privileges.Redefine(e.Bind.Rights, t, next, nil); err != nil {
		return nil, diag.Place(err, st.Name.Span())
	}
	return catalog.ReplaceTable{Old: t, New: next}, e.share(next, st.Query.Span())
}

// CreateMacro checks CREATE TEMPORARY MACRO. The body is bound where the macro is used.
func (e *Env) CreateMacro(st *ast.CreateMacro) (catalog.Change, error) {
	params, err := columns(st.Params)
	if err != nil {
		return nil, err
	}
	return catalog.SetMacro{
		Database: strings.ToLower(e.Bind.Session.Database),
		Macro: &catalog.Macro{
			Name: strings.ToLower(st.Name.Name), Params: params, Body: ast.Print(st.Body), Temporary: true, Level: e.level(),
		},
	}, nil
}
