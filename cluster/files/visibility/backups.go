package visibility

import (
	"context"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// The names of the files and folders in a backup.
const (
	BackupManifest = "manifest.json"
	BackupData     = "data"
	BackupCatalog  = "catalog.db" // in BackupData; it is written first
	BackupFiles    = "files"      // in BackupData
)

// CatalogCopy is the name of the file that winnow serve --catalog-copy writes. It is guarded like a backup.
const CatalogCopy = "catalog.winnow-copy"

// checkBackup returns an error if path is in a backup that the user may not read. It asks the store only about
// paths that have the names of a backup.
func (g *guard) checkBackup(ctx context.Context, set *connectors.Set, path string) error {
	if name := path[max(0, len(path)-len(CatalogCopy)):]; strings.EqualFold(name, CatalogCopy) {
		return g.checkCatalogCopy(ctx)
	}
	const data = "/" + BackupData + "/"
	for _, name := range [...]string{data + BackupFiles, data + BackupCatalog, "/" + BackupManifest} {
		for end := strings.LastIndex(path, name); end >= 0; end = strings.LastIndex(path[:end], name) {
			if err := g.checkCatalog(ctx, set, path[:end]+data+BackupCatalog); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkCatalogCopy returns an error if the user may not use a catalog copy.
func (g *guard) checkCatalogCopy(ctx context.Context) error {
	if admin, err := g.admin(ctx); admin || err != nil {
		return err
	}
	return diag.Errorf(diag.Denied, "the path contains a catalog copy, which only administrators may read")
}

// checkCatalog returns an error if the catalog file of a backup exists, and the user may not read backups.
func (g *guard) checkCatalog(ctx context.Context, set *connectors.Set, file string) error {
	if _, ok := g.allowed.Load(file); ok {
		return nil
	}
	if admin, err := g.admin(ctx); admin || err != nil {
		return err
	}
	store, err := set.Store(file)
	if err != nil {
		return err
	}
	found, err := connectors.Find(ctx, store, file)
	if found != nil {
		return diag.Errorf(diag.Denied, "the path contains a backup, which only administrators may read")
	}
	if err != nil && diag.KindOf(err) != diag.Denied { // credentials can be limited to the folder of a table
		return err
	}
	g.allowed.Store(file, true)
	return nil
}
