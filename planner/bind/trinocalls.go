package bind

import (
	"strings"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
)

// trinoCall rewrites a call of certain Trino functions as an equivalent expression. It returns nil for other functions.
func trinoCall(e *ast.Call) ast.Expr {
	id := func(name string) ast.Ident { return ast.Ident{Pos: e.Pos, Name: name} }
	call := func(name string, args ...ast.Expr) *ast.Call {
		return &ast.Call{Pos: e.Pos, Name: ast.QName{Pos: e.Pos, Parts: []ast.Ident{id(name)}}, Args: args}
	}
	args := e.Args
	switch name := e.Name.Name(); {
	case name == "normalize" && len(args) == 2: // the form is written as a name
		if form, ok := args[1].(*ast.Name); ok && len(form.Parts) == 1 {
			return call("normalize", args[0], &ast.Literal{Pos: e.Pos, Kind: ast.LitString, Text: strings.ToUpper(form.Parts[0].Name)})
		}
	case (name == "to_char" || name == "to_date" || name == "to_timestamp") && len(args) == 2: // Teradata's patterns
		types := map[string]string{"to_char": "string", "to_date": "date", "to_timestamp": "timestamp"}
		return call(funcs.TeradataFormat, args[0], args[1], &ast.Literal{Pos: e.Pos, Kind: ast.LitString, Text: types[name]})
	}
	return nil
}
