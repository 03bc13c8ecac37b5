package bind

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

func (p *exprContext) param(e *ast.Param) (expr.Expr, error) {
	if e.Index >= len(p.b.env.Params) {
		return nil, diag.At(e.Span(), diag.Type, "no value for parameter %d; %d are given", e.Index+1, len(p.b.env.Params))
	}
	if x := p.b.env.Params[e.Index]; x != nil {
		return x, nil
	}
	unknown := expr.Null(datatype.Void)
	if want := p.b.env.WantParam; want != nil {
		unknown.OnCast = func(t arrow.DataType) { want(e.Index, t) }
	}
	return unknown, nil
}

var plainNumber = lazyregexp.New(`^-?\d+(\.\d+)?$`)

// exactParams changes the operands of a comparison: if one is a decimal or a bigint, parameters that are numbers in strings become decimals. Hive
// compares a string and a number as doubles, which would match neighbouring values too. Clients in languages without decimals can only send strings.
func (b *binder) exactParams(operands []expr.Expr) []expr.Expr {
	exact := func(x expr.Expr) bool { return x.Type().ID() == arrow.INT64 || datatype.IsDecimal(x.Type()) }
	otherText := func(x expr.Expr) bool { return datatype.IsText(x.Type()) && !slices.Contains(b.env.Params, x) }
	if len(b.env.Params) == 0 || !slices.ContainsFunc(operands, exact) || slices.ContainsFunc(operands, otherText) {
		return operands
	}
	for i, x := range operands {
		param, ok := x.(*expr.Literal)
		if !ok || !datatype.IsText(x.Type()) || expr.IsNull(x) || !slices.Contains(b.env.Params, x) {
			continue
		}
		text := param.Value.(*array.String).Value(0)
		whole, fraction, _ := strings.Cut(strings.TrimLeft(text, "-0"), ".")
		digits := max(len(whole)+len(fraction), 1)
		if !plainNumber().MatchString(text) || digits > datatype.MaxPrecision {
			continue
		}
		value, _ := datatype.ParseDecimal([]byte(text), digits, len(fraction))
		if number, err := expr.NewLiteral(value, datatype.Decimal(digits, len(fraction)), param.At); err == nil {
			operands[i] = number
		}
	}
	return operands
}
