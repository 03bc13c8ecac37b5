package bind

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// translatePattern replaces the regular expression among the arguments of a function by its form in Java's syntax.
func (b *binder) translatePattern(function string, args []expr.Expr) error {
	hasPattern := funcs.TakesPattern(function) && len(args) > 1 && datatype.IsText(args[1].Type())
	if b.d.Functions == "" || !hasPattern || expr.IsNull(args[1]) {
		return nil
	}
	m := build(args[1].Span())
	written, isLiteral := expr.LiteralText(args[1])
	if !isLiteral || isChar(args[1]) {
		args[1] = m.Call(b.own(funcs.JavaPattern), b.padded(m, args[1]))
		return m.Err
	}
	java, err := javaregex.FromTrino(written)
	if err != nil {
		return diag.Place(err, args[1].Span())
	}
	if java != written {
		args[1] = expr.String(java)
	}
	return nil
}
