package filesource

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
)

// branch is a part of a tree that can be listed by itself: a folder, or the names in a folder that begin alike.
//
// The second kind makes a flat folder with dates in its names behave like a tree. When a listing of cdn/ has more pages
// and has reached E1.2021-03-07-10.gz, the names that begin with E1.2021 become a branch, and the listing jumps behind
// them. Listing that branch yields months in the same way, and so on down to hours.
type branch struct {
	prefix  string              // of all its paths; that of a folder ends with a slash
	example string              // one of the paths, if it is not a folder
	markers []connectors.Object // of writes, from the listings above it
	after   string              // the paths up to this one have been listed
}

// dated returns a path of which the first n bytes give the date of b.
func (b branch) dated() (path string, n int) { return cmp.Or(b.example, b.prefix), len(b.prefix) }

// folder returns the folder that b is or is a part of, with its slash.
func (b branch) folder() string { return b.prefix[:strings.LastIndexByte(b.prefix, '/')+1] }

// level is the result of listing a branch. It includes hidden files and folders.
type level struct {
	files    []connectors.Object
	branches []branch
	rest     *branch // what a listing in parts has left for later, or nil
}

func (l *level) add(o connectors.Object) {
	if strings.HasSuffix(o.Path, "/") && !o.IsClosed() {
		l.branches = append(l.branches, branch{prefix: o.Path})
	} else {
		l.files = append(l.files, o)
	}
}

// names lists branches, one level at a time.
type names struct {
	store    connectors.Store
	selector *connectors.Selector
	paths    catalog.Prefixes
	times    *timeFilter
	most     int  // files after which the listing of a level may stop; 0: no limit
	inParts  bool // a long level may have a rest
}

// withClosed returns a copy of n whose levels include the places that may not be opened.
func (n names) withClosed() names {
	n.store = connectors.WithClosed(n.store)
	return n
}

// partSize returns the number of entries after which the listing of b leaves a rest. The first part is small, because
// many branches are listed ahead. The others are long enough for the store to list them in parallel.
func (b branch) partSize() int {
	if b.after == "" {
		return listing.KeptFiles / 10
	}
	return listing.KeptFiles
}

// list returns the files and branches directly in b, sorted by path. It may leave out what the selector rejects. whole
// reports whether the listing covered all names of the folder, at least up to those of markers.
func (n names) list(ctx context.Context, b branch) (l level, whole bool, err error) {
	starts := []string{""}
	if byName, ok := n.store.(connectors.NameLister); ok {
		if b.example == "" {
			starts = n.starts(b.prefix)
		}
		for i := 0; i < len(starts) && err == nil && l.rest == nil; i++ {
			err = n.listPrefix(ctx, byName, b, b.prefix+starts[i], &l)
		}
	} else {
		err = n.listFolder(ctx, b.prefix, &l)
	}
	l.files = sortedOnce(l.files, func(o connectors.Object) string { return o.Path })
	l.branches = sortedOnce(l.branches, func(b branch) string { return b.prefix })
	hasMarkers := b.after == "" && (l.rest == nil || l.rest.after > b.prefix+markerStart+behind)
	return l, b.example == "" && slices.Equal(starts, []string{""}) && hasMarkers, err
}

func sortedOnce[T any](list []T, key func(T) string) []T {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(key(a), key(b)) })
	return slices.CompactFunc(list, func(a, b T) bool { return key(a) == key(b) })
}

func (n names) listFolder(ctx context.Context, folder string, l *level) error {
	list := n.store.List // a store without folders gives all files below
	if lister, ok := n.store.(connectors.DirLister); ok {
		list = lister.ListDir
	}
	for o, err := range list(ctx, folder) {
		if err != nil {
			return fmt.Errorf("list %s: %w", folder, err)
		}
		l.add(o)
	}
	return nil
}

// behind sorts after the characters that follow a part of a date in a name.
const behind = "~"

// listPrefix adds the entries of b whose paths begin with prefix to l.
func (n names) listPrefix(ctx context.Context, store connectors.NameLister, b branch, prefix string, l *level) error {
	start := ""
	if strings.HasPrefix(b.after, prefix) {
		start = b.after
	} else if prefix < b.after {
		return nil
	}
	var entries []connectors.Object
	var jumped []branch
	for after, more := start, true; more; {
		more = false
		for page, err := range store.ListNames(ctx, prefix, after) {
			if err != nil {
				return err
			}
			entries = append(entries, page.Objects...)
			to, over, err := n.jump(ctx, prefix, page)
			if err != nil {
				return err
			}
			if to > after {
				jumped = append(jumped, over...)
				after, more = to, true
				break
			}
			if n.most > 0 && len(entries) >= n.most {
				break
			}
			if n.inParts && page.Seekable && len(entries) >= b.partSize() && !endsWithFolder(entries) {
				l.rest = &branch{prefix: b.prefix, example: b.example, after: entries[len(entries)-1].Path}
				break
			}
		}
	}
	for _, o := range entries {
		isJumped := slices.ContainsFunc(jumped, func(b branch) bool { return strings.HasPrefix(o.Path, b.prefix) })
		if o.Path > start && !isJumped {
			l.add(o)
		}
	}
	for _, over := range jumped {
		if strings.HasPrefix(start, over.prefix) {
			over.after = start
		}
		l.branches = append(l.branches, over)
	}
	return nil
}

// endsWithFolder reports whether a listing that continues after the entries would have the last one again.
func endsWithFolder(entries []connectors.Object) bool {
	return strings.HasSuffix(entries[len(entries)-1].Path, "/")
}

// jump returns the path behind which the listing of prefix should continue after page, or "" for the next page. It
// also returns the branch that the jump leaves for later, if there is one.
func (n names) jump(ctx context.Context, prefix string, page connectors.NamePage) (to string, over []branch, err error) {
	if !page.Seekable {
		return "", nil, nil
	}
	last := page.Objects[len(page.Objects)-1].Path
	if to, err := n.times.seek(ctx, last); to != "" || err != nil {
		return to, nil, err
	}
	folder := branch{prefix: prefix}.folder()
	for _, end := range layout.FindStamp(last[len(folder):]).Ends {
		b := branch{prefix: last[:len(folder)+end], example: last}
		if len(b.prefix) > len(prefix) && b.prefix+behind > last {
			return b.prefix + behind, []branch{b}, nil
		}
	}
	return "", nil, nil
}
