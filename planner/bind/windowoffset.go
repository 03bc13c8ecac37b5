package bind

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file binds the offsets of frames and of nth_value, which may differ from row to row.

const offsetRule = "the offset of a frame must be 0 or greater"

// rowsOffset returns the offset of a ROWS or GROUPS frame as a bigint.
func (b *binder) rowsOffset(x expr.Expr, at diag.Span) (expr.Expr, error) {
	m := build(at)
	if decimal, ok := x.Type().(*arrow.Decimal128Type); ok && decimal.Scale == 0 {
		x = m.Call("least", x, expr.BigInt(math.MaxInt64))
	} else if !datatype.IsInteger(x.Type()) {
		return nil, diag.At(at, diag.Type, "ROWS and GROUPS take a whole number, not %s", datatype.Name(x.Type()))
	}
	x = m.Cast(x, datatype.BigInt)
	if m.Err != nil {
		return nil, m.Err
	}
	return b.frameOffset(x, at)
}

// frameOffset returns x, a number or an interval, with a check that it is neither negative nor NULL.
func (b *binder) frameOffset(x expr.Expr, at diag.Span) (expr.Expr, error) {
	m, zero := build(at), expr.Expr(expr.Int(0))
	if !datatype.IsNumeric(x.Type()) {
		zero = m.Call("-", x, x)
	}
	isValid := m.Call(">=", x, zero)
	if m.Err != nil {
		return nil, m.Err
	}
	return b.checkedOffset(x, isValid, offsetRule, at)
}

// nthRow returns the second argument of nth_value as a bigint.
func (b *binder) nthRow(x expr.Expr, at diag.Span) (expr.Expr, error) {
	if !datatype.IsInteger(x.Type()) && x.Type().ID() != arrow.NULL {
		return nil, diag.At(at, diag.Type, "the second argument of nth_value must be a whole number")
	}
	m := build(at)
	x = m.Cast(x, datatype.BigInt)
	isValid := m.Call("or", m.Call("isnull", x), m.Call(">", x, expr.BigInt(0)))
	if m.Err != nil {
		return nil, m.Err
	}
	return b.checkedOffset(x, isValid, "the second argument of nth_value must be at least 1", at)
}

// checkedOffset returns x, which fails unless isValid is true. Hive's dialect accepts any constant.
func (b *binder) checkedOffset(x, isValid expr.Expr, rule string, at diag.Span) (expr.Expr, error) {
	constant, ok := b.constant(x)
	if ok && (b.d.Functions == "" || expr.IsTrue(expr.Fold(isValid, b.env.Session))) {
		return constant, nil
	}
	return meaning.NewCall(funcs.CheckedOffset, []expr.Expr{x, isValid, expr.String(rule)}, at)
}
