// Package visibility decides which files in a folder belong to its table: all except hidden files, those of writes that have not committed, and
// replaced ones. The catalog knows this for its own writes. Outside the warehouse's folder a write also leaves markers beside its files, from which
// other warehouses, and copies of this one, know the same.
//
// Read Filter first.
package visibility

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Filter lists the files that count for one statement. Its methods may be called from several goroutines.
type Filter struct {
	Snapshot *catalog.Snapshot // nil: no write is known
	// Listed is called with each file that is not hidden while the listing runs; it may be nil.
	Listed func(connectors.Object)
	// Backup keeps hidden files, and makes files that the catalog should know and does not an error everywhere.
	Backup bool

	mu      sync.Mutex
	pending map[string]func() (map[string]bool, error) // by the folder with the markers
	told    map[string]bool                            // warnings, by table and kind
}

// Table returns the table of the snapshot with a full name, or nil.
func (f *Filter) Table(name string) *catalog.Table {
	if f.Snapshot == nil {
		return nil
	}
	for i := range name { // both parts can have dots
		if name[i] == '.' {
			if t := f.Snapshot.Table(name[:i], name[i+1:]); t != nil {
				return t
			}
		}
	}
	return nil
}

// List returns the files that count at location and below it. t is the table that reads them; nil: there is none.
func (f *Filter) List(ctx context.Context, set *connectors.Set, t *catalog.Table, location string, warn func(string)) ([]connectors.Object, error) {
	store, err := set.Store(location)
	if err != nil {
		return nil, err
	}
	l := &listing{Filter: f, set: set, table: t, folder: strings.TrimSuffix(location, "/"), warn: warn}
	var files, tombstones []connectors.Object
	for o, err := range store.List(ctx, location) {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", location, err)
		}
		switch rest := strings.TrimPrefix(strings.TrimPrefix(o.Path, l.folder), "/"); {
		case !Hidden(rest):
			if files = append(files, o); f.Listed != nil {
				f.Listed(o)
			}
		case strings.HasPrefix(path.Base(rest), tombstonePrefix) && !Hidden(rest[:strings.LastIndexByte(rest, '/')+1]):
			tombstones = append(tombstones, o)
		case strings.Contains(rest, connectors.WritingFolder):
			l.markers = append(l.markers, o)
		case f.Backup:
			files = append(files, o)
		}
	}
	return l.filter(ctx, files, tombstones)
}

// Hidden reports whether a part of a relative path is hidden.
func Hidden(relative string) bool {
	for part := range strings.SplitSeq(relative, "/") {
		if part != "" && connectors.Hidden(part) {
			return true
		}
	}
	return false
}

func (f *Filter) files() *catalog.Files {
	if f.Snapshot == nil {
		return nil
	}
	return f.Snapshot.Files
}

// listing is one call of List.
type listing struct {
	*Filter
	set     *connectors.Set
	table   *catalog.Table
	folder  string
	warn    func(string)
	markers []connectors.Object
	counted map[string]bool // by write; each is decided once, so that its files count together
}

func (l *listing) filter(ctx context.Context, files, tombstones []connectors.Object) ([]connectors.Object, error) {
	replaced := map[string]bool{}
	for _, o := range tombstones {
		write, key := catalog.CutWrite(strings.TrimPrefix(path.Base(o.Path), tombstonePrefix))
		counts, err := l.counts(ctx, write, o.Path)
		if err != nil {
			return nil, err
		}
		if counts {
			replaced[path.Dir(o.Path)+"/"+key] = true
		}
	}
	out := files[:0]
	for _, o := range files {
		if len(replaced) > 0 && replaced[path.Dir(o.Path)+"/"+keyOf(catalog.FileOf(o))] {
			continue
		}
		counts, err := l.counts(ctx, catalog.WriteOf(o.Path), o.Path)
		if known := l.files(); counts && known != nil && len(known.Replaced) > 0 {
			if was, ok := known.Replaced[catalog.Canonical(o.Path)]; ok {
				var same bool
				same, err = l.Same(ctx, l.set, was, o)
				counts = !same
			}
		}
		if err != nil {
			return nil, err
		}
		if counts {
			out = append(out, o)
		}
	}
	return out, nil
}

// counts reports whether the files and tombstones of a write count. p is one of them.
func (l *listing) counts(ctx context.Context, write, p string) (bool, error) {
	if write == "" {
		return true, nil
	}
	if counts, ok := l.counted[write]; ok {
		return counts, nil
	}
	commit, err := l.files().Commit(write, p)
	if err != nil {
		return false, err
	}
	counts := commit.State == catalog.Committed
	if commit.State == catalog.Foreign || commit.State == catalog.Unknown {
		if counts, err = l.other(ctx, write, p, commit.State == catalog.Unknown); err != nil {
			return false, err
		}
	}
	if l.counted == nil {
		l.counted = map[string]bool{}
	}
	l.counted[write] = counts
	return counts, nil
}

// other is counts for a write that the catalog has no record of. unknown: it has the catalog's tag.
func (l *listing) other(ctx context.Context, write, p string, unknown bool) (bool, error) {
	what := l.folder
	if l.table != nil {
		what = l.table.FullName()
	}
	if name, _ := catalog.ParseWrite(write); name.ID != "" {
		pending, err := l.isPending(ctx, write)
		if pending {
			l.tell(what+" pending", fmt.Sprintf("files of %s are left out because another warehouse has not committed their write, such as %s", what, p))
		}
		if pending || err != nil {
			return false, err
		}
	}
	if !unknown {
		return true, nil
	}
	older := catalog.OlderError(fmt.Sprintf("%s has files that a newer state or a copy of this catalog has written, such as %s", what, p))
	if t := l.table; l.Backup || t != nil && t.Kind == catalog.Managed && t.Catalog == "" {
		return false, older // its partitions and columns may have changed with them
	}
	l.tell(what+" unknown", older.Msg+"; they count: "+older.Hint)
	return true, nil
}

// tell gives the first warning of a kind.
func (l *listing) tell(kind, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.told == nil {
		l.told = map[string]bool{}
	}
	if !l.told[kind] {
		l.told[kind] = true
		l.warn(text)
	}
}

// isPending reports whether a write has its marker in the folder or in that of the table. The latter is listed once for the statement.
func (l *listing) isPending(ctx context.Context, write string) (bool, error) {
	root := Root(l.table, l.folder)
	if here := pendingAmong(l.markers)[write]; here || root == l.folder {
		return here, nil
	}
	l.mu.Lock()
	if l.pending == nil {
		l.pending = map[string]func() (map[string]bool, error){}
	}
	if l.pending[root] == nil {
		l.pending[root] = sync.OnceValues(func() (map[string]bool, error) { return pendingIn(ctx, l.set, root) })
	}
	list := l.pending[root]
	l.mu.Unlock()
	pending, err := list()
	if diag.KindOf(err) == diag.Denied { // the user may read only the partition
		return false, nil
	}
	return pending[write], err
}
