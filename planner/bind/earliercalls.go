package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file has the calls of level 0.1 in Athena's dialect for which it is not enough to choose Hive's function.

// chosenByArguments lists the functions that earlierCall, textOverload and widenReals handle in place of callsHives.
var chosenByArguments = []string{"repeat", "chr", "length", "sum", "avg"}

// earlierForm returns an expression that accepts the invalid input of e, if the level asks for that, and else nil.
func (b *binder) earlierForm(e *ast.Call) ast.Expr {
	w := writer{e.Pos}
	switch name := e.Name.Name(); {
	case (name == "to_date" || name == "to_timestamp") && b.callsHives(e):
		return w.call("try", trinoCall(e))
	case name == "split_to_multimap" && len(e.Args) == 3 && b.callsHives(e):
		pair := &ast.Name{Pos: e.Pos, Parts: w.name("$pair").Parts}
		part := func(n string) ast.Expr { return w.call("split_part", pair, e.Args[2], w.number(n)) }
		entry := &ast.Lambda{Pos: e.Pos, Params: pair.Parts, Body: w.call("row", part("1"), part("2"))}
		lenient := w.call("multimap_from_entries", w.call("transform", w.call("split", e.Args[:2]...), entry))
		strict := *e // it comes first, because split_part cuts a value at a second delimiter
		b.strictCalls[&strict] = true
		return w.call("coalesce", w.call("try", &strict), lenient)
	}
	return nil
}

// earlierCall is like earlierForm for the calls that need their bound arguments. strict is the call of level 0.2.
func (b *binder) earlierCall(e *ast.Call, args []expr.Expr, strict expr.Expr) (expr.Expr, error) {
	name, m := e.Name.Name(), build(e.Span())
	if b.d.Functions == "" || !slices.Contains(compat.StrictArguments.Functions, name) {
		return strict, nil
	}
	x, last := strict, args[len(args)-1]
	isNegative := func() expr.Expr { return m.Call("<", last, expr.Int(0)) }
	switch name {
	case "repeat":
		if b.lacks(changeOf(e), name) {
			x = m.Call(b.own(name), args[0], m.When(isNegative(), expr.Int(0), last))
		}
	case "chr":
		if b.lacks(changeOf(e), name) {
			x = m.When(isNegative(), expr.String(""), strict)
		}
	case "array_position", "array_remove":
		if datatype.IsNested(last.Type()) && b.lacks(compat.StrictArguments, name) {
			x = m.Call(name, args...)
		}
	case "date_add": // too many definitions have it to warn of the year 9999
		if !b.level.Has(compat.StrictArguments) {
			return b.dateAddOrNull(args, strict, e.Span())
		}
	}
	return x, m.Err
}

// dateAddOrNull returns Hive's date_add with the type of strict. Unlike TRY, it prunes.
func (b *binder) dateAddOrNull(args []expr.Expr, strict expr.Expr, at diag.Span) (expr.Expr, error) {
	if _, hasFixedUnit := expr.LiteralText(args[0]); len(args) == 3 && !hasFixedUnit { // 0.1.0 refused it
		return strict, nil
	}
	x, err := b.callOnInstants("date_add", args, at)
	if err != nil {
		return nil, err
	}
	return meaning.NewCast(x, strict.Type(), at)
}
