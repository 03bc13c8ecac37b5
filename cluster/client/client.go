// Package client runs statements through one interface, whether the engine is in this process or on a server. The shell and the public API are built
// on it.
//
// Read Client first.
package client

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/proto/compat"
)

// Client runs statements.
type Client interface {
	// Query runs one statement. args are the values of its ? marks. The error is a *diag.Error.
	Query(ctx context.Context, sql string, args ...any) (Rows, error)
	// QueryWith is like Query, with options for an engine in this process. The protocol of a server has none.
	QueryWith(ctx context.Context, o coord.Options, sql string, args ...any) (Rows, error)
	// Progress returns the progress of the running statement, as far as the user may see it. It may be called while Query or Rows.Next waits. It returns
	// false if no statement runs, or if the server does not report progress.
	Progress(ctx context.Context) (tracker.Progress, bool)
	// State returns the present state of the session, or the zero value if the server does not respond.
	State() State
	// SetVar sets a variable for ${name}.
	SetVar(name, value string)
	Close() error
}

// State is the part of the session's state that the shell shows or needs.
type State struct {
	Database  string
	Zone      string
	Dialect   dialect.Dialect // in which it reads statements
	EventTime bool            // tables can have the column $time, which version 0.1 lacks
	Level     compat.Level    // "": the server has no levels
}

// IsRelease reports whether the server is the release that level names. It then behaves so, but lacks the setting.
func (s State) IsRelease(level compat.Level) bool {
	release := compat.V01
	if s.EventTime {
		release = compat.V02
	}
	return s.Level == "" && level == release
}

// Rows is the result of a statement. The caller closes it.
type Rows interface {
	Schema() *arrow.Schema
	// Next returns the next batch, which the caller releases. It returns io.EOF after the last batch.
	Next(ctx context.Context) (arrow.Record, error)
	Summary() coord.Summary
	Close() error
}
