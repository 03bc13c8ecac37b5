package systables

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/proto/budget"
)

// trinoRuntime is the database in Trino's catalog "system" that describes running queries. Its tables present the data of the sys tables under Trino's
// names. Values that winnow does not measure are NULL.
const trinoRuntime = "system.runtime"

// runtimeTables returns the tables of trinoRuntime.
func runtimeTables() []definition {
	return []definition{
		{"nodes", "node_id http_uri node_version coordinator:boolean state", small((*scan).addRuntimeNodes)},
		{"transactions", `transaction_id isolation_level read_only:boolean auto_commit_context:boolean
			create_time:timestamp idle_time_secs:bigint written_catalog catalogs`, noRows},
		{"queries", `query_id state user source query resource_group_id queued_time_ms:bigint analysis_time_ms:bigint
			planning_time_ms:bigint created:timestamp started:timestamp last_heartbeat:timestamp end:timestamp error_type
			error_code`, (*scan).openRuntimeQueries},
		{"tasks", `node_id task_id stage_id query_id state splits:bigint queued_splits:bigint running_splits:bigint
			completed_splits:bigint split_scheduled_time_ms:bigint split_cpu_time_ms:bigint split_blocked_time_ms:bigint
			raw_input_bytes:bigint raw_input_rows:bigint processed_input_bytes:bigint processed_input_rows:bigint
			output_bytes:bigint output_rows:bigint physical_input_bytes:bigint physical_written_bytes:bigint
			created:timestamp start:timestamp last_heartbeat:timestamp end:timestamp`, (*scan).openRuntimeTasks},
	}
}

func (s *scan) addRuntimeNodes(out *batcher) {
	for _, n := range s.Members.Status() {
		state := "active"
		if n.Draining {
			state = "draining"
		}
		out.addOptional(n.Name, "http://"+n.RPC, n.Version, n.Role != member.RoleWorker, state)
	}
}

// end returns the end time of a statement or task from its start time and wall time. It returns the zero time if the state is running or queued.
func (s *scan) end(state string, started time.Time, wall time.Duration) time.Time {
	if state == history.Running || state == history.Queued {
		return time.Time{}
	}
	return s.local(started.Add(wall))
}

func (s *scan) openRuntimeQueries(ctx context.Context) (supplied.Batches, error) {
	// The user's view can lack the text of an error, from which its code is derived. No column has the text itself.
	all, err := s.Tracker.View(nil).All(s.historyParts(), budget.FromContext(ctx))
	if err != nil {
		return nil, err
	}
	view := s.Tracker.View(s.who)
	return streamed(s, all, func(out *batcher, q *history.Statement) {
		if !view.Sees(q.User) {
			return
		}
		state, failure := strings.ToUpper(q.State), TrinoError{}
		if q.State == history.Failed || q.State == history.Cancelled {
			state, failure = "FAILED", TrinoErrorOf(q.Kind, q.Reason)
		}
		at := s.local(q.Started)
		out.addOptional(q.ID, state, q.User, q.Client, q.SQL, nil, nil, nil, nil, at, at, nil, s.end(q.State, q.Started, q.Wall), failure.Type, failure.Name)
	}), nil
}

func (s *scan) openRuntimeTasks(ctx context.Context) (supplied.Batches, error) {
	all, err := s.Tracker.View(nil).All(history.Tasks, budget.FromContext(ctx))
	if err != nil {
		return nil, err
	}
	return streamed(s, all, func(out *batcher, q *history.Statement) {
		for _, task := range q.Tasks {
			stage := q.ID + "." + strconv.Itoa(int(task.Stage))
			id := stage + "." + strconv.Itoa(int(task.Index)) + "." + strconv.Itoa(int(task.Attempt))
			at := s.local(task.Started)
			out.addOptional(task.Worker, id, stage, q.ID, strings.ToUpper(task.State), nil, nil, nil, nil, nil, nil, nil, task.Bytes, task.Rows, task.Bytes, task.Rows,
				nil, nil, task.Bytes, nil, at, at, nil, s.end(task.State, task.Started, task.Wall))
		}
	}), nil
}
