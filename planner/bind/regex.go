package bind

import (
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
)

// translatePattern replaces the regular expression among the arguments of a function by its form in Java's syntax.
func (b *binder) translatePattern(function string, args []expr.Expr) (err error) {
	hasPattern := funcs.TakesPattern(function) && len(args) > 1 && datatype.IsText(args[1].Type())
	if b.d.Functions == "" || !hasPattern || expr.IsNull(args[1]) {
		return nil
	}
	constant, ok := args[1].(*expr.Literal)
	if !ok {
		args[1], err = expr.NewCall(b.own(funcs.JavaPattern), []expr.Expr{args[1]}, args[1].Span())
		return err
	}
	written := datatype.Text(constant.Value, 0)
	java := string(funcs.AppendJavaPattern(nil, []byte(written)))
	if java != written && funcs.Engine("rlike", written) != "" { // an error quotes what the user wrote
		args[1] = expr.String(java)
	}
	return nil
}
