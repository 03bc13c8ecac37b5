package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// clock is a time that a test moves while the source's goroutines read it.
type clock struct {
	start  time.Time
	passed atomic.Int64
}

func (c *clock) now() time.Time       { return c.start.Add(time.Duration(c.passed.Load())) }
func (c *clock) pass(d time.Duration) { c.passed.Add(int64(d)) }

func newSource(t *testing.T, uris string) (*Source, *clock) {
	t.Helper()
	m := sys.Host("")
	c := &clock{start: time.Now()}
	m.Now = c.now
	w, err := store.Open(t.TempDir(), m)
	if err != nil {
		t.Fatal(err)
	}
	service, err := Hive(HiveConfig{URIs: uris, User: "ann"}, m)
	if err != nil {
		t.Fatal(err)
	}
	return New(w, Config{Service: service, Machine: m, Check: func(*catalog.Table) error { return nil }}), c
}

// partitionsIn returns the number of partitions of db.table that the pruner keeps.
func partitionsIn(t *testing.T, s *Source, name string, prune catalog.Pruner) (kept, total int) {
	t.Helper()
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	tab := snap.Table("hive.d", name)
	if tab == nil || tab.Damaged != nil {
		t.Fatalf("%s: %+v", name, tab)
	}
	rec, total, err := s.Partitions(t.Context(), tab, prune)
	if err != nil {
		t.Fatal(err)
	}
	defer rec.Release()
	return int(rec.NumRows()), total
}

func logs(s *metastoretest.Server, days int) {
	s.AddDatabase("d", "/d")
	s.AddTable(metastoretest.Text("d", "t", "/d/t", []string{"a int"}, []string{"day string"}))
	for i := range days {
		s.AddPartition("d", "t", fmt.Sprint(10000+i))
	}
}

// TestPages: of the partitions that a query does not need, only the values are asked for.
func TestPages(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 2500)
	s, _ := newSource(t, server.URI())
	s.filling.Lock() // nothing is read in the background
	defer s.filling.Unlock()
	one := func(_ context.Context, keys arrow.Record) ([]bool, error) {
		keep := make([]bool, keys.NumRows())
		for i := range keep {
			keep[i] = keys.Column(0).(*array.String).Value(i) == "11111"
		}
		return keep, nil
	}
	for range 2 {
		if kept, total := partitionsIn(t, s, "t", one); kept != 1 || total != 2500 {
			t.Errorf("%d of %d partitions", kept, total)
		}
	}
	if n := server.Calls("get_partitions_by_names"); n != 1 {
		t.Errorf("%d pages for one partition", n)
	}
	if kept, _ := partitionsIn(t, s, "t", nil); kept != 2500 {
		t.Errorf("%d partitions", kept)
	}
	if n := server.Calls("get_partitions_by_names"); n != 1+3 {
		t.Errorf("%d pages for all", n)
	}
}

// TestAge: what others change is seen after minAge, and what is in use is asked for again before that.
func TestAge(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 1)
	s, now := newSource(t, server.URI())
	partitionsIn(t, s, "t", nil)
	server.AddPartition("d", "t", "20000")
	now.pass(minAge / 3)
	if kept, _ := partitionsIn(t, s, "t", nil); kept != 1 {
		t.Errorf("%d partitions at once", kept)
	}
	now.pass(minAge)
	if kept, _ := partitionsIn(t, s, "t", nil); kept != 2 {
		t.Errorf("%d partitions after a while", kept)
	}
	calls := server.Calls("get_partition_names")
	now.pass(minAge * 2 / 3)
	partitionsIn(t, s, "t", nil)
	eventually(t, "the list is asked for again", func() bool { return server.Calls("get_partition_names") > calls })
}

// TestAway: known tables do not need the metastore, also long after it has ended.
func TestAway(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 5)
	server.AddTable(metastoretest.Text("d", "other", "/d/other", []string{"a int"}, nil))
	s, now := newSource(t, server.URI())
	partitionsIn(t, s, "t", nil)
	server.Down()
	for range 5 {
		now.pass(time.Hour)
		if kept, _ := partitionsIn(t, s, "t", nil); kept != 5 {
			t.Errorf("%d partitions", kept)
		}
	}
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if age := s.Old(snap.Table("hive.d", "t")); age < 5*time.Hour {
		t.Errorf("it is known since %v", age)
	}
	if other := snap.Table("hive.d", "other"); other == nil || diag.KindOf(other.Damaged) != diag.Unavailable {
		t.Errorf("an unknown table is %+v", other)
	}
}

// TestDropped: a table that is dropped while it is in use is gone once that is known.
func TestDropped(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 5)
	s, now := newSource(t, server.URI())
	partitionsIn(t, s, "t", nil)
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	tab := snap.Table("hive.d", "t")
	if err := s.service.DropTable(t.Context(), "d", "t"); err != nil {
		t.Fatal(err)
	}
	now.pass(time.Hour)
	if _, _, err := s.Partitions(t.Context(), tab, nil); diag.KindOf(err) != diag.Changed {
		t.Errorf("a statement that began before: %v", err)
	}
	if snap, err = s.Load(t.Context()); err != nil || snap.Table("hive.d", "t") != nil {
		t.Errorf("it is still there: %v", err)
	}
}

// TestGarbage: whatever answers at the address, the error says what is wrong, and soon.
func TestGarbage(t *testing.T) {
	for name, answer := range map[string]string{
		"a web server": "HTTP/1.1 400 Bad Request\r\n\r\n",
		"a long name":  "\x80\x01\x00\x02\x7f\xff\xff\xff",
		"a long list":  "\x80\x01\x00\x02\x00\x00\x00\x07set_ugi\x00\x00\x00\x01\x0f\x00\x00\x0b\x7f\xff\xff\xff",
		"another call": "\x80\x01\x00\x02\x00\x00\x00\x04ping\x00\x00\x00\x01\x00",
		"zeroes":       strings.Repeat("\x00", 100),
		"nothing":      "",
	} {
		synctest.Test(t, func(t *testing.T) {
			s, _ := newSource(t, "thrift://127.0.0.1:1")
			s.service.(hive).machine.Dial = func(context.Context, string, string) (net.Conn, error) {
				conn, server := net.Pipe()
				go func() {
					defer server.Close()
					server.Read(make([]byte, 1000))
					io.WriteString(server, answer)
				}()
				return conn, nil
			}
			begun := time.Now()
			snap, err := s.Load(t.Context())
			if err != nil {
				t.Fatal(err) // winnow's own tables do not depend on it
			}
			away := snap.NoDatabase("hive.d")
			if k := away.Kind; k != diag.Protocol && k != diag.Unavailable || time.Since(begun) > 5*time.Second {
				t.Errorf("%s: %v after %v", name, away, time.Since(begun))
			}
		})
	}
}

func TestServers(t *testing.T) {
	for _, c := range []struct{ uris, want string }{
		{"thrift://a:9083,thrift://b:1", "a:9083 b:1"},
		{" thrift://a , b:7 ", "a:9083 b:7"},
		{"thrift://[::1]:9083/", "[::1]:9083"},
		{"a", "a:9083"},
		{"http://a:9083", ""},
		{"thrift://a:9083/db", ""},
		{"", ""},
		{"thrift://a:port", ""},
	} {
		got, err := servers(c.uris)
		if strings.Join(got, " ") != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%q: %v, %v", c.uris, got, err)
		}
		if d := (*diag.Error)(nil); err != nil && !errors.As(err, &d) {
			t.Errorf("%q: %v", c.uris, err)
		}
	}
}

// selector is a metastore that finds partitions by conditions.
type selector struct {
	Service
	asked int
	err   error
}

func (s *selector) Select(ctx context.Context, t *hmspb.Table, conditions []catalog.KeyCondition) ([]*hmspb.Partition, bool, error) {
	if s.asked++; s.err != nil {
		return nil, false, s.err
	}
	found, err := s.Partitions(ctx, t, []string{"day=" + conditions[0].Values[0]})
	return found, err == nil, err
}

// TestSelect: the first query of a table does not wait for the list of all partitions, and later ones use it.
func TestSelect(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 50)
	s, now := newSource(t, server.URI())
	by := &selector{Service: s.service}
	s.service = by
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	asks := *snap.Table("hive.d", "t")
	asks.Asked = []catalog.KeyCondition{{Op: "=", Values: []string{"10007"}}}
	count := func() (int, int) {
		t.Helper()
		rec, total, err := s.Partitions(t.Context(), &asks, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer rec.Release()
		return int(rec.NumRows()), total
	}
	if n, total := count(); n != 1 || total != -1 || by.asked != 1 {
		t.Errorf("first: %d of %d partitions, asked %d times", n, total, by.asked)
	}
	if _, err := s.partitions(t.Context(), &asks); err != nil { // which is read in the background
		t.Fatal(err)
	}
	if n, total := count(); n != 50 || total != 50 || by.asked != 1 {
		t.Errorf("then: %d of %d partitions, asked %d times", n, total, by.asked)
	}
	s.changed("hive.d", "t")
	by.err = errors.New("away")
	server.Down()
	now.pass(time.Second)
	if n, total := count(); n != 50 || total != 50 || by.asked != 2 {
		t.Errorf("after a change, while it is away: %d of %d partitions, asked %d times", n, total, by.asked)
	}
	if count(); by.asked != 2 {
		t.Errorf("asked %d times while it is away", by.asked)
	}
}

// TestClosedDatabase: a database that may not be read is there by its name, and the others can be listed and read.
func TestClosedDatabase(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 1)
	server.AddDatabase("hr", "/hr")
	server.Deny("hr")
	s, _ := newSource(t, server.URI())
	if kept, _ := partitionsIn(t, s, "t", nil); kept != 1 {
		t.Errorf("%d partitions", kept)
	}
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := snap.List(); err != nil {
		t.Errorf("the tables of all databases: %v", err)
	}
	if err := snap.Database("hive.hr").Tables.List(); diag.KindOf(err) != diag.Denied {
		t.Errorf("the tables of the closed one: %v", err)
	}
}

func TestOwnChangesOutlastAnOutage(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 3)
	s, _ := newSource(t, server.URI())
	partitionsIn(t, s, "t", nil)
	day := func(text string) []catalog.Value { return []catalog.Value{{Text: text}} }
	_, added := s.addPartitions(t.Context(), catalog.AddPartitions{
		Database: "hive.d", Name: "t", Partitions: []catalog.PartitionSpec{{Values: day("a/b"), Location: "/new"}},
	})
	dropped := s.dropPartitions(t.Context(), catalog.DropPartitions{
		Database: "hive.d", Name: "t", Values: [][]catalog.Value{day("10001")},
	})
	table, err := s.definition(t.Context(), "hive.d", "t")
	if err := errors.Join(added, dropped, err); err != nil {
		t.Fatal(err)
	}
	server.Down()
	for value, want := range map[string]string{"a/b": "/new", "10001": "", "10002": "/d/t/day=10002"} {
		got, err := s.Partition(t.Context(), table, day(value))
		if err != nil || cmp.Or(got, &catalog.PartitionSpec{}).Location != want {
			t.Errorf("%s: got %+v, %v; want the location %q", value, got, err, want)
		}
	}
}
