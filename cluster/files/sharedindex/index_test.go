package sharedindex

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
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
)

// counted is a store that counts what is read.
type counted struct {
	*local.Store
	requests, bytes atomic.Int64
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

// filterOf returns a filter of up to 64 KiB, which lets a tenth of all hashes pass.
func filterOf(file int) summary.Bloom {
	rnd := rand.New(rand.NewPCG(uint64(file), 1))
	var filter []byte
	for range rnd.IntN(2<<rnd.IntN(11)) * summary.BlockBytes / 8 {
		one, other := rnd.Uint64(), rnd.Uint64()
		filter = binary.LittleEndian.AppendUint64(filter, one|other)
	}
	return filter
}

// analyze adds the files in [from, to) that x lacks, and returns their number.
func (s site) analyze(x *Index, from, to int) (added int) {
	for file := from; file < to; file++ {
		if _, ok := x.Find(Kind{}, keyOf(file)); !ok {
			x.Add(Kind{}, keyOf(file), fmt.Append(nil, file), filterOf(file))
			added++
		}
	}
	if err := x.Commit(true); err != nil {
		s.Fatal(err)
	}
	return added
}

func (s site) open() *Index { return s.Open(s.Context()) }

func (s site) stored() (paths []string, bytes int64) {
	for _, segment := range s.open().of(Kind{}) {
		paths, bytes = append(paths, segment.object.Path), bytes+segment.object.Size
	}
	return paths, bytes
}

// verify compares the files in [from, to) with what was added.
func (s site) verify(from, to int, hashes ...uint64) {
	s.Helper()
	x := s.open()
	for file := from; file < to; file++ {
		found, ok := x.Find(Kind{}, keyOf(file))
		want := filterOf(file)
		differs := func(h uint64) bool { return mayHave(found, h) != want.MayHave(h) }
		if !ok || string(found.Data) != fmt.Sprint(file) || slices.ContainsFunc(hashes, differs) {
			s.Fatalf("file %d is missing or differs; %v", file, x.Warnings())
		}
	}
}

func mayHave(found Summary, hashes ...uint64) bool {
	return found.Filter.MayMatch(summary.NewLookup(hashes))
}

func someHashes() []uint64 {
	all := []uint64{0, 1 << 63, 1<<63 - 1, math.MaxUint64}
	for i := range 300 {
		all = append(all, xxh3.HashString(fmt.Sprint(i)))
	}
	return all
}

func TestLookupReadsOneStripe(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 1000)
	s.verify(0, 1000, 12345<<48)
	if _, size := s.stored(); s.store.requests.Load() != 2 || s.store.bytes.Load() > size/8 {
		t.Errorf("%d requests have read %d of %d bytes", s.store.requests.Load(), s.store.bytes.Load(), size)
	}
}

func TestLittleMemory(t *testing.T) {
	s := newSite(t)
	s.Memory = 2 << 20
	s.analyze(s.open(), 0, 1000)
	if paths, _ := s.stored(); len(paths) < 8 {
		t.Errorf("the writer has held its entries for %d segments", len(paths))
	}
	s.verify(0, 1000, someHashes()...)
}

func TestSegmentsFollowTheFiles(t *testing.T) {
	s, fresh := newSite(t), newSite(t)
	const kept, step = 600, 30
	for to := step; to <= 3*kept; to += step {
		if added := s.analyze(s.open(), max(0, to-kept), to); added != step {
			t.Fatalf("up to file %d, %d were added", to, added)
		}
	}
	s.verify(2*kept, 3*kept, someHashes()...)
	fresh.analyze(fresh.open(), 2*kept, 3*kept)
	_, least := fresh.stored()
	if paths, size := s.stored(); len(paths) > 4 || size > 2*least {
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
	if paths, _ := s.stored(); len(paths) != 2 {
		t.Errorf("the segments are %q, want one for each table", paths)
	}
	s.verify(0, 60, someHashes()...)
}

func TestCutSegmentIsReportedAndReplaced(t *testing.T) {
	s := newSite(t)
	s.analyze(s.open(), 0, 50)
	paths, size := s.stored()
	if err := os.Truncate(paths[0], size-1); err != nil {
		t.Fatal(err)
	}
	x := s.open()
	if added := s.analyze(x, 0, 50); added != 50 || len(x.Warnings()) != 1 {
		t.Errorf("%d files were added again, with the warnings %v", added, x.Warnings())
	}
	if now, _ := s.stored(); slices.Contains(now, paths[0]) {
		t.Error("the segment is still there")
	}
}

func TestUnreadableStripeExcludesNothing(t *testing.T) {
	s := newSite(t)
	x := s.open()
	x.Add(Kind{}, keyOf(1), nil, make(summary.Bloom, summary.BlockBytes))
	if err := x.Commit(true); err != nil {
		t.Fatal(err)
	}
	if found, ok := s.open().Find(Kind{}, keyOf(1)); !ok || mayHave(found, 1) {
		t.Fatal("the intact filter excludes nothing")
	}
	paths, size := s.stored()
	stored, err := os.ReadFile(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	stored[size-1]++
	if err := os.WriteFile(paths[0], stored, 0o600); err != nil {
		t.Fatal(err)
	}
	x = s.open()
	found, ok := x.Find(Kind{}, keyOf(1))
	if !ok || !mayHave(found, 1) || !mayHave(found, 2) || len(x.Warnings()) != 1 {
		t.Errorf("a damaged filter must pass each hash, and warn; found: %t, warnings: %v", ok, x.Warnings())
	}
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
	d := newDirectory([]entry{{data: []byte("a"), blocks: 3}})
	plain, _ := s2.Decode(nil, d.encode())
	f.Add(plain, uint16(d.ends[0]))
	f.Fuzz(func(t *testing.T, plain []byte, length uint16) {
		d, err := decodeDirectory(s2.Encode(nil, plain), int64(length))
		if err == nil && d.offsets(0)[len(d.entries)] > int(length) {
			t.Error("the filters are longer than the segment")
		}
	})
}

// TestFormat pins the bytes that other releases rely on. If it fails, raise Format.
func TestFormat(t *testing.T) {
	var text summary.Text
	text.Add([]byte(`{"Grüße":"a\nlonger_than_sixteen_bytes 10.1.2.3"}`))
	text.MarkIrregular()
	d := newDirectory([]entry{{keyOf(1).Member, Span{1, 2}, []byte("a"), 1, text.Finish()}})
	plain, _ := s2.Decode(nil, d.encode())
	var b bytes.Buffer
	if err := d.write(&b, name{}, plain); err != nil || Format != 1 || xxh3.Hash(b.Bytes()) != 0x969391e81314bc21 {
		t.Errorf("format %d has the hash %#x; %v", Format, xxh3.Hash(b.Bytes()), err)
	}
}
