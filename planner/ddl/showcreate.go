package ddl

import (
	"fmt"
	"maps"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

func isInteger(c catalog.Column) bool { return datatype.IsInteger(c.Type) }

// leftOut is the comment that is appended to a definition with redacted parts.
const leftOut = "-- " + redact.Mark + " replaces a hidden value: fill in the value before you run this"

// The layouts that reproduce the output of Hive's SHOW CREATE TABLE, which has a space after some opening parentheses.
var (
	showLayout       = ast.Layout{Open: "(\n", Indent: "  ", Separator: ", \n", Close: ")", Equals: "="}
	spacedShowLayout = ast.Layout{Open: "( \n", Indent: "  ", Separator: ", \n", Close: ")", Equals: "="}
)

// CreateStatement returns the CREATE statement of t, formatted as Hive does, without its secrets.
func CreateStatement(t *catalog.Table) string {
	whole := Definition(t)
	if shown := redact.SQL(whole); shown != whole {
		return shown + "\n" + leftOut
	}
	return whole
}

// inSessionQuotes rewrites sql, which creates t, if t is a view and only one of it and the session has standard quoting.
// If that would change the meaning, it warns and returns sql.
func (e *Env) inSessionQuotes(t *catalog.Table, sql string) string {
	from, _ := dialect.Named(t.View.Dialect)
	to := dialect.Of(e.Bind.Session.Settings)
	if t.Kind != catalog.View || from.IsAthena() || to.IsAthena() || from.DoubledQuotes == to.DoubledQuotes {
		return sql
	}
	meant, unreadable := e.Bind.ParseStored(from, sql)
	meansSame := func(text string) bool {
		read, err := e.Bind.ParseStored(to, text)
		return unreadable == nil && err == nil && ast.Print(read) == ast.Print(meant)
	}
	if meansSame(sql) {
		return sql
	}
	if text, err := withOtherQuotes(from, sql); err == nil && meansSame(text) {
		return text
	}
	e.Warn(warning.Definition.Newf("%s was written with other quotes than this session's: run this text with %s=%s",
		t.FullName(), settings.Quoting.Key, settings.Quoting.Get(from.Settings())))
	return sql
}

// withOtherQuotes changes standard quotes to Hive's, or the reverse.
func withOtherQuotes(from dialect.Dialect, sql string) (string, error) {
	if from.DoubledQuotes {
		return parse.Requote(from, sql, ast.HiveName)
	}
	return parse.StandardStrings(from, sql)
}

// Definition is like CreateStatement, but includes secrets. If t has no location, the statement has none.
func Definition(t *catalog.Table) string {
	name := ast.HiveName(t.Database) + "." + ast.HiveName(t.Name)
	if t.Kind == catalog.View {
		security := ""
		if t.View.Invoker {
			security = " SECURITY INVOKER"
		}
		return "CREATE VIEW " + name + columnNames(t.Columns) + security + " AS " + t.View.Text
	}
	var b strings.Builder
	switch {
	case t.Temporary && t.Kind == catalog.External:
		b.WriteString("CREATE TEMPORARY EXTERNAL TABLE ")
	case t.Temporary:
		b.WriteString("CREATE TEMPORARY TABLE ")
	case t.Kind == catalog.External:
		b.WriteString("CREATE EXTERNAL TABLE ")
	default:
		b.WriteString("CREATE TABLE ")
	}
	b.WriteString(name + showLayout.List(ColumnDefinitions(t.Columns)))
	if t.Comment != "" {
		b.WriteString("\nCOMMENT " + ast.Quote(t.Comment))
	}
	b.WriteString(spacedShowLayout.Clause("\nPARTITIONED BY", ColumnDefinitions(t.Partition)))
	if t.Bucketing.Buckets > 0 {
		columns := make([]string, len(t.Bucketing.Columns))
		for i, c := range t.Bucketing.Columns {
			columns[i] = ast.QuoteName(c)
		}
		b.WriteString("\nCLUSTERED BY ( \n  " + strings.Join(columns, ", ") + ")")
		if len(t.Bucketing.Sorted) > 0 {
			b.WriteString("\nSORTED BY ( \n  " + strings.Join(t.Bucketing.Sorted, ", ") + ")")
		}
		fmt.Fprintf(&b, "\nINTO %d BUCKETS", t.Bucketing.Buckets)
	}
	if t.Bucketing.Skewed != "" {
		b.WriteString("\n" + t.Bucketing.Skewed)
	}
	classless := t.Format.SerDe == "" && t.Format.InputFormat == "" && tableformat.Of(t) != tableformat.Plain // as in Glue
	if t.Handler != "" {
		b.WriteString("\nSTORED BY " + ast.Quote(t.Handler))
	} else if !classless {
		b.WriteString("\nROW FORMAT SERDE \n  " + ast.Quote(t.Format.SerDe))
	}
	b.WriteString(spacedShowLayout.Properties("\nWITH SERDEPROPERTIES", t.Format.Props))
	if t.Handler == "" && !classless {
		b.WriteString("\nSTORED AS INPUTFORMAT \n  " + ast.Quote(t.Format.InputFormat))
		b.WriteString("\nOUTPUTFORMAT \n  " + ast.Quote(t.Format.OutputFormat))
	}
	if t.Location != "" {
		b.WriteString("\nLOCATION\n  " + ast.Quote(t.Location))
	}
	props := maps.Clone(t.Props)
	maps.DeleteFunc(props, func(k, _ string) bool { return strings.EqualFold(k, "EXTERNAL") })
	b.WriteString(showLayout.Properties("\nTBLPROPERTIES", props))
	return b.String()
}

func columnNames(cols []catalog.Column) string {
	names := make([]string, len(cols))
	for i, c := range cols {
		names[i] = ast.HiveName(c.Name)
	}
	return " (" + strings.Join(names, ", ") + ")"
}

// ColumnDefinitions returns the definition of each column in the syntax of Hive's CREATE TABLE.
func ColumnDefinitions(cols []catalog.Column) []string {
	out := make([]string, len(cols))
	for i, c := range cols {
		out[i] = showLayout.Column(c.Name, ast.TypeSQL(c.Type), c.Comment)
	}
	return out
}

func (e *Env) showCreateDatabase(st *ast.Show) (*Rows, error) {
	db, err := e.showDatabase(st)
	if err != nil {
		return nil, err
	}
	r := &Rows{Columns: []string{"createdb_stmt"}}
	r.add("CREATE DATABASE `" + db.Name + "`")
	if db.Comment != "" {
		r.add("COMMENT")
		r.add("  " + redact.SQL(ast.Quote(db.Comment)))
	}
	r.add("LOCATION")
	r.add("  " + ast.Quote(db.Location))
	if len(db.Props) > 0 {
		whole := showLayout.Properties("WITH DBPROPERTIES", db.Props)
		shown := redact.SQL(whole)
		r.add(shown)
		if shown != whole {
			r.add(leftOut)
		}
	}
	return r, nil
}
