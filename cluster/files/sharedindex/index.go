package sharedindex

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/postings"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/warning"
)

// Place says where the index of a table is.
type Place struct {
	Stores *connectors.Set
	Folder string // as the user has named it
	Root   string // the folder of the table
	// Files is the same for tables that have the same files. They merge and remove each other's segments.
	Files  string
	Memory int64 // of the statement; 0: no limit
	// Spill creates a file for the entries that exceed that memory. If it is nil, they stay in memory.
	Spill func() (sys.File, error)
	// MayBeEmpty is set if the user has not asked for the index, so that its absence is worth no warning.
	MayBeEmpty bool
	Cache      *Cache // may be nil
}

// Kind is a digest of all that a summary depends on, apart from its file.
type Kind [16]byte

// Key names one version of a range of a file.
type Key struct {
	Member diskcache.Member
	Path   string
	Span   // by which it is found: the file's last change, or the times of its rows
}

// Span is a range of seconds since 1970, with both ends.
type Span struct{ From, To int64 }

// Index is the index of a table during one scan or ANALYZE. It is safe for concurrent use, and a nil *Index is empty.
type Index struct {
	ctx         context.Context // Filter has no parameter for it
	store       connectors.Store
	folder      string
	rootPath    string
	root, owner uint64
	mayBeEmpty  bool
	cache       *Cache
	spill       func() (sys.File, error)
	room        int64         // for each of: stripes, entries, the blocks of found terms, and what is not yet written
	held        atomic.Int64  // bytes of those stripes
	read        atomic.Int64  // see TakeBytes
	requests    chan struct{} // a semaphore; see requestsAtOnce

	decoding   sync.Mutex // guards these and termSegment.found among the requests of a lookup
	decoded    []postings.Posting
	foundBytes int64

	mu       sync.Mutex
	unlisted error                   // why the folder cannot be listed
	segments map[Kind][]*segment     // nil: the next lookup lists the folder
	byName   map[name]*segment       // those of the last listing
	terms    map[Kind][]*termSegment // from the first listing, or that of listAgain
	first    *segment                // whose filters were tested first
	warnings warning.List
	writer

	givenUp    map[uint64]bool     // by name.id: the segments that x has removed, or that a tombstone names
	leftovers  []connectors.Object // those that were listed nevertheless, and the tombstones
	relistings int                 // how often listAgain has listed the folder
	announced  announcement        // the arguments of the last Announce
	opened     map[Kind]int        // how often lookups have needed further segments
	// lostUsed says that another writer has merged a segment that lookups have used. An entry that seems to be a
	// repetition may then be the only one.
	lostUsed bool

	listed          []segmentFile // all segments of the last listing
	keyRanges       []*KeyRanges  // nil until they are read
	hasFailed       bool          // a segment was damaged or could not be read
	hasDroppedTerms bool          // a merge has left out files

	searchableBytes int64     // of the entries that lookups have needed
	overflow        *overflow // nil: they are all in memory
}

// memoryPart is the divisor of a statement's memory for Index.room.
const memoryPart = 4

// Open returns the index at p, or nil if p is nil. It reads nothing before the first lookup.
func (p *Place) Open(ctx context.Context) *Index {
	if p == nil {
		return nil
	}
	const own = "/" + connectors.IndexFolder
	x := &Index{
		ctx:      meter.For(ctx, meter.Index),
		folder:   strings.TrimSuffix(strings.TrimSuffix(p.Folder, "/"), own) + own + "/",
		rootPath: p.Root, root: rootOf(p.Root), owner: xxh3.HashString(p.Files), mayBeEmpty: p.MayBeEmpty,
		room:     budget.Lower(segmentBytes, p.Memory/memoryPart),
		spill:    p.Spill,
		cache:    p.Cache,
		givenUp:  map[uint64]bool{},
		opened:   map[Kind]int{},
		requests: make(chan struct{}, requestsAtOnce),
		writer:   writer{batches: map[Kind]*batch{}},
	}
	x.store, x.unlisted = p.Stores.Store(x.folder)
	return x
}

// of returns the segments of a kind, in an order that is the same for all processes.
func (x *Index) of(kind Kind) []*segment {
	if x.segments == nil {
		x.refresh(x.terms == nil)
	}
	return x.segments[kind]
}

func (x *Index) refresh(withTerms bool) {
	x.segments = map[Kind][]*segment{}
	if x.unlisted == nil {
		x.unlisted = x.list(withTerms)
	}
	if x.unlisted != nil {
		x.failed(x.folder, x.unlisted)
	} else if len(x.segments)+len(x.terms) == 0 && !x.mayBeEmpty {
		x.warnings.Add(warning.Statistics.Newf("%s has no index for this release: ANALYZE writes one", redact.Text(x.folder)))
	}
}

func (x *Index) list(withTerms bool) error {
	var listed []connectors.Object
	for o, err := range x.store.List(x.ctx, x.folder) {
		if err != nil {
			return err
		}
		listed = append(listed, o)
	}
	var all []segmentFile
	for _, o := range x.withoutGivenUp(listed) {
		if n, ok := parseName(path.Base(o.Path)); ok && !o.IsArchived() {
			all = append(all, segmentFile{n, x, o})
		}
	}
	slices.SortFunc(all, func(a, b segmentFile) int {
		return cmp.Or(cmp.Compare(a.root, b.root), cmp.Compare(a.from, b.from), cmp.Compare(a.unique, b.unique))
	})
	knownTerms := x.terms
	x.listed = all
	if withTerms {
		x.terms = map[Kind][]*termSegment{}
	}
	byName := map[name]*segment{}
	for _, f := range all {
		if f.format == rangesFormat {
			continue
		}
		if f.format == termsFormat {
			if withTerms {
				x.terms[f.kind] = append(x.terms[f.kind], relistedTerms(f, knownTerms))
			}
			continue
		}
		s := x.relisted(f)
		byName[f.name] = s
		s.reach = s.to
		before := x.segments[s.kind]
		if last := len(before) - 1; last >= 0 {
			if s.reach = max(s.to, before[last].reach); before[last].root == s.root {
				before[last].next = s
			}
		}
		x.segments[s.kind] = append(before, s)
	}
	for n, s := range x.byName {
		x.lostUsed = x.lostUsed || (byName[n] == nil && s.used != nil && n.kind != layoutKind)
	}
	x.byName = byName
	return nil
}

// mostListings limits how often the folder is listed again for segments that are gone.
const mostListings = 16

// listAgain lists the folder if err says that a writer has merged a segment, and reports whether it did. A merge writes
// its output first, so the new listing has the entries.
func (x *Index) listAgain(err error) bool {
	if !isGone(err) || x.relistings == mostListings {
		return false
	}
	x.relistings++
	x.refresh(true)
	x.announce(x.announced)
	return true
}

// OwnKinds returns the kinds of which the table has written segments, or else those of other tables with its folder.
func (x *Index) OwnKinds() map[Kind]bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.of(Kind{})
	names := slices.Collect(maps.Keys(x.byName))
	for _, ofKind := range x.terms {
		for _, s := range ofKind {
			names = append(names, s.name)
		}
	}
	hasWritten := slices.ContainsFunc(names, func(n name) bool { return n.owner == x.owner })
	own := map[Kind]bool{}
	for _, n := range names {
		if standsIn := !hasWritten && n.root == x.root; standsIn || n.owner == x.owner {
			own[n.kind] = true
		}
	}
	return own
}

// Summary is a stored summary.
type Summary struct {
	Data   []byte
	Filter summary.Filter // excludes nothing if there is none, or if it cannot be read
}

// Find returns a summary of a file range. Only those that version 0.3.0 has written have a filter.
func (x *Index) Find(kind Kind, key Key) (_ Summary, ok bool) {
	if x == nil {
		return Summary{}, false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if data, ok := x.batchOf(kind).added[key.Member]; ok {
		return Summary{data, summary.Bloom(nil)}, true
	}
	if found, ok := x.locate(kind, key); ok {
		return Summary{found.data, filter{found.segment, found.entry}}, true
	}
	return Summary{}, false
}

// During returns the data of the summaries of a kind whose spans are wanted, if they were added for the table's folder
// or one above it. wanted must also accept each span that includes a wanted one.
func (x *Index) During(kind Kind, wanted func([]Span) ([]bool, error)) (found [][]byte, err error) {
	if x == nil {
		return nil, nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.findDuring(kind, wanted)
}

// fetchedAtOnce limits the directories that During has in memory.
const fetchedAtOnce = 16

func (x *Index) findDuring(kind Kind, wanted func([]Span) ([]bool, error)) (found [][]byte, _ error) {
	above := slices.DeleteFunc(slices.Clone(x.of(kind)), func(s *segment) bool { return !s.isAbove(x.rootPath) })
	segments, err := during(above, func(s *segment) Span { return Span{s.from, s.to} }, wanted)
	if err != nil {
		return nil, err
	}
	for i, s := range segments {
		if i%fetchedAtOnce == 0 {
			fetch(segments[i:min(len(segments), i+fetchedAtOnce)]...)
		}
		d := s.open()
		if d == nil {
			if _, err := s.directory(); x.listAgain(err) {
				return x.findDuring(kind, wanted)
			} else if isGone(err) { // a query that lacks these entries can miss rows
				x.failed(x.folder, errors.New("its files keep changing"))
			}
			continue
		}
		entries, err := during(d.entries, func(e entry) Span { return e.Span }, wanted)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			found = append(found, slices.Clone(e.data)) // or it would keep the whole directory in memory
		}
		if len(segments) > fetchedAtOnce {
			s.trim()
		}
	}
	return found, nil
}

func during[T any](all []T, spanOf func(T) Span, wanted func([]Span) ([]bool, error)) (kept []T, err error) {
	spans := make([]Span, len(all))
	for i, v := range all {
		spans[i] = spanOf(v)
	}
	verdicts, err := wanted(spans)
	for i, isWanted := range verdicts {
		if isWanted {
			kept = append(kept, all[i])
		}
	}
	return kept, err
}

// isGone reports whether err says that a writer has merged a segment since the listing.
func isGone(err error) bool {
	return errors.Is(err, connectors.ErrChanged) || errors.Is(err, fs.ErrNotExist)
}

// failed notes that a part of the index cannot be read.
func (x *Index) failed(what string, err error) {
	x.hasFailed = true
	switch what = redact.Text(what); {
	case isGone(err) || x.ctx.Err() != nil || len(x.warnings) > 0:
	case errors.Is(err, errDamaged):
		x.warnings.Add(warning.Statistics.Newf("%s is damaged, so it is not used: delete it and run ANALYZE", what))
	default:
		x.warnings.Add(warning.Statistics.Newf("the index is not used, because %s cannot be read: %v", what, err))
	}
}

// TakeBytes returns the number of bytes that were read since the last call.
func (x *Index) TakeBytes() int64 {
	if x == nil {
		return 0
	}
	return x.read.Swap(0)
}

// Warnings says why a part of the index could not be used, if so.
func (x *Index) Warnings() warning.List {
	if x == nil {
		return nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.warnings)
}
