package rotation

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// countingStore has objects whose content is their ETag.
type countingStore struct {
	connectors.Store
	reads int
}

func (s *countingStore) OpenRange(_ context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	s.reads++
	return io.NopCloser(strings.NewReader(o.ETag[off : off+n])), nil
}

func TestVersionsAreComparedOnce(t *testing.T) {
	disk, err := diskcache.New(t.TempDir(), 64<<20, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	cache := Cache{Disk: disk, Settled: func(connectors.Object) bool { return true }}
	for _, step := range []struct {
		rotated      string
		twins, reads int
	}{{"ab", 1, 2}, {"ab", 1, 0}, {"ax", 0, 2}, {"ax", 0, 0}} {
		store := &countingStore{}
		twins, err := Twins(NewScope(t.Context()).Context(t.Context(), cache), store, []connectors.Object{
			{Path: "s3://b/a.log", Size: 3, ETag: "abc"}, {Path: "s3://b/a.log.1", Size: 2, ETag: step.rotated},
		})
		if err != nil || len(twins) != step.twins || store.reads != step.reads {
			t.Errorf("%+v: got %v after %d reads, %v", step, twins, store.reads, err)
		}
	}
}
