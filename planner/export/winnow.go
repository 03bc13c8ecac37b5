package export

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Winnow is the engine name that stands for winnow itself, the target of the scripts that Dump writes.
const Winnow = "winnow"

// Warehouse is the input of Dump.
type Warehouse struct {
	Folder    string
	Snapshot  *catalog.Snapshot // with its tables listed
	Schedules []*schedule.Query
	// Partitions returns the registered partitions of a table.
	Partitions func(*catalog.Table) ([]catalog.PartitionSpec, error)
	// Current returns a view with the level, text and columns that recreate it. It returns an error if its query is no
	// longer valid, or would mean something else in a new view.
	Current func(view *catalog.Table) (*catalog.Table, error)
	// LevelOf returns the compatibility level of a scheduled query.
	LevelOf func(*schedule.Query) compat.Level
	// Level is the compatibility level for definitions that have none.
	Level compat.Level
	// Secrets is set if passwords and keys are written in plain text.
	Secrets bool
}

// Script holds the statements that recreate definitions in another warehouse.
type Script struct {
	Text     string
	Redacted int     // statements with *** in the place of a secret
	LeftOut  []error // the objects that cannot be recreated
	Warnings warning.List
}

// Dump returns a script that recreates the given tables and views, together with their databases. If the list is nil, it dumps everything, including
// functions, roles, grants, quotas and scheduled queries. The script does not depend on the folder of the warehouse.
func Dump(w Warehouse, only []*catalog.Table) (Script, error) {
	d := &dump{Warehouse: w, database: catalog.DefaultDatabase, dialect: dialect.Hive.Name}
	d.add("SET %s=%s", settings.Dialect.Key, d.dialect)
	d.add("SET %s=%s", settings.Quoting.Key, settings.Quoting.Default)
	d.add("USE %s", ast.HiveName(d.database))
	var databases []*catalog.Database
	tables := only
	for _, name := range sortedKeys(w.Snapshot.Databases) {
		db := w.Snapshot.Databases[name]
		if db.Catalog != "" || only != nil && !slices.ContainsFunc(only, func(t *catalog.Table) bool { return t.Database == name }) {
			continue
		}
		databases = append(databases, db)
		d.createDatabase(db)
		if only == nil {
			tables = slices.AppendSeq(tables, db.Tables.All())
			d.functions(db)
		}
	}
	var made, views []*catalog.Table
	for _, t := range tables {
		switch {
		case errors.Is(t.Damaged, catalog.ErrStale):
			return Script{}, t.Damaged
		case t.Damaged != nil:
			d.leaveOut(t.FullName(), t.Damaged)
		case t.Catalog != "":
			d.leaveOut(t.FullName(), diag.Errorf(diag.Unsupported, "its definition is in the metastore"))
		case t.Kind == catalog.View:
			views = append(views, t)
		case checkNames(t) != nil:
			d.leaveOut(t.FullName(), checkNames(t))
		default:
			made = append(made, t)
			if serde.NeedsLevel(t.Format.Reader(), t.Properties()) {
				d.useLevel(d.Level)
			}
			if err := d.table(t); err != nil {
				return Script{}, err
			}
		}
	}
	for _, v := range inOrder(views, (*catalog.Table).FullName, readBy) {
		current, err := w.Current(v)
		if err != nil {
			d.leaveOut(v.FullName(), err)
			continue
		}
		made = append(made, v)
		d.view(current)
	}
	d.use(catalog.DefaultDatabase, "")
	if only == nil {
		d.locate(databases)
		d.privileges(databases, made)
		for _, q := range inOrder(w.Schedules, func(q *schedule.Query) string { return q.Name }, (*schedule.Query).After) {
			d.schedule(q)
		}
		d.use(catalog.DefaultDatabase, "")
	}
	return Script{d.text.String(), d.redacted, d.leftOut, d.warnings}, nil
}

// dump is a script that is being written.
type dump struct {
	Warehouse
	text              strings.Builder
	database, dialect string       // of the session that runs it, so far
	level             compat.Level // likewise; "": the script has not set it
	warnings          warning.List
	redacted          int
	leftOut           []error
}

// add adds a statement.
func (d *dump) add(format string, args ...any) {
	d.addWithQuery(fmt.Sprintf(format, args...), "", true)
}

// addWithQuery adds a statement that ends with a stored query. A ${…} in its strings stays text when the script runs,
// except in a query that is not verbatim, where it is a variable that had no value.
func (d *dump) addWithQuery(head, query string, verbatim bool) {
	statement := head + query
	if shown := redact.SQL(statement); !d.Secrets && shown != statement {
		d.text.WriteString("-- " + redact.Mark + " replaces a hidden value: fill in the value before you run this\n")
		statement = shown
		d.redacted++
	}
	text := statement
	if !verbatim {
		text = strings.TrimSuffix(statement, query)
	}
	written, _ := dialect.Named(d.dialect)
	d.text.WriteString(parse.Protect(written, text) + statement[len(text):] + ";\n")
}

func (d *dump) leaveOut(name string, reason error) {
	err := diag.Errorf(diag.KindOf(reason), "%s is left out: %w", name, reason)
	if known := (*diag.Error)(nil); errors.As(reason, &known) {
		err.Msg, err.Hint = name+" is left out: "+known.Msg, known.Hint
	}
	d.leftOut = append(d.leftOut, err)
}

// use selects the database and the dialect for the following statements. The dialect "" is Hive.
func (d *dump) use(database, language string) {
	if database != d.database {
		d.database = database
		d.add("USE %s", ast.HiveName(database))
	}
	if language = cmp.Or(strings.ToLower(language), dialect.Hive.Name); language != d.dialect {
		d.useDialect(language)
	}
}

// useDialect changes the settings in which the named dialect differs from the current one.
func (d *dump) useDialect(name string) {
	from, _ := dialect.Named(d.dialect)
	to, _ := dialect.Named(name)
	d.dialect = name
	for _, s := range []*settings.Declaration{
		settings.Dialect.Declaration, settings.Quoting.Declaration, settings.QuotedIdentifiers.Declaration,
	} {
		if value := cmp.Or(to.Settings()[s.Key], s.Default); value != cmp.Or(from.Settings()[s.Key], s.Default) {
			d.add("SET %s=%s", s.Key, value)
		}
	}
}

// useLevel selects the compatibility level for the following statements.
func (d *dump) useLevel(level compat.Level) {
	if level != d.level {
		d.level = level
		d.add("SET %s=%s", settings.Compatibility.Key, level)
	}
}

// useStoredLevel is useLevel for the named definition. It warns if that has no level, and sql may depend on it.
func (d *dump) useStoredLevel(level compat.Level, name string, written dialect.Dialect, sql string) {
	d.useLevel(cmp.Or(level, d.Level))
	if level != compat.Unrecorded {
		return
	}
	if st, err := parse.One(written, sql); err != nil || bind.EarlierCall(st, compat.V01) != nil {
		d.warnings.AddNew(warning.Definition.Newf("%s has no compatibility level, and gets %s: %s selects another",
			name, d.Level, compat.Variable))
	}
}

// inWarehouse reports whether location is inside the warehouse's folder. When the script runs, the destination warehouse chooses new locations for
// objects stored there.
func (d *dump) inWarehouse(location string) bool {
	return strings.HasPrefix(catalog.Canonical(location)+"/", catalog.Canonical(d.Folder)+"/")
}

func (d *dump) createDatabase(db *catalog.Database) {
	name, props := ast.HiveName(db.Name), dumpLayout.Properties("DBPROPERTIES", db.Props)
	if db.Name != catalog.DefaultDatabase {
		d.add("CREATE DATABASE IF NOT EXISTS %s%s", name, dumpLayout.Comment(db.Comment))
	}
	if props != "" {
		d.add("ALTER DATABASE %s SET %s", name, props)
	}
}

// locate adds the statements that set the locations of databases. They come after the tables, because a managed table does not use its default folder if
// that folder already contains files.
func (d *dump) locate(databases []*catalog.Database) {
	for _, db := range databases {
		if !d.inWarehouse(db.Location) {
			d.add("ALTER DATABASE %s SET LOCATION %s", ast.HiveName(db.Name), ast.Quote(db.Location))
		}
	}
}

// dumpLayout is the statement layout of dumps for winnow itself.
var dumpLayout = ast.Layout{Open: "(", Separator: ", ", Close: ")", Equals: "="}

func typedColumns(columns []catalog.Column) string {
	return dumpLayout.List(ddl.ColumnDefinitions(columns))
}

func qualified(database, name string) string {
	return ast.HiveName(database) + "." + ast.HiveName(name)
}

func (d *dump) functions(db *catalog.Database) {
	for _, name := range sortedKeys(db.Macros) {
		m := db.Macros[name]
		language, returns, code := sourceOf(m.Body)
		if language == "" {
			d.leaveOut("function "+db.Name+"."+name, diag.Errorf(diag.Unsupported, "its code is in a language that this version does not support"))
			continue
		}
		d.useStoredLevel(m.Level, "function "+db.Name+"."+name, dialect.Hive, "select "+m.Body)
		d.add("CREATE FUNCTION %s%s RETURNS %s LANGUAGE %s AS %s", qualified(db.Name, name), typedColumns(m.Params), returns, language, ast.Quote(code))
	}
}

// sourceOf recovers the language, return type and code of a CREATE FUNCTION statement from the macro body that was generated for it. language is "" if
// body was not generated in this way.
func sourceOf(body string) (language, returns, code string) {
	if rest, ok := strings.CutPrefix(body, "cast(("); ok {
		if end := strings.LastIndex(rest, ") as "); end >= 0 {
			return "sql", strings.TrimSuffix(rest[end+len(") as "):], ")"), rest[:end]
		}
	}
	e, err := parse.ParseExpr(body)
	if call, ok := e.(*ast.Call); err == nil && ok && call.Name.Name() == "cel" && len(call.Args) >= 2 {
		code, isCode := call.Args[0].(*ast.Literal)
		returns, isType := call.Args[1].(*ast.Literal)
		if isCode && isType {
			return "cel", returns.Text, code.Text
		}
	}
	return "", "", ""
}

// view adds the CREATE VIEW statement for v. It first switches to the view's dialect and to the database in which the names in its query are resolved.
func (d *dump) view(v *catalog.Table) {
	d.use(d.existing(cmp.Or(strings.ToLower(v.View.Database), v.Database)), v.View.Dialect)
	d.useLevel(v.View.Level)
	defer d.withDecimals(v.View.Text)()
	l := d.layout()
	columns := make([]string, len(v.Columns))
	for i, c := range v.Columns {
		columns[i] = l.Name(c.Name) + l.Comment(c.Comment)
	}
	security := ""
	if v.View.Invoker {
		security = " SECURITY INVOKER"
	}
	head := fmt.Sprintf("CREATE VIEW %s.%s %s%s%s%s AS ", l.Name(v.Database), l.Name(v.Name), l.List(columns),
		l.Comment(v.Comment), security, l.Properties(" TBLPROPERTIES", v.Props))
	d.addWithQuery(head, v.View.Text, v.View.Verbatim)
}

// withDecimals makes literals such as 1.5 decimals, as they are in stored text, until reset is called. It adds nothing
// if that makes no difference to sql.
func (d *dump) withDecimals(sql string) (reset func()) {
	if d.dialect != dialect.Athena.Name || !parse.MayHaveFraction(sql) {
		return func() {}
	}
	d.add("SET %s=%s", settings.DecimalLiterals.Key, settings.AsDecimal)
	return func() { d.add("RESET %s", settings.DecimalLiterals.Key) }
}

// existing returns database, or the default database if database has been dropped. This is safe because no valid query refers to a dropped database.
func (d *dump) existing(database string) string {
	if d.Snapshot.Database(database) == nil {
		return catalog.DefaultDatabase
	}
	return database
}

// layout returns the layout for a statement that contains a query. It quotes as the script's current dialect does.
func (d *dump) layout() ast.Layout {
	l := dumpLayout
	written, _ := dialect.Named(d.dialect)
	l.Standard = written.IsAthena()
	return l
}

// readBy returns the full names of the tables and views in the query of a view.
func readBy(v *catalog.Table) (names []string) {
	written, _ := dialect.Named(v.View.Dialect)
	statements, err := parse.Parse(written, v.View.Text)
	if err != nil {
		return nil // Warehouse.Current reports it
	}
	for _, st := range statements {
		ast.Walk(st, func(n ast.Node) bool {
			if t, ok := n.(*ast.Table); ok {
				names = append(names, strings.ToLower(cmp.Or(t.Name.Database(), v.View.Database, v.Database)+"."+t.Name.Name()))
			}
			return true
		})
	}
	return names
}

// inOrder sorts all topologically, so that each item follows its dependencies.
func inOrder[T any](all []T, name func(T) string, needs func(T) []string) (ordered []T) {
	waiting := map[string]T{}
	for _, one := range all {
		waiting[name(one)] = one
	}
	var visit func(string)
	visit = func(name string) {
		if one, ok := waiting[name]; ok {
			delete(waiting, name)
			for _, needed := range needs(one) {
				visit(needed)
			}
			ordered = append(ordered, one)
		}
	}
	for _, one := range all {
		visit(name(one))
	}
	return ordered
}

// schedule adds the statement that creates the scheduled query q. It precedes it with statements that apply the settings of q to the session, and
// follows it with statements that reset them.
func (d *dump) schedule(q *schedule.Query) {
	language := settings.Dialect.Get(q.Settings)
	if written := dialect.Of(q.Settings); written.DoubledQuotes {
		language = written.Name
	}
	d.use(d.existing(q.Database), language)
	// A value that SET refuses was stored by an older release, and has no effect.
	keys := slices.DeleteFunc(sortedKeys(q.Settings), func(key string) bool {
		isSetApart := settings.Dialect.Names(key) || settings.Quoting.Names(key) || settings.Compatibility.Names(key)
		return isSetApart || settings.Check(key, q.Settings[key]) != nil
	})
	for _, key := range keys { // a client can send values that SET in a script cannot have
		set := "SET " + key + "=" + q.Settings[key]
		if read, _, _ := parse.First(dialect.Hive, set+";\n"); read != set || strings.Contains(set, `\;`) {
			d.leaveOut("scheduled query "+q.Name, diag.Errorf(diag.Unsupported, "its setting %s has a semicolon, or ends with a comment or a backslash", key))
			return
		}
		if parse.HasReference(set) {
			d.leaveOut("scheduled query "+q.Name, diag.Errorf(diag.Unsupported, "its setting %s contains ${…}", key))
			return
		}
	}
	for _, key := range keys {
		d.add("SET %s=%s", key, q.Settings[key])
	}
	d.useStoredLevel(d.LevelOf(q), "scheduled query "+q.Name, dialect.Of(q.Settings), q.Statement)
	props := map[string]string{property.ScheduleZone.Key: q.Zone} // otherwise it is the zone of the session that runs the script
	maps.Copy(props, q.Props)
	maps.DeleteFunc(props, func(key, value string) bool { return schedule.CheckProperties(map[string]string{key: value}) != nil })
	for _, p := range q.Ineffective() { // an earlier release has accepted it
		delete(props, p.Key)
	}
	options := ""
	if !q.Local {
		options = " EXECUTED AS " + ast.Layout{Standard: dialect.Of(q.Settings).DoubledQuotes}.Text(q.User)
	}
	if q.Disabled {
		options += " DISABLED"
	}
	head := fmt.Sprintf("CREATE SCHEDULED QUERY %s CRON %s%s%s AS ", ast.HiveName(q.Name), ast.Quote(q.When), options,
		dumpLayout.Properties(" PROPERTIES", props))
	d.addWithQuery(head, q.Statement, q.Verbatim)
	for _, key := range keys {
		d.add("RESET %s", key)
	}
}
