package bind

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

func (p *exprContext) param(e *ast.Param) (expr.Expr, error) {
	if e.Index >= len(p.b.env.Params) {
		return nil, diag.At(e.Span(), diag.Type, "no value for parameter %d; only %d were supplied", e.Index+1, len(p.b.env.Params))
	}
	switch x := p.b.env.Params[e.Index].(type) {
	case nil:
	case *expr.Literal:
		value := *x
		value.Param, value.At = true, e.Span()
		if p.b.decimalParams[e] {
			if number, ok := numberParam(&value); ok {
				return number, nil
			}
		}
		return &value, nil
	default:
		return x, nil
	}
	unknown := expr.Null(datatype.Void)
	unknown.At = e.Span()
	if want := p.b.env.WantParam; want != nil {
		unknown.OnCast = func(t arrow.DataType) { want(e.Index, t) }
	}
	return unknown, nil
}

// narrowParams returns args with each bigint parameter that fits as an int, which is the type of its literal. Most
// clients send all integers as bigint.
func narrowParams(args []expr.Expr) []expr.Expr {
	narrow := slices.Clone(args)
	for i, x := range args {
		param, ok := x.(*expr.Literal)
		if !ok || !param.Param || x.Type().ID() != arrow.INT64 || expr.IsNull(x) {
			continue
		}
		if n := param.Value.(*array.Int64).Value(0); n == int64(int32(n)) {
			narrow[i] = expr.Int(int32(n))
		}
	}
	return narrow
}

// ParseStored parses the stored text of a view or a macro. It rejects ? placeholders, because they would take their values from the statement that uses
// the view or macro.
func (e *Env) ParseStored(d dialect.Dialect, text string) (ast.Statement, error) {
	st, err := e.Parse(d, text)
	if err == nil && ast.CountParams(st) > 0 {
		return nil, diag.Errorf(diag.Unsupported, "a stored definition cannot have a ? parameter")
	}
	return st, err
}

// useStored is like Env.ParseStored for a text that becomes a part of the statement.
func (b *binder) useStored(d dialect.Dialect, text string) (ast.Statement, error) {
	st, err := b.env.ParseStored(d, text)
	if err == nil && b.env.CheckStored != nil {
		err = b.env.CheckStored(d, text, b.warn)
	}
	return st, err
}

// comparisons are the functions whose operands exactParams converts.
var comparisons = []string{"=", "!=", "<>", "<", "<=", ">", ">=", "<=>", "in"}

// exactParams adjusts the operands of a comparison. If one operand is a decimal or a bigint, string parameters that contain numbers are converted to
// decimals. Hive would compare a string and a number as doubles, which would match nearby values too. The conversion is needed because clients in
// languages without a decimal type can send such values only as strings.
func exactParams(operands []expr.Expr) []expr.Expr {
	if !slices.ContainsFunc(operands, isExact) {
		return operands
	}
	converted := slices.Clone(operands)
	for i, x := range operands {
		if !datatype.IsText(x.Type()) {
			continue
		}
		param, ok := x.(*expr.Literal)
		if !ok || !param.Param { // Hive's rules apply
			return operands
		}
		if converted[i], ok = asDecimal(param); !ok {
			return operands
		}
	}
	return converted
}

// isExact reports whether x is a bigint or a decimal, the numeric types that can have more digits than a double preserves.
func isExact(x expr.Expr) bool { return x.Type().ID() == arrow.INT64 || datatype.IsDecimal(x.Type()) }

// asDecimal converts a string literal to a decimal literal with the smallest precision and scale that hold its number. A string without digits becomes
// NULL, as in a cast to double. ok is false for other non-numeric strings and for numbers with too many digits.
func asDecimal(text *expr.Literal) (_ expr.Expr, ok bool) {
	if expr.IsNull(text) {
		return expr.Null(datatype.Void), true
	}
	s := strings.TrimSpace(text.Value.(*array.String).Value(0))
	digits, scale, ok := decimalDigits(strings.TrimLeft(s, "+-"), false)
	precision := max(len(digits), scale, 1)
	if !ok || precision > datatype.MaxPrecision {
		return nil, false
	}
	value, ok := datatype.ParseDecimal([]byte(s), precision, scale)
	if !ok {
		return expr.Null(datatype.Void), true
	}
	number, err := expr.NewLiteral(value, datatype.Decimal(precision, scale), text.At)
	return number, err == nil
}
