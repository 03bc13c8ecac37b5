// Package remote has what winnow asks of other SQL engines: Trino, Spark, Hive and Athena run a question there, and its rows come back as text.
// Package offload gives the values winnow's types, by the same rules for all engines.
//
// Read Engine first.
package remote

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"
)

// Engine is an SQL engine that runs elsewhere. It can be used by several statements at once.
type Engine interface {
	// Name is the engine's name in settings and messages: trino, spark, hive or athena.
	Name() string
	// Run starts a statement in the engine's own SQL, in a session with the time zone UTC. An engine that is away is diag.Unavailable; what it
	// refuses is an error with its own words. Run returns when the engine has taken the statement, not when there are rows. The end of ctx ends
	// the statement.
	Run(ctx context.Context, sql string) (Answer, error)
	// Billed reports whether each question costs money by the bytes that it reads.
	Billed() bool
}

// Answer has the rows of a statement that runs in an engine. Only an answer that ends with io.EOF is whole: where the engine dies, or a page of
// rows is lost, Next returns an error.
type Answer interface {
	// ID is the engine's own name of the statement, by which its administrators find it.
	ID() string
	// Columns is nil until Next has returned.
	Columns() []Column
	// Next returns the next rows, which the caller releases, or io.EOF itself, not in another error. It may return a record without rows. Each column is an array.String, or
	// an array.Binary for bytes. Texts are those of SQL: true, 1.50, 2024-01-02, 2024-01-02 03:04:05.678, the last also with a blank and a zone
	// behind it. Arrays, maps and structs are JSON: a struct is an object or an array of its values, the keys of maps are strings, bytes are Base64.
	Next(ctx context.Context) (arrow.Record, error)
	// Progress may be called at any time, also while Next waits.
	Progress() Progress
	// Close ends the statement in the engine, unless it has ended.
	Close() error
}

// Column describes a column of an answer.
type Column struct {
	Name string
	Type string // in the engine's words, such as varchar(10)
}

// Progress says how far a statement is, as the engine tells; 0 where it does not.
type Progress struct {
	SplitsDone, SplitsTotal int
	Rows, Bytes             int64 // read from tables
}

// Schema returns the schema of the rows of an answer with these columns. bytes is the engine's name of the type of bytes.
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
