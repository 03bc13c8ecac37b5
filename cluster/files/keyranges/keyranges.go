// Package keyranges lists an analyzed archive all at once, and passes over the files that need no further look.
//
// ANALYZE cuts the objects below the folder of a table into ranges that fit in one page of a listing, and stores them
// in the shared index (sharedindex.KeyRanges). A later statement requests all ranges that it needs together. If the
// digest of a range is unchanged, the stored range says which of its objects are covered: data files for which the
// index has all summaries. A search drops those unless the index names them as candidates, and ANALYZE drops them all.
// The other objects form a filesource.Rest, and take the usual way from there.
//
// Every object is listed each time, so a result is never stale. Missing or damaged ranges only cost time.
//
// Read Listing first. TestKeyRangeHistories in package querytest compares random histories with plain scans.
package keyranges

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// usualSize is the number of objects in a range. A page then also has late files, and the start of the next range.
	usualSize = 950
	// leastRanges is the size from which a listing gains more from ranges than their own requests cost.
	leastRanges = 10
)

// Folder is the folder of a table, as one scan sees it.
type Folder struct {
	source     *filesource.Source
	store      connectors.Pager
	path       string          // the path of the folder, with its slash
	partitions map[string]bool // their folders, without a slash at the end
	parents    map[string]bool // the folders directly above those, with a slash; a partition can also be a file
	size       int             // the number of objects in a new range
	cached     int             // the number of objects in it that the statement has listed already
}

// Open returns the folder of a scan, or nil if it cannot be listed in ranges. size is the number of objects in a new
// range, or 0 for the usual one.
func Open(set *connectors.Set, source *filesource.Source, src *winnowpb.ScanSource, size int) *Folder {
	f := &Folder{source: source, path: source.RangeFolder(), size: cmp.Or(size, usualSize)}
	f.partitions, f.parents = map[string]bool{}, map[string]bool{}
	f.store, _ = set.Stores[connectors.Scheme(f.path)].(connectors.Pager)
	if f.path == "" || f.store == nil {
		return nil
	}
	for _, dir := range src.Partitions {
		folder, _ := connectors.Glob(dir.Location)
		if folder = connectors.WithSlash(folder); !strings.HasPrefix(folder, f.path) {
			return nil
		}
		name := folder[:len(folder)-1]
		f.partitions[name], f.parents[name[:strings.LastIndexByte(name, '/')+1]] = true, true
	}
	if isTest := size != 0; !isTest { // the table of a test fits in the first page, which planning has cached
		f.cached = listing.CountBelow(set, f.path)
	}
	return f
}

// IsCached reports whether the statement has listed so much of a folder with the given number of files that ranges
// would mostly list it twice.
func (f *Folder) IsCached(files int) bool { return 2*f.cached >= files }

// Listing lists the stored ranges that one scan needs.
type Listing struct {
	*Folder
	stored *sharedindex.KeyRanges
	ranges []keyRange
	// Covered is the number of covered files in those ranges, if none has changed.
	Covered int
}

// keyRange is a stored range, with what its listing has shown.
type keyRange struct {
	sharedindex.KeyRange
	after    string // the end of the previous range
	isNeeded bool

	first, next string // the first paths after its start and after its end; "": there is none
	isTrusted   bool
	gone        int // about how many of its objects have left
	rest        filesource.Rest
}

// Plan returns the Listing of stored ranges, or nil if they would not pay. It sends no request.
func (f *Folder) Plan(ctx context.Context, stored *sharedindex.KeyRanges) (*Listing, error) {
	l := f.newListing(stored)
	l.needPartitions(func(path string) string { return path })
	l.needPartitions(byFolders)
	var needed, runs, objects int
	for i := range l.ranges {
		r := &l.ranges[i]
		if r.isNeeded {
			var err error
			if r.isNeeded, err = f.source.MayWantBetween(ctx, r.after, r.Last); err != nil {
				return nil, err
			}
		}
		if !r.isNeeded {
			continue
		}
		if needed++; i == 0 || !l.ranges[i-1].isNeeded {
			runs++
		}
		objects += len(r.Covered)
		l.Covered += r.CoveredFiles()
	}
	// The ranges at both ends of a run have objects that the scan does not need.
	if inner := needed - 2*runs; inner < max(runs, leastRanges-2) || 2*l.Covered < objects {
		return nil, nil
	}
	return l, nil
}

func (f *Folder) newListing(stored *sharedindex.KeyRanges) *Listing {
	l, after := &Listing{Folder: f, stored: stored}, ""
	for _, r := range stored.Ranges {
		l.ranges = append(l.ranges, keyRange{KeyRange: r, after: after})
		after = r.Last
	}
	return l
}

// byFolders returns the key by which a server that goes folder by folder sorts a path: api/ precedes api-gateway/.
// Earlier listings need not have shown that a server does so.
func byFolders(path string) string { return strings.ReplaceAll(path, "/", "\x00") }

// needPartitions marks the ranges in which a server with the given sort key has objects of the partitions.
func (l *Listing) needPartitions(sortKey func(path string) string) {
	var ends []string
	for _, r := range l.ranges[:len(l.ranges)-1] {
		ends = append(ends, sortKey(r.Last))
	}
	if hasOtherOrder := !slices.IsSorted(ends); hasOtherOrder {
		return
	}
	for folder := range l.partitions {
		key := sortKey(folder) // a partition can also be a file with this name
		first, last := sort.SearchStrings(ends, key), sort.SearchStrings(ends, key+sortKey("/\xff"))
		for i := first; i <= last; i++ {
			l.ranges[i].isNeeded = true
		}
	}
}

// isUnsuitable reports whether err only says that ranges cannot list a table. The usual listing then works, or reports
// the cause. A user may, for example, be allowed to list only the partitions.
func isUnsuitable(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() == nil && !connectors.IsOutage(err)
}

var errUnsuitable = errors.New("the table cannot be listed in ranges")
