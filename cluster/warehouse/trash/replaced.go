package trash

import (
	"context"
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
)

func (t *Trash) visible(ctx context.Context) (*visibility.Filter, error) {
	snap, err := t.Source.Load(ctx)
	return &visibility.Filter{Snapshot: snap}, err
}

// tombstones returns the paths of the marker files that hide the replaced files of f from other warehouses. The markers are removed only after the files
// that they hide.
func (t *Trash) tombstones(d *catalog.Discarded, f catalog.Folder) []string {
	if d.Write == "" || t.InWarehouse(f.Path) {
		return nil
	}
	return visibility.Tombstones(d.Write, f)
}

// inPlace returns the replaced files of f that are still in their folder: those that have not changed, and those
// that have grown.
func (t *Trash) inPlace(
	ctx context.Context, visible *visibility.Filter, f catalog.Folder,
) (files, continued []connectors.Object, err error) {
	if len(f.Files) == 0 {
		return nil, nil, nil
	}
	there, err := t.FilesBelow(ctx, f.Path)
	if err != nil {
		return nil, nil, err
	}
	for _, file := range f.Files {
		o, ok := there[file.Name]
		if !ok {
			continue
		}
		if same, err := visible.Same(ctx, t.Set, file, o); err != nil {
			return nil, nil, err
		} else if same {
			files = append(files, o)
		}
		if grown, err := visibility.Continues(ctx, t.Set, file, o); err != nil {
			return nil, nil, err
		} else if grown {
			continued = append(continued, o)
		}
	}
	return files, continued, nil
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
