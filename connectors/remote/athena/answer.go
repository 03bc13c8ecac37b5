package athena

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/connectors/remote/trino"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// Athena does not notify clients when a statement has ended, so it is polled at growing intervals.
	firstWait, longestWait = 100 * time.Millisecond, 2 * time.Second
	// pageRows is the largest number of rows that Athena returns in a page.
	pageRows = 1000
	// stopTime is the timeout for stopping a statement.
	stopTime = 10 * time.Second
)

// answer is a statement that was submitted to Athena. It implements remote.Answer.
type answer struct {
	e      *Engine
	id     string
	ended  bool   // the statement has ended in Athena
	names  bool   // the first row has the names of the columns
	next   string // token of the next page
	last   bool   // all pages have been fetched
	failed error  // every Next returns it

	mu       sync.Mutex
	progress remote.Progress
	columns  []remote.Column
}

// execution is the status of a statement, as Athena reports it.
type execution struct {
	QueryExecution struct {
		StatementType string
		Status        struct {
			State, StateChangeReason string
			AthenaError              struct{ ErrorCategory int }
		}
		Statistics struct{ DataScannedInBytes int64 }
	}
}

// results is a page of rows.
type results struct {
	NextToken string
	ResultSet struct {
		Rows []struct {
			Data []struct{ VarCharValue *string }
		}
		ResultSetMetadata struct{ ColumnInfo []columnInfo }
	}
}

type columnInfo struct {
	Name, Label, Type string
	Precision, Scale  int
}

// ID implements remote.Answer.
func (a *answer) ID() string { return a.id }

// Columns implements remote.Answer.
func (a *answer) Columns() []remote.Column {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.columns
}

// Progress implements remote.Answer.
func (a *answer) Progress() remote.Progress {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.progress
}

// Next implements remote.Answer.
func (a *answer) Next(ctx context.Context) (arrow.Record, error) {
	if a.failed != nil {
		return nil, a.failed
	}
	if a.last {
		return nil, io.EOF
	}
	rec, err := a.page(ctx)
	a.failed = err
	return rec, err
}

// page waits until the statement has finished, and returns the next page of its result as an Arrow record.
func (a *answer) page(ctx context.Context) (arrow.Record, error) {
	if !a.ended {
		if err := a.wait(ctx); err != nil {
			return nil, err
		}
	}
	var page results
	in := request{QueryExecutionId: a.id, NextToken: a.next, MaxResults: pageRows}
	if err := a.e.calls.Call(ctx, "GetQueryResults", "the rows of "+a.id, true, in, &page); err != nil {
		return nil, err
	}
	if page.NextToken != "" && page.NextToken == a.next {
		return nil, diag.Errorf(diag.Protocol, "athena returned the same result page twice for %s", a.id)
	}
	first := a.next == ""
	a.next, a.last = page.NextToken, page.NextToken == ""
	info := page.ResultSet.ResultSetMetadata.ColumnInfo
	if first {
		columns := make([]remote.Column, len(info))
		for i, c := range info {
			columns[i] = remote.Column{Name: c.Name, Type: c.typeName()}
		}
		a.mu.Lock()
		a.columns = columns
		a.mu.Unlock()
	}
	rec, err := rows(a.columns, &page, first && a.names)
	if err != nil {
		return nil, diag.Errorf(diag.Protocol, "invalid response from athena for %s: %w", a.id, err)
	}
	return rec, nil
}

// typeName returns the column's type name, with its size parameters where they matter.
func (c *columnInfo) typeName() string {
	if c.Type == "decimal" {
		return fmt.Sprintf("decimal(%d,%d)", c.Precision, c.Scale)
	}
	return c.Type
}

// wait polls until the statement has ended. It returns an error unless the statement has succeeded.
func (a *answer) wait(ctx context.Context) error {
	for pause := firstWait; ; pause = min(pause*3/2, longestWait) {
		var x execution
		if err := a.e.calls.Call(ctx, "GetQueryExecution", "the state of "+a.id, true, request{QueryExecutionId: a.id}, &x); err != nil {
			return err
		}
		a.mu.Lock()
		a.progress.Bytes = x.QueryExecution.Statistics.DataScannedInBytes
		a.mu.Unlock()
		status := x.QueryExecution.Status
		switch status.State {
		case "SUCCEEDED":
			a.ended, a.names = true, x.QueryExecution.StatementType == "DML"
			return nil
		case "FAILED", "CANCELLED":
			a.ended = true
			return a.fault(status.State, status.StateChangeReason, status.AthenaError.ErrorCategory)
		case "QUEUED", "RUNNING":
		default:
			return diag.Errorf(diag.Protocol, "athena reports that %s is in the unknown state %q", a.id, status.State)
		}
		t := time.NewTimer(pause)
		select {
		case <-t.C:
		case <-ctx.Done():
			t.Stop()
			return context.Cause(ctx)
		}
	}
}

// fault converts Athena's description of a failed statement to an error. The argument reason is Athena's message, which is included in the error. For
// queries, that message begins with the name of a Trino error; for DDL it does not.
func (a *answer) fault(state, reason string, category int) error {
	name, _, _ := strings.Cut(reason, ":")
	kind, known := trino.KindOf(name)
	low := strings.ToLower(reason)
	switch {
	case known:
	case state == "CANCELLED":
		kind = diag.Cancelled
	case strings.Contains(low, "table not found"), strings.Contains(low, "table does not exist"), strings.Contains(low, "entitynotfound"), strings.Contains(low, "entity not found"):
		kind = diag.NotFound
	case strings.Contains(low, "access denied"), strings.Contains(low, "accessdenied"), strings.Contains(low, "insufficient lake formation permission"):
		kind = diag.Denied
	case category == 2: // a user error
		kind = diag.Unsupported
	default:
		kind = diag.Unavailable
	}
	if reason == "" {
		reason = "it was " + strings.ToLower(state)
	}
	return diag.Errorf(kind, "athena could not run %s: %s", a.id, reason)
}

// rows converts a result page to an Arrow record in the form that remote.Answer returns. If names is set, the first row holds the column names, as it
// does in the result of every query.
func rows(columns []remote.Column, page *results, names bool) (arrow.Record, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, remote.Schema(columns, "varbinary"))
	defer b.Release()
	list := page.ResultSet.Rows
	if names && len(list) == 0 && len(columns) > 0 {
		return nil, errors.New("it has no column names")
	}
	for i, row := range list {
		if len(row.Data) != len(columns) {
			return nil, fmt.Errorf("row %d of a page has %d values, but there are %d columns", i+1, len(row.Data), len(columns))
		}
		for j, value := range row.Data {
			text := value.VarCharValue
			if names && i == 0 {
				if text == nil || !strings.EqualFold(*text, columns[j].Name) {
					return nil, fmt.Errorf("it does not begin with the name of column %q", columns[j].Name)
				}
				continue
			}
			switch to := b.Field(j).(type) {
			case *array.StringBuilder:
				if text == nil {
					to.AppendNull()
				} else {
					to.Append(*text)
				}
			case *array.BinaryBuilder: // 68 65 6c 6c 6f
				if text == nil {
					to.AppendNull()
					continue
				}
				value, err := hex.DecodeString(strings.ReplaceAll(*text, " ", ""))
				if err != nil {
					return nil, fmt.Errorf("column %q: the binary value is not hexadecimal", columns[j].Name)
				}
				to.Append(value)
			}
		}
	}
	return b.NewRecord(), nil
}

// Close implements remote.Answer.
func (a *answer) Close() error {
	if a.ended {
		return nil
	}
	a.ended = true
	// A new context is used, so that a statement whose context has ended is stopped too.
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	return a.e.calls.Call(ctx, "StopQueryExecution", "the end of "+a.id, true, request{QueryExecutionId: a.id}, nil)
}
