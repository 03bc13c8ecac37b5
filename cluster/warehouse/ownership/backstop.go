package ownership

import (
	"context"
	"path"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Many tools delete empty folders, or do not copy them. So a take-over repeats each fence as a file, its backstop. It
// is in the folder's bin of the trash, which the credentials of writers cover, and where other engines do not read.

// TrashFolder is the name of the hidden folders that hold the trash outside the warehouse.
const TrashFolder = ".winnow-trash"

// Bin returns the folder that has the backstops, or "" for the top of a bucket or disk. It depends only on the path,
// so that all catalogs agree on it.
func (r *Record) Bin() string {
	table := r.Folder
	for strings.Contains(path.Base(table), "=") { // an export can go to a partition
		table = connectors.Parent(table)
	}
	above := connectors.Parent(table)
	if above == "" {
		return ""
	}
	return above + "/" + TrashFolder + "/" + datatype.EscapePartition(r.Folder[len(above)+1:])
}

// PutBackstops writes the backstops of all fences. The record must have a Bin.
func (r *Record) PutBackstops(ctx context.Context, set *connectors.Set) error {
	for family, heirs := range r.Heirs {
		for _, heir := range heirs {
			// The content is never read. It keeps the file from tools that delete empty files too.
			if err := set.Put(ctx, entryIn(r.Bin(), fencedEntry, family, heir), strings.NewReader("\n")); err != nil {
				return err
			}
		}
	}
	return nil
}
