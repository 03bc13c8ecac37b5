package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/timezone"
)

// callOnInstants is like newCall. Functions of timestamps get a timestamp with local time zone as the session's local
// time, which is ambiguous where the clocks change. There they get it with the zone, and return instants.
func (b *binder) callOnInstants(name string, args []expr.Expr, at diag.Span) (expr.Expr, error) {
	isInstant := func(x expr.Expr) bool { return datatype.Equal(x.Type(), datatype.TimestampLTZ) }
	ambiguous := slices.ContainsFunc(args, isInstant) && timezone.ChangesClocks(b.env.Session.Zone)
	if !ambiguous || !funcs.NeedsInstants(b.usualName(name), expr.Args(args)) {
		return b.newCall(name, args, at)
	}
	m := build(at)
	args = logical.MapList(args, func(x expr.Expr) expr.Expr {
		if isInstant(x) {
			return m.Cast(x, datatype.TimestampTZ)
		}
		return x
	})
	if m.Err != nil {
		return nil, m.Err
	}
	call, err := b.newCall(name, args, at)
	if err != nil {
		return nil, err
	}
	return meaning.NewCast(call, datatype.WithZonedAs(call.Type(), datatype.TimestampLTZ), at)
}

// foldArgument is fold, unless x relates columns to the current time, which the optimizer must still recognize.
func (b *binder) foldArgument(x expr.Expr) expr.Expr {
	if eventtime.UsesNow(x) && len(expr.Columns(x)) > 0 {
		return x
	}
	return b.fold(x)
}
