package trash

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/visibility"
	"github.com/winnowdb/winnow/connectors"
)

func (t *Trash) visible(ctx context.Context) (*visibility.Filter, error) {
	snap, err := t.Source.Load(ctx)
	return &visibility.Filter{Snapshot: snap}, err
}

// keepAdded copies the bytes that were appended to a replaced file into a new file beside it. The table then has the
// same rows as if the replaced file had gone to the trash at once.
func (t *Trash) keepAdded(ctx context.Context, store connectors.Store, d *catalog.Discarded, added connectors.Range) error {
	folder, name := path.Split(added.Object.Path)
	to := fmt.Sprintf("%scontinued-%d-%s", folder, d.Number, name)
	if err := t.Set.Remove(ctx, to); err != nil { // the copy that a killed process has made
		return err
	}
	r, err := store.OpenRange(ctx, added.Object, added.Off, added.Len)
	if err != nil {
		return err
	}
	return errors.Join(t.Set.Put(ctx, to, r), r.Close())
}

// tombstones returns the paths of the marker files that hide the replaced files of f from other warehouses. The markers are removed only after the files
// that they hide.
func (t *Trash) tombstones(d *catalog.Discarded, f catalog.Folder) []string {
	if d.Write == "" || t.InWarehouse(f.Path) {
		return nil
	}
	return visibility.Tombstones(d.Write, f)
}

// inPlace returns the replaced files of f that are still in their folder: those that have not changed, and the new
// bytes of those that have grown.
func (t *Trash) inPlace(
	ctx context.Context, visible *visibility.Filter, f catalog.Folder,
) (files []connectors.Object, continued []connectors.Range, err error) {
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
			continued = append(continued, connectors.Range{Object: o, Off: file.Size, Len: o.Size - file.Size})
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
