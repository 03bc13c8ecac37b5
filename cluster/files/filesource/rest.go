package filesource

import (
	"context"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// This file takes the files of a scan from a listing that package keyranges has made, and tells it which are wanted.

// Rest is a finished listing of all partitions of a scan, without the data files that its statistics rule out. The
// objects in it still pass all tests.
type Rest struct {
	Objects []connectors.Object // sorted by path
	// Files and Bytes count the data files that were passed over. Folders has the partitions with such files.
	Files, Bytes int64
	Folders      map[string]bool // without a slash at the end
	HasWrites    bool            // winnow may have written some of those files
}

// HasPassedOver reports whether the partition at location has data files that r lacks. r may be nil.
func (r *Rest) HasPassedOver(location string) bool {
	if r == nil {
		return false
	}
	folder, _ := connectors.Glob(location)
	return r.Folders[strings.TrimSuffix(folder, "/")]
}

// startingWith returns the objects whose paths begin with prefix.
func (r *Rest) startingWith(prefix string) []connectors.Object {
	from := r.Objects[sort.Search(len(r.Objects), func(i int) bool { return r.Objects[i].Path >= prefix }):]
	return from[:sort.Search(len(from), func(i int) bool { return !strings.HasPrefix(from[i].Path, prefix) })]
}

// passOver notes the files of the partition that the Rest lacks, and reports whether it has no other objects.
func (w *walk) passOver() (isDone bool) {
	if !w.Rest.HasPassedOver(w.top) {
		return false
	}
	if w.visible != nil {
		w.visible.PassOver(w.set, w.Table, w.top, w.Rest.HasWrites)
	}
	return w.top != w.selector.Folder && len(w.Rest.startingWith(w.top)) == 0
}

// listRest is like Store.List.
func (w *walk) listRest(ctx context.Context, location string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		if location == w.selector.Folder { // an object with the name of the table's folder is in no range
			o, err := firstOf(w.names.store.List(ctx, location))
			if err != nil {
				yield(connectors.Object{}, err)
				return
			}
			if o.Path == location && !yield(o, nil) {
				return
			}
		}
		for _, o := range w.Rest.startingWith(location) {
			isInside := o.Path == location || strings.HasSuffix(location, "/") || o.Path[len(location)] == '/'
			if isInside && !yield(o, nil) {
				return
			}
		}
	}
}

// firstOf returns the first object of a listing, or the zero Object.
func firstOf(listed iter.Seq2[connectors.Object, error]) (connectors.Object, error) {
	for o, err := range listed {
		return o, err
	}
	return connectors.Object{}, nil
}

// RangeFolder returns the folder of the table with its slash, or "" if the files of s cannot come from a Rest.
func (s *Source) RangeFolder() string {
	_, isListed := s.origin.(folders)
	needsOwnListing := s.Following || s.set.View != nil || s.Links
	wantsAllPaths := s.Table != nil && s.paths() == nil
	if !isListed || needsOwnListing || !wantsAllPaths {
		return ""
	}
	return s.selector.Folder + "/"
}

// MayWantBetween reports whether the pattern of the table and the times of the query allow a wanted file or a marker
// between two paths.
func (s *Source) MayWantBetween(ctx context.Context, first, last string) (bool, error) {
	common := 0
	for common < min(len(first), len(last)) && first[common] == last[common] {
		common++
	}
	b := branch{prefix: last[:common], example: last}
	if len(b.prefix) <= len(s.selector.Folder) || strings.Contains(b.prefix, "/.") {
		return true, nil
	}
	w, err := s.partition(s.Table.Location)
	if err != nil || (w.unwanted != nil && w.unwanted(b.folder())) {
		return false, err
	}
	kept, err := keepInTime(ctx, s.times, []branch{b}, branch.dated)
	return len(kept) > 0, err
}

// WithoutUnwanted removes the files that the pattern of the table or the times of the query rule out.
func (s *Source) WithoutUnwanted(ctx context.Context, files []connectors.Object) ([]connectors.Object, error) {
	if s.selector.Filters() {
		files = slices.DeleteFunc(files, func(o connectors.Object) bool { return !s.selector.Match(o.Path) })
	}
	return keepInTime(ctx, s.times, files, func(o connectors.Object) (string, int) { return o.Path, len(o.Path) })
}
