// Package ddl checks statements about tables and turns them into changes of the catalog. It also runs SHOW and DESCRIBE on a snapshot. It
// touches no files: the coordinator moves and creates them.
//
// Read Env and CreateTable first.
package ddl

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Env holds everything that is needed to check DDL statements.
type Env struct {
	Bind      *bind.Env // snapshot, session, parser
	Source    catalog.Source
	Warehouse string // folder or URL of the managed tables
	Now       time.Time
	// Check returns the effective types of a table's data columns, or an error if the table's format cannot be read. Package serde implements it.
	Check func(t *catalog.Table) ([]arrow.DataType, error)
	// Allow returns an error for a table through which its user could read forbidden files. If Allow is nil, all tables are allowed.
	Allow func(t *catalog.Table) *diag.Error
	// Handler returns an error if there is no handler with the name in STORED BY.
	Handler func(name string) error
	// Absolute returns a location with a local path made absolute, or an error if no connector can read it.
	Absolute func(location string) (string, error)
	Warn     warning.Func
}

func (e *Env) snapshot() *catalog.Snapshot { return e.Bind.Snapshot }

// database returns the database that qualifies n, or the current database if n is unqualified.
func (e *Env) database(n ast.QName) string {
	if db := n.Database(); db != "" {
		return strings.ToLower(db)
	}
	return strings.ToLower(e.Bind.Session.Database)
}

// Table returns the table or view called n. If there is none, the error points at n in the statement. If the definition of the table is damaged, both
// the table and an error are returned.
func (e *Env) Table(n ast.QName) (*catalog.Table, error) {
	db := e.database(n)
	if t := e.snapshot().Table(db, n.Name()); t != nil {
		return t, t.Damaged
	}
	err := e.snapshot().NoTable(db, n.Name())
	err.Span = n.Span()
	return nil, err
}

// DataTable is like Table, but for statements that work on the files or partitions of a table. It returns the whole definition, even if columns are
// hidden from the user.
func (e *Env) DataTable(n ast.QName) (*catalog.Table, error) {
	t, err := e.Table(n)
	if err == nil && t.Kind == catalog.View {
		return nil, diag.At(n.Span(), diag.Type, "%s is a view, but this statement requires a table", t.FullName())
	}
	if err == nil && e.Bind.Rights != nil {
		t = e.Bind.Rights.Original(t)
	}
	return t, err
}

// Locate returns a location in the form that the catalog stores. at is the span of the location in the statement.
func (e *Env) Locate(written string, at diag.Span) (string, error) {
	location, err := e.Absolute(written)
	if err != nil {
		return "", diag.Place(err, at)
	}
	return location, nil
}

// Type returns the Arrow type of t.
func Type(t *ast.Type) (arrow.DataType, error) {
	typ, err := datatype.ParseStored(ast.Print(t))
	if err != nil {
		d := diag.Errorf(diag.KindOf(err), "%w", err)
		if of, ok := err.(*diag.Error); ok {
			copied := *of
			d = &copied
		}
		d.Span = t.Span()
		return nil, d
	}
	if datatype.Contains(typ, datatype.IsSketch) {
		return nil, diag.At(t.Span(), diag.Unsupported, "a table cannot store the type %s", datatype.Name(typ)).
			WithHint("declare varbinary, and cast the column when you read it")
	}
	if datatype.HasTimeOfDay(typ) {
		return nil, diag.At(t.Span(), diag.Unsupported, "a table cannot store the type time").WithHint("declare a string, and read it with CAST(x AS time)")
	}
	hasDigits := func(part arrow.DataType) bool {
		return !datatype.IsNested(part) && datatype.WithoutDigits(part) != part
	}
	if datatype.Contains(typ, hasDigits) { // tables store all nine fractional digits
		typ = datatype.MapLeaves(typ, datatype.WithoutDigits)
	}
	return typ, nil
}

// maxColumns is the maximum number of columns in a table, and maxName the maximum length of a name in bytes.
const (
	maxColumns = 5000
	maxName    = 128
)

// checkLongName is for CREATE VIEW and RENAME TO. They have always taken any name that the catalog can store, so such a
// name only causes a warning.
func (e *Env) checkLongName(name ast.QName) error {
	const storable = 32_000
	switch n := len(name.Name()); {
	case n > storable:
		return diag.At(name.Span(), diag.Limit, "a table name can be at most %d bytes long", maxName)
	case n > maxName:
		e.Warn(warning.Definition.Newf("the name has %d bytes, but CREATE TABLE accepts at most %d", n, maxName))
	}
	return nil
}

func columns(defs []ast.ColumnDef) ([]catalog.Column, error) {
	out := make([]catalog.Column, 0, len(defs))
	for _, d := range defs {
		c, err := column(d)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

func column(d ast.ColumnDef) (catalog.Column, error) {
	if len(d.Name.Name) > maxName {
		return catalog.Column{}, diag.At(d.Name.Span(), diag.Limit, "a column name can be at most %d bytes long", maxName)
	}
	if d.Type == nil {
		return catalog.Column{}, diag.At(d.Span(), diag.Syntax, "column %q needs a type", d.Name.Name)
	}
	t, err := Type(d.Type)
	if err != nil {
		return catalog.Column{}, err
	}
	return catalog.Column{Name: strings.ToLower(d.Name.Name), Type: t, Comment: d.Comment}, nil
}

// distinct returns an error if two columns of a table have the same name.
func distinct(t *catalog.Table, at diag.Span) error {
	seen := map[string]bool{}
	for _, c := range t.AllColumns() {
		if seen[c.Name] {
			err := diag.At(at, diag.Exists, "column %q is declared twice", c.Name)
			if !slices.ContainsFunc(t.Columns, func(data catalog.Column) bool { return data.Name == c.Name }) {
				return err.WithHint("if the folders repeat this key, name the second partition column %s_2", c.Name)
			}
			return err
		}
		seen[c.Name] = true
	}
	if len(seen) > maxColumns {
		return diag.At(at, diag.Limit, "a table can have at most %d columns", maxColumns)
	}
	return nil
}

// props adds a list of properties to a map. For duplicate keys, the last value wins. If lower is set, the keys are stored in lower case, as they are for
// SerDe properties.
func props(into map[string]string, list []ast.Property, lower bool) map[string]string {
	if into == nil {
		into = map[string]string{}
	}
	known := map[string]bool{} // the keys in lower case; forget is too slow for each of many new keys
	for key := range into {
		known[strings.ToLower(key)] = true
	}
	for _, p := range list {
		key := p.Key
		if lower {
			key = strings.ToLower(key)
		}
		if known[strings.ToLower(key)] {
			forget(into, key)
		}
		known[strings.ToLower(key)] = true
		into[key] = p.Value
	}
	return into
}

// forget deletes a property. Properties that winnow reads are case-insensitive, so all their spellings are deleted.
func forget(props map[string]string, key string) {
	if delete(props, key); property.Tables.Find(key) != nil {
		maps.DeleteFunc(props, func(k, _ string) bool { return strings.EqualFold(k, key) })
	}
}

// Value evaluates a partition value, casts it to the type of its column and returns its text.
func (e *Env) Value(col catalog.Column, v ast.Expr) (catalog.Value, error) {
	x, err := bind.Expr(e.Bind, v)
	if err != nil {
		return catalog.Value{}, err
	}
	if text, _ := literal(x); expr.IsNull(x) || text == datatype.DefaultPartition {
		return catalog.Value{Null: true}, nil
	}
	cast, err := expr.NewCast(x, col.Type, v.Span())
	if err != nil {
		return catalog.Value{}, err
	}
	a, err := expr.EvalConst(e.ctx(context.Background()), cast)
	if err != nil {
		return catalog.Value{}, err
	}
	defer a.Release()
	wraps, err := e.wraps(x, cast)
	if err != nil {
		return catalog.Value{}, err
	}
	if a.IsNull(0) || wraps {
		return catalog.Value{}, diag.At(v.Span(), diag.Type, "partition column %q is %s, and %s is not a valid value", col.Name, datatype.Name(col.Type), ast.Print(v))
	}
	text := datatype.Text(a, 0)
	return catalog.Value{Text: text, Null: text == ""}, nil
}

func (e *Env) ctx(ctx context.Context) *funcs.Ctx {
	return &funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: e.Bind.Session, Warn: warning.Discard}
}

// Values returns the values of spec in the order of the partition columns of t. It returns an error unless spec has a value for every partition column.
func (e *Env) Values(t *catalog.Table, spec *ast.PartSpec) ([]catalog.Value, error) {
	given, err := e.given(t, spec)
	if err != nil {
		return nil, err
	}
	out := make([]catalog.Value, len(t.Partition))
	for i, col := range t.Partition {
		v, ok := given[i]
		if !ok {
			return nil, diag.At(spec.Span(), diag.Type, "the PARTITION clause lacks a value for %q", col.Name).WithHint("name all of %s", keyNames(t))
		}
		out[i] = v
	}
	return out, nil
}

// given returns the values that spec assigns with =, keyed by partition column index.
func (e *Env) given(t *catalog.Table, spec *ast.PartSpec) (map[int]catalog.Value, error) {
	out := map[int]catalog.Value{}
	for _, item := range spec.Items {
		i, err := keyIndex(t, item.Key)
		if err != nil {
			return nil, err
		}
		if item.Value == nil || item.Op != ast.OpEq {
			return nil, diag.At(item.Key.Span(), diag.Syntax, "the partition column needs a value: write %s = value", item.Key.Name)
		}
		if out[i], err = e.Value(t.Partition[i], item.Value); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func keyIndex(t *catalog.Table, key ast.Ident) (int, error) {
	for i, c := range t.Partition {
		if strings.EqualFold(c.Name, key.Name) {
			return i, nil
		}
	}
	if !t.IsPartitioned() {
		return 0, diag.At(key.Span(), diag.Type, "table %s is not partitioned", t.FullName())
	}
	return 0, diag.At(key.Span(), diag.Unknown, "no partition column %q in %s", key.Name, t.FullName()).WithHint("its partition columns are %s", keyNames(t))
}

func keyNames(t *catalog.Table) string {
	names := make([]string, len(t.Partition))
	for i, c := range t.Partition {
		names[i] = c.Name
	}
	return strings.Join(names, ", ")
}
