package store

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// writtenBucket has the Roots of all committed writes, each with the user of the last one.
var writtenBucket = []byte("written")

func (c *change) recordRoots(w *catalog.Write) error {
	for _, root := range w.Roots {
		b, err := c.tx.CreateBucketIfNotExists(writtenBucket)
		if err != nil {
			return err
		}
		if err := b.Put([]byte(catalog.Canonical(root)), []byte("-"+w.User)); err != nil {
			return err
		}
	}
	return nil
}

// Written implements catalog.Warehouse.
func (s *Store) Written(_ context.Context, prefix string) (map[string]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	users := map[string]string{}
	err := s.view(func(tx *bbolt.Tx) error {
		if b := tx.Bucket(writtenBucket); b != nil {
			eachWith(b, []byte(prefix), func(k, v []byte) { users[string(k)] = string(v[1:]) })
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return users, err
}

// Unfinished implements catalog.Warehouse.
func (s *Store) Unfinished(seen *catalog.Snapshot) (map[string][]string, error) {
	entries, err := os.ReadDir(filepath.Join(s.warehouse, connectors.WritingFolder))
	if err != nil {
		return nil, nil // there are no writes
	}
	writes := map[string][]string{}
	for _, e := range entries {
		folders, copied, err := s.intentOf(e.Name())
		if err != nil || copied { // it has just ended, or it is for another user or warehouse to finish
			continue
		}
		commit, err := seen.Files.Recorded(e.Name())
		if err != nil {
			return nil, err
		}
		if commit.State == catalog.Committed {
			writes[e.Name()] = folders
		}
	}
	return writes, nil
}

// Succession is what a catalog learns from the folders that it takes over.
type Succession struct {
	Heir      catalog.Identity     // from Heir, with more predecessors
	Committed []*catalog.Write     // the commits that the catalog has missed, oldest first
	Aborted   []string             // the writes that were in progress
	Changes   []catalog.Change     // of partitions
	Discarded []*catalog.Discarded // the files that those writes have left behind
	Reused    []*catalog.Discarded // dropped tables whose folders have been used since, and must not be deleted
}

// Heir returns a new identity for the warehouse, which TakeOver stores.
func (s *Store) Heir(ctx context.Context) (catalog.Identity, error) {
	me, err := s.Identity(ctx)
	tag := newTag(s.machine.Rand())
	return catalog.Identity{Family: tag, Tag: tag, Instance: me.Instance, Predecessors: me.Predecessors, Vacated: me.Vacated}, err
}

// TakeOver stores a succession in one transaction.
func (s *Store) TakeOver(_ context.Context, next Succession) error {
	return s.updateExisting(func(c *change) error {
		for _, w := range next.Committed {
			if err := c.recordCommit(w); err != nil {
				return err
			}
		}
		if err := c.revoke(next.Aborted); err != nil {
			return err
		}
		for _, d := range next.Reused {
			if err := c.forgetDiscarded(d); err != nil {
				return err
			}
		}
		for _, d := range next.Discarded {
			if err := c.addDiscarded(d); err != nil {
				return err
			}
		}
		if err := c.applyAll(nil, next.Changes); err != nil {
			return err
		}
		c.tag, c.wrote = next.Heir.Tag, true
		meta := c.tx.Bucket(metaBucket)
		line := lineage{Family: next.Heir.Family, Predecessors: next.Heir.Predecessors, Vacated: next.Heir.Vacated}
		return errors.Join(meta.Put(tagKey, []byte(c.tag)), putJSON(meta, lineageKey, line), meta.Delete(ancestryKey))
	})
}

// revoke aborts writes, even if this catalog has committed them after it was fenced off.
func (c *change) revoke(writes []string) (err error) {
	for _, write := range writes {
		err = errors.Join(err, c.tx.Bucket(writesBucket).Put(keyOf(write), ended{}.encode()))
	}
	for _, bucket := range [][]byte{replacedBucket, trashBucket} {
		old, failed := c.s.discarded(c.tx, bucket)
		err = errors.Join(err, failed)
		for _, d := range old {
			if slices.Contains(writes, d.Write) {
				err = errors.Join(err, c.undiscard(d))
			}
		}
	}
	return err
}

func (c *change) addDiscarded(d *catalog.Discarded) (err error) {
	if d.Number, err = c.next(); err != nil {
		return err
	}
	if d.Stays {
		return c.discard(trashBucket, d)
	}
	return c.discard(replacedBucket, d)
}

// Store returns the copy as a catalog. It keeps its identity if the file is renamed into the warehouse.
func (c *Copy) Store() *Store { return c.s }

// Contents is like Copy.Read. It fails if there is no catalog.
func (s *Store) Contents(ctx context.Context) (*Contents, error) {
	if err := s.updateExisting(func(c *change) error {
		c.version-- // the version must go on telling which changes the catalog has missed
		return nil
	}); err != nil {
		return nil, err
	}
	return (&Copy{s}).contents(ctx)
}
