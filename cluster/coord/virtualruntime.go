package coord

import (
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/systables"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
)

// trinoRuntime is the database of Trino's catalog system about what runs. Its tables are those of sys with Trino's names; what winnow does
// not count is NULL.
const trinoRuntime = "system.runtime"

// virtualRuntime returns the rows of a table of trinoRuntime; nil if there is no such table.
func (v virtualTables) virtualRuntime(who *privileges.Set, table string) (*logical.Values, error) {
	switch strings.ToLower(table) {
	case "queries":
		return v.runtimeQueries(who)
	case "tasks":
		return v.runtimeTasks()
	case "nodes":
		t := newTyped("node_id", "", "http_uri", "", "node_version", "", "coordinator", false, "state", "")
		for _, n := range v.c.cfg.Members.Status() {
			state := "active"
			if n.Draining {
				state = "draining"
			}
			t.add(n.Name, "http://"+n.RPC, n.Version, n.Role != member.RoleWorker, state)
		}
		return t.rows, nil
	case "transactions":
		return newTyped("transaction_id", "", "isolation_level", "", "read_only", false, "auto_commit_context", false, "create_time", time.Time{},
			"idle_time_secs", int64(0), "written_catalog", "", "catalogs", "").rows, nil
	}
	return nil, nil
}

// end returns when q ended, or the zero time.
func (v virtualTables) end(state string, started time.Time, wall time.Duration) time.Time {
	if state == history.Running || state == history.Queued {
		return time.Time{}
	}
	return v.local(started.Add(wall))
}

func (v virtualTables) runtimeQueries(who *privileges.Set) (*logical.Values, error) {
	all, err := v.runs()
	if err != nil {
		return nil, err
	}
	t := newTyped("query_id", "", "state", "", "user", "", "source", "", "query", "", "resource_group_id", "", "queued_time_ms", int64(0),
		"analysis_time_ms", int64(0), "planning_time_ms", int64(0), "created", time.Time{}, "started", time.Time{}, "last_heartbeat", time.Time{},
		"end", time.Time{}, "error_type", "", "error_code", "")
	for _, q := range own(who, all, func(q *history.Statement) string { return q.User }) {
		state, failure := strings.ToUpper(q.State), systables.TrinoError{}
		if q.State == history.Failed || q.State == history.Cancelled {
			state, failure = "FAILED", systables.TrinoErrorOf(q.Kind, q.Error)
		}
		at := v.local(q.Started)
		t.add(q.ID, state, q.User, q.Client, q.SQL, nil, nil, nil, nil, at, at, nil, v.end(q.State, q.Started, q.Wall), failure.Type, failure.Name)
	}
	return t.rows, nil
}

func (v virtualTables) runtimeTasks() (*logical.Values, error) {
	all, err := v.runs()
	if err != nil {
		return nil, err
	}
	t := newTyped("node_id", "", "task_id", "", "stage_id", "", "query_id", "", "state", "", "splits", int64(0), "queued_splits", int64(0),
		"running_splits", int64(0), "completed_splits", int64(0), "split_scheduled_time_ms", int64(0), "split_cpu_time_ms", int64(0),
		"split_blocked_time_ms", int64(0), "raw_input_bytes", int64(0), "raw_input_rows", int64(0), "processed_input_bytes", int64(0),
		"processed_input_rows", int64(0), "output_bytes", int64(0), "output_rows", int64(0), "physical_input_bytes", int64(0),
		"physical_written_bytes", int64(0), "created", time.Time{}, "start", time.Time{}, "last_heartbeat", time.Time{}, "end", time.Time{})
	for _, q := range all {
		for _, r := range q.Tasks {
			stage := q.ID + "." + strconv.Itoa(int(r.Stage))
			task := stage + "." + strconv.Itoa(int(r.Index)) + "." + strconv.Itoa(int(r.Attempt))
			at := v.local(r.Started)
			t.add(r.Worker, task, stage, q.ID, strings.ToUpper(r.State), nil, nil, nil, nil, nil, nil, nil, r.Bytes, r.Rows, r.Bytes, r.Rows,
				nil, nil, r.Bytes, nil, at, at, nil, v.end(r.State, r.Started, r.Wall))
		}
	}
	return t.rows, nil
}

// settingsTable returns the rows of sys.settings: one for each setting that has an effect.
func (v virtualTables) settingsTable() *logical.Values {
	t := newTyped("name", "", "value", "", "default_value", "", "type", "", "effect", "")
	values := v.conn.shownSettings()
	for _, d := range settings.All {
		for _, key := range d.Keys() {
			t.add(key, redact.Setting(key, values[key]), d.Default, d.Type, d.Doc)
		}
	}
	return t.rows
}
