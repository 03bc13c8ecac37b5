package worker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestDownloadsLastUntilRestart(t *testing.T) {
	for name, c := range map[string]struct {
		mayRestart bool
		pause      time.Duration
		next       string
		isShared   bool
	}{
		"restart":         {true, restartWait / 2, "a.2", true},
		"success":         {false, 0, "a.2", false},
		"too late":        {true, 2 * restartWait, "a.2", false},
		"other statement": {true, 0, "b.2", false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := NewServer(op.Env{}, "w", "", 1, nil)
				first := s.joinDownloads(&winnowpb.Opening{Task: &winnowpb.Task{QueryId: "a.1"}})
				s.leaveDownloads(first, c.mayRestart)
				time.Sleep(c.pause)
				synctest.Wait()
				next := s.joinDownloads(&winnowpb.Opening{Task: &winnowpb.Task{QueryId: c.next}})
				time.Sleep(2 * restartWait)
				if (next == first) != c.isShared || next.usable.Err() != nil {
					t.Errorf("shared: %v, want %v; error: %v", next == first, c.isShared, next.usable.Err())
				}
				s.leaveDownloads(next, false)
				synctest.Wait()
				if len(s.downloads) > 0 || first.usable.Err() == nil || next.usable.Err() == nil {
					t.Error("downloads are left after a plan that has succeeded")
				}
			})
		})
	}
}
