package enginetest_test

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/servicepb"
)

// nodeStore counts the bytes that one node requests from S3.
type nodeStore struct {
	*s3.Store
	engine  *instance.Engine
	bytes   atomic.Int64
	denied  bool
	buckets []string // for --s3-route

	beforeCreate func(ctx context.Context, path string) error // may be nil
}

func (s *nodeStore) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	if s.beforeCreate != nil {
		if err := s.beforeCreate(ctx, path); err != nil {
			return nil, err
		}
	}
	return s.Store.Create(ctx, path)
}

func (s *nodeStore) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	if s.denied {
		return nil, diag.Errorf(diag.Denied, "this node has no access")
	}
	s.bytes.Add(n)
	return s.Store.OpenRange(ctx, o, off, n)
}

func (s *nodeStore) open(t *testing.T, cluster instance.Cluster) *instance.Engine {
	config := enginetest.Config(t.TempDir())
	config.S3Routes = s.buckets
	e := enginetest.Open(t, config, cluster)
	s.Store = e.Set.Stores["s3"].(*s3.Store)
	e.Set.Stores["s3"] = s
	s.engine = e
	return e
}

// connectWithWorker returns a connection to a coordinator with the store s, whose workers have the store other.
func (s *nodeStore) connectWithWorker(t *testing.T, other *nodeStore) *coord.Conn {
	peers := worker.NewPeers(sys.Host(t.TempDir()), func(context.Context, string) error { return os.ErrNotExist })
	service := grpc.NewServer(grpc.WaitForHandlers(true))
	base := other.open(t, instance.Cluster{}).Base
	servicepb.RegisterWorkerServiceServer(service, worker.NewServer(base, "w", "test", 2, peers))
	servicepb.RegisterExchangeServiceServer(service, peers.Exchange)
	go service.Serve(peers.Inside("w"))
	t.Cleanup(func() {
		peers.Close()
		service.Stop()
	})
	both := member.Fixed{{Name: "w", Address: "w", Slots: 2}, {Name: "twin", Address: "w", Slots: 2}}
	remote := dispatch.NewRemote("c", peers)
	remote.Report = func(node, _ string, cause member.Cause, trouble string) {
		if cause == member.Storage {
			t.Errorf("%s is blamed, although no worker does better: %s", node, trouble)
		}
	}
	return enginetest.ConnectTo(t, s.open(t, instance.Cluster{Remote: remote, Members: both}))
}

func TestCoordinatorReadsFilesOnlyIfWorkersCannot(t *testing.T) {
	const format = " row format delimited fields terminated by ',' "
	const header = " tblproperties ('skip.header.line.count'='1')"
	rows := strings.Repeat("1,"+strings.Repeat("x", 997)+"\n", 100)
	for _, mode := range []string{"the store copies", "the worker copies", "the worker is denied"} {
		t.Run(mode, func(t *testing.T) {
			bucket := enginetest.StartBucket(t)
			bucket.Put("t/a", []byte("a,b\n7,first\n"+strings.Repeat(rows, 12)+"bad,y\n7,last\n"))
			bucket.Put("t/b", []byte("b,a\n"+rows))
			bucket.Put("t/c", []byte("a,b\n1.5.1,z\n"+rows))
			bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
				refused := mode != "the store copies" && r.Header.Get("X-Amz-Copy-Source") != ""
				if refused {
					s3test.Fail(w, http.StatusNotImplemented, "NotImplemented")
				}
				return refused
			})
			here, other := &nodeStore{}, &nodeStore{denied: mode == "the worker is denied"}
			conn := here.connectWithWorker(t, other)
			answer(t, conn, "create external table t (n int, s string)"+format+"location 's3://b/t'"+header)
			answer(t, conn, "create database d location 's3://b/d'")
			answer(t, conn, "create table d.u (n int, s string) partitioned by (p int)"+format+header)
			answer(t, conn, "create table here (n int, s string)"+format+header)
			answer(t, conn, "set winnow.split.bytes=100000")
			for _, c := range [][2]string{
				{"select path, line, offset, code from `t$errors`",
					"s3://b/t/a | 1203 | 1200012 | BAD_VALUES\ns3://b/t/c | 2 | 4 | BAD_VALUES\n" +
						"s3://b/t/b | 0 | 0 | HEADER_MISMATCH\n"},
				{"select text from `t$errors` limit 1", "bad\n"},
				{"select count(*) from `t$errors` where line < 3", "2\n"},
				{"tail 5 select s from t where n = 7", "first\nlast\n"},
				{"load data inpath 's3://b/t' into table d.u partition (p=1)", ""},
				{"load data inpath 's3://b/d/u/p=1/a' into table here", ""},
				{"alter table d.u partition (p=1) rename to partition (p=2)", ""},
				{"select partition_name, size from d.`u$files` order by size", "p=2 | 100004\np=2 | 100012\np=2 | 1200025\n"},
				{"select count(*) from here", "1203\n"},
			} {
				here.bytes.Store(0)
				if got, _ := answer(t, conn, c[0]); got != c[1] {
					t.Errorf("%s: got %q, want %q", c[0], got, c[1])
				}
				// Without copies by the store, the coordinator moves the old files to the trash.
				mayRead := other.denied || mode != "the store copies" && strings.HasPrefix(c[0], "alter")
				if n := here.bytes.Load(); n > 10_000 && !mayRead {
					t.Errorf("%s: the coordinator read %d bytes", c[0], n)
				}
			}
		})
	}
}
