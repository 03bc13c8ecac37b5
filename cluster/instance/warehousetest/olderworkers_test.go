package warehousetest

import (
	"context"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/tools/txtar"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/feature"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/servicepb"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// failingWorker fails every task with an error of one kind.
type failingWorker struct {
	servicepb.UnimplementedWorkerServiceServer
	kind diag.Kind
	set  *connectors.Set // of its coordinator
	told atomic.Uint32   // the protocol that the last query stated
	// toldToProtect is set once a stage had the field that workers of 0.3.0 refuse.
	toldToProtect atomic.Bool
	// toldToSearch and toldToCut are set once a stage had the fields of a DELETE of rows, which 0.4.0 refuses.
	toldToSearch, toldToCut atomic.Bool
}

func (w *failingWorker) Work(stream servicepb.WorkerService_WorkServer) error {
	for {
		req, err := stream.Recv()
		if req.GetOpening() != nil {
			w.told.Store(req.Opening.Protocol)
		}
		if req.GetStage().GetRoot().GetWrite().GetKeepProtection() {
			w.toldToProtect.Store(true)
		}
		if req.GetStage().GetRoot().GetWrite().GetCut() {
			w.toldToCut.Store(true)
		}
		wire.EachMessage(req.GetStage(), func(m proto.Message) bool {
			if scan, ok := m.(*winnowpb.Scan); ok && scan.ForDelete {
				w.toldToSearch.Store(true)
			}
			return true
		})
		if req.GetRun() != nil {
			done := &winnowpb.Done{Fault: &winnowpb.Fault{Kind: string(w.kind), Message: "refused"}}
			err = stream.Send(&winnowpb.WorkReply{Attempt: req.Run.Id, Done: done})
		}
		if err != nil {
			return err
		}
	}
}

// connect returns a connection to a coordinator whose only worker is w, and the folder of its files.
func (w *failingWorker) connect(t *testing.T, protocol int) (conn *coord.Conn, dir string) {
	return w.connectAs(t, member.Release{Protocol: protocol, Features: protocol, Current: protocol == feature.Newest})
}

// connectAs is like connect for any release.
func (w *failingWorker) connectAs(t *testing.T, release member.Release) (conn *coord.Conn, dir string) {
	dir = t.TempDir()
	files := txtar.Parse([]byte(`-- t/a --
1.5
-- container/a.log --
{"log":"one event ","stream":"stdout","time":"2024-05-01T10:00:00.000000001Z"}
{"log":"in two parts\n","stream":"stdout","time":"2024-05-01T10:00:00.000000002Z"}
-- a.csv --
id,ms
1,980
2,1200
3,timeout
4,7
`)).Files
	for _, f := range files {
		enginetest.Write(t, dir, f)
	}
	peers := worker.NewPeers(sys.Host(dir), func(context.Context, string) error { return os.ErrNotExist })
	service := grpc.NewServer()
	servicepb.RegisterWorkerServiceServer(service, w)
	go service.Serve(peers.Inside("w"))
	t.Cleanup(func() {
		peers.Close()
		service.Stop()
	})
	only := member.Worker{Name: "w", Address: "w", Slots: 1, Release: release}
	cluster := instance.Cluster{Remote: dispatch.NewRemote("c", peers), Members: member.Fixed{only}}
	e := enginetest.Open(t, enginetest.Config(dir), cluster)
	w.set = e.Set
	conn = enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, conn, "create external table t (x double) location '"+dir+"/t'")
	enginetest.SortedRows(t, conn, "create table u (n int)")
	enginetest.SortedRows(t, conn, "set winnow.task.attempts=1")
	return conn, dir
}

// An older worker gets a plan only if it has its features, and what it refuses runs on the coordinator.
func TestOlderWorkerChangesNoAnswer(t *testing.T) {
	for _, protocol := range []int{11, 12} {
		w := &failingWorker{kind: diag.Protocol}
		conn, dir := w.connect(t, protocol)
		for _, c := range []struct {
			sql, want string
			needs     int
		}{
			{"select sum(x) from t where x > 1", "1.5\n", 11},
			{"select count(*) from t where sin(x) > 0", "1\n", 12},
			{"select count(*) from '$DIR/container'", "1\n", 13},
			{"select max(ms) from '$DIR/a.csv'", "1200\n", 13},
			{"insert into u select x from t", "", 13},
			{"select count(from_unixtime(cast(x as bigint))) from t", "1\n", feature.Next},
		} {
			if got := enginetest.SortedRows(t, conn, strings.ReplaceAll(c.sql, "$DIR", dir)); got != c.want {
				t.Errorf("protocol %d: %s: got %q, want %q", protocol, c.sql, got, c.want)
			}
			want := 0
			if protocol >= c.needs {
				want = protocol + 1
			}
			if told := int(w.told.Swap(0)); told != want {
				t.Errorf("protocol %d: %s: the worker was told protocol %d, want %d", protocol, c.sql, told, want)
			}
		}
	}
}

// A worker of 0.5.0 could put rows into wrong groups, which the caches of the coordinator would then keep.
func TestOlderWorkerGetsNoComputedStringKey(t *testing.T) {
	const revisionOf050 = 15
	w := &failingWorker{kind: diag.Protocol}
	release := member.Release{Protocol: worker.Protocol, Features: feature.Newest, Current: feature.Revision == revisionOf050}
	conn, dir := w.connectAs(t, release)
	enginetest.SortedRows(t, conn, "create external table texts (s string) location '"+dir+"/t'")
	for _, c := range []struct {
		sql, want string
		isSent    bool
	}{
		{"select s, count(*) from texts group by 1", "1.5 | 1\n", true},
		{"select length(s), count(*) from texts group by 1", "3 | 1\n", true},
		{"select lower(s), count(*) from texts group by 1", "1.5 | 1\n", false},
		{"select case when s > '1' then s else 'low' end, count(*) from texts group by 1", "1.5 | 1\n", false},
		{"select count(distinct lower(s), upper(s)) from texts", "1\n", false},
	} {
		if got := enginetest.SortedRows(t, conn, c.sql); got != c.want {
			t.Errorf("%s: got %q, want %q", c.sql, got, c.want)
		}
		if isSent := w.told.Swap(0) != 0; isSent != c.isSent {
			t.Errorf("%s: sent to the worker: %t, want %t", c.sql, isSent, c.isSent)
		}
	}
}

func TestTaskThatCrashesOlderWorkerRunsElsewhere(t *testing.T) {
	conn, _ := (&failingWorker{kind: diag.Internal}).connect(t, feature.Newest-1)
	if got := enginetest.SortedRows(t, conn, "select x from t"); got != "1.5\n" {
		t.Errorf("got %q, want 1.5", got)
	}
}

func TestCoordinatorDoesNotOverruleWorker(t *testing.T) {
	for protocol, kind := range map[int]diag.Kind{feature.Newest - 1: diag.Denied, feature.Newest: diag.BadValue} {
		conn, _ := (&failingWorker{kind: kind}).connect(t, protocol)
		if _, _, err := enginetest.Rows(conn, "select x from t"); diag.KindOf(err) != kind {
			t.Errorf("protocol %d: got %v, want %s", protocol, err, kind)
		}
	}
}

func TestOlderWorkerRefusesToMerge(t *testing.T) {
	w := &failingWorker{kind: diag.Denied}
	conn, dir := w.connect(t, feature.Newest)
	enginetest.Write(t, dir, txtar.File{Name: "t/b", Data: []byte("2\n")})
	enginetest.SortedRows(t, conn, "set winnow.force.overwrite=true")
	enginetest.SortedRows(t, conn, "set winnow.merge.min.age=0")
	if _, _, err := enginetest.Rows(conn, "alter table t concatenate"); !w.toldToProtect.Load() {
		t.Errorf("a worker that drops keys and modes would accept the task; the statement gave %v", err)
	}
}

// A worker that can merge files but not cut them would copy the deleted rows too. It looks for unknown fields only if it
// is told a higher protocol than its own.
func TestOlderWorkerRefusesToDeleteRows(t *testing.T) {
	w := &failingWorker{kind: diag.Protocol}
	conn, dir := w.connectAs(t, member.Release{Protocol: worker.Protocol, Features: feature.Newest})
	enginetest.Write(t, dir, txtar.File{Name: "t/b", Data: []byte("2\n3\n")})
	for sql := range strings.SplitSeq(finishedFiles+"; delete from t where x = 2", ";") {
		enginetest.SortedRows(t, conn, sql)
	}
	if told := w.told.Load(); told <= worker.Protocol || !w.toldToSearch.Load() || !w.toldToCut.Load() {
		t.Errorf("the worker would accept a task: it was told protocol %d, to search: %t, to cut: %t",
			told, w.toldToSearch.Load(), w.toldToCut.Load())
	}
	if got := enginetest.SortedRows(t, conn, "select x from t"); got != "1.5\n3.0\n" {
		t.Errorf("the table has %q", got)
	}
}
