package ddl

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

func isInteger(c catalog.Column) bool { return datatype.IsInteger(c.Type) }

// leftOut ends a definition that does not show all.
const leftOut = "-- " + redact.Mark + " stands for what is not shown: write the value itself to run this"

// CreateStatement returns the CREATE statement of t, formatted as Hive does, without its secrets.
func CreateStatement(t *catalog.Table) string {
	whole := Definition(t)
	if shown := redact.SQL(whole); shown != whole {
		return shown + "\n" + leftOut
	}
	return whole
}

// Definition is CreateStatement with the secrets. If t has no location, the statement has none.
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
	b.WriteString(name + "(\n" + columnDefs(t.Columns) + ")")
	if t.Comment != "" {
		b.WriteString("\nCOMMENT " + ast.Quote(t.Comment))
	}
	if t.IsPartitioned() {
		b.WriteString("\nPARTITIONED BY ( \n" + columnDefs(t.Partition) + ")")
	}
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
	if t.Handler != "" {
		b.WriteString("\nSTORED BY " + ast.Quote(t.Handler))
	} else {
		b.WriteString("\nROW FORMAT SERDE \n  " + ast.Quote(t.Format.SerDe))
	}
	if len(t.Format.Props) > 0 {
		b.WriteString("\nWITH SERDEPROPERTIES ( \n" + propDefs(t.Format.Props) + ")")
	}
	if t.Handler == "" {
		b.WriteString("\nSTORED AS INPUTFORMAT \n  " + ast.Quote(t.Format.InputFormat))
		b.WriteString("\nOUTPUTFORMAT \n  " + ast.Quote(t.Format.OutputFormat))
	}
	if t.Location != "" {
		b.WriteString("\nLOCATION\n  " + ast.Quote(t.Location))
	}
	props := maps.Clone(t.Props)
	maps.DeleteFunc(props, func(k, _ string) bool { return strings.EqualFold(k, "EXTERNAL") })
	if len(props) > 0 {
		b.WriteString("\nTBLPROPERTIES (\n" + propDefs(props) + ")")
	}
	return b.String()
}

func columnNames(cols []catalog.Column) string {
	names := make([]string, len(cols))
	for i, c := range cols {
		names[i] = "`" + c.Name + "`"
	}
	return " (" + strings.Join(names, ", ") + ")"
}

func columnDefs(cols []catalog.Column) string {
	lines := make([]string, len(cols))
	for i, c := range cols {
		lines[i] = "  `" + strings.ReplaceAll(c.Name, "`", "``") + "` " + datatype.Name(c.Type)
		if c.Comment != "" {
			lines[i] += " COMMENT " + ast.Quote(c.Comment)
		}
	}
	return strings.Join(lines, ", \n")
}

func propDefs(props map[string]string) string {
	var lines []string
	for _, k := range slices.Sorted(maps.Keys(props)) {
		lines = append(lines, "  "+ast.Quote(k)+"="+ast.Quote(props[k]))
	}
	return strings.Join(lines, ", \n")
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
		whole := "WITH DBPROPERTIES (\n" + propDefs(db.Props) + ")"
		shown := redact.SQL(whole)
		r.add(shown)
		if shown != whole {
			r.add(leftOut)
		}
	}
	return r, nil
}
