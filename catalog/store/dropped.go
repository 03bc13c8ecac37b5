package store

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// A table whose files leave one by one is in the trash as replaced files with a catalog.DroppedTable. It does not
// occupy its folder any more.

// discardDropped gives such a table an entry of its own, even if it has no files.
func (c *change) discardDropped(w *catalog.Write, r catalog.Replace) error {
	n, err := c.next()
	if err != nil {
		return err
	}
	d := &catalog.Discarded{Number: n, Name: r.Table, When: r.At, Dropped: r.Dropped}
	if r.Of.Catalog == "" {
		if err := c.describeDropped(d, r.Of); err != nil {
			return err
		}
	}
	if len(r.Files) == 0 {
		d.Stays = true
		return c.discard(trashBucket, d)
	}
	d.Write, d.Folders = w.Name, []catalog.Folder{r.Folder}
	return c.discard(replacedBucket, d)
}

// describeDropped adds the partitions of t to d. If t was dropped in place before, d takes the place of that entry.
func (c *change) describeDropped(d *catalog.Discarded, t *catalog.Table) error {
	d.Dropped = &catalog.DroppedTable{Definition: d.Dropped.Definition, ID: t.ID, SharedFolder: d.Dropped.SharedFolder}
	if parts := c.tx.Bucket(partitionsBucket).Bucket(numberKey(t.ID)); parts != nil {
		eachWith(parts, nil, func(k, v []byte) {
			d.Dropped.Partitions = append(d.Dropped.Partitions, c.s.decodePartition(t, parseKey(k), v))
		})
	}
	if now := (within{c, t.Database}).Table(t.Name); now != nil && now.ID == t.ID && now.Changed != t.Changed {
		return catalog.ErrStale // UNDROP would undo that change, which may be a REVOKE
	}
	return c.eachDropped(t.Location, func(earlier *catalog.Discarded, _ bool) error {
		if earlier.Table.ID != t.ID {
			return nil
		}
		d.Number, d.When, d.Deleting = earlier.Number, earlier.When, earlier.Deleting
		return c.forgetDiscarded(earlier)
	})
}

// emptied reports whether the changes have given t an entry by discardDropped.
func emptied(t *catalog.Table, changes []catalog.Change) bool {
	return slices.ContainsFunc(changes, func(ch catalog.Change) bool {
		r, ok := ch.(catalog.Replace)
		return ok && r.Dropped != nil && r.Of.ID == t.ID
	})
}

// restored removes the table from the entry d, and the whole entry if d lists no more replaced files.
func (c *change) restored(d *catalog.Discarded) error {
	now, bucket, err := c.stored(d)
	if err != nil {
		return err
	}
	if now.Dropped == nil || now.Deleting {
		return diag.Errorf(diag.Conflict, "%s is no longer in the trash", d.Name)
	}
	if len(d.Folders) == 0 {
		return c.undiscard(d)
	}
	now.Dropped = nil
	return c.discard(bucket, now)
}

// sweepDropped applies a sweep to the table of d, if it has one, and reports whether that has changed.
func sweepDropped(now *catalog.Snapshot, sweep catalog.Sweep, d *catalog.Discarded) (changed bool, err error) {
	t := d.Table
	if d.Dropped != nil {
		t, err = catalog.DecodeTable(d.Dropped.Definition)
	}
	if t == nil || err != nil {
		return false, err
	}
	switch swept := sweep.Table(now, t); {
	case swept == nil:
		return false, nil
	case d.Dropped != nil:
		d.Dropped.Definition, err = catalog.EncodeTable(swept)
	default:
		d.Table = swept
	}
	return true, err
}
