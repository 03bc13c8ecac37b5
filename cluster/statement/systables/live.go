package systables

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// liveTables returns the tables of Sys that show the state of the server.
func liveTables() []definition {
	return []definition{
		{"queries", `id user client state query started:timestamp wall_seconds:double cpu_seconds:double
			rows_returned:bigint rows_read:bigint bytes:bigint files:bigint partitions:bigint spilled_bytes:bigint
			peak_memory_bytes:bigint bad_rows:bigint bad_values:bigint bad_texts:bigint warnings error_kind error plan
			engine engine_id files_skipped:bigint bytes_skipped:bigint files_cached:bigint bytes_cached:bigint
			files_reused:bigint bytes_reused:bigint listed:bigint partitions_sent:bigint progress:double
			incomplete:boolean warning_codes error_reason requests:bigint request_bytes:bigint requests_by_purpose`,
			(*scan).openQueries},
		{"tasks", `query_id stage:bigint task:bigint attempt:bigint node state started:timestamp wall_seconds:double
			rows_read:bigint bytes:bigint error`, (*scan).openTasks},
		{"nodes", `name role state slots:bigint tasks:bigint memory_bytes:bigint memory_used_bytes:bigint rpc flight
			version started:timestamp trouble`, atOnce((*scan).addNodes)},
		{"breakers", `kind name state requests:bigint retries:bigint errors:bigint last_failure:timestamp reason
			next_try:timestamp`, small((*scan).addBreakers)},
		{"settings", "name value default_value type effect", small((*scan).addSettings)},
	}
}

// historyParts returns the large fields of the query history that the scan reads.
func (s *scan) historyParts() (parts history.Parts) {
	if s.reads("query") {
		parts |= history.SQL
	}
	if s.reads("plan") {
		parts |= history.Plan
	}
	return parts
}

func (s *scan) openQueries(ctx context.Context) (supplied.Batches, error) {
	all, err := s.Tracker.View(s.who).All(s.historyParts(), budget.FromContext(ctx))
	if err != nil {
		return nil, err
	}
	return streamed(s, all, func(out *batcher, q *history.Statement) {
		fraction := q.Fraction
		if q.State == history.Finished { // also if its metrics are hidden, or an earlier version has recorded it
			fraction = 1
		}
		out.addOptional(q.ID, q.User, q.Client, q.State, q.SQL, s.local(q.Started), q.Wall.Seconds(), q.CPU.Seconds(),
			q.Rows, q.RowsRead, q.Bytes, q.Files, int64(q.Partitions), q.Spilled, q.Peak,
			q.BadRows, q.BadValues, q.BadTexts, strings.Join(q.Warnings, "\n"), string(q.Kind), q.Error, q.Plan, cmp.Or(q.Engine, "winnow"), q.EngineID,
			q.FilesSkipped, q.BytesSkipped, q.FilesCached, q.BytesCached, q.FilesReused, q.BytesReused, q.Listed, q.PartitionsSent, fraction,
			q.Incomplete, warning.Join(q.Codes), string(q.Reason),
			q.Requests.Total().Requests, q.Requests.Total().Bytes, q.Requests.String())
	}), nil
}

func (s *scan) openTasks(ctx context.Context) (supplied.Batches, error) {
	all, err := s.Tracker.View(nil).All(history.Tasks, budget.FromContext(ctx))
	if err != nil {
		return nil, err
	}
	return streamed(s, all, func(out *batcher, q *history.Statement) {
		for _, task := range q.Tasks {
			if task.State == history.Running {
				task.Wall = s.Machine.Now().Sub(task.Started)
			}
			out.addOptional(q.ID, int64(task.Stage), int64(task.Index), int64(task.Attempt), task.Worker, task.State, s.local(task.Started), task.Wall.Seconds(),
				task.Rows, task.Bytes, task.Error)
		}
	}), nil
}

func (s *scan) addNodes(ctx context.Context, out *batcher) error {
	running := map[string]int64{}
	for _, q := range s.Tracker.View(nil).Running() {
		for _, task := range q.Tasks {
			if task.State == history.Running {
				running[task.Worker]++
			}
		}
	}
	nodes := s.Members.Status()
	used := s.memoryUsed(ctx, nodes)
	for i, n := range nodes {
		state := "alive"
		if n.Draining {
			state = "draining"
		}
		var born time.Time
		if n.Born != 0 {
			born = s.local(time.UnixMilli(n.Born))
		}
		var memory any // that queries may hold
		if n.Memory > 0 {
			memory = n.Memory
		}
		out.addOptional(n.Name, n.Role, state, int64(n.Slots), running[n.Name], memory, used[i], n.RPC, n.Flight, n.Version, born, n.Trouble)
	}
	return nil
}

// memoryUsed returns the bytes of memory that queries use on each node. An element is nil if that node does not report it.
func (s *scan) memoryUsed(ctx context.Context, nodes []member.Node) []any {
	ctx, cancel := context.WithTimeout(ctx, memoryTimeout)
	defer cancel()
	out := make([]any, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		if n.RPC == "" && s.Memory != nil { // it is this process
			out[i] = s.Memory.Used()
		} else if n.RPC != "" && s.Remote != nil {
			calls.Go(func() {
				if used, ok := s.Remote.MemoryUsed(ctx, n.RPC); ok {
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

// addBreakers adds a row for each external service that this process has called.
func (s *scan) addBreakers(out *batcher) {
	for _, service := range s.Machine.Outside.All() {
		st := service.Status()
		var errors int64
		for _, n := range st.Errors {
			errors += n
		}
		out.addOptional(service.Kind, redact.Text(service.Name), st.State, st.Requests, st.Retries, errors, s.local(st.Failed), redact.Text(st.Reason), s.local(st.Next))
	}
}

// addSettings adds the rows of sys.settings: one for each setting that has an effect.
func (s *scan) addSettings(out *batcher) {
	values := s.Session.Settings()
	for _, d := range settings.All {
		for _, key := range d.Keys() {
			out.addOptional(key, redact.Setting(key, values[key]), d.Default, d.Type, d.Doc)
		}
	}
}

// local returns t in the session's time zone.
func (s *scan) local(t time.Time) time.Time { return t.In(s.Values.Zone) }
