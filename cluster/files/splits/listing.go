package splits

import (
	"context"
	"crypto/sha256"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Listing is the list of files that one scan reads: the splits that List returns, in their order, and its warnings.
type Listing struct {
	Splits []*winnowpb.Split // only the last ones if it is Partial
	Rest   *filesource.Rest  // counts the files that the listing has passed over; may be nil

	ranges       int       // in Splits
	dropped      *digester // of the earlier splits; nil: there are none
	droppedFiles int
	unsettled    bool // one of those files is

	mu       sync.Mutex
	warnings warning.List
}

const (
	// fileBytes is about what a listed file takes in its split.
	fileBytes = 256
	// lastFiles is the number of files that even a Partial listing has, as a sample for advice.
	lastFiles = listing.KeptFiles / 10
)

// Add appends a split and charges it to memory. The listing becomes Partial when it is too long or memory is short.
// The caller can then release the charges.
func (l *Listing) Add(split *winnowpb.Split, memory *budget.Budget) {
	l.Splits, l.ranges = append(l.Splits, split), l.ranges+len(split.Files)
	if !l.Partial() {
		memory.Grow(fileBytes * int64(len(split.Files)))
		if fits := l.ranges <= lastFiles || l.ranges <= listing.KeptFiles && !memory.Short(); fits {
			return
		}
		l.dropped = &digester{Hash: sha256.New()}
	}
	for l.ranges > lastFiles {
		l.dropFirst()
	}
}

func (l *Listing) dropFirst() {
	first := l.Splits[0]
	l.Splits[0] = nil
	l.Splits, l.ranges = l.Splits[1:], l.ranges-len(first.Files)
	l.dropped.split(first)
	l.droppedFiles += CountFiles(first)
	l.unsettled = l.unsettled || slices.ContainsFunc(first.Files, func(f *winnowpb.FileRange) bool { return f.Pack == 0 })
}

// Partial reports whether l has only a digest of its earlier splits.
func (l *Listing) Partial() bool { return l.dropped != nil }

// Files returns the number of files that were listed.
func (l *Listing) Files() int { return l.droppedFiles + CountFiles(l.Splits...) }

// Warn adds a warning; it may be called from several goroutines.
func (l *Listing) Warn(w warning.Warning) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.warnings.Add(w)
}

// Warnings returns the warnings in lexical order.
func (l *Listing) Warnings() warning.List {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.SortedFunc(slices.Values(l.warnings), func(a, b warning.Warning) int {
		return strings.Compare(a.Text, b.Text)
	})
}

// settledAge is the age after which the modification time of a file identifies its version. A younger file can be written again within the same tick of
// the clock.
const settledAge = 2 * time.Second

// IsSettled reports whether a later rewrite of o is certain to change its listed version. The argument at must be no later than the time when o was
// listed.
func IsSettled(set *connectors.Set, o connectors.Object, at time.Time) bool {
	if o.Listed != nil { // such a file is never rewritten
		return o.Listed.Commit != 0
	}
	if o.ETag == "" && o.ModTime.Unix() <= 0 || o.ModTime.Add(settledAge).After(at) {
		return false
	}
	store, err := set.Store(o.Path)
	if err != nil {
		return false
	}
	s, ok := store.(connectors.Settler)
	return !ok || s.Settled(o, at)
}

// Settled reports whether a later rewrite of any file in l is certain to change its listed version. The argument at must be no later than the time when
// the files were listed.
func (l *Listing) Settled(set *connectors.Set, at time.Time) bool {
	for _, s := range l.Splits {
		for _, f := range s.Files {
			o := connectors.Object{Path: f.Path, Size: f.Size, ETag: f.Etag, ModTime: time.Unix(0, f.ModTimeUnixNanos), Listed: f.Listed}
			if !IsSettled(set, o, at) {
				return false
			}
		}
	}
	return !l.unsettled
}

// Collect is like List, but returns the Listing at the end. It may be Partial.
func Collect(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, scan *winnowpb.Scan, cfg Config) (*Listing, error) {
	l, memory := &Listing{Rest: cfg.Rest}, budget.FromContext(ctx).Part(0)
	err := List(ctx, set, src, scan, cfg, l.Warn, func(s *winnowpb.Split) error {
		l.Add(s, memory)
		return nil
	})
	if l.Partial() {
		memory.Close()
	}
	return l, err
}

// Found holds the files of a listing before they are grouped into splits. Pack does that later, when more is known about the plan.
type Found struct {
	set      *connectors.Set
	objects  map[string][]connectors.Object // by location
	warnings Listing
}

// Files returns the files of a location.
func (f *Found) Files(location string) []connectors.Object { return f.objects[location] }

// Warnings returns the warnings of the listing.
func (f *Found) Warnings() warning.List { return f.warnings.Warnings() }

// Find lists the data files of every partition of src.
func Find(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config) (*Found, error) {
	return FindAtMost(ctx, set, src, cfg, math.MaxInt)
}

var errTooMany = errors.New("the scan has too many files")

// FindAtMost is like Find, but fails if there are more than the given number of files.
func FindAtMost(ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg Config, files int) (*Found, error) {
	memory := budget.FromContext(ctx).Part(0)
	f := &Found{set: set, objects: map[string][]connectors.Object{}}
	err := list(ctx, set, src, cfg, f.warnings.Warn, func(p part) error {
		files -= len(p.objects)
		if files < 0 {
			memory.Close()
			return errTooMany
		}
		if err := memory.Take(fileBytes * int64(len(p.objects))); err != nil {
			return err
		}
		if !p.first {
			p.objects = append(f.objects[p.dir.Location], p.objects...)
		}
		f.objects[p.dir.Location] = p.objects
		return nil
	})
	return f, err
}

// Stored returns the number of files at location and their total size in bytes.
func (f *Found) Stored(location string) (files int, bytes int64) {
	for _, o := range f.objects[location] {
		bytes += o.Size
	}
	return len(f.objects[location]), bytes
}

// Objects returns the data files at location.
func (f *Found) Objects(location string) []connectors.Object { return f.objects[location] }

// Changed returns when the newest file at location was written; the zero time if there is none.
func (f *Found) Changed(location string) (newest time.Time) {
	for _, o := range f.objects[location] {
		if o.ModTime.After(newest) {
			newest = o.ModTime
		}
	}
	return newest
}

// Pack is like Collect, but uses the files in f instead of listing them again. The partitions of src must be those that were listed, in any order.
func (f *Found) Pack(src *winnowpb.ScanSource, scan *winnowpb.Scan, cfg Config) (*Listing, error) {
	l := &Listing{warnings: f.warnings.Warnings()}
	return l, pack(f.set, src, scan, cfg, unlessClosed(l.warnings, l.Warn), func(each eachPart) error {
		for _, dir := range src.Partitions {
			if err := each(part{dir, f.objects[dir.Location], true, true}); err != nil {
				return err
			}
		}
		return nil
	}, func(s *winnowpb.Split) error {
		l.Splits = append(l.Splits, s)
		return nil
	})
}
