// Package offload gives questions to other SQL engines: it decides which engine runs a query, compares the tables there with winnow's, and reads
// the rows as those of a table. Everything that takes rows of a table so takes those of an engine too.
//
// Read Engines first, then Engines.Route and Question.
package offload

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/planner/deparse"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// Handler is the name of the storage handler under which Engines belongs into connectors.Set. No table of a user can have it.
const Handler = "question"

// Engine is an SQL engine, and how winnow speaks with it.
type Engine struct {
	remote.Engine
	// Target returns how queries are written for the engine.
	Target func() *deparse.Target
	// Tables compares its tables with winnow's.
	Tables Tables
	// Glue is the address of the Data Catalog that has its tables, as in catalog.Table; "": it is not known to use one.
	Glue string
}

// Engines are the engines that questions can go to. Who starts the program sets them. As a connectors.Handler it reads their rows.
type Engines struct {
	list []*Engine
	now  func() time.Time

	mu    sync.Mutex
	asked map[string]*RemoteQuery // by their keys
	same  map[compared]outcome
}

// New returns engines; auto tries them in this order.
func New(now func() time.Time, list ...*Engine) *Engines {
	return &Engines{list: list, now: now, asked: map[string]*RemoteQuery{}, same: map[compared]outcome{}}
}

// Names returns the names of the engines.
func (e *Engines) Names() []string {
	if e == nil {
		return nil
	}
	var out []string
	for _, x := range e.list {
		out = append(out, x.Name())
	}
	return out
}

func (e *Engines) find(name string) (*Engine, error) {
	if e != nil {
		if i := slices.IndexFunc(e.list, func(x *Engine) bool { return x.Name() == name }); i >= 0 {
			return e.list[i], nil
		}
	}
	return nil, diag.Errorf(diag.Config, "no engine %s is set", name).WithHint("start winnow with --%s ADDRESS", name)
}

// RemoteQuery is a query that an engine runs.
type RemoteQuery struct {
	Engine string // name
	SQL    string // as the engine gets it
	engine *Engine
	fields []logical.Field
	key    string

	mu     sync.Mutex
	answer remote.Answer // nil: the engine does not run it yet
}

// Prepare prepares to run the query n, with the SQL of route, and returns a plan that reads its rows. The question is forgotten when ctx ends.
func (e *Engines) Prepare(ctx context.Context, route *Route, n logical.Node) (*RemoteQuery, logical.Node) {
	q := &RemoteQuery{Engine: route.Engine.Name(), SQL: route.SQL, engine: route.Engine, fields: n.Fields(), key: rand.Text()}
	e.mu.Lock()
	e.asked[q.key] = q
	e.mu.Unlock()
	context.AfterFunc(ctx, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.asked, q.key)
	})
	t := &catalog.Table{Name: q.Engine, Handler: Handler, Props: map[string]string{"question": q.key}}
	scan := &logical.Scan{Table: t, Alias: q.Engine, ID: 1}
	for i, f := range q.fields {
		t.Columns = append(t.Columns, catalog.Column{Name: f.Name, Type: f.T})
		scan.Columns = append(scan.Columns, logical.ScanColumn{Field: f, Index: i})
	}
	return q, scan
}

// Identity returns the name of the engine, and its name of the statement, which is "" before it runs. Both are "" for nil: no engine is asked.
func (q *RemoteQuery) Identity() (engine, id string) {
	if q == nil {
		return "", ""
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.answer != nil {
		id = q.answer.ID()
	}
	return q.Engine, id
}

// Count returns p with the engine's figures of what it reads. It may be called for nil.
func (q *RemoteQuery) Count(p dispatch.Progress) dispatch.Progress {
	if q == nil {
		return p
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.answer != nil {
		there := q.answer.Progress()
		p.SplitsDone, p.SplitsTotal = there.SplitsDone, there.SplitsTotal
		p.Stats.RowsRead, p.Stats.BytesRead = there.Rows, there.Bytes
	}
	return p
}

// Schema implements connectors.Handler.
func (e *Engines) Schema(context.Context, map[string]string) (*arrow.Schema, error) {
	return nil, diag.Errorf(diag.Unsupported, "a question is no table")
}

// Append implements connectors.Handler.
func (e *Engines) Append(context.Context, map[string]string, connectors.Run, array.RecordReader) (connectors.Added, error) {
	return connectors.Added{}, diag.Errorf(diag.Unsupported, "a question is no table")
}

// Read implements connectors.Handler. It starts the question.
func (e *Engines) Read(ctx context.Context, props map[string]string) (array.RecordReader, error) {
	e.mu.Lock()
	q := e.asked[props["question"]]
	e.mu.Unlock()
	if q == nil {
		return nil, diag.Errorf(diag.Lost, "the question to another engine is not known here")
	}
	a, err := q.engine.Run(ctx, q.SQL)
	if err != nil {
		return nil, err
	}
	q.mu.Lock()
	q.answer = a
	q.mu.Unlock()
	return newReader(ctx, q, a), nil
}
