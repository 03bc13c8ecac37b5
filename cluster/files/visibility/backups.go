package visibility

import (
	"context"
	"iter"
	"strings"
	"sync"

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

// backupGuard keeps the files of backups from one statement. No grant or rule applies to them.
type backupGuard struct {
	admin   func() (bool, error)
	allowed sync.Map // the folders that have been checked
}

type backupGuardKey struct{}

// GuardBackups returns a context in which the files of backups are refused, unless admin returns true.
func GuardBackups(ctx context.Context, admin func() (bool, error)) context.Context {
	return context.WithValue(ctx, backupGuardKey{}, &backupGuard{admin: sync.OnceValues(admin)})
}

// CheckBackup returns an error if path is in a backup that the user of ctx may not read. It asks the store only about
// paths that have the names of a backup.
func CheckBackup(ctx context.Context, set *connectors.Set, path string) error {
	if name := path[max(0, len(path)-len(CatalogCopy)):]; strings.EqualFold(name, CatalogCopy) {
		return checkCatalogCopy(ctx)
	}
	const data = "/" + BackupData + "/"
	for _, name := range [...]string{data + BackupFiles, data + BackupCatalog, "/" + BackupManifest} {
		for end := strings.LastIndex(path, name); end >= 0; end = strings.LastIndex(path[:end], name) {
			if err := checkCatalog(ctx, set, path[:end]+data+BackupCatalog); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkCatalogCopy returns an error if the user of ctx may not use a catalog copy.
func checkCatalogCopy(ctx context.Context) error {
	g, guarded := ctx.Value(backupGuardKey{}).(*backupGuard)
	if !guarded {
		return nil
	}
	if admin, err := g.admin(); admin || err != nil {
		return err
	}
	return diag.Errorf(diag.Denied, "the path contains a catalog copy, which only administrators may read")
}

// checkCatalog returns an error if the catalog file of a backup exists, and the user of ctx may not read backups.
func checkCatalog(ctx context.Context, set *connectors.Set, file string) error {
	g, guarded := ctx.Value(backupGuardKey{}).(*backupGuard)
	if !guarded {
		return nil
	}
	if _, ok := g.allowed.Load(file); ok {
		return nil
	}
	if admin, err := g.admin(); admin || err != nil {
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

// Guarded returns a listing that fails at the first file that CheckBackup refuses.
func Guarded(
	ctx context.Context, set *connectors.Set, listed iter.Seq2[connectors.Object, error],
) iter.Seq2[connectors.Object, error] {
	if ctx.Value(backupGuardKey{}) == nil {
		return listed
	}
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range listed {
			if err == nil {
				err = CheckBackup(ctx, set, o.Path)
			}
			if !yield(o, err) {
				return
			}
		}
	}
}
