package store

import (
	"context"
	"errors"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestUpgradeWaitsForEarlierVersion: while an earlier version runs, nothing changes the format of the catalog. A write that has waited is planned
// again.
func TestUpgradeWaitsForEarlierVersion(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	apply(t, s, catalog.CreateTable{Table: events(dir)})
	err = s.with(false, func(db *bbolt.DB) error {
		return db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(metaBucket).Put(formatKey, []byte{secondFormat}) })
	})
	if err != nil {
		t.Fatal(err)
	}
	load := func(want byte) *catalog.Snapshot {
		t.Helper()
		snap, err := s.Load(t.Context())
		if err != nil || s.state.format != want {
			t.Fatalf("the format is %d, not %d: %v", s.state.format, want, err)
		}
		return snap
	}
	snap := load(secondFormat)

	s.Earlier = func() string { return "old" }
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Apply(ended, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("a change does not wait: %v", err)
	}
	if _, _, err := s.Own(t.Context()); diag.KindOf(err) != diag.Unavailable {
		t.Errorf("a scheduler is not refused: %v", err)
	}
	load(secondFormat)

	next := "old"
	s.Earlier = func() (node string) { node, next = next, ""; return node }
	if _, err := s.Begin(t.Context(), snap, false); !errors.Is(err, catalog.ErrStale) {
		t.Errorf("a write that has waited keeps its snapshot: %v", err)
	}
	if err := s.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	load(format)

	s.Earlier = func() string { return "old" }
	if err := s.Apply(ended, nil); err != nil {
		t.Errorf("a change of the newest format waits: %v", err)
	}
}
