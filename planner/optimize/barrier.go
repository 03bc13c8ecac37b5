package optimize

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
)

// cannotFail reports whether e can be evaluated on any row without an error, because it only compares columns and constants. Such a condition may be
// checked on rows that the user is not allowed to see (logical.Project.Barrier). Any other condition could reveal those rows in an error message.
func cannotFail(e expr.Expr) bool {
	switch e := e.(type) {
	case *expr.Column, *expr.Literal:
		return true
	case *expr.Call:
		return e.Traits().OnlyCompares.Holds(e) && allOf(e.Args, cannotFail)
	}
	return false
}

func allOf(list []expr.Expr, f func(expr.Expr) bool) bool {
	return !slices.ContainsFunc(list, func(e expr.Expr) bool { return !f(e) })
}
