// Package backup creates a point-in-time copy of a warehouse while statements keep running, and restores a new warehouse from such a copy. A backup
// holds a catalog snapshot just as a query does, so it does not block writes and needs no server.
//
// Read Create first, then Restore. Mirror keeps a current copy of the catalog alone, and Recover replaces a lost
// warehouse from either kind of copy.
package backup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Create writes a backup of the warehouse folder to dest, which must be a new or empty folder on disk or in S3. On error it removes what it has written.
func Create(ctx context.Context, set *connectors.Set, m *sys.Machine, warehouse, dest string) (s *Summary, err error) {
	for range attempts {
		if s, err = create(ctx, set, m, warehouse, dest); diag.KindOf(err) != diag.Changed {
			break
		}
	}
	return s, explain("backup", err)
}

// attempts limits two kinds of retries: copying a file again if it changes during the copy, and restarting a backup if a file disappears. Both can
// happen because a snapshot does not protect workbooks, exports or the files of other programs.
const attempts = 3

func create(ctx context.Context, set *connectors.Set, m *sys.Machine, warehouse, dest string) (_ *Summary, err error) {
	if dest, err = locate(dest); err != nil {
		return nil, err
	}
	if used, err := hasFiles(ctx, set, dest); err != nil {
		return nil, err
	} else if used {
		return nil, diag.Errorf(diag.Exists, "cannot back up to %s: it is not empty", dest).WithHint("a backup never overwrites files: choose a new folder")
	}
	live, err := store.Open(warehouse, m)
	if err != nil {
		return nil, err
	}
	temp, err := os.MkdirTemp("", "winnow-backup-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
	file := filepath.Join(temp, catalogFile)
	snap, release, err := live.HoldCopy(file)
	if err != nil {
		return nil, err
	}
	defer release()
	p := newPlan(set, snap, filepath.ToSlash(live.Warehouse()), m.Now())
	copied := store.OpenCopy(file, live.Warehouse(), m)
	if err := errors.Join(p.make(ctx, copied, dest), copied.Close()); err != nil {
		return nil, err
	}
	if kept, err := live.Kept(ctx, snap); err != nil {
		return nil, err
	} else if !kept { // the listing may lack files; files that disappear from now on are noticed when they are copied
		return nil, diag.Errorf(diag.Changed, "the warehouse was changed while its files were listed").WithHint("run the backup as a user with write permission on the warehouse")
	}
	if err := begin(dest); err != nil {
		return nil, err
	}
	if err := p.write(ctx, filepath.ToSlash(file), dest); err != nil {
		return nil, errors.Join(err, set.Remove(context.WithoutCancel(ctx), dest+"/"+dataFolder))
	}
	return &p.Summary, nil
}

// begin creates the data folder of a local backup. Only its owner may access the folder, because the catalog contains secrets in plain text and the
// original folders may have had restricted permissions too.
func begin(dest string) error {
	if !isLocal(dest) {
		return nil
	}
	if err := sys.MakeFolder(dest); err != nil {
		return err
	}
	err := os.Mkdir(dest+"/"+dataFolder, 0o700)
	if errors.Is(err, fs.ErrExist) {
		return diag.Errorf(diag.Exists, "another backup is already writing to %s", dest).WithHint("choose a new folder")
	}
	return err
}

// write copies the catalog and the files to dest, and then writes the manifest.
func (p *plan) write(ctx context.Context, copied, dest string) (err error) {
	data := dest + "/" + dataFolder + "/"
	if p.Catalog, err = p.copy(ctx, source{Object: connectors.Object{Path: copied}, to: catalogFile}, data); err != nil {
		return err
	}
	p.Catalog.Mode = modeOf(path.Join(p.Warehouse, store.File))
	p.Entries = make([]entry, len(p.sources))
	err = each(ctx, len(p.sources), func(ctx context.Context, i int) (err error) {
		p.Entries[i], err = p.copy(ctx, p.sources[i], data+filesFolder+"/")
		return err
	})
	if err != nil {
		return err
	}
	p.Entries = slices.DeleteFunc(p.Entries, func(e entry) bool { return e.Path == "" })
	p.Files = len(p.Entries)
	for _, e := range p.Entries {
		p.Bytes += e.Size
	}
	return p.manifest.write(ctx, p.set, dest)
}

// copy copies the file s into folder and returns its manifest entry. If the file has disappeared, it returns an empty entry, provided that another
// program wrote the file and no table reads it.
func (p *plan) copy(ctx context.Context, s source, folder string) (entry, error) {
	store, err := p.set.Store(s.Path)
	if err != nil {
		return entry{}, err
	}
	for i := range attempts {
		if i > 0 || s.ModTime.IsZero() {
			now, err := connectors.Find(ctx, store, s.Path)
			if err != nil {
				return entry{}, err
			}
			if now == nil && !p.isRead(s.Path) && catalog.WriteOf(s.Path) == "" {
				return entry{}, nil
			}
			if now == nil {
				break
			}
			s.Object = *now
		}
		e := entry{Path: relative(s.to), Mode: modeOf(s.Path), Size: s.Size, Modified: s.ModTime.UTC()}
		if e.SHA256, err = copyFile(ctx, p.set, s.Object, folder+s.to); !errors.Is(err, connectors.ErrChanged) {
			return e, err
		}
	}
	return entry{}, diag.Errorf(diag.Changed, "%s was changed or removed during the backup", s.Path).
		WithHint("run the backup again when the program or export that writes there has finished")
}

// modeOf returns the permissions of a file or folder, or 0 if it is not on disk.
func modeOf(location string) fs.FileMode {
	if !isLocal(location) {
		return 0
	}
	info, err := os.Stat(location)
	if err != nil {
		return 0
	}
	return info.Mode().Perm()
}
