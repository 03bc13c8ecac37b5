package trino

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/proto/diag"
)

// page is one response from the engine. It contains some rows, or none if they are not ready yet.
type page struct {
	ID      string          `json:"id"`
	NextURI string          `json:"nextUri"` // "": this is the last page
	Columns []column        `json:"columns"`
	Data    json.RawMessage `json:"data"`
	Error   *fault          `json:"error"`
	Stats   struct {
		State           string `json:"state"`
		TotalSplits     int    `json:"totalSplits"`
		CompletedSplits int    `json:"completedSplits"`
		ProcessedRows   int64  `json:"processedRows"`
		ProcessedBytes  int64  `json:"processedBytes"`
	} `json:"stats"`
}

type column struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// fault describes why a statement has failed.
type fault struct {
	Message   string `json:"message"`
	ErrorName string `json:"errorName"`
	ErrorType string `json:"errorType"`
}

// answer is a running statement. It implements remote.Answer.
type answer struct {
	e       *Engine
	headers http.Header
	id      string
	pages   repeat          // when a page may be requested again: Trino resends it, but Presto omits its rows
	next    string          // address of the next page; "": there is none
	data    json.RawMessage // rows that Next has not returned
	failed  error           // every Next returns it

	mu       sync.Mutex
	progress remote.Progress
	columns  []remote.Column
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
	for {
		if a.failed != nil {
			return nil, a.failed
		}
		if len(a.data) > 0 {
			rec, err := rows(a.Columns(), a.data)
			if a.data = nil; err != nil {
				a.failed = diag.Errorf(diag.Protocol, "invalid response from trino for %s: %w", a.id, err)
				return nil, a.failed
			}
			return rec, nil
		}
		if a.next == "" {
			return nil, io.EOF
		}
		if err := a.turn(ctx); err != nil {
			a.failed = err
		}
	}
}

// turn fetches the next page. If that fails, the page's rows are lost, because the engine may already have sent them.
func (a *answer) turn(ctx context.Context) error {
	res, err := a.e.insist(ctx, a.pages, http.MethodGet, a.next, "", a.headers)
	if err != nil {
		return err
	}
	p, err := a.e.read(res)
	if err != nil {
		return err
	}
	if p.ID != a.id {
		return diag.Errorf(diag.Protocol, "trino responded for query %s instead of %s", p.ID, a.id)
	}
	return a.take(p)
}

// take stores the contents of page p in a.
func (a *answer) take(p *page) error {
	a.next, a.data = p.NextURI, p.Data
	a.mu.Lock()
	defer a.mu.Unlock()
	st := p.Stats
	a.progress = remote.Progress{SplitsDone: st.CompletedSplits, SplitsTotal: st.TotalSplits, Rows: st.ProcessedRows, Bytes: st.ProcessedBytes}
	if p.Error != nil {
		a.next = ""
		return a.e.fault(p)
	}
	if a.columns == nil && p.Columns != nil {
		for _, c := range p.Columns {
			a.columns = append(a.columns, remote.Column(c))
		}
	}
	switch {
	case len(p.Data) > 0 && a.columns == nil:
		return diag.Errorf(diag.Protocol, "trino sent rows of %s without their columns", a.id)
	case p.NextURI == "" && st.State != "FINISHED":
		return diag.Errorf(diag.Protocol, "trino ended the result of %s in the unexpected state %q", a.id, st.State)
	}
	return nil
}

// Close implements remote.Answer.
func (a *answer) Close() error {
	if a.next == "" {
		return nil
	}
	// A new context is used, so that a statement whose context has ended is stopped too.
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	next := a.next
	a.next = ""
	_, err := a.e.send(ctx, http.MethodDelete, next, "", a.headers)
	return err
}

// kinds maps Trino's error names to winnow's error codes. It also has Trino's broader error types as keys, which serve as a fallback.
var kinds = map[string]diag.Kind{
	"QUERY_QUEUE_FULL": diag.Throttled, "PERMISSION_DENIED": diag.Denied, "TABLE_NOT_FOUND": diag.NotFound, "SCHEMA_NOT_FOUND": diag.NotFound,
	"CATALOG_NOT_FOUND": diag.NotFound, "USER_CANCELED": diag.Cancelled, "ADMINISTRATIVELY_KILLED": diag.Cancelled, "ADMINISTRATIVELY_PREEMPTED": diag.Cancelled,
	"EXCEEDED_TIME_LIMIT": diag.Timeout, "SERVER_SHUTTING_DOWN": diag.Unavailable, "SERVER_STARTING_UP": diag.Unavailable,
	"DIVISION_BY_ZERO": diag.BadValue, "INVALID_CAST_ARGUMENT": diag.BadValue, "NUMERIC_VALUE_OUT_OF_RANGE": diag.BadValue, "INVALID_FUNCTION_ARGUMENT": diag.BadValue,
	"HIVE_BAD_DATA": diag.BadFile,

	"USER_ERROR": diag.Unsupported, "INSUFFICIENT_RESOURCES": diag.Limit, "EXTERNAL": diag.Unavailable, "INTERNAL_ERROR": diag.Unavailable,
}

// KindOf returns winnow's error code for a Trino error name, such as TABLE_NOT_FOUND, or error type.
func KindOf(name string) (kind diag.Kind, known bool) {
	kind, known = kinds[name]
	return kind, known
}

// fault returns the error for a failed statement, with the engine's own message.
func (e *Engine) fault(p *page) error {
	kind, known := KindOf(p.Error.ErrorName)
	if !known {
		kind, known = KindOf(p.Error.ErrorType)
	}
	if !known {
		kind = diag.Unavailable
	}
	err := diag.Errorf(kind, "trino could not run %s: %s (%s)", p.ID, p.Error.Message, p.Error.ErrorName)
	if strings.HasSuffix(p.Error.Message, ".LongTimestampType") {
		err.Kind, err.Hint = diag.Unsupported, "this version reads all digits of a Parquet timestamp only from INT96: write the table with 'parquet.timestamp'='int96'"
	}
	return err
}
