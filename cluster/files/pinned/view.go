package pinned

import (
	"context"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// view is a store that answers listings of the targets from their pinned levels.
type view struct {
	connectors.Store
	folders *Folders
	reads   bool // it lists for a query
	// wantsClosed applies only outside the targets, because pinned levels decide which files are replaced.
	wantsClosed bool
}

// holdingView is the view of a store in which a file can have several names.
type holdingView struct {
	view
	connectors.Holder
}

// WithClosed implements connectors.ClosedLister.
func (v view) WithClosed() connectors.Store {
	v.wantsClosed = true
	return v
}

// List implements connectors.Store.
func (v view) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	if !v.folders.covers(prefix, region.overlaps) {
		if v.wantsClosed {
			return connectors.WithClosed(v.Store).List(ctx, prefix)
		}
		return v.Store.List(ctx, prefix)
	}
	ctx = connectors.Unwanted(nil).Context(ctx) // the pinned levels serve other patterns too
	folder := connectors.WithSlash(prefix)
	files, ok := v.tree(folder, nil)
	if !ok {
		fresh, err := levelsOf(folder, v.Store.List(ctx, folder))
		if err != nil {
			return sequence(nil, err)
		}
		files, _ = v.tree(folder, fresh)
	}
	if mayBeFile := len(files) == 0 && prefix != folder; mayBeFile {
		return sequence(v.file(ctx, prefix))
	}
	return sequence(files, nil)
}

// file lists a single file, in the version that is pinned with its folder.
func (v view) file(ctx context.Context, name string) ([]connectors.Object, error) {
	found, err := connectors.Find(ctx, v.Store, name)
	if found == nil {
		return nil, err
	}
	folder, _ := path.Split(name)
	if !v.folders.covers(folder, region.contains) {
		return []connectors.Object{*found}, nil
	}
	entries, err := v.entries(ctx, folder)
	return slices.DeleteFunc(entries, func(o connectors.Object) bool { return o.Path != name }), err
}

// ListDir implements connectors.DirLister.
func (v view) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return sequence(v.entries(ctx, connectors.WithSlash(dir)))
}

func (v view) entries(ctx context.Context, folder string) (entries []connectors.Object, _ error) {
	l, _, ok := v.level(folder, nil)
	if !ok {
		list := v.Store.List
		if lister, ok := v.Store.(connectors.DirLister); ok {
			list = lister.ListDir
		}
		fresh, err := levelsOf(folder, list(ctx, folder))
		if err != nil {
			return nil, err
		}
		l, _, _ = v.level(folder, fresh)
	}
	for _, o := range l {
		if o.Path != "" {
			o.Path = folder + o.Path
			entries = append(entries, o)
		}
	}
	return entries, nil
}

// ListNames implements connectors.NameLister.
func (v view) ListNames(ctx context.Context, prefix, after string) iter.Seq2[connectors.NamePage, error] {
	folder, _ := path.Split(prefix)
	if byName, ok := v.Store.(connectors.NameLister); ok && !v.folders.covers(folder, region.contains) {
		return byName.ListNames(ctx, prefix, after)
	}
	return func(yield func(connectors.NamePage, error) bool) {
		entries, err := v.entries(ctx, folder)
		unwanted := func(o connectors.Object) bool { return !strings.HasPrefix(o.Path, prefix) || o.Path <= after }
		yield(connectors.NamePage{Objects: slices.DeleteFunc(entries, unwanted)}, err)
	}
}

// Gather implements connectors.Gatherer.
func (v view) Gather(folders []string) {
	if many, ok := v.Store.(connectors.Gatherer); ok {
		many.Gather(folders)
	}
}

func sequence(objects []connectors.Object, err error) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for _, o := range objects {
			if !yield(o, nil) {
				return
			}
		}
		if err != nil {
			yield(connectors.Object{}, err)
		}
	}
}
