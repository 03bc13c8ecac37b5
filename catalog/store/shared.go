package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// A catalog records the path and the identity of its own file. A catalog that finds a different identity is a copy, and its first change records the
// folders that it shares with the original. This only prevents a copy from removing files; it never decides which files are visible.

// ancestry describes the catalogs from which this catalog was copied.
type ancestry struct {
	Folders   []string // as in catalog.Shared
	Originals []catalogFile
}

// catalogFile identifies a catalog file at one path.
type catalogFile struct{ Path, Identity string }

// is reports whether f has the given identity. Catalog format 2 prefixed the identity with the device number, which is ignored.
func (f catalogFile) is(identity string) bool {
	return f.Identity == identity || strings.HasSuffix(f.Identity, "-"+identity)
}

// Shared implements catalog.Warehouse.
func (s *Store) Shared(context.Context) (catalog.Shared, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var from ancestry
	err := s.view(func(tx *bbolt.Tx) (err error) {
		from, _, err = s.ancestry(tx)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	shared := catalog.Shared{Folders: from.Folders}
	for _, f := range from.Originals {
		if identity, err := identityOf(f.Path); err == nil && f.is(identity) {
			shared.Original = filepath.Dir(f.Path)
		}
	}
	return shared, err
}

// ancestry returns the catalogs from which this catalog was copied. copied is true if the catalog file was copied after its last change, in which case
// the returned ancestry has not been stored yet.
func (s *Store) ancestry(tx *bbolt.Tx) (from ancestry, copied bool, err error) {
	meta := tx.Bucket(metaBucket)
	if meta == nil {
		return from, false, nil
	}
	if stored := meta.Get(ancestryKey); stored != nil {
		if err := json.Unmarshal(stored, &from); err != nil {
			return from, false, s.damaged(err)
		}
	}
	last := catalogFile{string(meta.Get(pathKey)), string(meta.Get(identityKey))}
	identity, err := identityOf(s.path)
	if err != nil || last.Identity == "" || last.is(identity) {
		return from, false, err
	}
	folders, err := s.managedOutside(tx)
	from.Folders = slices.Compact(slices.Sorted(slices.Values(append(from.Folders, folders...))))
	if len(folders) > 0 && last.Path != "" { // format 2 stored no path
		from.Originals = append(from.Originals, last)
	}
	return from, true, err
}

// managedOutside returns the resolved folders outside the warehouse that belong to managed tables and their partitions. Dropped tables are included
// until they are moved to the trash.
func (s *Store) managedOutside(tx *bbolt.Tx) (folders []string, err error) {
	var tables []*catalog.Table
	eachWith(tx.Bucket(tablesBucket), nil, func(_, entry []byte) { tables = append(tables, s.decode("", "", entry)) })
	dropped, err := s.droppedInPlace(tx)
	for _, o := range dropped {
		tables = append(tables, o.Table)
	}
	var r catalog.Resolver
	warehouse := r.Folder(s.absolute(below))
	for _, t := range tables {
		if t.Kind != catalog.Managed || !t.InFiles() {
			continue
		}
		own := r.Folder(t.Location)
		if !connectors.Below(own, warehouse) {
			folders = append(folders, own)
		}
		if parts := tx.Bucket(partitionsBucket).Bucket(numberKey(t.ID)); parts != nil {
			eachWith(parts, nil, func(key, value []byte) {
				folder := r.Folder(s.decodePartition(t, parseKey(key), value).Location)
				if !connectors.Below(folder, warehouse) && !connectors.Below(folder, own) {
					folders = append(folders, folder)
				}
			})
		}
	}
	return folders, err
}

// recordFile stores the path and the identity of the catalog file. If the file is a new copy of another catalog, it also stores the ancestry.
func (c *change) recordFile() error {
	meta := c.tx.Bucket(metaBucket)
	from, copied, err := c.s.ancestry(c.tx)
	if err != nil {
		return err
	}
	identity, err := identityOf(c.s.path)
	if err != nil {
		return err
	}
	if copied {
		encoded, err := json.Marshal(from)
		if err := errors.Join(err, meta.Put(ancestryKey, encoded)); err != nil {
			return err
		}
	}
	return errors.Join(meta.Put(pathKey, []byte(c.s.path)), meta.Put(identityKey, []byte(identity)))
}

// TakeOver makes a copied or moved warehouse the sole owner of the folders that it shares with the original warehouse. It returns those folders.
func (s *Store) TakeOver(context.Context) (folders []string, err error) {
	err = s.updateExisting(func(c *change) error {
		from, _, err := s.ancestry(c.tx)
		folders = from.Folders
		return errors.Join(err, c.tx.Bucket(metaBucket).Delete(ancestryKey))
	})
	return folders, err
}
