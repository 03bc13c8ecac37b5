package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const sourceFiles, sourceRows = 6, 6000

// writeSite is a world with the table t, which has the numbers below sourceRows, and a folder for the table w.
type writeSite struct {
	*world
	t      *testing.T
	bucket *s3test.Server
	folder string
	fault  atomic.Pointer[func(node int, point string) error]
}

func newWriteSite(t *testing.T, store string, workers int) *writeSite {
	s, out := &writeSite{t: t, bucket: s3test.New()}, &fence{}
	t.Cleanup(s.bucket.Close)
	s.folder = map[string]string{"s3": "s3://b", "hdfs": nameNodeURL + "/data", "disk": t.TempDir()}[store] + "/w"
	for file := range sourceFiles {
		var data []byte
		for n := file; n < sourceRows; n += sourceFiles {
			data = fmt.Appendln(data, n)
		}
		s.bucket.Put(fmt.Sprint("t/", file), data)
	}
	stores := storesOf(out, s.bucket, true)
	stores["hdfs"] = newNameNode(t.TempDir(), out.machine(""))
	s.inject(func(int, string) error { return nil })
	var err error
	s.world, err = newWorld(out, t.TempDir(), settings{
		workers: workers, stores: stores, splitSize: 5000,
		fault: func(node int, point string) error { return (*s.fault.Load())(node, point) },
		configure: func(c *coord.Config) {
			if c.Remote != nil {
				c.Remote.KeepSmall = true
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	s.must("create external table t (n int) location 's3://b/t'")
	return s
}

func (s *writeSite) inject(f func(node int, point string) error) { s.fault.Store(&f) }

func (s *writeSite) must(sql string) {
	s.t.Helper()
	if err := s.do(strings.ReplaceAll(sql, "$W", "'"+s.folder+"'")); err != nil {
		s.t.Fatal(err)
	}
}

// check reads the folder as another engine would, expects distinct rows, and counts the files by their folders.
func (s *writeSite) check(want int) map[string]int {
	s.t.Helper()
	var rows []string
	files := map[string]int{}
	for o, err := range s.set.Stores[connectors.Scheme(s.folder)].List(s.t.Context(), s.folder+"/") {
		if err != nil {
			s.t.Fatal(err)
		}
		if connectors.Hidden(path.Base(o.Path)) || strings.Contains(o.Path, "/.") {
			continue
		}
		lines, err := s.set.Lines(s.t.Context(), o)
		if err != nil {
			s.t.Fatal(err)
		}
		rows = append(rows, lines...)
		files[path.Base(path.Dir(o.Path))]++
	}
	slices.Sort(rows)
	if all, distinct := len(rows), len(slices.Compact(rows)); all != want || distinct != want {
		s.t.Errorf("%d rows, of which %d are distinct; want %d", all, distinct, want)
	}
	return files
}

// checkClean expects neither open uploads nor staged files.
func (s *writeSite) checkClean() {
	s.t.Helper()
	if _, left := s.bucket.Uploads(); left > 0 {
		s.t.Errorf("%d uploads are left", left)
	}
	for o, err := range s.set.Stores[connectors.Scheme(s.folder)].List(s.t.Context(), connectors.Parent(s.folder)+"/") {
		if err != nil || strings.Contains(o.Path, connectors.WritingFolder+"/") {
			s.t.Errorf("%s is left: %v", o.Path, err)
		}
	}
}

const (
	plainTarget       = "create table w (n int) stored as textfile location $W"
	partitionedTarget = "create table w (n int) partitioned by (p int) stored as textfile location $W"
)

var writeKinds = map[string]struct{ before, sql string }{
	"insert":      {plainTarget, "insert into w select n from t"},
	"partitions":  {partitionedTarget, "insert overwrite table w select n, n % 5 from t"},
	"create":      {"select 1", "create table w stored as textfile location $W as select n from t"},
	"sorted":      {"select 1", "create table w stored as textfile location $W as select n from t order by sha2(string(n), 512)"},
	"directory":   {"select 1", "insert overwrite directory $W select n from t"},
	"concatenate": {plainTarget + "; insert into w select n from t; set winnow.merge.min.age=0s", "alter table w concatenate"},
	"delete rows": {plainTarget + "; insert into w select explode(array(n, -1 - n)) from t", "delete from w where n < 0"},
}

// A task is lost after it has written its files.
func TestRepeatedTaskWritesOnce(t *testing.T) {
	var cases sync.WaitGroup // they mostly wait for the backoff of their worker
	defer cases.Wait()
	for name, write := range writeKinds {
		run := func(store string, workers int) {
			cases.Go(func() {
				t.Run(fmt.Sprint(name, "-", store, "-", workers), func(t *testing.T) {
					s := newWriteSite(t, store, workers)
					s.must(write.before)
					s.loseWriter(write.sql)
				})
			})
		}
		run("s3", 1)
		run("hdfs", 1)
		run("disk", 1)
		if name != "partitions" && name != "sorted" { // which the root of a single node writes
			run("s3", 0)
		}
	}
}

func (s *writeSite) loseWriter(sql string) {
	var written, lost atomic.Bool
	s.inject(func(_ int, point string) error {
		if point == "write.close" {
			written.Store(true)
		}
		if point == "task.commit" && written.Load() && lost.CompareAndSwap(false, true) {
			return diag.Errorf(diag.Lost, "made by the test")
		}
		return nil
	})
	s.must(sql)
	s.check(sourceRows)
	s.checkClean()
	if !lost.Load() {
		s.t.Error("no task was lost")
	}
	if begun, _ := s.bucket.Uploads(); len(s.workers) == 0 && begun > 0 {
		s.t.Errorf("a single node has begun %d multipart uploads", begun)
	}
}

// The first request with rows reaches S3 only after the commit.
func TestSlowUploadIsOvertaken(t *testing.T) {
	for name, write := range writeKinds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newWriteSite(t, "s3", 2)
			s.must(write.before)
			var slow atomic.Pointer[string]
			committed, arrived := make(chan struct{}), make(chan struct{}, 100)
			s.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method != "PUT" || strings.Contains(r.URL.Path, "/.") {
					return false
				}
				slow.CompareAndSwap(nil, &r.URL.Path)
				if *slow.Load() != r.URL.Path {
					return false
				}
				body, _ := io.ReadAll(r.Body)
				r.Body = io.NopCloser(bytes.NewReader(body))
				select {
				case <-committed:
				case <-t.Context().Done():
				}
				s.bucket.Answer(httptest.NewRecorder(), r)
				arrived <- struct{}{}
				return true
			})
			s.must(write.sql)
			close(committed)
			<-arrived
			s.check(sourceRows)
		})
	}
}

// A worker with random rows dies when some writers have finished. They run again, and get other rows and partitions.
func TestDiscardedWritersLeaveNothing(t *testing.T) {
	const query = "select n, cast(rand() * 40 as int) p from t"
	for _, store := range []string{"s3", "hdfs", "disk"} {
		for name, sql := range map[string]string{
			"insert": partitionedTarget + "; insert into w " + query,
			"unload": "unload (" + query + ") to $W with (format = 'TEXTFILE', compression = 'NONE', partitioned_by = array['p'])",
		} {
			t.Run(store+"-"+name, func(t *testing.T) {
				s := newWriteSite(t, store, 2)
				var started atomic.Int64
				s.inject(func(node int, point string) error {
					if node > 0 && point == "task.start" && started.Add(1) == sourceFiles+5 {
						s.workers[node-1].kill()
						return diag.Errorf(diag.Lost, "killed")
					}
					return nil
				})
				s.must(sql)
				s.check(sourceRows)
				s.checkClean()
				if started.Load() <= sourceFiles+5 {
					t.Error("no worker was killed")
				}
			})
		}
	}
}

func TestFailedWriteAbortsUploads(t *testing.T) {
	s := newWriteSite(t, "s3", 1)
	s.must(plainTarget)
	for _, method := range []string{"PUT", "POST"} { // a part, or a completion
		var requests atomic.Int64
		s.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
			denied := r.Method == method && r.URL.Query().Has("uploadId") && requests.Add(1) >= 2
			if denied {
				s3test.Fail(w, http.StatusForbidden, "AccessDenied")
			}
			return denied
		})
		if err := s.do("insert into w select n from t"); diag.KindOf(err) != diag.Denied {
			t.Errorf("%s: %v", method, err)
		}
		s.check(0)
		s.checkClean()
	}
}

func TestFailedDeleteOfRowsAbortsUploads(t *testing.T) {
	s, write := newWriteSite(t, "s3", 1), writeKinds["delete rows"]
	s.must(write.before)
	for _, method := range []string{"PUT", "POST"} { // a part, or a completion
		var requests atomic.Int64
		s.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
			denied := r.Method == method && r.URL.Query().Has("uploadId") && requests.Add(1) >= 2
			if denied {
				s3test.Fail(w, http.StatusForbidden, "AccessDenied")
			}
			return denied
		})
		if err := s.do(write.sql); diag.KindOf(err) != diag.Denied {
			t.Errorf("%s: %v", method, err)
		}
		s.check(2 * sourceRows)
		s.checkClean()
	}
}

// A worker dies when it has written a copy. The other worker writes it again.
func TestDeleteOfRowsOutlivesWorker(t *testing.T) {
	for _, store := range []string{"s3", "hdfs", "disk"} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			s, write := newWriteSite(t, store, 2), writeKinds["delete rows"]
			s.must(write.before)
			var writer atomic.Int64
			var killed atomic.Bool
			s.inject(func(node int, point string) error {
				if point == "write.close" {
					writer.CompareAndSwap(0, int64(node))
				}
				if point == "task.commit" && writer.Load() > 0 && !killed.Swap(true) {
					s.workers[writer.Load()-1].kill()
					return diag.Errorf(diag.Lost, "killed")
				}
				return nil
			})
			s.must(write.sql)
			s.check(sourceRows) // not checkClean: the tasks of the worker go on in this process, and may begin uploads
			if rows, err := s.ask(t.Context(), "select min(n) from w"); err != nil || rows[0] != "0" || !killed.Load() {
				t.Errorf("the least row is %v, %v; a worker was killed: %t", rows, err, killed.Load())
			}
		})
	}
}

func TestUploadsOfKilledWriteAreAborted(t *testing.T) {
	s := newWriteSite(t, "s3", 0)
	killed, running := catalog.NewWrite("export", 0, 1), catalog.NewWrite("export", 0, 2)
	held := connectors.HoldUploads(t.Context(), func(*winnowpb.Upload) {})
	for _, w := range []*catalog.Write{killed, running} {
		if err := s.set.Put(held, s.folder+"/p=1/"+catalog.FilePrefix+w.Name+"-0", strings.NewReader("1")); err != nil {
			t.Fatal(err)
		}
	}
	err := s.coord.Trash().CleanUp(t.Context(), s.folder, killed.Name, false)
	if _, left := s.bucket.Uploads(); err != nil || left != 1 {
		t.Errorf("%d uploads are left, %v", left, err)
	}
}

func TestWritersFollowBytes(t *testing.T) {
	const skewed = "insert overwrite table w select n, if(n < 60, 1, 0) from t"
	s := newWriteSite(t, "s3", 3)
	s.must(partitionedTarget + "; " + skewed)
	if files := s.check(sourceRows); files["p=0"] != 1 || files["p=1"] != 1 {
		t.Errorf("a small write has the files %v", files)
	}
	s.must("set winnow.write.file.bytes=4000; " + skewed)
	s.check(sourceRows)
	if large, small := s.writersOf("w/p=0/"), s.writersOf("w/p=1/"); large != 3 || small != 1 {
		t.Errorf("the partitions have %d and %d writers", large, small)
	}
}

// writersOf counts the first files of tasks.
func (s *writeSite) writersOf(prefix string) (n int) {
	for _, key := range s.bucket.Keys() {
		if strings.HasPrefix(key, prefix) && strings.HasSuffix(key, "-00000") {
			n++
		}
	}
	return n
}
