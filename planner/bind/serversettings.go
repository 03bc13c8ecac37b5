package bind

import (
	"cmp"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/settings"
)

// ruleSession returns the session in which row filters and masks are computed. differs reports whether functions can
// return other values in it than in the session of the statement.
func (b *binder) ruleSession() (_ *funcs.Session, differs bool) {
	user, server := b.session, *b.session
	server.Zone = cmp.Or(b.env.ServerZone, user.Zone)
	server.Now = user.Now.In(server.Zone)
	server.Settings = privileges.Dialect.Settings()
	return &server, server.Zone.String() != user.Zone.String() ||
		settings.DateFormatter.Get(user.Settings) != settings.DateFormatter.Get(nil) ||
		settings.StrictTimestamps.Get(user.Settings) != settings.StrictTimestamps.Get(nil) ||
		settings.GeoDatabase.Get(user.Settings) != settings.GeoDatabase.Get(nil)
}

// inSession returns a plan whose expressions have the values that those of n have in the session of the server.
// differs is as in ruleSession. The current time becomes a constant in any case, so that the optimizer treats a rule
// alike in all sessions.
func inSession(n logical.Node, server *funcs.Session, differs bool) (_ logical.Node, err error) {
	var inputs []logical.Node
	for _, in := range n.Inputs() {
		if in, err = inSession(in, server, differs); err != nil {
			return nil, err
		}
		inputs = append(inputs, in)
	}
	if len(inputs) > 0 {
		n = n.With(inputs...)
	}
	zone := []expr.Expr{expr.String(server.Zone.String())}
	wrap := func(e expr.Expr) expr.Expr {
		if !differs || !mayReadSession(e) {
			return e
		}
		body := expr.LambdaSource{Body: func([]*expr.Column) (expr.Expr, error) { return e, nil }}
		wrapped, failed := expr.NewLambdaCall(funcs.AsServer, zone, []expr.LambdaSource{body}, e.Span())
		err = cmp.Or(err, failed)
		return cmp.Or(wrapped, e)
	}
	n = logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		if !differs && !eventtime.UsesNow(e) {
			return e
		}
		return expr.Rewrite(expr.Fold(e, server), wrap)
	})
	return n, err
}

// mayReadSession reports whether e is a call that may itself depend on the time zone or on a setting.
func mayReadSession(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	if !ok {
		return false
	}
	types := []arrow.DataType{call.T}
	for _, a := range call.Args {
		types = append(types, a.Type())
	}
	return len(call.Lambdas) > 0 || funcs.MayReadSession(call.Name, types)
}
