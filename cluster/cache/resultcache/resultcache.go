// Package resultcache caches the results of queries in memory. A result is used again if a later query has the same
// plan and reads the same versions of the same files.
//
// Read Cache first.
//
// The key has two halves. PlanDigest is computed from the plan and not from the SQL text, so it covers the definitions
// of tables and views, row filters and masks. FilesDigest needs a complete listing, which a query otherwise does while
// it runs, so the caller lists ahead only if Cache.Has finds the plan, or another query is running it (see
// Writer.Await). A result is stored under the listing of the run that computed it, and only if that run has succeeded
// and all its files were settled before that listing began (see Writer.Store). A file that changes during the run
// therefore causes a miss the next time.
package resultcache

import (
	"container/list"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// DefaultSize is the default size of the cache, in bytes.
	DefaultSize = 64 << 20
	// largestResult is the size of the largest result that is cached, in bytes.
	largestResult = 8 << 20
	// Results that are still being read may take up 1/gatheredPart of the cache's size.
	gatheredPart = 4
	// A result of at most 1/smallPart of the cache's size is always copied, so that other clients' unread results cannot keep it out of the cache.
	smallPart = 1024
	// The memory overhead of a result, in bytes, beyond its encoded rows: for its entry (including the map and list slots), for each batch, and for each
	// byte of its encoded counts of bad data, if any.
	resultOverhead = 320
	batchOverhead  = 96
	statsOverhead  = 512
	statsFactor    = 4
)

// Digest identifies a plan, or a list of files.
type Digest [sha256.Size]byte

// Result is the cached result of running a plan over a specific set of files. Its rows are stored encoded, because an Arrow array takes several hundred
// bytes even for one value.
type Result struct {
	plan, files Digest
	batches     []*winnowpb.Batch
	stats       *winnowpb.Stats // nil if it would be empty
	size        int64           // bytes of memory
}

// Rows returns the rows in plain types, as wire.Decode does. The caller releases them.
func (a *Result) Rows() ([]arrow.Record, error) {
	rows := make([]arrow.Record, len(a.batches))
	for i, b := range a.batches {
		var err error
		if rows[i], err = wire.Decode(b); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// Stats returns a copy of the result's warnings and its counters of malformed data.
func (a *Result) Stats() *winnowpb.Stats {
	if a.stats == nil {
		return &winnowpb.Stats{}
	}
	return proto.CloneOf(a.stats)
}

// Cache is a cache of results, one per plan. When it is full, it removes the least recently used result. Several goroutines may use it.
type Cache struct {
	MaxBytes int64

	mu     sync.Mutex
	byPlan map[Digest]*list.Element // of *Result
	order  list.List                // the most recently used first
	size   int64
	// gathered is the number of bytes of results that are still being read.
	gathered int64
	// leaders has, by plan, the writer whose result other queries may wait for.
	leaders map[Digest]*Writer
}

// New returns a cache with the given size limit in bytes.
func New(most int64) *Cache {
	return &Cache{MaxBytes: most, byPlan: map[Digest]*list.Element{}, leaders: map[Digest]*Writer{}}
}

// Has reports whether the cache holds a result for plan, regardless of which files it was computed from.
func (k *Cache) Has(plan Digest) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.byPlan[plan] != nil
}

// Get returns the result of plan over files, or nil.
func (k *Cache) Get(plan, files Digest) *Result {
	k.mu.Lock()
	defer k.mu.Unlock()
	e := k.byPlan[plan]
	if e == nil || e.Value.(*Result).files != files {
		return nil
	}
	k.order.MoveToFront(e)
	return e.Value.(*Result)
}

// put adds a result to the cache, replacing any earlier result of the same plan.
func (k *Cache) put(a *Result) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if e := k.byPlan[a.plan]; e != nil {
		k.drop(e)
	}
	if a.size > k.MaxBytes {
		return
	}
	k.byPlan[a.plan] = k.order.PushFront(a)
	for k.size += a.size; k.size > k.MaxBytes; {
		k.drop(k.order.Back())
	}
}

func (k *Cache) drop(e *list.Element) {
	a := k.order.Remove(e).(*Result)
	delete(k.byPlan, a.plan)
	k.size -= a.size
}

// gather reserves n more bytes for a result that is still being read and already occupies size bytes. A negative n releases bytes. It returns false if
// there is no room.
func (k *Cache) gather(size, n int64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if n > 0 && k.gathered+n > k.MaxBytes/gatheredPart && size+n > k.MaxBytes/smallPart {
		return false
	}
	k.gathered += n
	return true
}

// Writer copies the rows of a result for the cache while they are computed.
type Writer struct {
	into    *Cache
	set     *connectors.Set
	plan    Digest
	begun   time.Time // before the files were listed
	batches []*winnowpb.Batch
	size    int64
	Closed  bool // nothing more is copied: the result is too large, is incomplete, or is in the cache

	// These are set when it becomes a leader.
	files    Digest        // zero: they are listed while the plan runs
	released chan struct{} // closed when it is no longer worth waiting for
	leads    bool          // released is open; the mutex of the cache guards it
}

// NewWriter returns a writer of one result of plan. set contains the stores of its files, and begun is a time before
// they were listed. Unless Await returns a result or an error, the caller must end with Store or Stop.
func (k *Cache) NewWriter(set *connectors.Set, plan Digest, begun time.Time) *Writer {
	return &Writer{into: k, set: set, plan: plan, begun: begun}
}

// Add copies a batch of the result.
func (k *Writer) Add(rec arrow.Record) {
	if k.Closed {
		return
	}
	if k.size+vec.Size(rec) > largestResult {
		k.Stop()
		return
	}
	err := wire.Encode(rec, 0, func(b *winnowpb.Batch) error {
		b.Ipc = slices.Clone(b.Ipc) // without the spare room of its buffer
		n := int64(cap(b.Ipc)) + batchOverhead
		if !k.into.gather(k.size, n) {
			return errNoRoom
		}
		k.batches, k.size = append(k.batches, b), k.size+n
		return nil
	})
	if err != nil { // the query goes on without the cache
		k.Stop()
	}
}

var errNoRoom = errors.New("the result cache has no room")

// Stop ends the copying and drops the rows.
func (k *Writer) Stop() {
	k.into.gather(k.size, -k.size)
	k.batches, k.size, k.Closed = nil, 0, true
	k.Release()
}

// Store puts the result into the cache. It is called after the last batch, with the file listings of the plan's scans.
// The result is not cached if a listing is incomplete, or if a file is so new that a later change could go unnoticed.
func (k *Writer) Store(listed map[uint32]*splits.Listing, stats *winnowpb.Stats) {
	defer k.Stop()
	mayBeMisread := len(stats.WarningList().WithCode(warning.DamagedFile)) > 0 // the network may have done the damage
	areKnown := listed != nil && k.areSettled(listed, k.begun) && stats.FilesGrown == 0
	if !areKnown || mayBeMisread {
		return
	}
	a := &Result{plan: k.plan, files: FilesDigest(listed), batches: k.batches, size: k.size + resultOverhead}
	kept := &winnowpb.Stats{
		BadRows: stats.BadRows, BadValues: stats.BadValues, ExtraFields: stats.ExtraFields, LongLines: stats.LongLines,
		BadUtf8: stats.BadUtf8, Bad: stats.Bad,
	}
	// ANALYZE can outdate what was said about statistics, without changing a file.
	isOfIndex := func(w *winnowpb.Warning) bool { return w.Code == string(warning.Statistics) }
	kept.CodedWarnings = slices.DeleteFunc(slices.Clone(stats.CodedWarnings), isOfIndex)
	if n := int64(proto.Size(kept)); n > 0 {
		a.stats, a.size = kept, a.size+statsOverhead+statsFactor*n
	}
	k.into.put(a)
}

func (k *Writer) areSettled(listed map[uint32]*splits.Listing, at time.Time) bool {
	for _, l := range listed {
		if !l.Settled(k.set, at) {
			return false
		}
	}
	return true
}

// Cacheable reports whether the result of plan may be cached. The plan must read only files and use only deterministic functions, so that it returns the
// same rows as long as the files are unchanged. Its tables must also allow caching.
func Cacheable(plan *winnowpb.Plan) bool {
	if !slices.ContainsFunc(plan.Stages, func(s *winnowpb.Stage) bool { return len(s.Scans) > 0 }) {
		return false
	}
	return !slices.ContainsFunc(plan.Stages, func(s *winnowpb.Stage) bool {
		return slices.ContainsFunc(s.Scans, func(src *winnowpb.ScanSource) bool { return src.SampleBytes > 0 }) || !Repeatable(s.Root)
	})
}

// Repeatable reports whether the operators of n always return the same rows for the same files. A function call without arguments that was not folded to
// a constant counts as time-dependent.
func Repeatable(n *winnowpb.Node) bool {
	same := true
	wire.EachMessage(n, func(m proto.Message) bool {
		switch m := m.(type) {
		case *winnowpb.Transform, *winnowpb.HandlerScan, *winnowpb.FileJob, *winnowpb.Sample, *winnowpb.Write:
			same = false
		case *winnowpb.Scan:
			same = same && scan.Cached(m)
		case *winnowpb.Call:
			f := funcs.FindScalar(m.Name)
			same = same && len(m.Args) > 0 && (f == nil || !f.Volatile && !f.Outside)
		}
		return same
	})
	return same
}

// PlanDigest returns a digest of everything that the result of a plan depends on, except the files: expressions, formats, folders, the user, the time
// zone and the settings. Of the current time, it includes only the year and the zone offset (see funcs.Session.Period). Other uses of the time have
// already been folded to constants, or make the plan uncacheable.
func PlanDigest(plan *winnowpb.Plan) (Digest, error) {
	session := plan.Session
	s, err := wire.Session(session)
	if err != nil {
		return Digest{}, err
	}
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(&winnowpb.Plan{Stages: plan.Stages, Session: &winnowpb.Session{
		NowUnixNanos: s.Period(),
		TimeZone:     session.TimeZone, User: session.User, Database: session.Database, Settings: session.Settings,
	}})
	if err != nil {
		return Digest{}, diag.Errorf(diag.Internal, "write a plan: %w", err)
	}
	return sha256.Sum256(b), nil
}

// FilesDigest returns a digest of the files that scans read: their versions, their splits, and the warnings about them.
func FilesDigest(scans map[uint32]*splits.Listing) (d Digest) {
	h := sha256.New()
	for _, id := range slices.Sorted(maps.Keys(scans)) {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(id)))
		scans[id].Digest(h)
	}
	h.Sum(d[:0])
	return d
}
