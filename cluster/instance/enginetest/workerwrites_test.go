package enginetest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// otherDisk is that of a worker which lacks the coordinator's folders.
type otherDisk struct {
	connectors.Store
	t *testing.T
}

func (otherDisk) HasFolder(string) bool { return false }

func (d otherDisk) Create(_ context.Context, path string) (io.WriteCloser, error) {
	d.t.Errorf("the worker writes %s to its own disk", path)
	return nil, errors.ErrUnsupported
}

func TestCoordinatorWritesSortedRowsIfWorkersCannot(t *testing.T) {
	enginetest.StartBucket(t).Put("t/a", []byte(strings.Repeat("x\n", 30_000)))
	other := &nodeStore{beforeCreate: func(context.Context, string) error { return diag.Errorf(diag.Denied, "read-only") }}
	conn := new(nodeStore).connectWithWorker(t, other)
	other.engine.Set.Stores[""] = otherDisk{other.engine.Set.Stores[""], t}
	answer(t, conn, "create external table t (s string) location 's3://b/t'")
	answer(t, conn, "create table on_disk as select uuid() u from t order by u")
	answer(t, conn, "create table in_s3 location 's3://b/u' as select uuid() u from t order by u")
	for _, table := range []string{"on_disk", "in_s3"} {
		if got, _ := answer(t, conn, "select size from `"+table+"$files`"); got != "1110000\n" {
			t.Errorf("%s has files of the sizes %q", table, got)
		}
	}
}

func TestUnreportedUploadsAreAborted(t *testing.T) {
	enginetest.StartBucket(t).Put("t/a", []byte("x\n"))
	other := &nodeStore{}
	var once sync.Once
	other.beforeCreate = func(ctx context.Context, path string) (err error) {
		once.Do(func() {
			silent := connectors.HoldUploads(ctx, func(*winnowpb.Upload) {})
			for _, p := range []string{path, "s3://b/u/foreign"} {
				if w, err := other.Store.Create(silent, p); err != nil || w.Close() != nil {
					t.Errorf("cannot upload %s: %v", p, err)
				}
			}
			err = diag.Errorf(diag.Lost, "the worker dies")
		})
		return err
	}
	conn := new(nodeStore).connectWithWorker(t, other)
	answer(t, conn, "create external table t (s string) location 's3://b/t'")
	answer(t, conn, "create table u location 's3://b/u' as select * from t")
	if open, err := other.ListUploads(t.Context(), "s3://b/u"); len(open) != 1 || open[0].Path != "s3://b/u/foreign" {
		t.Errorf("open uploads: %v, %v", open, err)
	}
}

func TestTailOnWorkersWarnsOnceOfEachUnreadFile(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	bucket.Put("t/a", []byte("first\n"))
	bucket.Put("t/cut.gz", []byte("\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\x00\x10"))
	bucket.Put("t/secret", []byte("last\n"))
	bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		refused := strings.HasSuffix(r.URL.Path, "/secret")
		if refused {
			s3test.Fail(w, http.StatusForbidden, "AccessDenied")
		}
		return refused
	})
	conn := new(nodeStore).connectWithWorker(t, &nodeStore{})
	answer(t, conn, "create external table t (s string) location 's3://b/t'")
	got, summary := answer(t, conn, "tail 5 select s from t")
	text := fmt.Sprint(summary.Stats.WarningList())
	if got != "first\n" || strings.Count(text, "cannot be followed") != 2 || strings.Contains(text, "on_bad_file") {
		t.Errorf("got %q with the warnings %s", got, text)
	}
}

func TestLoadOnWorkersNeedsNoAdmission(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	bucket.Put("in/a", []byte(strings.Repeat("x\n", 200_000)))
	here, other := &nodeStore{}, &nodeStore{}
	conn := here.connectWithWorker(t, other)
	answer(t, conn, "create table t (s string)")
	bucket.Before(func(http.ResponseWriter, *http.Request) bool {
		for _, s := range here.engine.Coord.Tracker.Running() {
			if s.Admitted() {
				t.Error("the statement has an admission slot")
			}
		}
		return false
	})
	answer(t, conn, "load data inpath 's3://b/in' into table t")
	if other.bytes.Load() == 0 {
		t.Error("the worker has read nothing")
	}
}
