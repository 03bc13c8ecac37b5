package ddl

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

// CreateFunction checks CREATE FUNCTION f(x type, …) RETURNS type LANGUAGE sql|cel AS 'code'. The function is stored as a macro. The change
// is nil if the function exists and the statement has IF NOT EXISTS.
func (e *Env) CreateFunction(st *ast.CreateFunction) (catalog.Change, error) {
	if st.Returns == nil {
		return nil, diag.At(st.Span(), diag.Unsupported, "cannot create a function from %q: winnow does not run Java classes", st.Class).
			WithHint("SHOW FUNCTIONS lists the built-in functions; define your own in SQL or CEL, as in create function f(x int) returns int language sql as 'x + 1'")
	}
	name, database := strings.ToLower(st.Name.Name()), e.database(st.Name)
	if funcs.FindScalar(name) != nil || funcs.FindAggregate(name) != nil || funcs.FindTable(name) != nil {
		return nil, diag.At(st.Name.Span(), diag.Exists, "cannot redefine %s: it is a built-in function", name)
	}
	if db := e.snapshot().Database(database); db != nil && db.Macros[name] != nil && !st.OrReplace {
		if st.IfNotExists {
			return nil, nil
		}
		return nil, diag.At(st.Name.Span(), diag.Exists, "function %s already exists", name).WithHint("write CREATE OR REPLACE FUNCTION")
	}
	params, err := columns(st.Params)
	if err != nil {
		return nil, err
	}
	returns, err := bind.Type(st.Returns)
	if err != nil {
		return nil, err
	}
	m := &catalog.Macro{Name: name, Params: params, Temporary: st.Temporary, Level: e.level()}
	if m.Body, err = e.functionBody(st, params, returns); err != nil {
		return nil, err
	}
	return catalog.SetMacro{Database: database, Macro: m}, nil
}

// functionBody returns the SQL expression that replaces a call of the function.
func (e *Env) functionBody(st *ast.CreateFunction, params []catalog.Column, returns arrow.DataType) (string, error) {
	var names []string
	var types []arrow.DataType
	for _, c := range params {
		names, types = append(names, c.Name), append(types, c.Type)
	}
	inCode := func(err error) error {
		d := diag.At(st.CodeAt.Span(), diag.KindOf(err), "function %s: %v", st.Name.Name(), err)
		if x, ok := err.(*diag.Error); ok {
			d.Msg, d.Hint = "function "+st.Name.Name()+": "+x.Msg, x.Hint
		}
		if d.Hint == "" {
			d.Hint = "the code can use the parameters of the function and the functions of its language"
		}
		return d
	}
	switch st.Language {
	case "cel":
		if err := funcs.CompileCEL(st.Class, names, types, returns); err != nil {
			return "", inCode(err)
		}
		return funcs.CELCall(st.Class, ast.TypeSQL(returns), names), nil
	case "sql":
		code, err := e.withHiveQuotes(st.Class)
		if err != nil {
			return "", inCode(err)
		}
		body := "cast((" + code + ") as " + ast.TypeSQL(returns) + ")"
		if _, err := e.Bind.ParseStored(dialect.Hive, "select "+body); err != nil {
			return "", inCode(err)
		}
		return body, nil
	}
	return "", diag.At(st.Span(), diag.Unsupported, "the function language %q is not supported", st.Language).WithHint("supported: sql, cel")
}

// withHiveQuotes rewrites code from a session with standard quoting, because a stored function has no dialect.
func (e *Env) withHiveQuotes(code string) (string, error) {
	if d := dialect.Of(e.Bind.Session.Settings); d.DoubledQuotes {
		return parse.Requote(d, code, ast.HiveName)
	}
	return code, nil
}
