package coord

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// virtualRuns returns the rows of a table of sys about statements, tasks, nodes and settings; nil if there is no such table.
func (v virtualTables) virtualRuns(ctx context.Context, who *privileges.Set, table string) (*logical.Values, error) {
	switch strings.ToLower(table) {
	case "queries":
		return v.queriesTable(who)
	case "tasks":
		return v.tasksTable()
	case "nodes":
		return v.nodesTable(ctx), nil
	case "breakers":
		return v.breakersTable(), nil
	case "settings":
		return v.settingsTable(), nil
	case "users":
		return v.usersTable(who), nil
	case "quotas":
		return v.quotasTable(who), nil
	}
	return nil, nil
}

// runs returns all running statements and those in the history, the latest first.
func (v virtualTables) runs() ([]*history.Statement, error) {
	past, err := v.c.cfg.History.All()
	if err != nil {
		return nil, err
	}
	var out []*history.Statement
	for _, r := range v.c.Queries() {
		out = append([]*history.Statement{v.c.describe(r, v.c.cfg.Machine.Now())}, out...)
	}
	return append(out, past...), nil
}

func (v virtualTables) queriesTable(who *privileges.Set) (*logical.Values, error) {
	all, err := v.runs()
	if err != nil {
		return nil, err
	}
	t := newTyped("id", "", "user", "", "client", "", "state", "", "query", "", "started", time.Time{}, "wall_seconds", 0.0, "cpu_seconds", 0.0,
		"rows_returned", int64(0), "rows_read", int64(0), "bytes", int64(0), "files", int64(0), "partitions", int64(0),
		"spilled_bytes", int64(0), "peak_memory_bytes", int64(0), "bad_rows", int64(0), "bad_values", int64(0), "bad_texts", int64(0),
		"warnings", "", "error_kind", "", "error", "", "plan", "", "engine", "", "engine_id", "",
		"files_skipped", int64(0), "bytes_skipped", int64(0), "files_cached", int64(0), "bytes_cached", int64(0),
		"files_reused", int64(0), "bytes_reused", int64(0))
	for _, q := range own(who, all, func(q *history.Statement) string { return q.User }) {
		q = shown(who, q)
		t.add(q.ID, q.User, q.Client, q.State, q.SQL, v.local(q.Started), q.Wall.Seconds(), q.CPU.Seconds(),
			q.Rows, q.RowsRead, q.Bytes, q.Files, int64(q.Partitions), q.Spilled, q.Peak,
			q.BadRows, q.BadValues, q.BadTexts, strings.Join(q.Warnings, "\n"), string(q.Kind), q.Error, q.Plan, cmp.Or(q.Engine, "winnow"), q.EngineID,
			q.FilesSkipped, q.BytesSkipped, q.FilesCached, q.BytesCached, q.FilesReused, q.BytesReused)
	}
	return t.rows, nil
}

func (v virtualTables) tasksTable() (*logical.Values, error) {
	all, err := v.runs()
	if err != nil {
		return nil, err
	}
	t := newTyped("query_id", "", "stage", int64(0), "task", int64(0), "attempt", int64(0), "node", "", "state", "", "started", time.Time{},
		"wall_seconds", 0.0, "rows_read", int64(0), "bytes", int64(0), "error", "")
	for _, q := range all {
		for _, r := range q.Tasks {
			if r.State == history.Running {
				r.Wall = v.c.cfg.Machine.Now().Sub(r.Started)
			}
			t.add(q.ID, int64(r.Stage), int64(r.Index), int64(r.Attempt), r.Worker, r.State, v.local(r.Started), r.Wall.Seconds(),
				r.Rows, r.Bytes, r.Error)
		}
	}
	return t.rows, nil
}

// memoryUsed returns for each node how many bytes queries hold on it; nil if it does not tell.
func (c *Coordinator) memoryUsed(ctx context.Context, nodes []member.Node) []any {
	ctx, cancel := context.WithTimeout(ctx, toldWithin)
	defer cancel()
	asker, _ := c.cfg.Runner.(interface {
		MemoryUsed(ctx context.Context, address string) (bytes int64, ok bool)
	})
	out := make([]any, len(nodes))
	var asked sync.WaitGroup
	for i, n := range nodes {
		if n.RPC == "" && c.cfg.Memory != nil { // it is this process
			out[i] = c.cfg.Memory.Used()
		} else if n.RPC != "" && asker != nil {
			asked.Go(func() {
				if used, ok := asker.MemoryUsed(ctx, n.RPC); ok {
					out[i] = used
				}
			})
		}
	}
	asked.Wait()
	return out
}

// toldWithin is how long nodes have to tell how much memory they use. One that hangs must not hold up the list of nodes.
const toldWithin = time.Second

func (v virtualTables) nodesTable(ctx context.Context) *logical.Values {
	running := map[string]int64{}
	for _, r := range v.c.Queries() {
		for _, task := range v.c.describe(r, v.c.cfg.Machine.Now()).Tasks {
			if task.State == history.Running {
				running[task.Worker]++
			}
		}
	}
	t := newTyped("name", "", "role", "", "state", "", "slots", int64(0), "tasks", int64(0), "memory_bytes", int64(0), "memory_used_bytes", int64(0), "rpc", "", "flight", "", "version", "",
		"started", time.Time{}, "trouble", "")
	nodes := v.c.Nodes()
	used := v.c.memoryUsed(ctx, nodes)
	for i, n := range nodes {
		state := "alive"
		if n.Draining {
			state = "draining"
		}
		var born time.Time
		if n.Born != 0 {
			born = v.local(time.UnixMilli(n.Born))
		}
		var memory any // that queries may hold
		if n.Memory > 0 {
			memory = n.Memory
		}
		t.add(n.Name, n.Role, state, int64(n.Slots), running[n.Name], memory, used[i], n.RPC, n.Flight, n.Version, born, n.Trouble)
	}
	return t.rows
}

// breakersTable returns a row for each outside service that this process has called.
func (v virtualTables) breakersTable() *logical.Values {
	t := newTyped("kind", "", "name", "", "state", "", "requests", int64(0), "retries", int64(0), "errors", int64(0),
		"last_failure", time.Time{}, "reason", "", "next_try", time.Time{})
	for _, service := range v.c.cfg.Machine.Outside.All() {
		st := service.Status()
		var errors int64
		for _, n := range st.Errors {
			errors += n
		}
		t.add(service.Kind, redact.Text(service.Name), st.State, st.Requests, st.Retries, errors, v.local(st.Failed), redact.Text(st.Reason), v.local(st.Next))
	}
	return t.rows
}

// local returns t in the session's time zone.
func (v virtualTables) local(t time.Time) time.Time { return t.In(v.session.Zone) }

// typedRows builds rows from Go values. nil, an empty string and the zero time are NULL.
type typedRows struct{ rows *logical.Values }

// newTyped returns a table without rows. columns are pairs of a name and a value of the column's type.
func newTyped(columns ...any) typedRows {
	t := typedRows{&logical.Values{}}
	for i := 0; i < len(columns); i += 2 {
		var of arrow.DataType
		switch columns[i+1].(type) {
		case int64:
			of = datatype.BigInt
		case float64:
			of = datatype.Double
		case bool:
			of = datatype.Bool
		case time.Time:
			of = datatype.Timestamp
		default:
			of = datatype.String
		}
		t.rows.Out = append(t.rows.Out, logical.Field{Name: columns[i].(string), T: of})
	}
	return t
}

func (t typedRows) add(cells ...any) {
	row := make([]expr.Expr, len(cells))
	for i, c := range cells {
		switch c := c.(type) {
		case nil:
			row[i] = expr.Null(t.rows.Out[i].T)
		case bool:
			row[i] = expr.Bool(c)
		case int64:
			row[i] = expr.BigInt(c)
		case float64:
			row[i] = expr.Double(c)
		case time.Time:
			row[i] = timestamp(c)
		case string:
			if row[i] = expr.String(c); c == "" {
				row[i] = expr.Null(datatype.String)
			}
		}
	}
	t.rows.Rows = append(t.rows.Rows, row)
}

// timestamp returns t in its own time zone, or NULL for the zero time.
func timestamp(t time.Time) expr.Expr {
	if t.IsZero() {
		return expr.Null(datatype.Timestamp)
	}
	_, offset := t.Zone()
	at := datatype.TimestampOf(t.Unix()+int64(offset), int32(t.Nanosecond()))
	l, err := expr.NewLiteral(at, datatype.Timestamp, diag.Span{})
	if err != nil {
		return expr.Null(datatype.Timestamp) // it is of that type
	}
	return l
}
