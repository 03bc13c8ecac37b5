package trash

import (
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file handles the dropped tables whose files have left their folder one by one; see catalog.DroppedTable.

// removeEmptied removes the folders that the files of f have left empty.
func removeEmptied(ctx context.Context, dirs connectors.DirMaker, f catalog.Folder) error {
	below := map[string]bool{"": true}
	for _, file := range f.Files {
		for _, folder := range catalog.Upwards("/" + file.Name)[1:] {
			below[folder] = true
		}
	}
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(below))) {
		if err := dirs.RemoveDir(ctx, f.Path+folder); err != nil {
			return err
		}
	}
	return nil
}

// removeRecord removes the folder of the dropped table d if only the record of its owner is left.
func (t *Trash) removeRecord(ctx context.Context, d *catalog.Discarded) error {
	if d.Dropped == nil || len(d.Folders) == 0 {
		return nil
	}
	folder := d.Folders[0].Path
	if keepers, err := t.keepers(ctx, folder, catalog.Indexed); len(keepers) > 0 || err != nil {
		return err
	}
	if files, err := t.FilesBelow(ctx, folder); len(files) > 0 || err != nil {
		return err
	}
	record, err := ownership.Read(ctx, t.Set, folder)
	if err != nil || record.Empty() || len(record.Heirs) > 0 { // a fence stays
		return err
	}
	if err := t.Set.Remove(ctx, folder+"/"+ownership.Folder); err != nil {
		return err
	}
	return t.Set.RemoveEmpty(ctx, folder, connectors.Parent(folder))
}

// DroppedFiles finds the files of a dropped table, in the trash or still in place, by their former paths below its
// folder.
func (t *Trash) DroppedFiles(ctx context.Context, d *catalog.Discarded) (map[string]connectors.Object, error) {
	if len(d.Folders) == 0 {
		return nil, nil
	}
	visible, err := t.visible(ctx)
	if err != nil {
		return nil, err
	}
	f, found := &part{Folder: d.Folders[0]}, map[string]connectors.Object{}
	if _, err := t.survey(ctx, visible, []*part{f}); err != nil {
		return nil, err
	}
	for _, o := range f.files {
		found[strings.TrimPrefix(o.Path, f.Path+"/")] = o
	}
	for _, entry := range d.Trash {
		moved, err := t.FilesBelow(ctx, entry)
		if err != nil {
			return nil, err
		}
		for name, o := range moved {
			found[strings.TrimSuffix(name, Suffix)] = o
		}
	}
	files := map[string]connectors.Object{}
	for _, file := range f.Files {
		if slices.Contains(d.Dropped.Debris, file.Name) {
			continue
		}
		o, ok := found[file.Name]
		if !ok {
			return nil, diag.Errorf(diag.NotFound, "cannot undrop %s: its file %s is not in the trash", d.Name, file.Name).
				WithHint("if the DROP is still moving files, try again; otherwise winnow vacuum has deleted it")
		}
		files[file.Name] = o
	}
	return files, nil
}

// Reveal removes the tombstones of the files of d that could not be moved.
func (t *Trash) Reveal(ctx context.Context, d *catalog.Discarded) error {
	there, err := t.FilesBelow(ctx, d.Folders[0].Path)
	if err != nil {
		return err
	}
	var tombstones []string
	for _, o := range there {
		if visibility.Replaces(o.Path) && visibility.WriterOf(o.Path) == d.Write {
			tombstones = append(tombstones, o.Path)
		}
	}
	return t.Set.RemoveFiles(ctx, tombstones...)
}

// RemoveRestored deletes the files that UNDROP has copied out of the trash.
func (t *Trash) RemoveRestored(ctx context.Context, d *catalog.Discarded) error {
	return t.Vacuum(ctx, Entry{Name: d.Name, paths: d.Trash})
}

// Duplicate copies a file whose original is going to be deleted, if possible without reading it.
func (t *Trash) Duplicate(ctx context.Context, from connectors.Object, to string) error {
	store, err := t.Set.Store(to)
	if err != nil {
		return err
	}
	source, target := catalog.Canonical(from.Path), catalog.Canonical(to)
	if server, ok := store.(relocator); ok && bucketOf(source) == bucketOf(target) {
		from.Path = source
		copied, err := server.CopyVersions(ctx, []connectors.Object{from}, []string{target})
		if len(copied) > 0 || err != nil { // otherwise reading it gives the reason
			return err
		}
	} else if connectors.Scheme(source) == "" && connectors.Scheme(target) == "" {
		if err := os.MkdirAll(path.Dir(target), 0o777); err != nil {
			return err
		}
		if err := os.Link(source, target); err == nil { // not all file systems have links
			return nil
		}
	}
	return t.Set.Copy(ctx, from, to)
}

// bucketOf returns a URL without its path.
func bucketOf(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	bucket, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + bucket
}
