package resultcache

import (
	"runtime"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TestAnswersBound: results stay within the memory limit, and the least recently used one is evicted first.
func TestAnswersBound(t *testing.T) {
	one := func(plan, files byte, size int64) *Result {
		return &Result{plan: Digest{plan}, files: Digest{files}, size: size}
	}
	k := New(100)
	k.put(one(1, 1, 40))
	k.put(one(2, 1, 40))
	if k.Get(Digest{1}, Digest{1}) == nil {
		t.Error("no answer to plan 1")
	}
	k.put(one(3, 1, 40))  // 2 goes
	k.put(one(3, 2, 50))  // replaces the result over other files
	k.put(one(4, 1, 101)) // too large for itself
	for plan, want := range map[byte]bool{1: true, 2: false, 3: true, 4: false} {
		if k.Has(Digest{plan}) != want {
			t.Errorf("plan %d is there: %v", plan, !want)
		}
	}
	k.put(one(1, 1, 40))
	k.put(one(2, 1, 40))
	k.put(one(1, 2, 30))
	k.put(one(3, 1, 40))
	if k.Get(Digest{1}, Digest{1}) != nil || k.Has(Digest{2}) || !k.Has(Digest{1}) || !k.Has(Digest{3}) || k.size != 70 {
		t.Errorf("%d bytes in %d answers", k.size, len(k.byPlan))
	}
}

// TestSmallResultsCountTheirMemory: what a full cache holds on the heap is near its limit.
func TestSmallResultsCountTheirMemory(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{{Name: "n", Type: datatype.BigInt}, {Name: "s", Type: datatype.String}}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	b.Field(0).(*array.Int64Builder).Append(7)
	b.Field(1).(*array.StringBuilder).Append("seven")
	rec := b.NewRecord()
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // pools are emptied by the second
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	for _, warned := range []bool{false, true} {
		k, before := New(2<<20), heap()
		var plan Digest
		for i := range 3000 {
			plan = Digest{byte(i), byte(i >> 8)}
			w, stats := k.NewWriter(nil, plan, time.Time{}), &winnowpb.Stats{}
			if warned {
				stats.Warn(warning.EmptyPartition.Newf("the folder of partition %d does not exist", i))
			}
			w.Add(rec)
			w.Store(map[uint32]*splits.Listing{}, stats)
		}
		held := heap() - before
		t.Logf("%d results of %d bytes, counted as %d", len(k.byPlan), held/int64(len(k.byPlan)), k.size/int64(len(k.byPlan)))
		if held > k.MaxBytes*11/10 || held < k.MaxBytes*7/10 {
			t.Errorf("a cache of %d bytes holds %d", k.MaxBytes, held)
		}
		a := k.Get(plan, FilesDigest(nil))
		if rows, err := a.Rows(); err != nil || len(rows) != 1 || !array.RecordEqual(rows[0], rec) || warned != (len(a.Stats().CodedWarnings) == 1) {
			t.Errorf("the last result is %v with %v: %v", rows, a.Stats(), err)
		}
	}
}

func TestDamageIsNotCached(t *testing.T) {
	k, stats := New(1<<20), &winnowpb.Stats{}
	stats.Warn(warning.DamagedFile.New("a.gz is skipped"))
	k.NewWriter(nil, Digest{1}, time.Time{}).Store(map[uint32]*splits.Listing{}, stats)
	if k.Has(Digest{1}) {
		t.Error("the result is cached")
	}
}

// TestAnswersUnderWay: readers who take their time hold a part of the memory between them.
func TestAnswersUnderWay(t *testing.T) {
	k := New(4 << 20)
	a, b, small := &Writer{into: k}, &Writer{into: k}, &Writer{into: k}
	batch := func(rows int) arrow.Record {
		c := datatype.Nulls(memory.DefaultAllocator, datatype.BigInt, rows)
		return array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "n", Type: datatype.BigInt, Nullable: true}}, nil), []arrow.Array{c}, int64(rows))
	}
	a.Add(batch(128_000))
	b.Add(batch(128_000))
	if a.Closed || !b.Closed || k.gathered != a.size {
		t.Errorf("%d of %d bytes, the second is gathered: %v", k.gathered, a.size, !b.Closed)
	}
	k.gathered += k.MaxBytes // as if small results had filled the rest
	if small.Add(batch(1)); small.Closed {
		t.Error("a small result is not gathered")
	}
	k.gathered -= k.MaxBytes
	small.Stop()
	if a.Stop(); k.gathered != 0 {
		t.Errorf("%d bytes are left", k.gathered)
	}
}

// TestFilesDigest: every part of a listing counts, and where it stands.
func TestFilesDigest(t *testing.T) {
	seen := map[Digest]string{}
	add := func(what string, scans map[uint32]*splits.Listing) {
		d := FilesDigest(scans)
		if other, ok := seen[d]; ok {
			t.Errorf("%s is %s", what, other)
		}
		seen[d] = what
		if FilesDigest(scans) != d {
			t.Errorf("%s is not itself", what)
		}
	}
	listing := func(files ...*winnowpb.FileRange) *splits.Listing {
		return &splits.Listing{Splits: []*winnowpb.Split{{Files: files}}}
	}
	file := func(change func(f *winnowpb.FileRange)) *winnowpb.FileRange {
		f := &winnowpb.FileRange{Path: "/t/a", Size: 10, Etag: "x", ModTimeUnixNanos: 5, Length: 10}
		change(f)
		return f
	}
	plain := file(func(*winnowpb.FileRange) {})
	add("nothing", nil)
	add("a file", map[uint32]*splits.Listing{1: listing(plain)})
	add("a file twice", map[uint32]*splits.Listing{1: listing(plain, plain)})
	add("another scan's file", map[uint32]*splits.Listing{2: listing(plain)})
	add("two splits", map[uint32]*splits.Listing{1: {Splits: []*winnowpb.Split{{Files: []*winnowpb.FileRange{plain}}, {}}}})
	for what, change := range map[string]func(f *winnowpb.FileRange){
		"path": func(f *winnowpb.FileRange) { f.Path = "/t/b" }, "size": func(f *winnowpb.FileRange) { f.Size = 11 },
		"version": func(f *winnowpb.FileRange) { f.Etag = "y" }, "time": func(f *winnowpb.FileRange) { f.ModTimeUnixNanos = 6 },
		"offset": func(f *winnowpb.FileRange) { f.Offset = 1 }, "length": func(f *winnowpb.FileRange) { f.Length = 9 },
		"partition": func(f *winnowpb.FileRange) { f.Partition = "day=1" },
		"shift":     func(f *winnowpb.FileRange) { f.Path, f.Etag = "/t/", "ax" },
	} {
		add(what, map[uint32]*splits.Listing{1: listing(file(change))})
	}
	warned := listing(plain)
	warned.Warn(warning.EmptyPartition.New("a folder is not there"))
	add("a warning", map[uint32]*splits.Listing{1: warned})
}
