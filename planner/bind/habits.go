package bind

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/habit"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file applies package habit to calls.

// checkHabits warns if a constant among args has the syntax of another engine.
func (b *binder) checkHabits(function string, args ...expr.Expr) {
	if len(args) < 2 || !b.ownText() || b.macros > 0 {
		return
	}
	call := habit.Call{Dialect: b.d, Function: function, Integers: map[int]int64{},
		OfTime: datatype.IsMoment(args[0].Type()), OfNumber: datatype.IsNumeric(args[0].Type())}
	for i, arg := range args {
		if n, ok := expr.IntOf(arg); ok {
			call.Integers[i] = n
		}
		if t := arg.Type(); datatype.IsNumeric(t) && !datatype.IsInteger(t) {
			call.HasFractions = true
		}
		text, _ := expr.LiteralText(arg)
		call.Texts = append(call.Texts, text)
	}
	if w, found := call.Check(); found {
		b.warn(w)
	}
}

// hinted returns err with another hint, unless that is "".
func hinted(err error, hint string) error {
	d, ok := err.(*diag.Error)
	if !ok || hint == "" {
		return err
	}
	changed := *d
	changed.Hint = hint
	return &changed
}

// bareUnits are the units that other engines take without quotes, as in datediff(day, a, b).
var bareUnits = []string{"millisecond", "second", "minute", "hour", "day", "week", "month", "quarter", "year"}

// withUsage returns err, the error of binding e, with the right form of e if its operands are refused.
func withUsage(err error, e ast.Expr) error {
	d, ok := err.(*diag.Error)
	if !ok {
		return err
	}
	var function string
	switch e := e.(type) {
	case *ast.Call:
		function = e.Name.Name()
		isRefused := func(arg ast.Expr) bool { return arg.Span() == d.Span }
		if slices.Contains(bareUnits, d.Missing) && slices.ContainsFunc(e.Args, isRefused) {
			return hinted(err, habit.CallHint(function, ""))
		}
	case *ast.Binary:
		function = string(e.Op)
	case *ast.Extract:
		function = "extract"
	}
	if d.Kind != diag.Type || d.Span != e.Span() {
		return err
	}
	return hinted(err, cmp.Or(d.Hint, habit.CallHint(function, d.Msg)))
}
