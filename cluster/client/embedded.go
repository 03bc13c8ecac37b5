package client

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/files/estimator"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/settings"
)

// Embedded is a Client that runs statements on a coordinator in the same process.
type Embedded struct{ Conn *coord.Conn }

// Query runs sql.
func (e Embedded) Query(ctx context.Context, sql string, args ...any) (Rows, error) {
	return e.QueryWith(ctx, coord.Options{}, sql, args...)
}

// QueryWith implements Client.
func (e Embedded) QueryWith(ctx context.Context, o coord.Options, sql string, args ...any) (Rows, error) {
	params, err := paramRow(args)
	if err != nil {
		return nil, err
	}
	text, st, err := e.Conn.Parse(ctx, sql)
	if err != nil {
		return nil, err
	}
	var values []expr.Expr
	if params != nil {
		if err := checkCount(ast.CountParams(st), params); err != nil {
			return nil, err
		}
		if params, err = stdarrow.Import(params); err != nil {
			return nil, err
		}
		if values, err = stdarrow.Literals(params, 0); err != nil {
			return nil, err
		}
	}
	r, err := e.Conn.RunWith(ctx, o, text, st, values...)
	if err != nil {
		return nil, err
	}
	return embeddedRows{r}, nil
}

// Progress returns the progress of the running statement.
func (e Embedded) Progress(context.Context) (tracker.Progress, bool) {
	id, p := e.Conn.Current()
	return p, id != ""
}

// Price returns the scan estimate for sql: the files that it would read. It leaves no entry in the history.
func (e Embedded) Price(ctx context.Context, sql string) ([]estimator.Estimate, error) {
	return e.Conn.EstimateScans(ctx, sql)
}

// State returns the state of the session.
func (e Embedded) State() State { return StateOf(e.Conn) }

// StateOf returns the state of a connection to a coordinator.
func StateOf(c *coord.Conn) State {
	return State{
		Database: c.Session.Database(), Zone: c.Session.Zone().String(), Dialect: c.Session.Dialect(), EventTime: true,
		Level: compat.Of(c.Session.Settings()),
	}
}

// WithSettings returns the context in which to use the stores of an embedded client outside its statements. They need
// the settings of the session, such as the one for public buckets.
func WithSettings(ctx context.Context, c Client) context.Context {
	if e, ok := Unguarded(c).(Embedded); ok {
		return settings.NewContext(ctx, e.Conn.Session.Settings())
	}
	return ctx
}

// SetVar sets a variable.
func (e Embedded) SetVar(name, value string) { e.Conn.Session.SetVar(name, value) }

// Close ends the connection.
func (e Embedded) Close() error { return e.Conn.Close(context.Background()) }

type embeddedRows struct{ *coord.Result }

func (r embeddedRows) Schema() *arrow.Schema { return r.Result.Schema }
