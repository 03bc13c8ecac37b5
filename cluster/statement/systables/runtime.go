package systables

import (
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
)

// trinoRuntime is the database in Trino's catalog "system" that describes running queries. Its tables present the data of the sys tables under Trino's
// names. Values that winnow does not measure are NULL.
const trinoRuntime = "system.runtime"

// liveRuntime returns the rows of a table of trinoRuntime; nil if there is no such table.
func (r Reader) liveRuntime(who *privileges.Set, table string) (*logical.Values, error) {
	switch strings.ToLower(table) {
	case "queries":
		return r.runtimeQueries(who)
	case "tasks":
		return r.runtimeTasks()
	case "nodes":
		t := newTyped("node_id", "", "http_uri", "", "node_version", "", "coordinator", false, "state", "")
		for _, n := range r.Members.Status() {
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

// end returns the end time of a statement or task from its start time and wall time. It returns the zero time if the state is running or queued.
func (r Reader) end(state string, started time.Time, wall time.Duration) time.Time {
	if state == history.Running || state == history.Queued {
		return time.Time{}
	}
	return r.local(started.Add(wall))
}

func (r Reader) runtimeQueries(who *privileges.Set) (*logical.Values, error) {
	// The user's view can lack the text of an error, from which its code is derived. No column has the text itself.
	all, err := r.Tracker.View(nil).All(history.SQL, r.held)
	if err != nil {
		return nil, err
	}
	t := newTyped("query_id", "", "state", "", "user", "", "source", "", "query", "", "resource_group_id", "", "queued_time_ms", int64(0),
		"analysis_time_ms", int64(0), "planning_time_ms", int64(0), "created", time.Time{}, "started", time.Time{}, "last_heartbeat", time.Time{},
		"end", time.Time{}, "error_type", "", "error_code", "")
	for _, q := range all {
		if !r.Tracker.View(who).Sees(q.User) {
			continue
		}
		state, failure := strings.ToUpper(q.State), TrinoError{}
		if q.State == history.Failed || q.State == history.Cancelled {
			state, failure = "FAILED", TrinoErrorOf(q.Kind, q.Reason)
		}
		at := r.local(q.Started)
		t.add(q.ID, state, q.User, q.Client, q.SQL, nil, nil, nil, nil, at, at, nil, r.end(q.State, q.Started, q.Wall), failure.Type, failure.Name)
	}
	return t.rows, nil
}

func (r Reader) runtimeTasks() (*logical.Values, error) {
	all, err := r.Tracker.View(nil).All(history.Tasks, r.held)
	if err != nil {
		return nil, err
	}
	t := newTyped("node_id", "", "task_id", "", "stage_id", "", "query_id", "", "state", "", "splits", int64(0), "queued_splits", int64(0),
		"running_splits", int64(0), "completed_splits", int64(0), "split_scheduled_time_ms", int64(0), "split_cpu_time_ms", int64(0),
		"split_blocked_time_ms", int64(0), "raw_input_bytes", int64(0), "raw_input_rows", int64(0), "processed_input_bytes", int64(0),
		"processed_input_rows", int64(0), "output_bytes", int64(0), "output_rows", int64(0), "physical_input_bytes", int64(0),
		"physical_written_bytes", int64(0), "created", time.Time{}, "start", time.Time{}, "last_heartbeat", time.Time{}, "end", time.Time{})
	for _, q := range all {
		for _, task := range q.Tasks {
			stage := q.ID + "." + strconv.Itoa(int(task.Stage))
			id := stage + "." + strconv.Itoa(int(task.Index)) + "." + strconv.Itoa(int(task.Attempt))
			at := r.local(task.Started)
			t.add(task.Worker, id, stage, q.ID, strings.ToUpper(task.State), nil, nil, nil, nil, nil, nil, nil, task.Bytes, task.Rows, task.Bytes, task.Rows,
				nil, nil, task.Bytes, nil, at, at, nil, r.end(task.State, task.Started, task.Wall))
		}
	}
	return t.rows, nil
}
