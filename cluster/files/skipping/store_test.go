package skipping

import (
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestMarkersCountOnlyOtherQueries(t *testing.T) {
	cache, err := diskcache.New(t.TempDir(), 1<<20, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		query   string
		columns []uint64
		want    bool
	}{
		{"a", []uint64{1, 2}, false},
		{"a", []uint64{1}, false},
		{"b", []uint64{2, 3}, false},
		{"b", []uint64{1, 2}, true},
		{"c", []uint64{3, 1}, true},
	} {
		s := &Scan{cache: cache, spec: &winnowpb.Scan{Table: "t"}, queryID: step.query}
		if got := s.mark([]byte("read"), step.columns...); got != step.want {
			t.Errorf("step %d: got %t", i, got)
		}
	}
}
