package querytest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// cluster has two workers, which a test may replace between queries.
type cluster struct {
	*testing.T
	keepSmall bool
	cfg       *coord.Config
	workers   member.Fixed
	caches    []*diskcache.Cache
	replied   atomic.Int64 // bytes from the workers to the coordinator
}

func (c *cluster) configure(cfg *coord.Config) {
	c.cfg = cfg
	c.workers = member.Fixed{c.newWorker("one"), c.newWorker("two")}
	cfg.Members = &c.workers
	cfg.Remote = dispatch.NewRemote(coordtest.Serve(c.T, cfg.Runner.(dispatch.InProcess).Base, "coordinator"))
	cfg.Remote.KeepSmall = c.keepSmall
}

func (c *cluster) newWorker(name string) member.Worker {
	base := c.cfg.Runner.(dispatch.InProcess).Base
	base.Cache = diskcache.NewDefault(filepath.Join(c.TempDir(), "cache"), 64<<20, time.Now)
	c.caches = append(c.caches, base.Cache)
	count := func(service any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		return handle(service, countedStream{stream, &c.replied})
	}
	address, _ := coordtest.Serve(c.T, base, name, grpc.StreamInterceptor(count))
	return member.Worker{Name: name, Address: address, Slots: 1}
}

type countedStream struct {
	grpc.ServerStream
	bytes *atomic.Int64
}

func (s countedStream) SendMsg(m any) error {
	if reply, ok := m.(*winnowpb.WorkReply); ok {
		s.bytes.Add(int64(proto.Size(reply)))
	}
	return s.ServerStream.SendMsg(m)
}

// everywhere runs a test for each place that fragments can have. A run of all tests samples those in a cluster.
func everywhere(t *testing.T, test func(*archive)) {
	t.Run("one node", func(t *testing.T) { test(newArchive(t)) })
	for _, place := range []string{"coordinator", "workers"} {
		t.Run(place, func(t *testing.T) {
			scaletest.Sample(t)
			test(newArchive(t, (&cluster{T: t, keepSmall: place == "workers"}).configure))
		})
	}
}

// numbers creates a table (k, file). Each file has the numbers below rows, and a bad one.
func (a *archive) numbers(name string, files, rows, width int) {
	dir, padding := a.TempDir(), strings.Repeat("x", width)
	var text []byte
	var err error
	for file := range files {
		text = fmt.Appendf(text[:0], "bad,%04d,\n", file)
		for k := range rows {
			text = fmt.Appendf(text, "%d,%04d,%s\n", k, file, padding)
		}
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%04d", file)), text, 0o644))
	}
	if err != nil {
		a.Fatal(err)
	}
	a.both("reset winnow.split.bytes") // which keeps tasks from growing
	a.set("create external table " + name + " (k int, file int, padding string) " +
		"row format delimited fields terminated by ',' location '" + dir + "'")
}

func splitForEachFile(cfg *coord.Config) {
	cfg.Splits = splits.DefaultConfig
	cfg.Splits.MaxFiles = 1
}

const report = "select id, date(ts), count(*), count(distinct hour) from t group by 1, 2"

func TestSmallReportsOutliveWorkers(t *testing.T) {
	c := &cluster{T: t}
	a := newArchive(t, c.configure)
	a.want(report, 0)
	c.workers = member.Fixed{c.newWorker("three")}
	c.workers[0].Slots = 13 // and so there are more partitions
	a.write(2, 1, 1)
	a.want(report, (days-1)*hours)
}

func TestFragmentsAreFoundOnTheirHolders(t *testing.T) {
	c := &cluster{T: t, keepSmall: true}
	a := newArchive(t, c.configure)
	a.want(report, 0)
	c.workers = append(c.workers, c.newWorker("three"))
	c.workers[2].Slots = 41 // it would own nearly all splits
	a.want(report, days*hours)

	for _, cache := range c.caches {
		if _, err := cache.Clear(); err != nil {
			t.Fatal(err)
		}
	}
	a.want(report, 0)
	a.want(report, days*hours)

	c.workers = c.workers[2:]
	a.want(report, 0)
	a.want(report, days*hours)
}

func TestLargeOutputsStayOnWorkers(t *testing.T) {
	const files, rows, width = 8, 5000, 400
	c := &cluster{T: t}
	a := newArchive(t, c.configure, splitForEachFile)
	a.numbers("small", 2, 50_000, 0)
	a.numbers("big", files, rows, width)
	a.set("select max(k) from big") // the first read of plain local files caches little
	for _, sql := range []string{
		"select k, count(*) from big group by 1 order by 2 desc, 1 limit 1",
		"select count(distinct k) from big",
		"select s.file, count(*) from big left join small s on big.k = s.k group by 1",
		"select sum(n) from big left join (select k, avg(file) n from small group by 1) s on big.k = s.k",
	} {
		for _, reused := range []int64{0, files} {
			c.replied.Store(0)
			_, stats := a.must(a.cached, sql)
			if got := c.replied.Load(); got > files*rows*width/50 || stats.FilesReused != reused {
				t.Errorf("%s returns %d bytes and reuses %d files, want %d", sql, got, stats.FilesReused, reused)
			}
		}
		a.want(sql, files)
	}
}

func TestJoinedTasksCacheEachSplit(t *testing.T) {
	const files = 640
	for _, a := range []*archive{newArchive(t, splitForEachFile), newArchive(t, (&cluster{T: t}).configure, splitForEachFile)} {
		a.numbers("many", files, 5, 3000)
		for _, sql := range []string{
			"select k, count(*), sum(file) from many group by 1",
			"select count(*), avg(k), max(file) from many",
			"select k, file from many order by file * 37 % 641 desc, k limit 12",
		} {
			a.tasks.Store(0)
			computed, first := a.must(a.cached, sql)
			if n := a.tasks.Load(); n >= files {
				a.Errorf("%s has %d tasks", sql, n)
			}
			a.set(sql) // top rows may be stored only now
			got, stats := a.must(a.cached, sql)
			want, _ := a.must(a.plain, sql)
			if !slices.Equal(computed, want) || !slices.Equal(got, want) {
				a.Errorf("%s returns %q and then %q, want %q", sql, computed, got, want)
			}
			if stats.FilesReused != files || stats.BadValues != files || stats.Splits != first.Splits {
				a.Errorf("%s reuses %d files with %d bad values in %d splits", sql, stats.FilesReused, stats.BadValues, stats.Splits)
			}
		}
	}
}
