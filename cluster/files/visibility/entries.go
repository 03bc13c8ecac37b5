package visibility

import (
	"context"
	"path"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	cached "github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/connectors/stores/sharing"
)

// An entry is a marker that stays as long as its table. It is an empty folder, because patterns such as table/*/* match
// hidden files in some engines, which then fail to read them.

// folderKeyer is an object store that can represent an empty folder by a key.
type folderKeyer interface {
	PutFolder(ctx context.Context, path string) error
}

// PutEntry creates the entry p.
func PutEntry(ctx context.Context, set *connectors.Set, p string) error {
	store, err := set.Store(p)
	if err != nil {
		return err
	}
	switch s := store.(type) {
	case folderKeyer:
		return s.PutFolder(ctx, p)
	case connectors.DirMaker:
		err := s.MakeDir(ctx, p)
		if flusher, ok := store.(connectors.Flusher); ok && err == nil {
			return flusher.Flush(ctx, strings.TrimSuffix(p, "/"+path.Base(p)))
		}
		return err
	}
	return Mark(ctx, set, p)
}

// Entries returns the sorted paths of the entries in a folder.
func Entries(ctx context.Context, set *connectors.Set, folder string) (paths []string, err error) {
	objects, err := children(ctx, set, folder)
	for _, o := range objects {
		paths = append(paths, strings.TrimSuffix(o.Path, "/"))
	}
	return paths, err
}

// children returns the files and entries in a folder.
func children(ctx context.Context, set *connectors.Set, folder string) (objects []connectors.Object, err error) {
	store, err := set.Store(folder)
	if err != nil {
		return nil, err
	}
	list := store.List
	if lister, ok := store.(connectors.DirLister); ok {
		list = lister.ListDir
	}
	for o, err := range list(sharing.Alone(ctx), folder+"/") { // markers must be newer than the files that they judge
		if err != nil {
			return nil, err
		}
		objects = append(objects, o)
	}
	return objects, nil
}

// HasEntries reports whether a folder without files exists in an object store, because of entries such as KeepFolder's.
func HasEntries(ctx context.Context, store connectors.Store, folder string) (bool, error) {
	if cache, ok := store.(*cached.Store); ok { // it derives folders from their files
		store = cache.Pager
	}
	if lister, ok := store.(connectors.DirLister); ok {
		for _, err := range lister.ListDir(ctx, folder+"/") {
			return err == nil, err
		}
	}
	return false, nil
}
