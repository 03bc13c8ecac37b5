package trash

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
)

func (t *Trash) visible(ctx context.Context) (*visibility.Filter, error) {
	snap, err := t.Source.Load(ctx)
	return &visibility.Filter{Snapshot: snap}, err
}

// part is a folder with replaced files, and what a listing has shown of them.
type part struct {
	catalog.Folder
	destinations []destination // best first

	files []connectors.Object // those that are still in the folder, and have not changed or have only grown
	grown map[string]bool     // by path
}

// survey sets the files of the parts. It returns all other files beside them, by path.
func (t *Trash) survey(
	ctx context.Context, visible *visibility.Filter, parts []*part,
) (others map[string]connectors.Object, err error) {
	var folders []catalog.Folder
	for _, p := range parts {
		if len(p.Files) > 0 {
			folders = append(folders, p.Folder)
		}
	}
	there, err := visibility.FoldersOf(folders...).Files(ctx, t.Set)
	if err != nil {
		return nil, err
	}
	for _, p := range parts {
		p.files, p.grown = make([]connectors.Object, 0, len(p.Files)), map[string]bool{}
		for _, file := range p.Files {
			o, ok := there[p.Path+"/"+file.Name]
			if !ok {
				continue
			}
			same, notCompared := visible.Same(ctx, t.Set, file, o)
			grown, err := visibility.Continues(ctx, t.Set, file, o)
			err = cmp.Or(notCompared, err)
			if err != nil && !errors.Is(err, fs.ErrNotExist) { // another process may be moving them
				return nil, err
			}
			if grown {
				p.grown[o.Path] = true
			}
			if same || grown {
				p.files = append(p.files, o)
				delete(there, o.Path)
			}
		}
	}
	return there, nil
}

// spent returns the tombstones of a write that are among the results of survey, and hide none of the other results.
// They can be removed after the files of the parts.
func (t *Trash) spent(ctx context.Context, write string, others map[string]connectors.Object) (paths []string, _ error) {
	var tombstones []connectors.Object
	for _, p := range tombstonesOf(write, others) {
		tombstones = append(tombstones, others[p])
	}
	for _, b := range visibility.Burials(ctx, t.Set, tombstones, maps.Values(others)) {
		useless := errors.Is(b.Err, visibility.ErrDamaged) || errors.Is(b.Err, connectors.ErrChanged)
		// A lifecycle rule may have archived the list with its files.
		if b.Err != nil && !useless && !b.Tombstone.IsArchived() {
			return nil, b.Err
		}
		if len(b.Files) == 0 {
			paths = append(paths, b.Tombstone.Path)
		}
	}
	return paths, nil
}

// FilesBelow returns the files in folder and below it, by their path relative to folder.
func (t *Trash) FilesBelow(ctx context.Context, folder string) (map[string]connectors.Object, error) {
	store, err := t.Set.Store(folder)
	if err != nil {
		return nil, err
	}
	out := map[string]connectors.Object{}
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil {
			return nil, fmt.Errorf("list %s: %w", folder, err)
		}
		out[strings.TrimPrefix(o.Path, folder+"/")] = o
	}
	return out, nil
}
