// Package remotetest provides a remote SQL engine with fixed results, for tests.
package remotetest

import (
	"context"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/proto/diag"
)

// Engine is an engine with fixed results, chosen by how the statement begins.
type Engine struct {
	Answers    map[string]Answer
	Statements []string
}

// Name implements remote.Engine.
func (*Engine) Name() string { return "trino" }

// Billed implements remote.Engine.
func (*Engine) Billed() bool { return false }

// Run records the statement, and returns its answer.
func (f *Engine) Run(_ context.Context, sql string) (remote.Answer, error) {
	f.Statements = append(f.Statements, sql)
	for begin, a := range f.Answers {
		if strings.HasPrefix(sql, begin) {
			return &a, a.Refused
		}
	}
	return nil, diag.Errorf(diag.NotFound, "no answer to %s", sql)
}

// Answer has one column for each type, and values as text; "NULL" is NULL. After the rows comes End.
type Answer struct {
	Types   []string
	Rows    [][]string
	End     error
	Refused error
	told    bool
}

// ID implements remote.Answer.
func (*Answer) ID() string { return "q1" }

// Close implements remote.Answer.
func (*Answer) Close() error { return nil }

// Progress implements remote.Answer.
func (*Answer) Progress() remote.Progress { return remote.Progress{SplitsTotal: 3, Rows: 7} }

// Columns implements remote.Answer.
func (a *Answer) Columns() (out []remote.Column) {
	for _, t := range a.Types {
		out = append(out, remote.Column{Name: "c", Type: t})
	}
	return out
}

// Next returns all rows in one batch, and then End.
func (a *Answer) Next(context.Context) (arrow.Record, error) {
	if a.told {
		return nil, a.End
	}
	a.told = true
	fields := make([]arrow.Field, len(a.Types))
	for i, t := range a.Types {
		fields[i] = arrow.Field{Name: "c", Type: arrow.BinaryTypes.String}
		if t == "varbinary" {
			fields[i].Type = arrow.BinaryTypes.Binary
		}
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	defer b.Release()
	for _, row := range a.Rows {
		for i, text := range row {
			if text == "NULL" {
				b.Field(i).AppendNull()
			} else if err := b.Field(i).AppendValueFromString(text); err != nil {
				return nil, err
			}
		}
	}
	return b.NewRecord(), nil
}
