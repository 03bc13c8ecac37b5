package bind

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/warning"
)

// arrow binds j -> key or j ->> key. If j is a container with a declared type, t is the type of the part that the
// result has as JSON. Otherwise it is Void.
func (p *exprContext) arrow(e *ast.Binary) (x expr.Expr, t arrow.DataType, err error) {
	result := &datatype.Extracted{}
	if path, ok := e.R.(*ast.Literal); ok && path.Kind == ast.LitString && ast.IsJSONPath(path.Text) {
		function := ast.Ident{Pos: e.Pos, Name: "json_extract_scalar"}
		if e.Op == ast.OpJSON {
			function.Name = "json_extract"
		}
		name := ast.QName{Pos: e.Pos, Parts: []ast.Ident{function}}
		x, err = p.expr(&ast.Call{Pos: e.Pos, Name: name, Args: []ast.Expr{e.L, path}})
		t = datatype.Void
	} else {
		result.Quoted = e.Op == ast.OpJSON
		x, t, err = p.arrowWithKey(e)
	}
	if err != nil {
		return nil, nil, err
	}
	if isOrdered := meaning.Has(x); isOrdered && !result.Quoted {
		return x, t, nil
	}
	p.b.meanings, result.Text = true, datatype.WithoutMeaning(x.Type())
	x, err = meaning.Labelled(x, result)
	return x, t, err
}

func (p *exprContext) arrowWithKey(e *ast.Binary) (x expr.Expr, t arrow.DataType, err error) {
	doc, t, err := p.document(e.L)
	if err != nil {
		return nil, nil, err
	}
	key, err := p.expr(e.R)
	if err != nil {
		return nil, nil, err
	}
	step := datatype.ItemStep
	if name, isName := expr.LiteralText(key); isName {
		step = name
	}
	for _, field := range fieldNames(t) { // a struct does not keep the case of its names
		if strings.EqualFold(field, step) {
			key, step = expr.String(field), field
		}
	}
	x, err = p.b.callOnSampled(string(e.Op), []expr.Expr{doc, key}, func(args []expr.Expr) (expr.Expr, error) {
		return meaning.NewCall(string(e.Op), args, e.Span())
	})
	return x, datatype.Below(t, step), err
}

// document binds the left operand of an arrow, with the results of arrow. A declared container is written as JSON.
func (p *exprContext) document(e ast.Expr) (x expr.Expr, t arrow.DataType, err error) {
	if inner, ok := e.(*ast.Binary); ok && inner.Op.IsArrow() {
		return p.arrow(inner)
	}
	if x, err = p.expr(e); err != nil || !datatype.IsNested(x.Type()) || p.b.isJSON(x) {
		return x, datatype.Void, err
	}
	t = x.Type()
	x, err = meaning.NewCall("json_format", []expr.Expr{x}, x.Span())
	return x, t, err
}

// adviseOnQuotes gives advice on j -> '$.key' = 'word', which no row can satisfy, since a JSON string has quotes. Unlike
// j -> 'key' = 'word' it is no error, because released versions run it.
func (b *binder) adviseOnQuotes(args []expr.Expr) {
	isPathArrow := func(x expr.Expr) bool {
		if _, isArrow := x.Type().(*datatype.Extracted); !isArrow || len(expr.Children(x)) != 1 {
			return false
		}
		call, ok := expr.Children(x)[0].(*expr.Call)
		return ok && dialect.PlainName(call.Name) == "json_extract"
	}
	if !slices.ContainsFunc(args, isPathArrow) {
		return
	}
	for _, x := range args {
		if text, isText := expr.LiteralText(x); isText && !json.Valid([]byte(text)) {
			const advice = "-> returns JSON, so it never equals %.60q: write ->> to get a string without its quotes"
			b.warn(warning.SuspiciousSQL.Newf(advice, text))
		}
	}
}
