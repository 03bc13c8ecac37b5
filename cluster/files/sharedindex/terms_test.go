package sharedindex

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/prune/summary"
)

func numbers(from, to int) (all []int) {
	for n := from; n < to; n++ {
		all = append(all, n)
	}
	return all
}

// search returns those of the files that must be read for any of the words.
func search(x *Index, files []int, words ...uint64) (toRead []int) {
	var listed []Listed
	for _, file := range files {
		listed = append(listed, Listed{keyOf(file), 1000})
	}
	x.Announce([]Kind{termKind}, listed)
	l := summary.NewLookup(slices.Collect(slices.Chunk(words, 1))...)
	for _, file := range files {
		if found, ok := x.FindTerms(termKind, keyOf(file), Part{}); !ok || found.Filter.MayMatch(l) {
			toRead = append(toRead, file)
		}
	}
	return toRead
}

func TestCostOfALookup(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 5000)
	s.analyze(s.open(), 0, 5100)
	for name, c := range map[string]struct {
		listed, want []int
		requests     int64
	}{
		"a head and a page of each segment": {numbers(0, 5100), []int{77}, 4},
		"new files":                         {numbers(0, 5102), []int{77, 5100, 5101}, 4},
		"a page of files has changed":       {slices.Delete(numbers(0, 5100), 2000, 2001), []int{77}, 5},
		"one segment":                       {numbers(5000, 5100), nil, 2},
	} {
		x := s.open()
		s.store.requests.Store(0)
		got := search(x, c.listed, word(77))
		requests, bytes := s.store.requests.Load(), x.TakeBytes()
		if !slices.Equal(got, c.want) || requests != c.requests || bytes > 2*termBytes {
			t.Errorf("%s: found %v with %d bytes in %d requests", name, got, bytes, requests)
		}
	}
}

// Two equal segments are not merged, which is the most costly state for a lookup.
func TestASecondSegmentAddsHalfThePageBytes(t *testing.T) {
	s := newSite(t)
	var bytes []int64
	for _, files := range []int{3000, 6000} {
		s.analyze(s.open(), 0, files)
		x := s.open()
		search(x, numbers(0, files), word(77))
		bytes = append(bytes, x.TakeBytes())
	}
	if 2*bytes[1] > 3*bytes[0] {
		t.Errorf("the lookups have read %v bytes", bytes)
	}
}

func TestFewPartsOfALongListingMakeRequests(t *testing.T) {
	const segments, perSegment, perPart = 50, 20, 17
	const files = segments * perSegment
	s := newSite(t)
	for i := range segments {
		s.Files = fmt.Sprint(i) // or they would be merged
		s.analyze(s.open(), i*perSegment, (i+1)*perSegment)
	}
	x, l := s.open(), summary.NewLookup([]uint64{word(777)})
	s.store.requests.Store(0)
	var toRead []int
	var requests []int64 // of the parts that make any
	for part := range slices.Chunk(numbers(0, files), perPart) {
		var listed []Listed
		for file := part[0]; file < min(files, part[0]+perPart+perSegment); file++ {
			listed = append(listed, Listed{Key: keyOf(file)})
		}
		for i := range part {
			listed[i].Bytes = 1000
		}
		x.Announce([]Kind{termKind}, listed)
		for _, file := range part {
			if found, ok := x.FindTerms(termKind, keyOf(file), Part{}); !ok || found.Filter.MayMatch(l) {
				toRead = append(toRead, file)
			}
		}
		if n := s.store.requests.Swap(0); n > 0 {
			requests = append(requests, n)
		}
	}
	if !slices.Equal(toRead, []int{777}) || !slices.Equal(requests, []int64{2, 8, 32, 58}) {
		t.Errorf("found %v with %v requests", toRead, requests)
	}
}

func TestCloseSectionsShareRequests(t *testing.T) {
	var all []section
	for i := range int64(fewRequests + 10) {
		all = append(all, section{i * (i + 1) / 2, 1}) // with the gaps 0, 1, 2 and so on
	}
	if few, many := bridgedGap(all[:fewRequests]), bridgedGap(all); few != 0 || many != 9 {
		t.Errorf("gaps of %d and %d bytes are bridged", few, many)
	}
}

func TestTermsWithLittleMemory(t *testing.T) {
	s := newSite(t)
	s.Memory = 64 << 10
	s.analyze(s.open(), 0, 2100)
	if segments := len(s.open().termsOf(termKind)); segments > 6 || s.store.removed.Load() == 0 {
		t.Errorf("%d segments are left, after merging %d bytes", segments, s.store.removed.Load())
	}
	s.Memory = 0
	s.verify(0, 2100)
	s.Memory = 64
	x, all := s.open(), numbers(0, 2100)
	rare, common := search(x, all, word(5)), search(x, all, word("all"))
	if len(rare) != 1 || len(common) != len(all) || x.foundBytes > 1000 {
		t.Errorf("found %v and %d files with %d bytes", rare, len(common), x.foundBytes)
	}
}

func TestBlocksOfAFile(t *testing.T) {
	s := newSite(t)
	add := func(part Part, terms summary.List) {
		x := s.open()
		x.AddTerms(termKind, keyOf(1), part, nil, terms)
		s.check(x.Commit(false))
	}
	a, b, c := word("a"), word("b"), word("c")
	add(Part{7, 1, 2}, summary.NewList(b))
	add(Part{8, 0, 2}, summary.List{0}) // overfull
	if _, ok := s.open().FindTerms(termKind, keyOf(1), Part{}); ok {
		t.Error("blocks of different cuts make up the file")
	}
	add(Part{7, 0, 2}, summary.NewList(a))
	for _, one := range []struct {
		part  Part
		words []uint64
		want  bool
	}{
		{Part{7, 0, 2}, []uint64{a}, true}, {Part{7, 0, 2}, []uint64{b}, false}, {Part{7, 1, 2}, []uint64{a, b}, false},
		{Part{}, []uint64{b}, true}, {Part{}, []uint64{a, b}, true}, {Part{}, []uint64{a, c}, false},
		{Part{}, nil, true}, {Part{8, 0, 2}, []uint64{c}, true},
	} {
		found, ok := s.open().FindTerms(termKind, keyOf(1), one.part)
		if !ok || mayHave(found, one.words...) != one.want {
			t.Errorf("%v: found: %t", one, ok)
		}
	}
}

func TestFlippedBitsExcludeNothing(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 3)
	o := s.open().termsOf(termKind)[0].object
	for at := int64(0); at < o.Size; at += 7 {
		s.flip(o.Path, at)
		x := s.open()
		if got := search(x, []int{0, 2}, word("absent")); len(got) != 2 || len(x.Warnings()) != 1 {
			t.Fatalf("byte %d: the files %v are read, with the warnings %v", at, got, x.Warnings())
		}
		s.flip(o.Path, at)
	}
}

func TestMergeDropsADamagedSegment(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 10)
	o := s.open().termsOf(termKind)[0].object
	s.flip(o.Path, o.Size/2)
	s.analyze(s.open(), 0, 20)
	s.analyze(s.open(), 0, 30)
	if added := s.analyze(s.open(), 0, 30); added != 10 {
		t.Errorf("%d files were added again", added)
	}
	s.verify(0, 30)
}

// dying is a store in which nothing changes after some changes, as when the process is killed.
type dying struct {
	*counted
	left int
}

func (d *dying) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	if d.left--; d.left < 0 {
		return nil, io.ErrClosedPipe
	}
	return d.counted.Create(ctx, path)
}

func (d *dying) Remove(ctx context.Context, path string) error {
	if d.left--; d.left < 0 {
		return io.ErrClosedPipe
	}
	return d.counted.Remove(ctx, path)
}

func TestInterruptedMergeLosesNothing(t *testing.T) {
	const steps = 5 // the new segment, the merged one, and three removals
	for left := range steps {
		s := newSite(t)
		s.analyze(s.open(), 0, 1)
		s.analyze(s.open(), 0, 2)
		mortal := *s.Place
		mortal.Stores = &connectors.Set{Stores: map[string]connectors.Store{"": &dying{s.store, left}}}
		x := mortal.Open(t.Context())
		x.AddTerms(termKind, keyOf(2), Part{}, []byte("0"), wordsOf(2))
		if x.Commit(false) == nil {
			t.Errorf("%d steps were enough", left)
		}
		s.verify(0, 2)
		s.analyze(s.open(), 0, 3)
		s.verify(0, 3)
	}
}

func TestInputThatAnotherWriterHasMerged(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 10)
	s.analyze(s.open(), 0, 20)
	late := s.open()
	search(late, numbers(0, 20), word(1))
	s.analyze(s.open(), 0, 30)
	if s.analyze(late, 0, 31); len(late.Warnings()) > 0 {
		t.Error(late.Warnings())
	}
	s.verify(0, 31)
}

func FuzzRoster(f *testing.F) {
	plain, _ := s2.Decode(nil, newRoster([]fileBlock{{}, {fileID{1, 2}, block{Part{3, 0, 1}, "a", true}}}).encode())
	f.Add(plain)
	f.Fuzz(func(t *testing.T, plain []byte) {
		//lint:ignore SA1019 stored indexes are in S2
		r, err := decodeRoster(s2.Encode(nil, plain))
		for file := 0; err == nil && file < r.files; file++ {
			if blocks, first := r.blocksOf(file); first+len(blocks) > r.blocks {
				t.Fatalf("file %d has blocks beyond the last", file)
			}
		}
	})
}

// TestTermsFormat pins the bytes that other releases rely on. If it fails, raise termsFormat.
func TestTermsFormat(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 600)
	segment := s.open().termsOf(termKind)[0]
	segment.open()
	all, err := s2.Decode(nil, segment.roster.encode())
	s.check(err)
	s.check(segment.readRun(segment.termPages, func(_ int, page []byte) error {
		all = append(all, page...)
		return nil
	}))
	if got := xxh3.Hash(all); termsFormat != 2 || got != 0x3af6056081d0ba90 {
		t.Errorf("format %d has the hash %#x", termsFormat, got)
	}
}
