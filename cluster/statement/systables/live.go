package systables

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// liveSys returns the rows of a table in sys that shows live server state, such as statements, tasks, nodes or settings. It returns nil if there is no
// such table.
func (r Reader) liveSys(ctx context.Context, who *privileges.Set, table string) (*logical.Values, error) {
	switch strings.ToLower(table) {
	case "queries":
		return r.queriesTable(who)
	case "tasks":
		return r.tasksTable()
	case "nodes":
		return r.nodesTable(ctx), nil
	case "breakers":
		return r.breakersTable(), nil
	case "settings":
		return r.settingsTable(), nil
	case "users":
		return r.usersTable(who), nil
	case "quotas":
		return r.quotasTable(who), nil
	case "time_quotas":
		return r.timeQuotasTable(who), nil
	}
	return nil, nil
}

func (r Reader) queriesTable(who *privileges.Set) (*logical.Values, error) {
	read := columnsRead(r.Statement, Sys, "queries")
	all, err := r.Tracker.View(who).All(read.parts(), r.held)
	if err != nil {
		return nil, err
	}
	t := newTyped("id", "", "user", "", "client", "", "state", "", "query", "", "started", time.Time{}, "wall_seconds", 0.0, "cpu_seconds", 0.0,
		"rows_returned", int64(0), "rows_read", int64(0), "bytes", int64(0), "files", int64(0), "partitions", int64(0),
		"spilled_bytes", int64(0), "peak_memory_bytes", int64(0), "bad_rows", int64(0), "bad_values", int64(0), "bad_texts", int64(0),
		"warnings", "", "error_kind", "", "error", "", "plan", "", "engine", "", "engine_id", "",
		"files_skipped", int64(0), "bytes_skipped", int64(0), "files_cached", int64(0), "bytes_cached", int64(0),
		"files_reused", int64(0), "bytes_reused", int64(0), "listed", int64(0), "partitions_sent", int64(0), "progress", 0.0,
		"incomplete", false, "warning_codes", "", "error_reason", "").only(read)
	for _, q := range all {
		fraction := q.Fraction
		if q.State == history.Finished { // also if its metrics are hidden, or an earlier version has recorded it
			fraction = 1
		}
		t.add(q.ID, q.User, q.Client, q.State, q.SQL, r.local(q.Started), q.Wall.Seconds(), q.CPU.Seconds(),
			q.Rows, q.RowsRead, q.Bytes, q.Files, int64(q.Partitions), q.Spilled, q.Peak,
			q.BadRows, q.BadValues, q.BadTexts, strings.Join(q.Warnings, "\n"), string(q.Kind), q.Error, q.Plan, cmp.Or(q.Engine, "winnow"), q.EngineID,
			q.FilesSkipped, q.BytesSkipped, q.FilesCached, q.BytesCached, q.FilesReused, q.BytesReused, q.Listed, q.PartitionsSent, fraction,
			q.Incomplete, warning.Join(q.Codes), string(q.Reason))
	}
	return t.rows, nil
}

func (r Reader) tasksTable() (*logical.Values, error) {
	all, err := r.Tracker.View(nil).All(history.Tasks, r.held)
	if err != nil {
		return nil, err
	}
	t := newTyped("query_id", "", "stage", int64(0), "task", int64(0), "attempt", int64(0), "node", "", "state", "", "started", time.Time{},
		"wall_seconds", 0.0, "rows_read", int64(0), "bytes", int64(0), "error", "").only(columnsRead(r.Statement, Sys, "tasks"))
	for _, q := range all {
		for _, task := range q.Tasks {
			if task.State == history.Running {
				task.Wall = r.Machine.Now().Sub(task.Started)
			}
			t.add(q.ID, int64(task.Stage), int64(task.Index), int64(task.Attempt), task.Worker, task.State, r.local(task.Started), task.Wall.Seconds(),
				task.Rows, task.Bytes, task.Error)
		}
	}
	return t.rows, nil
}

func (r Reader) nodesTable(ctx context.Context) *logical.Values {
	running := map[string]int64{}
	for _, q := range r.Tracker.View(nil).Running() {
		for _, task := range q.Tasks {
			if task.State == history.Running {
				running[task.Worker]++
			}
		}
	}
	t := newTyped("name", "", "role", "", "state", "", "slots", int64(0), "tasks", int64(0), "memory_bytes", int64(0), "memory_used_bytes", int64(0),
		"rpc", "", "flight", "", "version", "", "started", time.Time{}, "trouble", "")
	nodes := r.Members.Status()
	used := r.memoryUsed(ctx, nodes)
	for i, n := range nodes {
		state := "alive"
		if n.Draining {
			state = "draining"
		}
		var born time.Time
		if n.Born != 0 {
			born = r.local(time.UnixMilli(n.Born))
		}
		var memory any // that queries may hold
		if n.Memory > 0 {
			memory = n.Memory
		}
		t.add(n.Name, n.Role, state, int64(n.Slots), running[n.Name], memory, used[i], n.RPC, n.Flight, n.Version, born, n.Trouble)
	}
	return t.rows
}

// memoryUsed returns the bytes of memory that queries use on each node. An element is nil if that node does not report it.
func (r Reader) memoryUsed(ctx context.Context, nodes []member.Node) []any {
	ctx, cancel := context.WithTimeout(ctx, memoryTimeout)
	defer cancel()
	out := make([]any, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		if n.RPC == "" && r.Memory != nil { // it is this process
			out[i] = r.Memory.Used()
		} else if n.RPC != "" && r.Remote != nil {
			calls.Go(func() {
				if used, ok := r.Remote.MemoryUsed(ctx, n.RPC); ok {
					out[i] = used
				}
			})
		}
	}
	calls.Wait()
	return out
}

// memoryTimeout is how long nodes have to report how much memory they use. A node that hangs must not hold up the list of nodes.
const memoryTimeout = time.Second

// breakersTable returns a row for each external service that this process has called.
func (r Reader) breakersTable() *logical.Values {
	t := newTyped("kind", "", "name", "", "state", "", "requests", int64(0), "retries", int64(0), "errors", int64(0),
		"last_failure", time.Time{}, "reason", "", "next_try", time.Time{})
	for _, service := range r.Machine.Outside.All() {
		st := service.Status()
		var errors int64
		for _, n := range st.Errors {
			errors += n
		}
		t.add(service.Kind, redact.Text(service.Name), st.State, st.Requests, st.Retries, errors, r.local(st.Failed), redact.Text(st.Reason), r.local(st.Next))
	}
	return t.rows
}

// settingsTable returns the rows of sys.settings: one for each setting that has an effect.
func (r Reader) settingsTable() *logical.Values {
	t := newTyped("name", "", "value", "", "default_value", "", "type", "", "effect", "")
	values := r.Session.Settings()
	for _, d := range settings.All {
		for _, key := range d.Keys() {
			t.add(key, redact.Setting(key, values[key]), d.Default, d.Type, d.Doc)
		}
	}
	return t.rows
}

// local returns t in the session's time zone.
func (r Reader) local(t time.Time) time.Time { return t.In(r.Values.Zone) }
