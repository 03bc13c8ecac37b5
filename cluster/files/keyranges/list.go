package keyranges

import (
	"context"
	"encoding/binary"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file lists the ranges, and drops the covered files of those that are unchanged.

const (
	// rangesAtOnce limits the open listings. The store's own limit may allow fewer.
	rangesAtOnce = 256
	// A filesource.Rest is held in memory, at about objectBytes for each object.
	mostObjects, objectBytes = 4 * listing.KeptFiles, 256
)

// Search returns the objects of the scan without the covered files that are no candidates. The keys of candidates are
// those of sharedindex.FileHash. It returns nil if the scan must be listed as usual.
func (l *Listing) Search(ctx context.Context, candidates map[uint64]bool) (*filesource.Rest, error) {
	return l.run(ctx, candidates, func(*keyRange) bool { return true })
}

// PassOver is like Search for ANALYZE, which needs no covered file. Only the ranges that Cut is to replace keep theirs.
func (l *Listing) PassOver(ctx context.Context) (*filesource.Rest, error) {
	return l.run(ctx, nil, func(r *keyRange) bool {
		// A small range must join its neighbour when that grows, or each ANALYZE would leave another.
		return len(r.Covered) >= l.size && r.CoveredFiles() > 0
	})
}

// Gone returns about how many objects have left since an ANALYZE has looked up all files. It follows PassOver.
func (l *Listing) Gone() int {
	gone := l.stored.Gone
	for _, r := range l.ranges {
		gone += r.gone
	}
	return gone
}

func (l *Listing) run(
	ctx context.Context, candidates map[uint64]bool, mayTrust func(*keyRange) bool,
) (*filesource.Rest, error) {
	memory := budget.FromContext(ctx).Part(0)
	var held atomic.Int64
	hold := func(objects int) error {
		memory.Grow(int64(objects) * objectBytes)
		if all := held.Add(int64(objects)); all > mostObjects || (all > listing.KeptFiles/10 && memory.Short()) {
			return errUnsuitable
		}
		return nil
	}
	err := eachNeeded(ctx, l.ranges, func(ctx context.Context, r *keyRange) error {
		objects, err := l.collect(ctx, r)
		if err != nil {
			return err
		}
		r.rest.Objects = objects
		if mayTrust(r) {
			err = l.dropCovered(ctx, r, candidates)
		}
		if !r.isTrusted {
			r.gone = max(0, len(r.Covered)-countUpTo(objects, l.stored.Newest))
		}
		if err != nil {
			return err
		}
		return hold(len(r.rest.Objects))
	})
	if err != nil {
		memory.Close()
	}
	if isUnsuitable(ctx, err) {
		return nil, nil
	}
	return l.joinRests(), err
}

// eachNeeded calls list for the needed ranges, and then checks that each has run into the next one. The result is
// thus that of one sequential listing, whatever the server makes of the path at which it is asked to start.
func eachNeeded(ctx context.Context, ranges []keyRange, list func(context.Context, *keyRange) error) error {
	first := slices.IndexFunc(ranges, func(r keyRange) bool { return r.isNeeded })
	if first < 0 {
		return nil
	}
	// No listing starts in the middle before a page has shown that the server sorts.
	if err := list(ctx, &ranges[first]); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(rangesAtOnce)
	for i := first + 1; i < len(ranges); i++ {
		if ranges[i].isNeeded {
			g.Go(func() error { return list(ctx, &ranges[i]) })
		}
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for i := 1; i < len(ranges); i++ {
		if ranges[i-1].isNeeded && ranges[i].isNeeded && ranges[i-1].next != ranges[i].first {
			return errUnsuitable
		}
	}
	return nil
}

// collect returns the objects of r.
func (f *Folder) collect(ctx context.Context, r *keyRange) (all []connectors.Object, _ error) {
	err := f.eachPage(ctx, r, func(objects []connectors.Object) error {
		if all == nil {
			all = objects
		} else {
			all = append(all, objects...)
		}
		if len(all) > mostObjects {
			return errUnsuitable
		}
		return nil
	})
	return all, err
}

// eachPage passes on the objects of r, and sets r.first and r.next.
func (f *Folder) eachPage(ctx context.Context, r *keyRange, each func([]connectors.Object) error) error {
	for page, err := range f.store.ListPages(ctx, f.path, r.after) {
		if err != nil {
			return err
		}
		objects := page.Objects
		if r.first == "" && len(objects) > 0 {
			r.first = objects[0].Path
		}
		if end := countUpToPath(objects, r.Last); r.Last != "" && end < len(objects) {
			objects, r.next = objects[:end:end], objects[end].Path
		}
		if err := each(objects); err != nil {
			return err
		}
		if r.next != "" {
			break
		}
	}
	if mayHaveMore := r.next != "" && byFolders(r.next) < byFolders(r.Last); mayHaveMore {
		return errUnsuitable
	}
	return nil
}

func countUpToPath(sorted []connectors.Object, last string) int {
	n, has := slices.BinarySearchFunc(sorted, last, func(o connectors.Object, end string) int {
		return strings.Compare(o.Path, end)
	})
	if has {
		n++
	}
	return n
}

// countUpTo returns the number of objects that have not changed after the given second.
func countUpTo(objects []connectors.Object, second int64) (n int) {
	for _, o := range objects {
		if o.ModTime.Unix() <= second {
			n++
		}
	}
	return n
}

// digestOf returns the digest of the objects of a range, and the sharedindex.FileHash of each.
func digestOf(objects []connectors.Object) (digest uint64, hashes []uint64) {
	hashes = make([]uint64, len(objects))
	all := make([]byte, 0, 9*len(objects))
	var file winnowpb.FileRange
	for i := range objects {
		o := &objects[i]
		file.Path, file.Etag, file.ModTimeUnixNanos = o.Path, o.ETag, o.ModTime.UnixNano()
		file.Size, file.Length = o.Size, o.Size
		hashes[i] = sharedindex.FileHash(scan.Member(&file))
		all = append(binary.LittleEndian.AppendUint64(all, hashes[i]), min(1, byte(o.Archive)))
	}
	return xxh3.Hash(all), hashes
}

// dropCovered moves the covered files that are no candidates from the objects of r to its counts, if it is unchanged.
func (l *Listing) dropCovered(ctx context.Context, r *keyRange, candidates map[uint64]bool) error {
	objects := r.rest.Objects
	digest, hashes := digestOf(objects)
	mayHaveNewTwin := rotation.AreRelated(r.Last, r.next)
	if r.isTrusted = digest == r.Digest && len(objects) == len(r.Covered) && !mayHaveNewTwin; !r.isTrusted {
		return nil
	}
	dropped := objects[:0]
	r.rest = filesource.Rest{Folders: map[string]bool{}}
	for i, o := range objects {
		if r.Covered[i] == 0 || candidates[hashes[i]] {
			r.rest.Objects = append(r.rest.Objects, o)
		} else {
			dropped = append(dropped, o)
		}
	}
	dropped, err := l.source.WithoutUnwanted(ctx, dropped)
	l.count(dropped, &r.rest)
	return err
}

// count adds the files that are in the partitions of the scan to rest.
func (f *Folder) count(files []connectors.Object, rest *filesource.Rest) {
	folder, isInScan, hasPartitions := "", false, false
	for _, o := range files {
		name, isBelow := strings.CutPrefix(o.Path, folder)
		if isFirstOfFolder := folder == "" || !isBelow || strings.Contains(name, "/"); isFirstOfFolder {
			folder, name = path.Split(o.Path)
			isInScan, hasPartitions = f.notePartitionsAbove(folder, rest), f.parents[folder]
		}
		if hasPartitions && f.partitions[o.Path] {
			rest.Folders[o.Path] = true
		} else if !isInScan {
			continue
		}
		rest.Files++
		rest.Bytes += o.Size
		mayBeWritten := strings.HasPrefix(name, catalog.FilePrefix) || strings.Contains(name, catalog.MergedMark)
		rest.HasWrites = rest.HasWrites || mayBeWritten
	}
}

// notePartitionsAbove adds the partitions that contain folder to rest, and reports whether there are any.
func (f *Folder) notePartitionsAbove(folder string, rest *filesource.Rest) (found bool) {
	for above := connectors.Parent(folder); len(above) >= len(f.path)-1; above = connectors.Parent(above) {
		if f.partitions[above] {
			rest.Folders[above], found = true, true
		}
	}
	return found
}

func (l *Listing) joinRests() *filesource.Rest {
	all := &filesource.Rest{Folders: map[string]bool{}}
	for i := range l.ranges {
		rest := &l.ranges[i].rest
		all.Objects = append(all.Objects, rest.Objects...)
		all.Files += rest.Files
		all.Bytes += rest.Bytes
		all.HasWrites = all.HasWrites || rest.HasWrites
		for folder := range rest.Folders {
			all.Folders[folder] = true
		}
		*rest = filesource.Rest{}
	}
	return all
}
