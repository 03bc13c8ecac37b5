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
	terms    map[Kind][]*termSegment // from the first listing
	first    *segment                // whose filters were tested first
	warnings warning.List
	writer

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
		requests: make(chan struct{}, requestsAtOnce),
		writer:   writer{batches: map[Kind]*batch{}},
	}
	x.store, x.unlisted = p.Stores.Store(x.folder)
	return x
}

// of returns the segments of a kind, in an order that is the same for all processes.
func (x *Index) of(kind Kind) []*segment {
	if x.segments == nil {
		x.segments = map[Kind][]*segment{}
		if x.unlisted == nil {
			x.unlisted = x.list()
		}
		if x.unlisted != nil {
			x.failed(x.folder, x.unlisted)
		} else if len(x.segments)+len(x.terms) == 0 && !x.mayBeEmpty {
			x.warnings.Add(warning.Statistics.Newf("%s has no index for this release: ANALYZE writes one", redact.Text(x.folder)))
		}
	}
	return x.segments[kind]
}

func (x *Index) list() error {
	var all []segmentFile
	for o, err := range x.store.List(x.ctx, x.folder) {
		if err != nil {
			return err
		}
		if n, ok := parseName(path.Base(o.Path)); ok && !o.IsArchived() {
			all = append(all, segmentFile{n, x, o})
		}
	}
	slices.SortFunc(all, func(a, b segmentFile) int {
		return cmp.Or(cmp.Compare(a.root, b.root), cmp.Compare(a.from, b.from), cmp.Compare(a.unique, b.unique))
	})
	isFirst := x.terms == nil
	if isFirst {
		x.terms = map[Kind][]*termSegment{}
	}
	byName := map[name]*segment{}
	for _, f := range all {
		if f.format == termsFormat {
			if isFirst {
				x.terms[f.kind] = append(x.terms[f.kind], &termSegment{segmentFile: f})
			}
			continue
		}
		s := x.relisted(f)
		byName[f.name] = s
		before := x.segments[s.kind]
		if last := len(before) - 1; last >= 0 && before[last].root == s.root {
			before[last].next = s
		}
		x.segments[s.kind] = append(before, s)
	}
	x.byName = byName
	return nil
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
	segments, err := x.segmentsDuring(kind, wanted)
	for _, s := range segments {
		if d := s.open(); d != nil {
			entries, err := during(d.entries, func(e entry) Span { return e.Span }, wanted)
			if err != nil {
				return nil, err
			}
			for _, e := range entries {
				found = append(found, e.data)
			}
		}
	}
	return found, err
}

// mostListings limits how often segmentsDuring lists the folder.
const mostListings = 5

// segmentsDuring opens the segments for During. If a writer has merged one meanwhile, it lists the folder again,
// because a query that lacks these entries would miss rows.
func (x *Index) segmentsDuring(kind Kind, wanted func([]Span) ([]bool, error)) ([]*segment, error) {
	wasMerged := func(s *segment) bool {
		s.open()
		_, err := s.directory()
		return isGone(err)
	}
	for listings := 1; ; listings++ {
		above := slices.DeleteFunc(slices.Clone(x.of(kind)), func(s *segment) bool { return !s.isAbove(x.rootPath) })
		segments, err := during(above, func(s *segment) Span { return Span{s.from, s.to} }, wanted)
		if err != nil || !slices.ContainsFunc(segments, wasMerged) {
			return segments, err
		}
		if listings == mostListings {
			x.failed(x.folder, errors.New("its files keep changing"))
			return segments, nil
		}
		x.segments = nil
	}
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
