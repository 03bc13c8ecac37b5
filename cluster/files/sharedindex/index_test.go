package sharedindex

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/prune/summary"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
)

// counted is a store that counts what is read and removed.
type counted struct {
	*local.Store
	requests, bytes, removed atomic.Int64
}

func (c *counted) Remove(ctx context.Context, path string) error {
	if info, err := os.Stat(path); err == nil {
		c.removed.Add(info.Size())
	}
	return c.Store.Remove(ctx, path)
}

func (c *counted) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	c.requests.Add(1)
	c.bytes.Add(n)
	return c.Store.OpenRange(ctx, o, off, n)
}

type site struct {
	*testing.T
	*Place
	store *counted
}

func newSite(t *testing.T) site {
	store := &counted{Store: local.New(sys.Host(""))}
	stores := &connectors.Set{Stores: map[string]connectors.Store{"": store}}
	return site{t, &Place{Stores: stores, Folder: t.TempDir(), Root: "/logs", Files: "/logs"}, store}
}

func keyOf(file int) Key {
	at := int64(file)
	return Key{diskcache.Member{Name: uint64(file), Version: 1}, fmt.Sprint("/logs/", file), Span{at, at}}
}

// The kinds under which analyze adds entries and terms.
var entryKind, termKind = Kind{}, Kind{1}

func word(parts ...any) uint64 { return xxh3.HashString(fmt.Sprintln(parts...)) }

// wordsOf returns words that only one file has, one that each tenth has, and one that all have.
func wordsOf(file int) summary.List {
	words := []uint64{word("all"), word("tenth", file%10)}
	for i, own := uint64(1), word(file); i <= 100; i++ {
		words = append(words, own*i)
	}
	return summary.NewList(words...)
}

func mayHave(found Summary, hashes ...uint64) bool {
	return found.Filter.MayMatch(summary.NewLookup(hashes))
}

// analyze adds the files in [from, to) that x lacks, and returns their number.
func (s site) analyze(x *Index, from, to int) (added int) {
	for file := from; file < to; file++ {
		_, hasEntry := x.Find(entryKind, keyOf(file))
		if !hasEntry {
			x.Add(entryKind, keyOf(file), fmt.Append(nil, file))
		}
		_, hasTerms := x.FindTerms(termKind, keyOf(file), Part{})
		if !hasTerms {
			x.AddTerms(termKind, keyOf(file), Part{}, fmt.Append(nil, file/500), wordsOf(file))
		}
		if !hasEntry || !hasTerms {
			added++
		}
		if file%700 == 699 {
			x.EndRound()
		}
	}
	s.check(x.Commit(true))
	return added
}

func (s site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s site) open() *Index { return s.Open(s.Context()) }

// stored returns the segments of both formats.
func (s site) stored() (paths []string, bytes int64) {
	for o, err := range s.store.List(s.Context(), s.Folder) {
		s.check(err)
		paths, bytes = append(paths, o.Path), bytes+o.Size
	}
	return paths, bytes
}

// verify compares the files in [from, to) with what was added.
func (s site) verify(from, to int) {
	s.Helper()
	x := s.open()
	var thirds [][]uint64
	for file := 0; file < to; file += 3 {
		thirds = append(thirds, []uint64{word("all"), word(file)})
	}
	inThirds := summary.NewLookup(thirds...)
	for file := from; file < to; file++ {
		if found, ok := x.Find(entryKind, keyOf(file)); !ok || string(found.Data) != fmt.Sprint(file) {
			s.Fatalf("the entry of file %d is missing or differs; %v", file, x.Warnings())
		}
		found, ok := x.FindTerms(termKind, keyOf(file), Part{})
		if !ok || string(found.Data) != fmt.Sprint(file/500) {
			s.Fatalf("the notes of file %d are missing or differ; %v", file, x.Warnings())
		}
		if found.Filter.MayMatch(inThirds) != (file%3 == 0) || mayHave(found, word("tenth", 7)) != (file%10 == 7) {
			s.Fatalf("the terms of file %d differ; %v", file, x.Warnings())
		}
	}
}

func TestRegularRunsRewriteLittle(t *testing.T) {
	s := newSite(t)
	const runs, step = 128, 4
	for run := 1; run <= runs; run++ {
		s.analyze(s.open(), 0, run*step)
	}
	s.verify(0, runs*step)
	paths, size := s.stored()
	if written := size + s.store.removed.Load(); len(paths) > 12 || written > 6*size {
		t.Errorf("%d bytes were written for %d segments with %d", written, len(paths), size)
	}
}

// limitedFile is a spill file on a disk that fills up.
type limitedFile struct {
	sys.File
	room int
}

func (f *limitedFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b[:min(len(b), f.room)])
	f.room -= n
	if n < len(b) {
		err = io.ErrShortWrite
	}
	return n, err
}

// Each round looks up the files of one account, which are spread over all segments.
func TestEntriesBeyondMemoryAreReadOnce(t *testing.T) {
	const files, accounts = 3000, 10
	s := newSite(t)
	s.Memory = 200 << 10
	s.analyze(s.open(), 0, files)
	for name, c := range map[string]struct {
		folder string
		room   int
		spills bool
	}{
		"enough space": {t.TempDir(), 1 << 30, true},
		"a full disk":  {t.TempDir(), 50_000, false},
		"no folder":    {t.TempDir() + "/missing", 0, false},
	} {
		s.Spill = func() (sys.File, error) {
			f, err := sys.Host(c.folder).Spill()
			return &limitedFile{f, c.room}, err
		}
		x := s.open()
		s.store.requests.Store(0)
		for account := range accounts {
			for file := account; file < files; file += accounts {
				replaced := keyOf(file)
				replaced.Member.Version++
				_, hasReplaced := x.Find(entryKind, replaced)
				if found, _ := x.Find(entryKind, keyOf(file)); string(found.Data) != fmt.Sprint(file) || hasReplaced {
					t.Fatalf("%s: file %d has %q; its next version is found: %v", name, file, found.Data, hasReplaced)
				}
			}
			x.EndRound()
		}
		s.check(x.Commit(true))
		if requests := s.store.requests.Load(); requests != int64(len(x.of(entryKind))) {
			t.Errorf("%s: %d requests for %d segments", name, requests, len(x.of(entryKind)))
		}
		if inMemory := len(x.overflow.rest); (inMemory == 0) != c.spills {
			t.Errorf("%s: %d bytes of the overflow are in memory", name, inMemory)
		}
		s.verify(0, files)
	}
}

func TestSegmentsFollowTheFiles(t *testing.T) {
	s, fresh := newSite(t), newSite(t)
	const kept, step = 600, 30
	for to := step; to <= 3*kept; to += step {
		if added := s.analyze(s.open(), max(0, to-kept), to); added != step {
			t.Fatalf("up to file %d, %d were added", to, added)
		}
	}
	s.verify(2*kept, 3*kept)
	fresh.analyze(fresh.open(), 2*kept, 3*kept)
	_, least := fresh.stored()
	if paths, size := s.stored(); len(paths) > 12 || size > 2*least {
		t.Errorf("%d segments have %d bytes, of which %d are needed", len(paths), size, least)
	}
}

func TestTwoWritersAndTwoTables(t *testing.T) {
	s := newSite(t)
	late := s.open()
	late.of(Kind{})
	s.analyze(s.open(), 0, 50)
	s.analyze(late, 0, 50)
	other := *s.Place
	other.Files = "/logs/*.gz"
	s.analyze(other.Open(t.Context()), 50, 60)
	s.analyze(s.open(), 0, 50)
	if paths, _ := s.stored(); len(paths) != 4 {
		t.Errorf("the segments are %q, want two for each table", paths)
	}
	s.verify(0, 60)
}

func TestCutSegmentIsReportedAndReplaced(t *testing.T) {
	for segment := range 2 {
		s := newSite(t)
		s.analyze(s.open(), 0, 50)
		paths, _ := s.stored()
		s.change(paths[segment], func(b []byte) []byte { return b[:len(b)-1] })
		x := s.open()
		if added := s.analyze(x, 0, 50); added != 50 || len(x.Warnings()) != 1 {
			t.Errorf("%d files were added again, with the warnings %v", added, x.Warnings())
		}
		if now, _ := s.stored(); slices.Contains(now, paths[segment]) {
			t.Errorf("%s is still there", paths[segment])
		}
	}
}

func (s site) change(path string, how func([]byte) []byte) {
	b, err := os.ReadFile(path)
	s.check(err)
	s.check(os.WriteFile(path, how(b), 0o600))
}

func (s site) flip(path string, at int64) {
	s.change(path, func(b []byte) []byte {
		b[at] ^= 16
		return b
	})
}

func TestDuringFollowsMergedSegments(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 1)
	reader := s.open()
	reader.of(Kind{})
	s.analyze(s.open(), 0, 2)
	all := func(spans []Span) ([]bool, error) { return slices.Repeat([]bool{true}, len(spans)), nil }
	if found, err := reader.During(Kind{}, all); len(found) != 2 || err != nil || len(reader.Warnings()) > 0 {
		t.Errorf("got %q, %v, %v; want both entries", found, err, reader.Warnings())
	}
}

func FuzzDirectory(f *testing.F) {
	d := newDirectory([]entry{{data: []byte("a"), blocks: 3}}, 1)
	plain, _ := s2.Decode(nil, d.encode())
	f.Add(plain, uint16(d.ends[0]))
	f.Fuzz(func(t *testing.T, plain []byte, length uint16) {
		//lint:ignore SA1019 stored indexes are in S2
		d, err := decodeDirectory(s2.Encode(nil, plain), int64(length))
		if err == nil && d.offsets(0)[len(d.entries)] > int(length) {
			t.Error("the filters are longer than the segment")
		}
	})
}
