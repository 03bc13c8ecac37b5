package store

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// change is a write transaction on the catalog. It produces the next catalog version.
type change struct {
	s        *Store
	tx       *bbolt.Tx
	version  uint64 // the version that it makes
	tag      string
	resolver catalog.Resolver
	defined  bool                 // a database or table has changed
	old      []*catalog.Discarded // the files that the transaction replaces, for each table
	wrote    bool                 // it commits a write
	idle     bool                 // it changes nothing that a copy of the catalog needs
}

// change starts a change in tx that will produce the next catalog version. The change always writes the newest file format.
func (s *Store) change(tx *bbolt.Tx) (*change, error) {
	now, err := stateOf(tx)
	if err != nil {
		return nil, err
	}
	c := &change{s: s, tx: tx, version: now.version + 1, tag: now.tag}
	older := s.older(tx, now)
	for _, name := range [][]byte{metaBucket, databasesBucket, listsBucket, ownersBucket, foldersBucket, movesBucket, writesBucket, addedBucket, recentBucket, openBucket, replacedBucket, trashBucket} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return nil, err
		}
	}
	if now.format == firstFormat {
		err = c.migrate()
	} else if now.format < firstFormat {
		_, err = tx.CreateBucketIfNotExists(tablesBucket)
		if err == nil {
			_, err = tx.CreateBucketIfNotExists(partitionsBucket)
		}
	}
	if err == nil && now.format < format {
		err = c.upgrade()
	}
	if err != nil {
		return nil, err
	}
	meta := tx.Bucket(metaBucket)
	if older { // the version alone does not show it for long
		if err := meta.Put(olderKey, []byte{1}); err != nil {
			return nil, err
		}
	}
	if err := c.recordFile(); err != nil {
		return nil, err
	}
	if c.tag == "" {
		c.tag = newTag(s.machine.Rand())
		return c, meta.Put(tagKey, []byte(c.tag))
	}
	return c, nil
}

func put(b *bbolt.Bucket, values map[string][]byte) error {
	for k, v := range values {
		if err := b.Put([]byte(k), v); err != nil {
			return err
		}
	}
	return nil
}

// newTag returns a catalog tag of six letters and digits, derived from the random number r.
func newTag(r uint64) string {
	const letters = "abcdefghijkmnpqrstuvwxyz23456789"
	tag := make([]byte, catalog.TagLength)
	for i := range tag {
		tag[i] = letters[r%uint64(len(letters))]
		r /= uint64(len(letters))
	}
	return string(tag)
}

// next returns a number that is unique in the catalog.
func (c *change) next() (uint64, error) {
	meta := c.tx.Bucket(metaBucket)
	n := max(1, number(meta.Get(nextKey)))
	return n, meta.Put(nextKey, numberKey(n+1))
}

// finish stores the new version number.
func (c *change) finish() error {
	for _, d := range c.old {
		if err := c.discard(replacedBucket, d); err != nil {
			return err
		}
	}
	values := map[string][]byte{string(versionKey): numberKey(c.version), string(formatKey): {format}}
	if c.defined {
		values[string(definitionsKey)] = numberKey(c.version)
	}
	return errors.Join(put(c.tx.Bucket(metaBucket), values), c.revise())
}

// Apply commits the changes together with the files of w.
func (s *Store) Apply(ctx context.Context, w *catalog.Write, changes ...catalog.Change) error {
	if _, err := s.awaitUpgrade(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	err := s.renew()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return s.updateMirrored(ctx, func(c *change) error {
		if w != nil {
			if err := c.commit(w); err != nil {
				return err
			}
		}
		return c.applyAll(w, changes)
	})
}

func (c *change) applyAll(w *catalog.Write, changes []catalog.Change) error {
	first, err := c.snapshot()
	if err != nil {
		return err
	}
	now := first
	for _, ch := range changes {
		if now, err = c.apply(now, w, ch); err != nil {
			return err
		}
	}
	return c.write(first, now, changes)
}

// snapshot returns the catalog as the transaction sees it. Tables are read lazily.
func (c *change) snapshot() (*catalog.Snapshot, error) {
	snap := catalog.Empty(c.s.warehouse)
	err := c.tx.Bucket(databasesBucket).ForEach(func(k, v []byte) error {
		db := &catalog.Database{}
		if err := json.Unmarshal(v, db); err != nil {
			return damagedEntry("database", k, err)
		}
		db.Location = c.s.absolute(db.Location)
		snap.Databases[string(k)] = db
		return nil
	})
	for name, db := range snap.Databases {
		db.Tables = catalog.NewTables(within{c, name})
	}
	if err == nil {
		err = readPrincipals(c.tx, snap)
	}
	return snap, err
}

// within implements catalog.Stored for the tables of one database, as a write transaction sees them.
type within struct {
	c        *change
	database string
}

// Table implements catalog.Stored.
func (w within) Table(name string) *catalog.Table {
	entry := w.c.tx.Bucket(tablesBucket).Get(tableKey(w.database, name))
	if entry == nil {
		return nil
	}
	return w.c.s.decode(w.database, name, entry)
}

// Names implements catalog.Stored.
func (w within) Names() []string {
	var out []string
	prefix := string(tableKey(w.database, ""))
	cur := w.c.tx.Bucket(tablesBucket).Cursor()
	for k, _ := cur.Seek([]byte(prefix)); k != nil && strings.HasPrefix(string(k), prefix); k, _ = cur.Next() {
		out = append(out, string(k[len(prefix):]))
	}
	return out
}

// List implements catalog.Stored. It has nothing to read.
func (w within) List() error { return nil }

// apply applies one change. Changes to partitions and files are stored immediately; changes to databases and tables are stored later by write.
func (c *change) apply(now *catalog.Snapshot, w *catalog.Write, ch catalog.Change) (*catalog.Snapshot, error) {
	switch of := ch.(type) {
	case catalog.CreateTable:
		t := of.Table.Clone()
		var err error
		if t.ID, err = c.next(); err != nil {
			return nil, err
		}
		t.ID = cmp.Or(of.FormerID, t.ID)
		if err := c.takeOver(t); err != nil {
			return nil, err
		}
		of.Table = t
		ch = of
	case catalog.CheckOwners:
		return now, c.checkOwners(of)
	case catalog.Schedules:
		return now, c.schedules(of.Do)
	case catalog.ReplaceTable:
		if of.New.Location != of.Old.Location {
			if err := c.takeOver(of.New); err != nil {
				return nil, err
			}
		}
		if err := c.keepPlaces(of.Old, of.New); err != nil {
			return nil, err
		}
	case catalog.Sweep:
		if err := c.sweepTrash(now, of); err != nil {
			return nil, err
		}
	case catalog.Restored:
		return now, c.restored(of.Of)
	case catalog.Undoable:
		return now, c.undoable(of)
	case catalog.Undeleted:
		return now, c.undeleted(of.Of)
	case catalog.BeginDelete:
		return now, c.beginDelete(of.Of)
	case catalog.Undrop:
		of.Table = of.Table.Clone()
		ch = of
		if err := c.undrop(of.Of); err != nil {
			return nil, err
		}
	}
	next, err := now.Apply(ch)
	if err != nil {
		return nil, err
	}
	if t := catalog.TableOf(next, ch); t != nil {
		return next, c.changePartitions(t, ch)
	}
	if r, ok := ch.(catalog.Replace); ok {
		return next, c.replace(w, r)
	}
	return next, nil
}

// write stores the databases and tables that the transaction has changed. It finds them by comparing the snapshots from before (first) and after (now)
// the changes.
func (c *change) write(first, now *catalog.Snapshot, changes []catalog.Change) error {
	if err := c.writePrincipals(first, now); err != nil {
		return err
	}
	for name, db := range first.Databases {
		if now.Databases[name] != nil {
			continue
		}
		c.defined = true
		if err := errors.Join(c.tx.Bucket(databasesBucket).Delete([]byte(name)), c.indexDatabase(name, nil)); err != nil {
			return err
		}
		for t := range db.Tables.All() {
			if err := c.forget(t, changes); err != nil {
				return err
			}
		}
	}
	for _, ch := range changes {
		if of, ok := ch.(catalog.CreateTable); ok && of.Replace {
			if old := first.Table(of.Table.Database, of.Table.Name); old != nil {
				if err := c.forget(old, changes); err != nil {
					return err
				}
			}
		}
	}
	for name, db := range now.Databases {
		old := first.Databases[name]
		if old == db {
			continue
		}
		if err := c.writeDatabase(name, old, db); err != nil {
			return err
		}
	}
	// Removed tables come last, because a renamed table still exists under its new name and keeps its partitions.
	for _, db := range first.Databases {
		after := now.Databases[db.Name]
		if after == nil {
			continue
		}
		for name, t := range after.Tables.Changed() {
			if t != nil {
				continue
			}
			if old := db.Tables.Table(name); old != nil {
				if err := c.forget(old, changes); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (c *change) writeDatabase(name string, old, db *catalog.Database) error {
	bare := *db
	bare.Tables, bare.Location = nil, c.s.relative(db.Location)
	v, err := json.Marshal(&bare)
	if err != nil {
		return diag.Errorf(diag.Internal, "%w", err)
	}
	if b := c.tx.Bucket(databasesBucket); old == nil || string(b.Get([]byte(name))) != string(v) {
		c.defined = true
		if err := errors.Join(b.Put([]byte(name), v), c.indexDatabase(name, db)); err != nil {
			return err
		}
	}
	for _, t := range db.Tables.Changed() {
		if t != nil {
			if err := c.putTable(t); err != nil {
				return err
			}
		}
	}
	return nil
}

// putTable stores the definition of t with the new version.
func (c *change) putTable(t *catalog.Table) error {
	c.defined = true
	entry, err := c.s.encode(t, c.version)
	if err != nil {
		return err
	}
	key := tableKey(t.Database, t.Name)
	if err := c.indexTable(t); err != nil {
		return err
	}
	if err := c.tx.Bucket(tablesBucket).Put(key, entry); err != nil {
		return fmt.Errorf("store table %s: %w", t.FullName(), err)
	}
	if t.Wanted != "" {
		c.s.untidy = true
		return c.tx.Bucket(movesBucket).Put(key, nil)
	}
	return c.tx.Bucket(movesBucket).Delete(key)
}

// forget deletes the catalog entry of t. If t is a managed table that was dropped or replaced, and not merely renamed, its folder is recorded as
// discarded.
func (c *change) forget(t *catalog.Table, changes []catalog.Change) error {
	c.defined = true
	key := tableKey(t.Database, t.Name)
	if err := c.tx.Bucket(movesBucket).Delete(key); err != nil {
		return err
	}
	if err := c.tx.Bucket(tablesBucket).Delete(key); err != nil {
		return err
	}
	if slices.ContainsFunc(changes, func(ch catalog.Change) bool {
		r, ok := ch.(catalog.ReplaceTable)
		return ok && r.New.ID == t.ID
	}) {
		return nil
	}
	if t.Kind != catalog.Managed || t.Damaged != nil || emptied(t, changes) {
		return errors.Join(c.unindexTable(t), c.dropPartitions(t.ID))
	}
	n, err := c.next()
	if err != nil {
		return err
	}
	d := &catalog.Discarded{Number: n, Name: t.FullName(), Table: t}
	for _, ch := range changes {
		switch of := ch.(type) {
		case catalog.DropTable:
			d.When = of.At
		case catalog.DropDatabase:
			d.When = of.At
		case catalog.CreateTable:
			d.When = of.Table.Created
			if of.Replace && of.Table.FullName() == t.FullName() { // REVOKE reaches only its successor, so UNDROP must not bring grants back
				d.Table = t.Clone()
				d.Table.Grants = nil
			}
		}
	}
	return errors.Join(c.discard(replacedBucket, d), c.indexDropped(d))
}

// changePartitions stores the partitions that ch changes in t. If a partition is removed or gets another location, the table counts as
// changed, and statements that use an older snapshot are planned again.
func (c *change) changePartitions(t *catalog.Table, ch catalog.Change) error {
	b, err := c.tx.Bucket(partitionsBucket).CreateBucketIfNotExists(numberKey(t.ID))
	if err != nil {
		return err
	}
	put, drop, err := catalog.ChangePartitions(t, func(values []catalog.Value) *catalog.PartitionSpec { return c.s.partition(b, t, values) }, ch)
	if err != nil || len(put)+len(drop) == 0 {
		return err
	}
	lists := c.tx.Bucket(listsBucket)
	_, n := listOf(lists, t.ID)
	for _, v := range drop {
		if err := errors.Join(b.Delete(partitionKey(v)), c.unindexPartition(t, v)); err != nil {
			return err
		}
		n--
	}
	added := 0
	for _, p := range put {
		key := partitionKey(p.Values)
		if b.Get(key) == nil {
			added++
		}
		if err := errors.Join(b.Put(key, c.s.encodePartition(t, p)), c.indexPartition(t, p)); err != nil {
			return err
		}
	}
	if err := lists.Put(numberKey(t.ID), binary.BigEndian.AppendUint64(numberKey(c.version), uint64(n+added))); err != nil {
		return err
	}
	if len(drop) == 0 && added == len(put) {
		return nil
	}
	return c.putTable(t)
}

func (c *change) dropPartitions(id uint64) error {
	if err := c.tx.Bucket(listsBucket).Delete(numberKey(id)); err != nil {
		return err
	}
	all := c.tx.Bucket(partitionsBucket)
	if all.Bucket(numberKey(id)) == nil {
		return nil
	}
	return all.DeleteBucket(numberKey(id))
}
