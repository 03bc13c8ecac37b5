package bind

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file chooses the calls that give advice if they are of no use in any row; see doubts.go in package expr.

// watching is respelling with those watches.
func (p *exprContext) watching(e ast.Expr) (expr.Expr, error) {
	x, err := p.respelling(e)
	if err != nil {
		return x, err
	}
	switch e.(type) {
	case *ast.Call, *ast.Cast:
		if call, ok := x.(*expr.Call); ok && precautionOf(e) != onlyTries && call.WatchTimes() {
			p.b.conversions.watchesTimes = true
		}
	}
	if p.b.exprDepth == 1 && len(p.b.places) > 0 {
		p.b.watchNullTests(x)
	}
	return x, nil
}

// trustFallbacks applies expr.TrustFallbacks to a bound plan.
func (b *binder) trustFallbacks(plan logical.Node) {
	if !b.conversions.watchesTimes {
		return
	}
	var all []expr.Expr
	logical.Walk(plan, func(n logical.Node) bool {
		logical.MapExprs(n, func(e expr.Expr) expr.Expr {
			all = append(all, e)
			return e
		})
		return true
	})
	expr.TrustFallbacks(all, logical.LineageOf(plan).Values)
}

// checkUnixConstant gives the advice of a watch for a call that is computed before any task runs.
func (b *binder) checkUnixConstant(call *expr.Call) {
	if len(call.Args) == 0 {
		return
	}
	unit := funcs.UnixUnitOf(funcs.FindScalar(call.Name), call)
	if unit == 0 {
		return
	}
	if lit := b.quietConstant(call.Args[0]); lit != nil {
		if factor := unit.Correction(lit.Value, 0); factor != 0 && factor != 1 {
			b.warn(warning.SuspiciousSQL.New(unit.Advice(dialect.PlainName(call.Name), lit.Value, 0)))
		}
	}
}

// watchNullTests watches the null tests in x whose column is an inferred string of delimited text. An empty field is
// NULL in the other columns of such a file, but not there.
func (b *binder) watchNullTests(x expr.Expr) {
	var tests []*expr.Call
	knowsEmpty := false
	expr.Walk(x, func(part expr.Expr) bool {
		call, isCall := part.(*expr.Call)
		testsLength := isCall && strings.HasSuffix(call.Name, "length")
		knowsEmpty = knowsEmpty || isEmptyString(part) || testsLength
		if isCall && call.IsNullTest() && b.isDelimitedText(call.Args[0]) {
			tests = append(tests, call)
		}
		return true
	})
	if knowsEmpty {
		return
	}
	for _, test := range tests {
		test.WatchEmptyStrings()
	}
}

func (b *binder) isDelimitedText(x expr.Expr) bool {
	_, isColumn := x.(*expr.Column)
	isDelimited := func(p place) bool { return !p.table.hasJSON }
	return isColumn && datatype.IsText(x.Type()) && slices.ContainsFunc(b.placesOf(x), isDelimited)
}

// watchParsing watches x, a result of parsedAs, from which the member called name is read.
func watchParsing(x expr.Expr, name string) {
	call, isCall := x.(*expr.Call)
	switch {
	case isCall && call.Name == funcs.JSONAs:
		call.WatchJSON(name)
	case isCall && isCast(call):
		watchParsing(call.Args[0], name)
	}
}
