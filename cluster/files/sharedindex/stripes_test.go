package sharedindex

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/text/words"
)

// These tests write Bloom filters as version 0.3.0 did.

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

func newDirectory(entries []entry, stripes int) *directory {
	d := &directory{entries: entries, ends: make([]int64, stripes)}
	for k := range d.ends {
		d.ends[k] = d.start(k) + int64(d.offsets(k)[len(entries)]) + checksumBytes
	}
	return d
}

func (d *directory) writeStripes(w *sectionWriter, filters ...summary.Bloom) {
	for k := range d.ends {
		var stripe []byte
		for i, filter := range filters {
			first, end := d.span(&d.entries[i], k)
			stripe = append(stripe, filter[first*summary.BlockBytes:end*summary.BlockBytes]...)
		}
		w.write(stripe)
	}
}

// writeFilters writes a segment with the files in [from, to).
func (s site) writeFilters(from, to, stripes int) {
	var entries []entry
	var filters []summary.Bloom
	for file := from; file < to; file++ {
		key, filter := keyOf(file), filterOf(file)
		entries = append(entries, entry{key.Member, key.Span, nil, len(filter) / summary.BlockBytes, nil})
		filters = append(filters, filter)
	}
	x, d := s.open(), newDirectory(entries, stripes)
	head := d.encode()
	s.check(x.create(x.newName(Format, termKind, Span{int64(from), int64(to)}, len(head)), func(w *sectionWriter) error {
		w.write(head)
		d.writeStripes(w, filters...)
		return nil
	}))
}

func (s site) verifyFilters(x *Index, from, to int, hashes ...uint64) {
	s.Helper()
	for file := from; file < to; file++ {
		found, ok := x.Find(termKind, keyOf(file))
		want := filterOf(file)
		differs := func(h uint64) bool { return mayHave(found, h) != want.MayHave(h) }
		if !ok || slices.ContainsFunc(hashes, differs) {
			s.Fatalf("file %d is missing or differs; %v", file, x.Warnings())
		}
	}
}

func TestLookupReadsOneStripe(t *testing.T) {
	s := newSite(t)
	s.writeFilters(0, 1000, 11)
	s.verifyFilters(s.open(), 0, 1000, 12345<<48)
	if _, size := s.stored(); s.store.requests.Load() != 2 || s.store.bytes.Load() > size/8 {
		t.Errorf("%d requests have read %d of %d bytes", s.store.requests.Load(), s.store.bytes.Load(), size)
	}
}

func TestStripesWithLittleMemory(t *testing.T) {
	s := newSite(t)
	s.Memory = 2 << 20
	hashes := []uint64{0, 1 << 63, 1<<63 - 1, math.MaxUint64}
	for i := range 100 {
		hashes = append(hashes, word(i))
	}
	for from := 0; from < 1000; from += 100 {
		s.writeFilters(from, from+100, 7)
	}
	s.verifyFilters(s.open(), 0, 1000, hashes...)
}

func TestFiltersStayUntilTheirLastFileIsGone(t *testing.T) {
	s := newSite(t)
	s.writeFilters(0, 10, 1)
	s.writeFilters(10, 20, 1)
	for range 2 {
		x := s.open()
		s.verifyFilters(x, 19, 20, 1, 2, 3)
		s.check(x.Commit(true))
	}
	if paths, _ := s.stored(); len(paths) != 1 {
		t.Errorf("the segments are %q", paths)
	}
}

func TestUnreadableStripeExcludesNothing(t *testing.T) {
	s := newSite(t)
	s.writeFilters(1, 2, 1)
	if found, ok := s.open().Find(termKind, keyOf(1)); !ok || mayHave(found, word(1), word(2)) {
		t.Fatal("the intact filter excludes nothing")
	}
	paths, size := s.stored()
	s.flip(paths[0], size-1)
	x := s.open()
	found, ok := x.Find(termKind, keyOf(1))
	if !ok || !mayHave(found, word(1), word(2)) || len(x.Warnings()) != 1 {
		t.Errorf("a damaged filter must pass each hash, and warn; found: %t, warnings: %v", ok, x.Warnings())
	}
}

// TestFormat pins the bytes that other releases rely on. If it fails, raise Format.
func TestFormat(t *testing.T) {
	// Version 0.3.0 has built it of {"Grüße":"a\nlonger_than_sixteen_bytes 10.1.2.3"}.
	filter, err := hex.DecodeString("e0016c10c14408810810c48a6080b0a10001f145202b40c2f010100e600c88d0")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"Grüße longer_than_sixteen_bytes 10.1.2.3": true, "10.3.2.1": false} {
		sought := words.Sought{AnyOf: []words.Pattern{words.Equal(text)}}
		if summary.Bloom(filter).MayMatch(summary.NewLookup(sought.Terms(words.Source{})...)) != want {
			t.Errorf("the hashes of %q have changed", text)
		}
	}
	d := newDirectory([]entry{{keyOf(1).Member, Span{1, 2}, []byte("a"), 1, nil}}, 1)
	plain, _ := s2.Decode(nil, d.encode())
	var b bytes.Buffer
	w := &sectionWriter{name: name{format: Format}, out: &b}
	w.write(plain)
	w.offset = w.name.head
	d.writeStripes(w, filter)
	if xxh3.Hash(b.Bytes()) != 0x969391e81314bc21 {
		t.Errorf("format %d has the hash %#x", Format, xxh3.Hash(b.Bytes()))
	}
}
