package store

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// A catalog in an older format is read as it is. The first change copies the file and then writes the newest format in its place.

const (
	trashFolder = ".trash"
	// In the first format a dropped table was a folder in the trash with two entries.
	firstDefinition = "_table.json"
	firstData       = "data"
)

// prepareUpgrade saves a copy of a catalog file that is in an older format, under a name that ends with the format number. It returns an error if the
// catalog must not be upgraded yet. The caller must have locked the file.
func (s *Store) prepareUpgrade(db *bbolt.DB) error {
	return db.View(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err != nil || now.format == 0 || now.format == format {
			return err
		}
		if err := s.heldBack(now.format); err != nil {
			return err
		}
		name := fmt.Sprint(s.path, ".", now.format)
		if err := tx.CopyFile(name+".new", 0o666); err != nil {
			return err
		}
		return os.Rename(name+".new", name)
	})
}

// renew upgrades the catalog file if it is in format 1. After an upgrade it returns ErrStale, because the snapshots of running statements have no table
// IDs. The caller holds s.mu.
func (s *Store) renew() error {
	if s.state.format != firstFormat {
		return nil
	}
	if err := s.update(func(*change) error { return nil }); err != nil {
		return err
	}
	if err := s.refresh(nil); err != nil {
		return err
	}
	return catalog.ErrStale
}

// first is a reader for catalog files in format 1, which stored absolute locations. If the warehouse has since been moved, the reader maps locations in
// the old folder to the new folder, provided that they exist there.
type first struct {
	s   *Store
	old string // the old folder of the warehouse; "" if it has not moved
}

func (s *Store) firstOf(databases *bbolt.Bucket) first {
	var db catalog.Database
	if databases == nil || json.Unmarshal(databases.Get([]byte(catalog.DefaultDatabase)), &db) != nil || db.Location == filepath.ToSlash(s.warehouse) {
		return first{s, ""}
	}
	return first{s, strings.TrimSuffix(db.Location, "/")}
}

// here maps a location stored in format 1 to its current location, taking into account that the warehouse may have been moved.
func (f first) here(location string) string {
	rest, ok := strings.CutPrefix(location, f.old+"/")
	if f.old == "" || !ok {
		if location == f.old && f.old != "" {
			return filepath.ToSlash(f.s.warehouse)
		}
		return location
	}
	now := filepath.ToSlash(f.s.warehouse) + "/" + rest
	if !exists(now) && exists(location) {
		return location
	}
	return now
}

// table parses a table entry in catalog format 1.
func (f first) table(key, entry []byte) *catalog.Table {
	t, err := catalog.DecodeTable(entry)
	if err != nil {
		database, name, _ := strings.Cut(string(key), ".")
		return &catalog.Table{Database: database, Name: name, Kind: catalog.External, Damaged: damagedEntry("table", key, err)}
	}
	t.Location = f.here(t.Location)
	return t
}

// readFirst adds the tables of a catalog file in format 1 to snap.
func (s *Store) readFirst(tx *bbolt.Tx, snap *catalog.Snapshot) error {
	f := s.firstOf(tx.Bucket(databasesBucket))
	s.first = f
	tables := map[string][]*catalog.Table{}
	err := tx.Bucket(tablesBucket).ForEach(func(k, v []byte) error {
		t := f.table(k, v)
		tables[t.Database] = append(tables[t.Database], t)
		return nil
	})
	for name, db := range snap.Databases {
		db.Location = f.here(db.Location)
		db.Tables = catalog.NewTables(nil, tables[name]...)
	}
	return err
}

// upgrade adds the structures of the newest format to a catalog that is new or in the second format.
func (c *change) upgrade() error {
	meta := c.tx.Bucket(metaBucket)
	if c.tag != "" {
		if err := put(meta, map[string][]byte{string(numberedTagKey): []byte(c.tag), string(numberedNextKey): slices.Clone(meta.Get(nextKey))}); err != nil {
			return err
		}
	}
	if err := c.upgradeSchedules(); err != nil {
		return err
	}
	return c.buildIndex()
}

// migrate converts a catalog from format 1 to format 2.
func (c *change) migrate() error {
	f := c.s.firstOf(c.tx.Bucket(databasesBucket))
	if err := c.migrateDatabases(f); err != nil {
		return err
	}
	old := map[string][]byte{}
	if b := c.tx.Bucket(tablesBucket); b != nil {
		if err := b.ForEach(func(k, v []byte) error { old[string(k)] = slices.Clone(v); return nil }); err != nil {
			return err
		}
		if err := c.tx.DeleteBucket(tablesBucket); err != nil {
			return err
		}
	}
	if _, err := c.tx.CreateBucket(tablesBucket); err != nil {
		return err
	}
	parts, err := c.tx.CreateBucketIfNotExists(partitionsBucket)
	if err != nil {
		return err
	}
	c.defined = true
	for name, entry := range old {
		t := f.table([]byte(name), entry)
		if t.ID, err = c.next(); err != nil {
			return err
		}
		if t.Damaged != nil { // left unchanged, since a later version may be able to read it
			err = c.tx.Bucket(tablesBucket).Put(tableKey(t.Database, t.Name), append(binary.BigEndian.AppendUint64(numberKey(t.ID), c.version), entry...))
		} else {
			err = c.putTable(t)
		}
		if err != nil {
			return err
		}
		if err := c.migratePartitions(f, parts, name, t); err != nil {
			return err
		}
	}
	return c.migrateTrash(f)
}

func (c *change) migrateDatabases(f first) error {
	b := c.tx.Bucket(databasesBucket)
	changed := map[string][]byte{}
	err := b.ForEach(func(k, v []byte) error {
		db := &catalog.Database{}
		if err := json.Unmarshal(v, db); err != nil {
			return damagedEntry("database", k, err)
		}
		db.Location = c.s.relative(f.here(db.Location))
		v, err := json.Marshal(db)
		changed[string(k)] = v
		return err
	})
	if err != nil {
		return err
	}
	return put(b, changed)
}

// migratePartitions moves the partitions of t from the bucket keyed by the table's name to a bucket keyed by its ID.
func (c *change) migratePartitions(f first, parts *bbolt.Bucket, name string, t *catalog.Table) error {
	old := parts.Bucket([]byte(name))
	if old == nil {
		return nil
	}
	b, err := parts.CreateBucket(numberKey(t.ID))
	if err != nil {
		return err
	}
	b.FillPercent = 0.9 // the keys come in order
	n := 0
	err = old.ForEach(func(k, v []byte) error {
		n++
		p := catalog.PartitionSpec{Values: parseKey(k), Location: f.here(string(v))}
		return b.Put(slices.Clone(k), c.s.encodePartition(t, p))
	})
	if err != nil {
		return err
	}
	if err := c.tx.Bucket(listsBucket).Put(numberKey(t.ID), binary.BigEndian.AppendUint64(numberKey(c.version), uint64(n))); err != nil {
		return err
	}
	return parts.DeleteBucket([]byte(name))
}

// firstTrash is the content of _table.json, a file that catalog format 1 stored next to the data of a dropped table.
type firstTrash struct {
	Table      json.RawMessage
	Partitions []catalog.PartitionSpec
}

// migrateTrash imports the dropped tables that format 1 left in the trash folder into the catalog, so that UNDROP finds them.
func (c *change) migrateTrash(f first) error {
	found, err := filepath.Glob(filepath.Join(c.s.warehouse, trashFolder, "*", firstDefinition))
	if err != nil {
		return err
	}
	slices.Sort(found)
	for _, file := range found {
		b, err := os.ReadFile(file)
		var old firstTrash
		if err != nil || json.Unmarshal(b, &old) != nil {
			continue // winnow vacuum still lists the folder
		}
		t, err := catalog.DecodeTable(old.Table)
		if err != nil {
			continue
		}
		if t.ID, err = c.next(); err != nil {
			return err
		}
		t.Location = f.here(t.Location)
		folder := filepath.ToSlash(filepath.Dir(file))
		at, _, _ := strings.Cut(filepath.Base(folder), "-")
		when, err := time.Parse("20060102T150405.000000000", at)
		if err != nil {
			continue
		}
		n, err := c.next()
		if err != nil {
			return err
		}
		for i, p := range old.Partitions {
			old.Partitions[i].Location = f.here(p.Location)
		}
		add := catalog.AddPartitions{Database: t.Database, Name: t.Name, Partitions: old.Partitions}
		if err := c.changePartitions(t, add); err != nil {
			return err
		}
		if err := c.discard(trashBucket, &catalog.Discarded{Number: n, Name: t.FullName(), When: when, Table: t, Trash: []string{folder + "/" + firstData}}); err != nil {
			return diag.Errorf(diag.Internal, "%w", err)
		}
	}
	return nil
}
