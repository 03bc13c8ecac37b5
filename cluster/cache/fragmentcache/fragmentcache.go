package fragmentcache

import (
	"crypto/sha256"
	"slices"

	"github.com/winnowdb/winnow/cluster/cache/fragmentstore"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Stage looks up and stores the fragments of one stage. It is safe for concurrent use, and must be closed. A nil *Stage
// caches nothing.
type Stage struct {
	plan    *winnowpb.Stage
	store   *fragmentstore.Store
	digest  [sha256.Size]byte
	sources map[uint32]*source
	// sharesWarnings is set if one task may get a warning that concerns all of them.
	sharesWarnings bool
	spent          spending
}

// New returns the cache of the tasks of s, which must be Cacheable. lookups has the digest of each of LookupStages.
func New(c *diskcache.Cache, s *winnowpb.Stage, session *winnowpb.Session, lookups [][]byte) (*Stage, error) {
	sum, sources, err := digest(s, session, lookups)
	if err != nil {
		return nil, err
	}
	store := new(fragmentstore.Group).Open(c) // a group of its own, because NoteWarnings may take back what it has
	return &Stage{plan: s, store: store, digest: sum, sources: sources, sharesWarnings: computesOnLookups(s)}, nil
}

// NoteWarnings must be called with the counters of each task that has run. If a warning may concern the other tasks
// too, the stage stores nothing, because a query that reused only those would lack it.
func (s *Stage) NoteWarnings(stats *winnowpb.Stats) {
	hasNoFile := func(w warning.Warning) bool { return w.File == "" && !w.IsRefutation() }
	if s != nil && s.sharesWarnings && slices.ContainsFunc(stats.WarningList(), hasNoFile) {
		s.store.Abort()
	}
}

// Close commits the fragments that were passed to Put. Later ones are dropped.
func (s *Stage) Close() {
	if s != nil {
		s.store.Close()
	}
}

// Task is a handle for looking up and storing the fragment of one split.
type Task struct {
	stage  *Stage
	source *source
	skip   *skipping.Scan
	split  *winnowpb.Split
	place  fragmentstore.Place // by what was known of the files before the task
	kept   keeping
}

// Task returns the handle for a split that skip has returned, or nil if its output cannot be cached.
func (s *Stage) Task(split *winnowpb.Split, skip *skipping.Scan) (*Task, error) {
	isUnsettled := func(f *winnowpb.FileRange) bool { return f.Pack == 0 }
	if s == nil || len(split.Files) == 0 || slices.ContainsFunc(split.Files, isUnsettled) {
		return nil, nil
	}
	src := s.sources[split.ScanId]
	if !scan.Cached(src.spec) {
		return nil, nil
	}
	t := &Task{stage: s, source: src, skip: skip, split: split, place: fragmentstore.PlaceOf(src.spec, split)}
	var err error
	t.place, err = t.locate()
	return t, err
}

// locate returns the place of the fragment, which depends on the filters that are known to be true for all rows.
func (t *Task) locate() (fragmentstore.Place, error) {
	if len(t.source.filters) == 0 {
		return t.placeFor(nil), nil
	}
	holds, err := t.skip.Holds(t.split)
	if err != nil {
		return fragmentstore.Place{}, err
	}
	return t.placeFor(holds), nil
}

// finalPlace is the place at which later queries look. The file statistics that the task has returned may prove
// further filters, so they must have been stored.
func (t *Task) finalPlace() (fragmentstore.Place, error) {
	if slices.ContainsFunc(t.split.Files, (*winnowpb.FileRange).GetSummarize) {
		return t.locate()
	}
	return t.place, nil
}

// Get returns the fragment if this node has it, and the caller releases it. Otherwise Holder may know who does.
func (t *Task) Get() *fragmentstore.Fragment {
	f := t.stage.store.Get(t.place, t.stage.plan)
	if f == nil {
		t.findHolder()
	} else {
		t.stage.chargeReused(f)
	}
	return f
}

// Room returns the size of the largest fragment that Put takes. t may be nil.
func (t *Task) Room() int64 {
	if t == nil {
		return 0
	}
	return t.stage.store.Room()
}

// Put stores the fragment on this node. The file statistics from the same run must have been stored.
func (t *Task) Put(m *fragmentstore.Encoded) error {
	at, err := t.finalPlace()
	if err == nil {
		t.stage.store.Put(at, m)
	}
	return err
}

// Tasks has the handle for each split of a task, or nil for one that is not cached. It is empty if the stage is not.
type Tasks []*Task

// HaveRoom reports whether Put may take any of the fragments.
func (ts Tasks) HaveRoom() bool {
	return slices.ContainsFunc(ts, func(t *Task) bool { return t.Room() > 0 })
}

// A mark is a fact about a split.
const (
	halved = iota + 1
	deferred
	kept // see keeping
)

// NoteHalved records that two tasks have read the halves of the only split.
func (ts Tasks) NoteHalved() {
	for _, t := range ts {
		t.note(halved)
	}
}

// WasHalved reports whether an earlier query has called NoteHalved for the same split.
func (ts Tasks) WasHalved() bool { return len(ts) == 1 && ts[0] != nil && ts[0].isNoted(halved) }

// MayDefer reports whether the task may save work in a way that makes its output unfit for the cache. That is so for
// the first such query of plain local files.
func (ts Tasks) MayDefer() bool {
	return !slices.ContainsFunc(ts, func(t *Task) bool {
		return t != nil && (!fragmentstore.IsFirstLocalRead(t.split) || t.isNoted(deferred))
	})
}

// NoteDeferred records that the task has done so. It does nothing if t is nil.
func (t *Task) NoteDeferred() { t.note(deferred) }

func (t *Task) note(mark uint64) {
	if t != nil {
		t.stage.store.PutMark(t.unbounded().Beside(mark), nil)
	}
}

func (t *Task) isNoted(mark uint64) bool {
	_, ok := t.stage.store.Mark(t.unbounded().Beside(mark))
	return ok
}

// unbounded returns a place that ignores the bounds of the filters, so that a query over another time range finds it.
func (t *Task) unbounded() fragmentstore.Place {
	return t.placeFor(slices.Repeat([]skipping.Coverage{skipping.AllRows}, len(t.source.filters)))
}
