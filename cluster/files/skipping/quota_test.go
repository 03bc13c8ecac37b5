package skipping

import (
	"testing"

	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestUsedUpQuotaStillRecordsTimes(t *testing.T) {
	s := &Scan{spec: &winnowpb.Scan{}, cache: &diskcache.Cache{}, recorded: &column{}, recorder: &timeindex.Recorder{}}
	s.quota.written.Store(mostNewEntries)
	for path, want := range map[string]bool{"/logs/2024/03/17/a.csv": true, "/logs/a.csv": false} {
		if got := s.summarizes(&winnowpb.FileRange{Path: path, Pack: 1}); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}

func TestUsedUpQuotaStillFindsRuns(t *testing.T) {
	const gap, run = 100_000, 10_000
	var q quota
	q.written.Store(mostNewEntries)
	missed, found := 0, 0
	for i := range gap + run {
		looks, exists := q.isWorthLooking(), i >= gap
		q.note(looks && exists)
		if looks && exists {
			found++
		} else if looks {
			missed++
		}
	}
	if missed > gap/30 || found < run-probeEvery {
		t.Errorf("%d lookups have missed, and %d have found an entry", missed, found)
	}
}

func TestMarkedKnowsAllFields(t *testing.T) {
	if n := new(winnowpb.FileRange).ProtoReflect().Descriptor().Fields().Len(); n != 17 {
		t.Errorf("FileRange has %d fields: copy the new ones in copyOf", n)
	}
}
