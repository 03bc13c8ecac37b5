package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// A catalog records the path and the identity of its own file. A catalog that finds a different identity is a copy, and
// its first change records the folders that it has inherited and the tag under which it writes.

// ancestry describes the catalogs from which this catalog was copied.
type ancestry struct {
	Folders   []string // as in catalog.Identity.Inherited
	Originals []catalogFile
}

// catalogFile identifies a catalog file at one path.
type catalogFile struct{ Path, Identity string }

// is reports whether f has the given identity. Catalog format 2 prefixed the identity with the device number, which is ignored.
func (f catalogFile) is(identity string) bool {
	return f.Identity == identity || strings.HasSuffix(f.Identity, "-"+identity)
}

// lineage is the stored part of catalog.Identity.
type lineage struct {
	Family       string
	Parent       string   `json:",omitempty"`
	Predecessors []string `json:",omitempty"`
	Vacated      []string `json:",omitempty"`
}

func (s *Store) lineage(tx *bbolt.Tx) (line lineage, err error) {
	meta := tx.Bucket(metaBucket)
	stored := meta.Get(lineageKey)
	if stored == nil {
		return lineage{Family: string(meta.Get(tagKey))}, nil
	}
	if err := json.Unmarshal(stored, &line); err != nil {
		return line, s.damaged(err)
	}
	return line, nil
}

// branch makes the catalog the first of a new family.
func (c *change) branch() error {
	line, err := c.s.lineage(c.tx)
	if err := errors.Join(err, c.retag()); err != nil {
		return err
	}
	from, _, err := c.s.ancestry(c.tx)
	line = lineage{Family: c.tag, Parent: line.Family, Vacated: from.Folders}
	return errors.Join(err, putJSON(c.tx.Bucket(metaBucket), lineageKey, line))
}

// Identity implements catalog.Warehouse. It is empty if there is no catalog yet.
func (s *Store) Identity(context.Context) (me catalog.Identity, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) (err error) {
		if tx.Bucket(metaBucket) != nil {
			me, err = s.identity(tx)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return me, nil
	}
	return me, err
}

func (s *Store) identity(tx *bbolt.Tx) (me catalog.Identity, err error) {
	line, err := s.lineage(tx)
	if err != nil {
		return me, err
	}
	from, _, err := s.ancestry(tx)
	if err != nil {
		return me, err
	}
	file, err := identityOf(s.path)
	me = catalog.Identity{
		Family: line.Family, Parent: line.Parent, Predecessors: line.Predecessors, Vacated: line.Vacated, Inherited: from.Folders,
		Tag: string(tx.Bucket(metaBucket).Get(tagKey)), Instance: instanceOf(file),
	}
	for _, f := range from.Originals {
		if identity, err := identityOf(f.Path); err == nil && f.is(identity) {
			me.Original = filepath.Dir(f.Path)
		}
	}
	return me, err
}

func instanceOf(identity string) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(identity)))
}

// lastFile returns the file in which the catalog was last changed.
func lastFile(meta *bbolt.Bucket) catalogFile {
	return catalogFile{string(meta.Get(pathKey)), string(meta.Get(identityKey))}
}

// copiedTo reports whether f is known, and is not the file with the given identity.
func (f catalogFile) copiedTo(identity string) bool { return f.Identity != "" && !f.is(identity) }

// writeTags returns the tags under which the catalog and its originals have written. New writes get the last one.
//
// A copy adds a suffix to the catalog's tag. Its original then takes its files for those of another warehouse, and a
// take-over still recognizes them. The reverse does not hold: a copy that meets later writes of its original cannot be
// told from an old catalog that was put back, and is as outdated.
func (s *Store) writeTags(tx *bbolt.Tx) ([]string, error) {
	meta := tx.Bucket(metaBucket)
	tag := string(meta.Get(tagKey))
	tags := strings.Fields(string(meta.Get(writeTagsKey)))
	if !slices.Contains(tags, tag) { // the catalog has got a new tag since
		tags = []string{tag}
	}
	identity, err := identityOf(s.path)
	if lastFile(meta).copiedTo(identity) {
		tags = append(tags, tag+instanceOf(identity))
	}
	return tags, err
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
	last := lastFile(meta)
	identity, err := identityOf(s.path)
	if err != nil || !last.copiedTo(identity) {
		return from, false, err
	}
	folders, err := s.managedOutside(tx)
	from.Folders = slices.Compact(slices.Sorted(slices.Values(append(from.Folders, folders...))))
	shares := len(folders) > 0 || tx.Bucket(writtenBucket) != nil
	if shares && last.Path != "" { // format 2 stored no path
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
		tags, err := c.s.writeTags(c.tx)
		if err := errors.Join(err, meta.Put(writeTagsKey, []byte(strings.Join(tags, " ")))); err != nil {
			return err
		}
		encoded, err := json.Marshal(from)
		if err := errors.Join(err, meta.Put(ancestryKey, encoded)); err != nil {
			return err
		}
	}
	return errors.Join(meta.Put(pathKey, []byte(c.s.path)), meta.Put(identityKey, []byte(identity)))
}
