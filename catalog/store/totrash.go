package store

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// Each set of replaced files has its own lock while it moves, so that a long copy holds up no other table.

// planningTime is how long Discard waits for statements that do not know yet which folders they read.
const planningTime = 100 * time.Millisecond

// namesInTrash is how many files of a folder stay on record after their move, unless a statement can restore them.
// Vacuum deletes whole entries, and needs names only to recognize a table format.
const namesInTrash = 100

// waiting returns the dropped tables and replaced files that have yet to go to the trash, oldest first.
func (s *Store) waiting() (all []*catalog.Discarded, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err == nil && now.format >= secondFormat {
			all, err = s.discarded(tx, replacedBucket)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(all, func(d *catalog.Discarded) bool { return !d.Waits() }), err
}

// due reports whether nobody needs the files of d in their place any more.
func (s *Store) due(d *catalog.Discarded) (bool, error) {
	if s.unpublished(d) {
		return false, nil
	}
	if d.Export {
		return true, nil
	}
	r := s.readersBefore(d.Version)
	needed := r.need(d)
	return !needed && r.err == nil, r.err
}

// unpublished reports whether the write that has replaced the files of d may still have its pending markers. A
// take-over would then need those files.
func (s *Store) unpublished(d *catalog.Discarded) bool {
	return s.outside(d) && d.Write != "" && exists(s.folderOf(d.Write))
}

// outside reports whether d has replaced files outside the warehouse.
func (s *Store) outside(d *catalog.Discarded) bool {
	return slices.ContainsFunc(d.Folders, func(f catalog.Folder) bool { return !s.inside(f.Path) })
}

// awaited reports whether replaced files have yet to leave a local folder. They are hidden by their paths, so they
// would count again if the folder moved first.
func awaited(all []*catalog.Discarded, folder string) bool {
	folder = catalog.Canonical(folder)
	within := func(f catalog.Folder) bool { return connectors.Below(catalog.Canonical(f.Path), folder) }
	return connectors.Scheme(folder) == "" && slices.ContainsFunc(all, func(d *catalog.Discarded) bool {
		return d.Waits() && slices.ContainsFunc(d.Folders, within)
	})
}

// Discard implements catalog.Warehouse.
func (s *Store) Discard(
	ctx context.Context, k catalog.Keeper, match func(*catalog.Discarded) bool,
) (matched []*catalog.Discarded, err error) {
	all, err := s.waiting()
	for _, d := range all {
		if d.Table == nil && match(d) {
			matched = append(matched, d)
			err = errors.Join(err, s.discardNow(ctx, k, d))
		}
	}
	return matched, err
}

func (s *Store) discardNow(ctx context.Context, k catalog.Keeper, d *catalog.Discarded) error {
	if err := s.locks.await(ctx, entryByte(d)); err != nil {
		return unlessReadOnly(err)
	}
	defer s.locks.drop(entryByte(d))
	if othersRead := s.outside(d) && !d.Export; othersRead {
		for left := planningTime; left > 0 && s.readersBefore(d.Version).whole; left -= claimPause {
			time.Sleep(claimPause)
		}
	}
	if due, err := s.due(d); !due {
		return err
	}
	return s.discardLocked(ctx, k, d)
}

func entryByte(d *catalog.Discarded) int64 { return firstEntry + int64(d.Number) }

// tidyReplaced moves the replaced files that are due and that no other process is moving.
func (s *Store) tidyReplaced(ctx context.Context, k catalog.Keeper) error {
	all, err := s.waiting()
	for _, d := range all {
		if d.Table == nil {
			err = errors.Join(err, s.discardIfFree(ctx, k, d))
		}
	}
	return err
}

func (s *Store) discardIfFree(ctx context.Context, k catalog.Keeper, d *catalog.Discarded) error {
	if due, err := s.due(d); !due {
		return err
	}
	if alone, err := s.locks.take(entryByte(d)); !alone {
		return unlessReadOnly(err)
	}
	defer s.locks.drop(entryByte(d))
	if k.Postpone(d) {
		return nil
	}
	return s.discardLocked(ctx, k, d)
}

// discardLocked moves the replaced files of d, unless the last holder of its lock has done so.
func (s *Store) discardLocked(ctx context.Context, k catalog.Keeper, d *catalog.Discarded) error {
	if err := s.reread(d); err != nil || !d.Waits() {
		return err
	}
	return s.discardAll(ctx, k, d)
}

// reread brings d up to date. If it is no longer on record, it has no files.
func (s *Store) reread(d *catalog.Discarded) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view(func(tx *bbolt.Tx) error {
		now, _, err := s.stored(tx, d)
		if now == nil {
			d.Folders = nil
		} else {
			*d = *now
		}
		return err
	})
}

// tidyDropped moves the dropped tables that are due. The caller has locked tidyByte.
func (s *Store) tidyDropped(ctx context.Context, k catalog.Keeper) error {
	all, err := s.waiting()
	if err != nil {
		return err
	}
	var tables []*catalog.Discarded
	for _, d := range all {
		if d.Table == nil || awaited(all, d.Table.Location) {
			continue
		}
		if due, err := s.due(d); err != nil {
			return err
		} else if due {
			tables = append(tables, d)
		}
	}
	return s.discardAll(ctx, k, tables...)
}

// discardAll moves files to the trash and records where they are. What fails is tried again by the next Tidy.
func (s *Store) discardAll(ctx context.Context, k catalog.Keeper, all ...*catalog.Discarded) error {
	var errs []error
	var done []*catalog.Discarded
	for _, d := range all {
		errs = append(errs, s.machine.Fault("catalog.tidy"))
		if err := k.Discard(ctx, d); err != nil {
			errs = append(errs, err)
		} else {
			done = append(done, d)
		}
	}
	if len(done) == 0 {
		return errors.Join(errs...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(append(errs, s.update(func(c *change) (err error) {
		for _, d := range done {
			err = errors.Join(err, c.recordDiscarded(d))
		}
		return err
	}))...)
}

// recordDiscarded stores what a Keeper has done with d.
func (c *change) recordDiscarded(d *catalog.Discarded) error {
	b := c.tx.Bucket(replacedBucket)
	stored := b.Get(numberKey(d.Number))
	if stored == nil {
		return nil // it was restored
	}
	if d.Dropped != nil { // UNDROP or REVOKE may have come while the files moved
		now, err := c.s.decodeDiscarded(numberKey(d.Number), stored)
		if err != nil {
			return err
		}
		d.Dropped = now.Dropped
	}
	if err := b.Delete(numberKey(d.Number)); err != nil {
		return err
	}
	if len(d.Trash) == 0 && !d.Stays {
		d.Folders = nil // it had no files
		return nil
	}
	if d.Stays && !c.s.marked(d) {
		return c.discard(replacedBucket, d)
	}
	if d.Table != nil {
		if err := c.unindexTable(d.Table); err != nil {
			return err
		}
	}
	if onlyFiles(d) && d.Removal == nil && !d.Stays {
		for i, f := range d.Folders {
			d.Folders[i].Files = f.Files[:min(len(f.Files), namesInTrash)]
		}
	}
	return c.discard(trashBucket, d)
}
