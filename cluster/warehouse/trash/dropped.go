package trash

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file handles the dropped tables whose files have left their folder one by one; see catalog.DroppedTable.

// removeEmptied removes the folders that the files of f have left empty.
func removeEmptied(ctx context.Context, dirs connectors.DirMaker, f catalog.Folder) error {
	for _, folder := range slices.Backward(f.Subfolders()) {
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
	located, err := t.Locate(ctx, d)
	if err != nil {
		return nil, err
	}
	files := map[string]connectors.Object{}
	for _, file := range d.Folders[0].Files {
		if slices.Contains(d.Dropped.Debris, file.Name) {
			continue
		}
		o, ok := located[0][file.Name]
		if !ok {
			return nil, diag.Errorf(diag.NotFound, "cannot undrop %s: its file %s is not in the trash", d.Name, file.Name).
				WithHint("if the DROP is still moving files, try again; otherwise winnow vacuum has deleted it")
		}
		files[file.Name] = o
	}
	return files, nil
}
