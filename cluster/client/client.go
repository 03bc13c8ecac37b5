// Package client runs statements through one interface, whether the engine is in this process or on a server. The shell and the public API are built
// on it.
//
// Read Client first.
package client

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/exec/dialect"
)

// Client runs statements.
type Client interface {
	// Query carries out one statement. Its error is a *diag.Error.
	Query(ctx context.Context, sql string) (Rows, error)
	// State returns the present state of the session, or the zero value if the server does not respond.
	State() State
	// SetVar sets a variable for ${name}.
	SetVar(name, value string)
	Close() error
}

// State is the part of the session's state that the shell shows or needs.
type State struct {
	Database string
	Zone     string
	Dialect  dialect.Dialect // in which it reads statements
}

// Rows is the result of a statement. The caller closes it.
type Rows interface {
	Schema() *arrow.Schema
	// Next returns the next batch, which the caller releases; io.EOF ends.
	Next(ctx context.Context) (arrow.Record, error)
	Progress() dispatch.Progress
	Summary() coord.Summary
	Close() error
}

// Embedded is the Client of a coordinator in this process.
type Embedded struct{ Conn *coord.Conn }

// Query carries out sql.
func (e Embedded) Query(ctx context.Context, sql string) (Rows, error) {
	r, err := e.Conn.Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	return embeddedRows{r}, nil
}

// Progress returns how far the running statement is.
func (e Embedded) Progress() dispatch.Progress { return e.Conn.Progress() }

// Price returns which files sql would read. It leaves no entry in the history.
func (e Embedded) Price(ctx context.Context, sql string) ([]coord.Read, error) {
	return e.Conn.Price(ctx, sql)
}

// State returns the connection's.
func (e Embedded) State() State { return StateOf(e.Conn) }

// StateOf returns the state of a connection to a coordinator.
func StateOf(c *coord.Conn) State {
	return State{Database: c.Database(), Zone: c.Zone().String(), Dialect: c.Dialect()}
}

// SetVar sets a variable.
func (e Embedded) SetVar(name, value string) { e.Conn.SetVar(name, value) }

// Close ends the connection.
func (e Embedded) Close() error { return e.Conn.Close(context.Background()) }

type embeddedRows struct{ *coord.Result }

func (r embeddedRows) Schema() *arrow.Schema { return r.Result.Schema }
