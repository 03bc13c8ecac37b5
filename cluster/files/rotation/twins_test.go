package rotation

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// countingStore has objects whose content is their ETag.
type countingStore struct {
	connectors.Store
	reads atomic.Int64
}

func (s *countingStore) OpenRange(_ context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	s.reads.Add(1)
	return io.NopCloser(strings.NewReader(o.ETag[off : off+n])), nil
}

func TestVersionsAreComparedOnce(t *testing.T) {
	disk, err := diskcache.New(t.TempDir(), 64<<20, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	cache := Cache{Disk: disk, Settled: func(connectors.Object) bool { return true }}
	for _, step := range []struct {
		rotated      string
		twins, reads int
	}{{"ab", 1, 2}, {"ab", 1, 0}, {"ax", 0, 2}, {"ax", 0, 0}} {
		store := &countingStore{}
		twins, err := Twins(NewScope(t.Context()).Context(t.Context(), cache), store, []connectors.Object{
			{Path: "s3://b/a.log", Size: 3, ETag: "abc"}, {Path: "s3://b/a.log.1", Size: 2, ETag: step.rotated},
		})
		if err != nil || len(twins) != step.twins || int(store.reads.Load()) != step.reads {
			t.Errorf("%+v: got %v after %d reads, %v", step, twins, store.reads.Load(), err)
		}
	}
}

func lines(from, to int) (text string) {
	for n := from; n < to; n++ {
		text += fmt.Sprintf("event %x was handled\n", uint32(n)*2654435761)
	}
	return text
}

func gz(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	z.Write([]byte(text)) // a buffer takes all
	z.Close()
	return b.String()
}

func zst(text string) string { return string(zstd.EncodeTo(nil, []byte(text))) }

func TestWhichFileIsSkipped(t *testing.T) {
	type files = map[string]string
	a, b := lines(0, 100), lines(100, 1000)
	corrupt := gz(b)[:10] + strings.Repeat("\xff", 10)
	for name, c := range map[string]struct {
		files          files
		later, skipped string // later was written an hour after the others
	}{
		"corrupt":          {files: files{"a": a, "a.gz": corrupt}},
		"corrupt member":   {files: files{"a": a, "a.gz": gz(a) + corrupt}},
		"trailing bytes":   {files: files{"a": a, "a.gz": gz(a) + gz(b)[1:]}},
		"wrong checksum":   {files: files{"a": a, "a.gz": gz(a)[:len(gz(a))-8] + "12345678"}},
		"cut":              {files{"a": a, "a.zst": zst(a)[:300]}, "", "a.zst"},
		"cut trailer":      {files{"a": a, "a.zst": zst(a)[:len(zst(a))-2]}, "", "a.zst"},
		"cut, too large":   {files: files{"a": a, "a.zst": zst(b)[:len(a)+100]}},
		"cut second frame": {files: files{"a": a, "a.zst": zst(a) + zst(b)[:300]}},
		"cut beside empty": {files: files{"a": "", "a.gz": gz(b)[:30]}},

		"equal forms":       {files{"a": a, "a.gz": gz(a)}, "", "a.gz"},
		"longer plain":      {files{"a": a + b, "a.gz": gz(a)}, "", "a.gz"},
		"longer compressed": {files{"a": a, "a.gz": gz(a + b)}, "", "a"},
		"longest of three":  {files{"a": a, "a.gz": gz(a + b + a), "a.zst": zst(a + b)}, "", "a a.zst"},

		"longer log":       {files{"a.log": a + b, "a.log.1": a}, "", "a.log.1"},
		"longer rotation":  {files: files{"a.log": a, "a.log.1": a + b}},
		"copy of idle log": {files{"a.log": a, "a.log.1": a, "a.log.2": b}, "a.log.1", "a.log.1"},
		"written again":    {files{"a.log": a, "a.log.1": a}, "a.log", ""},
		"older is equal":   {files{"a.log": a, "a.log.1": b, "a.log.2": a}, "a.log.2", ""},
		"chain":            {files: files{"a.log": a + a + a, "a.log.1": a + a, "a.log.2": a}},
		"early upload":     {files{"a.log": a, "a.log.1.gz": gz(a + b)}, "a.log.1.gz", "a.log"},
		"same banner":      {files{"a.log": a, "a.log.1.gz": gz(a + b)}, "a.log", ""},
	} {
		var listed []connectors.Object
		for _, file := range slices.Sorted(maps.Keys(c.files)) {
			o := connectors.Object{Path: file, Size: int64(len(c.files[file])), ETag: c.files[file]}
			if file == c.later {
				o.ModTime = o.ModTime.Add(time.Hour)
			}
			listed = append(listed, o)
		}
		twins, err := Twins(t.Context(), &countingStore{}, listed)
		if got := strings.Join(slices.Sorted(maps.Keys(twins)), " "); got != c.skipped || err != nil {
			t.Errorf("%s: skipped %q, want %q: %v", name, got, c.skipped, err)
		}
	}
}

func TestBatchesKeepTwinsTogether(t *testing.T) {
	names := []string{"a.err", "a.log", "b.log"}
	pairs := [][2]string{{"a.1.err", "a.err"}, {"a.1.log", "a.log"}, {"b-20250159.log", "b.log"}}
	for n := 1; n < 60; n++ {
		dated := fmt.Sprintf("b-202501%02d.log", n)
		names = append(names, fmt.Sprintf("a.%d.err", n), fmt.Sprintf("a.%d.log", n), dated, dated+".gz")
		pairs = append(pairs, [2]string{dated, dated + ".gz"})
	}
	slices.Sort(names)
	var files []connectors.Object
	for _, next := range names {
		files = append(files, connectors.Object{Path: next})
		waits := names[Decided(files, next)]
		for _, pair := range pairs {
			if pair[0] < waits && waits <= pair[1] {
				t.Errorf("a batch that ends with %s separates %s", next, pair)
			}
		}
	}
}

func TestLogsThatAreKeptOpen(t *testing.T) {
	for names, want := range map[string]string{
		"a.log.1.gz a.log.2.gz": "a.log.1.gz a.log.2.gz",
		"a.log.2 a.log.tmp":     "a.log.2 a.log.tmp",
		"00.log.gz 01.log.gz":   "",
	} {
		if got := strings.Join(Rules{}.Logs(strings.Fields(names)), " "); got != want {
			t.Errorf("%s: got %q, want %q", names, got, want)
		}
	}
}

func TestBzip2CutInItsChecksum(t *testing.T) {
	const packed = "\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\x63\x3e\xd6\xe2\x00\x00\x00\xc1\x00\x00" +
		"\x10\x20\x00\x20\x00\x21\x00\x82\xb1\x77\x24\x53\x85\x09\x06\x33\xed\x6e\x20"
	text := strings.Repeat("a\n", 100)
	for size := len(packed) - 10; size < len(packed); size++ {
		twins, err := Twins(t.Context(), &countingStore{}, []connectors.Object{
			{Path: "a", Size: int64(len(text)), ETag: text}, {Path: "a.bz2", Size: int64(size), ETag: packed},
		})
		if twins["a.bz2"].Of != "a" || err != nil {
			t.Errorf("%d bytes: got %v, %v", size, twins, err)
		}
	}
}
