// Package remote defines the interface to other SQL engines. Trino, Spark, Hive or Athena runs a query and returns its rows as text. Package offload
// converts the values to winnow's types, by the same rules for all engines.
//
// Read Engine first.
package remote

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"
)

// Engine is a remote SQL engine. Several statements can use it concurrently.
type Engine interface {
	// Name is the engine's name in settings and messages: trino, spark, hive or athena.
	Name() string
	// Run starts a statement, written in the engine's own SQL dialect, in a session with the time zone UTC. If the engine is unreachable, the error is
	// diag.Unavailable; if it rejects the statement, the error contains its message. Run returns as soon as the engine has accepted the statement,
	// without waiting for rows. Cancelling ctx stops the statement.
	Run(ctx context.Context, sql string) (Answer, error)
	// Billed reports whether the engine charges for each query by the bytes that it scans.
	Billed() bool
}

// Answer is the result of a statement that runs in a remote engine. The result is complete only if Next returns io.EOF: if the engine dies or a page of
// rows is lost, Next returns another error.
type Answer interface {
	// ID returns the engine's own ID for the statement, by which its administrators can find it.
	ID() string
	// Columns returns the columns of the result, or nil until the first call of Next has returned.
	Columns() []Column
	// Next returns the next rows, which the caller releases, or an unwrapped io.EOF. It may return a record without rows. Each column is an
	// array.String, or an array.Binary for bytes. Values have their SQL text form: true, 1.50, 2024-01-02, 2024-01-02 03:04:05.678; a timestamp may be
	// followed by a space and a time zone. Arrays, maps and structs are JSON: a struct is an object or an array of its values, map keys are strings, and
	// bytes are Base64.
	Next(ctx context.Context) (arrow.Record, error)
	// Progress returns the progress of the statement. It may be called at any time, even while Next is blocked.
	Progress() Progress
	// Close stops the statement in the engine if it is still running.
	Close() error
}

// Column describes a column of a result.
type Column struct {
	Name string
	Type string // the engine's type name, such as varchar(10)
}

// Progress is the progress of a statement as the engine reports it. Fields that the engine does not report are 0.
type Progress struct {
	SplitsDone, SplitsTotal int
	Rows, Bytes             int64 // read from tables
}

// Schema returns the Arrow schema of a result with these columns. bytes is the engine's name for its binary type.
func Schema(columns []Column, bytes string) *arrow.Schema {
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		fields[i] = arrow.Field{Name: c.Name, Type: arrow.BinaryTypes.String, Nullable: true}
		if c.Type == bytes {
			fields[i].Type = arrow.BinaryTypes.Binary
		}
	}
	return arrow.NewSchema(fields, nil)
}
