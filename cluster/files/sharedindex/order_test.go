package sharedindex

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

const hour, day = 3600, 24 * 3600

// archive describes files that the listing returns account by account.
type archive struct {
	accounts, files int   // of each account
	step            int64 // seconds between them
	change          func(file int, s Span) Span
}

func (a archive) key(account, file int) Key {
	span := Span{int64(file) * a.step, int64(file+1)*a.step - 1}
	if a.change != nil {
		span = a.change(file, span)
	}
	return Key{Member: diskcache.Member{Name: word(account, file), Version: word(file, account)}, Span: span}
}

// add adds the files in [from, to) of all accounts.
func (a archive) add(x *Index, from, to int) {
	for account := range a.accounts {
		for file := from; file < to; file++ {
			key := a.key(account, file)
			x.Add(entryKind, key, fmt.Append(nil, key.Member))
		}
	}
}

// hourAt checks that During finds each file of an hour once, and returns the bytes that it reads.
func (s site) hourAt(a archive, start int64) int64 {
	s.Helper()
	overlaps := func(span Span) bool { return span.From < start+hour && start <= span.To }
	var got, want []string
	for account := range a.accounts {
		for file := range a.files {
			if key := a.key(account, file); overlaps(key.Span) {
				want = append(want, fmt.Sprint(key.Member))
			}
		}
	}
	x := s.open()
	found, err := x.During(entryKind, func(spans []Span) (wanted []bool, _ error) {
		for _, span := range spans {
			wanted = append(wanted, overlaps(span))
		}
		return wanted, nil
	})
	s.check(err)
	for _, data := range found {
		got = append(got, string(data))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) || len(x.Warnings()) > 0 {
		s.Fatalf("second %d: found %d entries, want %d; %v", start, len(got), len(want), x.Warnings())
	}
	return x.TakeBytes()
}

func TestAnHourReadsFewSegments(t *testing.T) {
	const fullSegment = 60 * segmentEntries // bytes
	sometimes := func(change func(Span) Span) func(int, Span) Span {
		return func(file int, s Span) Span {
			if file%100 == 7 {
				return change(s)
			}
			return s
		}
	}
	for name, c := range map[string]struct {
		archive
		memory, mostBytes int64
	}{
		"sparse":        {archive{2, 7000, hour, nil}, 0, fullSegment / 4},
		"dense":         {archive{12, 7000, hour / 2, nil}, 0, 2 * fullSegment},
		"little memory": {archive{12, 7000, hour / 2, nil}, 1 << 20, 3 * fullSegment},
		"future rows":   {archive{12, 7000, hour / 2, sometimes(func(s Span) Span { return Span{s.From, 1 << 40} })}, 0, 3 * fullSegment},
		"no times":      {archive{12, 7000, hour / 2, sometimes(func(Span) Span { return Span{} })}, 0, 2 * fullSegment},
		"equal times":   {archive{4, 7000, hour, func(int, Span) Span { return Span{0, 400 * day} }}, 0, 4 * fullSegment},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.Memory = c.memory
			x := s.open()
			c.add(x, 0, c.files)
			x.flush(x.batchOf(entryKind)) // now the index is one of version 0.4.0
			x = s.open()
			x.Find(entryKind, c.key(0, 0))
			s.check(x.Commit(false))
			for _, start := range []int64{0, 20 * day, 77 * day, 140 * day} {
				if bytes := s.hourAt(c.archive, start); bytes > c.mostBytes {
					t.Errorf("day %d takes %d bytes", start/day, bytes)
				}
			}
			before, _ := s.stored()
			synctest.Test(t, func(t *testing.T) {
				s := site{t, s.Place, s.store}
				x := s.open()
				x.Find(entryKind, c.key(0, 0))
				synctest.Wait() // Find reads ahead in the background, and those requests are not Commit's
				s.store.requests.Store(0)
				s.check(x.Commit(false))
			})
			if after, _ := s.stored(); !slices.Equal(before, after) {
				t.Errorf("another run has changed the segments: %v, then %v", before, after)
			}
			if requests := s.store.requests.Load(); requests > 0 {
				t.Errorf("the commit of another run has made %d requests", requests)
			}
		})
	}
}

func TestRegularRunsKeepTheOrder(t *testing.T) {
	const first, step = 3000, 24
	a := archive{10, first + 200*step, hour / 2, func(file int, s Span) Span {
		if late := int64(file) * 7919 % (50 * day); file%97 == 0 {
			return Span{s.From - late, s.To - late}
		}
		return s
	}}
	s := newSite(t)
	x := s.open()
	a.add(x, 0, first)
	s.check(x.Commit(false))
	old, oldSize := s.stored()
	s.store.removed.Store(0)
	for file := first; file < a.files; file += step {
		x := s.open()
		a.add(x, file, file+step)
		s.check(x.Commit(false))
	}
	now, size := s.stored()
	kept := countOf(len(old), func(i int) bool { return slices.Contains(now, old[i]) })
	const doublings = 8 // of 200 runs
	if removed := s.store.removed.Load(); len(now) > 25 || removed > doublings*(size-oldSize) || kept == 0 {
		t.Errorf("%d segments; %d bytes were rewritten for %d; %d of %d are kept", len(now), removed, size-oldSize, kept, len(old))
	}
	for start := int64(0); start < 160*day; start += 23 * day {
		if bytes := s.hourAt(a, start); bytes > size/4 {
			t.Errorf("day %d takes %d of %d bytes", start/day, bytes, size)
		}
	}
}

func TestLookupsOfOneDayReadOneSegment(t *testing.T) {
	s, a := newSite(t), archive{6, 7000, hour, nil}
	x := s.open()
	a.add(x, 0, a.files)
	s.check(x.Commit(true))
	s.store.requests.Store(0)
	x = s.open()
	for account := range a.accounts {
		for file := 24 * 20; file < 24*21; file++ {
			if _, ok := x.Find(entryKind, a.key(account, file)); !ok {
				t.Fatalf("file %d of account %d is missing", file, account)
			}
		}
	}
	if requests := s.store.requests.Load(); requests != 1 {
		t.Errorf("%d requests", requests)
	}
}

// The second writer lists the index between the first one's output and its removal of the inputs.
func TestSortedEntriesAreNoRepetitions(t *testing.T) {
	s, a := newSite(t), archive{3, 2000, hour, nil}
	first := s.open()
	a.add(first, 0, a.files)
	entries := slices.Clone(first.batchOf(entryKind).entries)
	for i := range entries {
		entries[i].From++ // so that lookups come to the input first
	}
	first.flush(first.batchOf(entryKind))
	input, _ := s.stored()
	first.writeSorted(entryKind, entries)
	second := s.open()
	for account := range a.accounts {
		for file := range a.files {
			second.Find(entryKind, a.key(account, file))
		}
	}
	s.check(s.store.Remove(t.Context(), input[0]))
	second.EndRound()
	s.check(second.Commit(true))
	s.hourAt(a, 50*day)
}
