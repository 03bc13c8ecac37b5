package trino

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file gives Trino's shape to the results of SHOW and EXPLAIN, which have Hive's: one column, with a row for each line.

// showColumnNames holds Trino's names for the column of the statements that differ only in that. Superset looks for them.
var showColumnNames = map[ast.ShowKind]string{ast.ShowDatabases: "Schema", ast.ShowTables: "Table"}

// A reshaper returns Trino's result for the lines of Hive's.
type reshaper func(lines []string) (columns []column, rows [][]any, err error)

// reshaper returns nil if the rows of the statement are sent as they are.
func (a submitted) reshaper() reshaper {
	switch st := a.statement.(type) {
	case *ast.Explain:
		if st.Mode != ast.ExplainValidate {
			return joined("Query Plan")
		}
	case *ast.Show:
		switch {
		case st.Kind == ast.ShowFunctions:
			return describeFunctions
		case st.Kind == ast.ShowCreateDB:
			return joined("Create Schema")
		case st.Kind == ast.ShowCreateTable && parse.FirstWords(a.text, 3)[2] == "view":
			return viewDefinition(*st.Table)
		case st.Kind == ast.ShowCreateTable:
			return joined("Create Table")
		}
	}
	return nil
}

// apply reads res, which is already in memory, and returns the columns and rows of its only page.
func (r reshaper) apply(ctx context.Context, res *coord.Result) ([]column, []byte, error) {
	var lines []string
	for {
		rec, err := res.Next(ctx)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, nil, err
		}
		for i := range int(rec.NumRows()) {
			lines = append(lines, datatype.Text(rec.Column(0), i))
		}
		rec.Release()
	}
	columns, rows, err := r(lines)
	if err != nil || len(rows) == 0 {
		return columns, nil, err
	}
	list, err := json.Marshal(rows)
	if err != nil {
		return nil, nil, err
	}
	return columns, append(list[1:len(list)-1], ','), nil
}

func textColumn(name string) column { return style{}.column(name, datatype.String) }

// joined returns all lines as one value.
func joined(name string) reshaper {
	return func(lines []string) ([]column, [][]any, error) {
		return []column{textColumn(name)}, [][]any{{strings.Join(lines, "\n")}}, nil
	}
}

// viewDefinition fails for a table. Tools tell views from tables by that.
func viewDefinition(name ast.QName) reshaper {
	return func(lines []string) ([]column, [][]any, error) {
		if !strings.HasPrefix(lines[0], "CREATE VIEW") {
			return nil, nil, diag.At(name.Span(), diag.Unsupported, "%s is a table, not a view", name).
				WithHint("write SHOW CREATE TABLE")
		}
		return joined("Create View")(lines)
	}
}

// describeFunctions returns a row for each name. Its types are empty, because functions have no list of signatures.
func describeFunctions(names []string) (columns []column, rows [][]any, err error) {
	docs := map[string]funcs.Doc{}
	for d := range funcs.Docs() {
		docs[d.Name] = d
		for _, alias := range d.Aliases {
			docs[alias] = d
		}
	}
	for _, name := range names {
		row := []any{name, "", "", "scalar", nil, ""}
		if d, isBuiltIn := docs[name]; isBuiltIn {
			scalar := funcs.FindScalar(name)
			row = []any{name, "", "", d.Kind, scalar == nil || !scalar.Volatile, d.Text}
		}
		rows = append(rows, row)
	}
	return []column{textColumn("Function"), textColumn("Return Type"), textColumn("Argument Types"),
		textColumn("Function Type"), style{}.column("Deterministic", datatype.Bool), textColumn("Description")}, rows, nil
}
