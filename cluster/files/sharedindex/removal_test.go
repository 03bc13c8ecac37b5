package sharedindex

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
)

// locked is a store that refuses to delete while its lock holds.
type locked struct {
	*counted
	holds    bool
	refusals int
}

func (l *locked) Remove(ctx context.Context, path string) error {
	if l.holds {
		l.refusals++
		return errors.New("the object is locked")
	}
	return l.counted.Remove(ctx, path)
}

func TestTombstonesStandInForDeletions(t *testing.T) {
	const runs, step = 32, 4
	s, free := newSite(t), newSite(t)
	lock := &locked{counted: s.store, holds: true}
	s.Stores.Stores[""] = lock
	for run := 1; run <= runs; run++ {
		for _, one := range []site{s, free} {
			x := one.open()
			x.KeyRanges()
			if added := one.analyze(x, 0, run*step); added != step {
				t.Fatalf("run %d has added %d files", run, added)
			}
			one.check(x.CommitKeyRanges(&KeyRanges{Ranges: []KeyRange{{Digest: uint64(run)}}}))
		}
	}
	for _, one := range []site{s, free} {
		one.store.requests.Store(0)
		one.verify(0, runs*step)
	}
	if got, want := s.store.requests.Load(), free.store.requests.Load(); got != want {
		t.Errorf("a search takes %d requests, and %d without the lock", got, want)
	}
	stored, _ := s.stored()
	if lock.refusals > len(stored)+runs { // each run also tries the oldest leftover
		t.Errorf("%d deletions were refused, for %d files", lock.refusals, len(stored))
	}
	lock.holds = false
	s.analyze(s.open(), 0, runs*step)
	stored, _ = s.stored()
	want, _ := free.stored()
	isTombstone := func(path string) bool { return strings.Contains(path, "/"+tombstonePrefix) }
	if len(stored) != len(want) || slices.ContainsFunc(stored, isTombstone) {
		t.Errorf("%d files remain after the lock has ended, want %d", len(stored), len(want))
	}
}

func TestSearchOutlastsAMerge(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 4)
	before, _ := s.stored()
	x := s.open()
	x.HasTerms(termKind)
	for files := 8; files <= 64; files += 4 {
		s.analyze(s.open(), 0, files)
	}
	if after, _ := s.stored(); slices.ContainsFunc(before, func(path string) bool { return slices.Contains(after, path) }) {
		t.Fatal("a segment was not merged")
	}
	found, hasTerms := x.FindTerms(termKind, keyOf(2), Part{})
	if _, hasEntry := x.Find(entryKind, keyOf(2)); !hasEntry || !hasTerms {
		t.Fatalf("entry: %v, terms: %v", hasEntry, hasTerms)
	}
	if !mayHave(found, word(2)) || mayHave(found, word(3)) || len(x.Warnings()) > 0 {
		t.Errorf("the terms differ; %v", x.Warnings())
	}
}

func TestCachedSectionsAreNotReadAgain(t *testing.T) {
	for bytes, isEnough := range map[int64]bool{1 << 20: true, 300: false} {
		s := newSite(t)
		s.analyze(s.open(), 0, 100)
		s.Cache = NewCache(bytes)
		s.verify(0, 100)
		s.store.requests.Store(0)
		s.verify(0, 100)
		if requests := s.store.requests.Load(); (requests == 0) != isEnough || s.Cache.free < 0 {
			t.Errorf("%d bytes: %d requests, %d bytes free", bytes, requests, s.Cache.free)
		}
	}
}
