package optimize

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// readsZones reports whether e, an expression over the rows of n, may differ for equal instants because of their time
// zones. Below an aggregate or a window, such a condition would remove a part of a group.
func readsZones(e expr.Expr, n logical.Node) bool {
	if call, ok := e.(*expr.Call); ok && needsOnlyInstant(call) {
		return false
	}
	if _, ok := e.(*expr.Column); ok && datatype.HasOwnZones(e.Type()) {
		return !hasOneZone(e, n)
	}
	return slices.ContainsFunc(expr.Children(e), func(x expr.Expr) bool { return readsZones(x, n) })
}

// needsOnlyInstant reports whether call reads a column, and ignores its zone.
func needsOnlyInstant(call *expr.Call) bool {
	if !call.Traits().IgnoresZone.Holds(call) {
		return false
	}
	_, isColumn := call.Args[0].(*expr.Column)
	return isColumn
}

// hasOneZone reports whether the values of e are known to have the same time zone in all rows of n.
func hasOneZone(e expr.Expr, n logical.Node) bool {
	switch e := e.(type) {
	case *expr.Call:
		switch e.Traits().ResultZone {
		case funcs.ZoneByLaterArgs:
			return allOf(e.Args[1:], isLiteral)
		case funcs.ZoneOfLastArg:
			return hasOneZone(e.Args[len(e.Args)-1], n)
		}
	case *expr.Column:
		switch n := n.(type) {
		case *logical.Filter:
			return hasOneZone(e, n.Input)
		case *logical.Project:
			return hasOneZone(substitute(e, n.Out, n.Exprs), n.Input)
		case *logical.Aggregate:
			return covers(n.Out, e) && hasOneZone(substitute(e, n.Out, n.Keys), n.Input)
		}
	}
	return false
}
