package meaning

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// NewCast is expr.NewCast for types that may have meanings.
func NewCast(x expr.Expr, t arrow.DataType, at diag.Span) (expr.Expr, error) {
	var b builder
	x, err := expr.NewCast(b.operand(x, t, WarnOfWords), datatype.WithoutMeaning(t), at)
	if err != nil {
		return nil, err
	}
	x = b.labelled(x, t)
	return x, b.err
}

// Labelled returns x as t, which differs from its type only in meanings.
func Labelled(x expr.Expr, t arrow.DataType) (expr.Expr, error) {
	var b builder
	x = b.labelled(x, t)
	return x, b.err
}

// Declared is NewCast for a type that a definition states, which cannot name the meanings that x has.
func Declared(x expr.Expr, t arrow.DataType, at diag.Span) (expr.Expr, error) {
	if datatype.Equal(x.Type(), t) {
		return x, nil
	}
	return NewCast(x, t, at)
}

// NewCase is expr.NewCase for operands that may have meanings.
func NewCase(whens []expr.When, els expr.Expr, at diag.Span) (expr.Expr, error) {
	if els == nil {
		els = expr.Null(datatype.Void)
	}
	var b builder
	var branches []expr.Expr
	for _, w := range whens {
		branches = append(branches, w.Then)
	}
	branches = b.arguments(append(branches, els), funcs.Returned.Each, func(args []funcs.Arg) ([]arrow.DataType, error) {
		types := make([]arrow.DataType, len(args))
		for i, a := range args {
			types[i] = a.Type
		}
		t, err := funcs.CommonBranch(types...)
		return slices.Repeat([]arrow.DataType{t}, len(args)), err
	})
	whens = slices.Clone(whens)
	for i, w := range whens {
		whens[i] = expr.When{Cond: b.values(b.like(w.Cond, datatype.Bool)), Then: branches[i]}
	}
	x, err := expr.NewCase(whens, branches[len(whens)], at)
	return x, cmp.Or(b.err, err)
}

// NewCall is expr.NewCall for arguments that may have meanings.
func NewCall(name string, args []expr.Expr, at diag.Span) (expr.Expr, error) {
	f := funcs.FindScalar(name)
	if f == nil || !slices.ContainsFunc(args, Has) {
		return expr.NewCall(name, args, at)
	}
	b := builder{choice: &orderChoice{}}
	args = b.forTimeFunction(f.Name, args)
	uses := funcs.UsesOf(f.Name)
	given := expr.Args(args)
	if len(args) == 2 && uses(given, 0) == funcs.Compared && AreOrderedTexts(args) {
		args = b.against(dialect.PlainName(f.Name), args)
	}
	args = b.arguments(args, uses, func(args []funcs.Arg) ([]arrow.DataType, error) {
		bound, err := f.Bind(args)
		return bound.Casts, err
	})
	x, err := expr.NewCall(name, args, at)
	if err != nil {
		return nil, err
	}
	if !Has(x) { // the type of the result may depend on the length of a varchar
		x = b.orElse(x)(expr.NewCall(name, logical.MapList(args, b.plain), at))
	}
	switch uses(given, 0) {
	case funcs.Returned:
		if datatype.Equal(x.Type(), args[0].Type()) {
			x = b.labelled(x, args[0].Type())
		}
	case funcs.AllDigits:
		if ofText, err := f.Bind(given); err == nil && datatype.IsDecimal(x.Type()) {
			x = b.cast(x, ofText.Type)
		}
	}
	x = b.unkeyed(b.checkedRow(x, uses(given, len(given)-1)))
	return x, b.err
}
