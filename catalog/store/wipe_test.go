package store

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestWipe(t *testing.T) {
	s, err := Open(t.TempDir(), sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	hasSecret := func() bool {
		file, err := os.ReadFile(s.path)
		check(err)
		return bytes.Contains(file, []byte("secret"))
	}
	check(s.Wipe(t.Context())) // there is no file yet
	kept := strings.Repeat("kept ", 5000)
	check(s.SaveQuery(t.Context(), "ann", SavedQuery{Name: "a", SQL: kept}, false))
	check(s.SaveQuery(t.Context(), "ann", SavedQuery{Name: "b", SQL: strings.Repeat("secret ", 5000)}, false))
	check(s.DeleteSavedQuery(t.Context(), "ann", "b"))
	dropped, alive := &schedule.Query{Name: "dropped"}, &schedule.Query{Name: "alive"}
	check(s.ChangeSchedules(t.Context(), func(state schedule.State) error {
		for q, reason := range map[*schedule.Query]string{dropped: "secret", alive: "kept"} {
			check(state.PutQuery(q))
			check(state.Put(&schedule.Execution{Query: q.ID, Planned: time.Unix(1, 0), Status: schedule.Failed, Reason: reason}))
		}
		return state.DropQuery(dropped)
	}))
	if !hasSecret() {
		t.Fatal("no free page has the deleted text")
	}
	check(s.Wipe(t.Context()))
	if hasSecret() {
		t.Error("the file still has the deleted text")
	}
	check(s.Schedules(t.Context(), func(state schedule.State) error {
		run, err := state.Find(alive.ID, time.Unix(1, 0), 0)
		if run == nil {
			t.Error("the run of an existing query is gone")
		}
		return err
	}))
	check(s.SaveQuery(t.Context(), "ann", SavedQuery{Name: "c", SQL: kept}, false))
	left, err := s.SavedQueries("ann")
	if err != nil || len(left) != 2 || left[0].SQL != kept || left[1].SQL != kept {
		t.Errorf("%d queries are left: %v", len(left), err)
	}
}
