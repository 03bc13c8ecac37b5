package keyranges

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
)

// This file cuts new ranges at the end of an ANALYZE.

// Coverage is what an ANALYZE has found out about the files that it has looked up.
type Coverage struct {
	Files   []uint64 // the sharedindex.FileHash of each covered file
	Example string   // the path of one of them
	// Warned has the paths that its listing has warned of. Such a warning can depend on the files beside them.
	Warned map[string]bool
}

// foreignFactor limits the objects that are listed for each covered file, since a folder can have other tables too.
const foreignFactor = 10

// CutAll returns the ranges of the whole folder, or nil if it should have none. ANALYZE has looked up all files.
func (f *Folder) CutAll(ctx context.Context, c Coverage) (*sharedindex.KeyRanges, error) {
	if len(c.Files) < leastRanges*f.size {
		return nil, nil
	}
	// The second part shows whether the store can start a listing at a key.
	parts := []keyRange{{isNeeded: true}, {after: c.Example, isNeeded: true}}
	parts[0].Last = c.Example
	return f.cut(ctx, &sharedindex.KeyRanges{}, parts, c)
}

// Cut is like CutAll after PassOver. It lists only the ranges whose files ANALYZE has looked up.
func (l *Listing) Cut(ctx context.Context, c Coverage) (*sharedindex.KeyRanges, error) {
	var parts []keyRange
	for _, r := range l.ranges {
		part := keyRange{KeyRange: r.KeyRange, after: r.after, isNeeded: r.isNeeded && !r.isTrusted}
		if last := len(parts) - 1; part.isNeeded && last >= 0 && parts[last].isNeeded {
			parts[last].Last = r.Last
		} else {
			parts = append(parts, part)
		}
	}
	return l.cut(ctx, &sharedindex.KeyRanges{Newest: l.stored.Newest, Gone: l.Gone()}, parts, c)
}

// cut adds the parts to out. It lists those that are needed, and divides them.
func (f *Folder) cut(
	ctx context.Context, out *sharedindex.KeyRanges, parts []keyRange, c Coverage,
) (*sharedindex.KeyRanges, error) {
	slices.Sort(c.Files)
	var mu sync.Mutex
	cutters, room := map[*keyRange]*cutter{}, foreignFactor*len(c.Files)+mostObjects
	err := eachNeeded(ctx, parts, func(ctx context.Context, part *keyRange) error {
		k := &cutter{Coverage: c, size: f.size}
		err := f.eachPage(ctx, part, func(objects []connectors.Object) error {
			k.add(objects)
			mu.Lock()
			defer mu.Unlock()
			cutters[part] = k
			if room -= len(objects); room < 0 {
				return errUnsuitable
			}
			return nil
		})
		k.end(len(k.waiting), part.Last)
		return err
	})
	if isUnsuitable(ctx, err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for i := range parts {
		if k := cutters[&parts[i]]; k != nil {
			out.Ranges, out.Newest = append(out.Ranges, k.ranges...), max(out.Newest, k.newest)
		} else {
			out.Ranges = append(out.Ranges, parts[i].KeyRange)
		}
	}
	return out, nil
}

// cutter divides a part of a listing into ranges.
type cutter struct {
	Coverage
	size    int
	waiting []connectors.Object // the objects whose range has not ended yet
	ranges  []sharedindex.KeyRange
	newest  int64
}

// add takes the next objects. It leaves a few more than a range has, which saves a range for a late file.
func (k *cutter) add(objects []connectors.Object) {
	k.waiting = append(k.waiting, objects...)
	for n := k.size; n+k.size/25 < len(k.waiting); n++ {
		last, next := k.waiting[n-1].Path, k.waiting[n].Path
		if mayEnd := !rotation.AreRelated(last, next) && byFolders(last) < byFolders(next); mayEnd {
			k.end(n, last)
			n = k.size - 1
		}
	}
}

// end makes a range of the first n waiting objects.
func (k *cutter) end(n int, last string) {
	objects := k.waiting[:n]
	digest, hashes := digestOf(objects)
	r := sharedindex.KeyRange{Last: last, Digest: digest, Covered: make([]byte, n)}
	mayCover := !k.dependOnEachOther(objects)
	for i, o := range objects {
		if _, isCovered := slices.BinarySearch(k.Files, hashes[i]); isCovered && mayCover {
			r.Covered[i] = 1
		}
		k.newest = max(k.newest, o.ModTime.Unix())
	}
	k.ranges, k.waiting = append(k.ranges, r), k.waiting[n:]
}

// dependOnEachOther reports whether the fate of one object, or a warning about it, can depend on the others.
func (k *cutter) dependOnEachOther(objects []connectors.Object) bool {
	for i, o := range objects {
		isMarker := strings.Contains(o.Path, "/.winnow-")
		mayBeTwin := i > 0 && rotation.AreRelated(objects[i-1].Path, o.Path)
		if isMarker || mayBeTwin || k.Warned[o.Path] {
			return true
		}
	}
	return false
}
