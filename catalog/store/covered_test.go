package store

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/connectors/sys"
)

// TestUpgradeSchedules: a catalog of the second format gets its covered times from the history, and knows of logins by its owners.
func TestUpgradeSchedules(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	owned := events(dir)
	owned.Owner, owned.Claimed = "ann", true
	apply(t, s, catalog.CreateTable{Table: owned})
	day := func(n int) time.Time { return time.Date(2020, 1, n, 6, 0, 0, 0, time.UTC) }
	q := &schedule.Query{Name: "q", When: "0 6 * * *", Zone: "UTC", Disabled: true}
	apply(t, s, catalog.Schedules{Do: func(state schedule.State) error {
		err := state.PutQuery(q)
		for i, status := range []schedule.Status{schedule.Done, schedule.Done, schedule.Failed, schedule.Done} {
			err = errors.Join(err, state.Put(&schedule.Execution{Query: q.ID, Planned: day(i + 1), Clock: day(i + 1), Status: status}))
		}
		return err
	}})
	err = s.with(false, func(db *bbolt.DB) error {
		return db.Update(func(tx *bbolt.Tx) error {
			return errors.Join(tx.DeleteBucket(coveredBucket), tx.Bucket(metaBucket).Put(formatKey, []byte{secondFormat}))
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	err = s.ChangeSchedules(t.Context(), func(state schedule.State) error {
		q, err := schedule.Find(state, "q")
		if err != nil {
			return err
		}
		if !q.NeedsLogins(state) || !q.Previous.Equal(day(4)) {
			t.Errorf("needs logins: %v, previous run: %s", q.NeedsLogins(state), q.Previous)
		}
		var times []schedule.Time
		for n := range 5 {
			times = append(times, schedule.Time{At: day(n + 1), Clock: day(n + 1)})
		}
		added, err := schedule.Backfill(state, q, times, day(9), false)
		if added != 2 {
			t.Errorf("%d runs, want those of the 3rd and 5th", added)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
