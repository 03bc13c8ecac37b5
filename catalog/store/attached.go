package store

import "github.com/winnowdb/winnow/catalog"

// discardAttached gives a dropped table of an attached catalog an entry of its own, even if it has no files.
func (c *change) discardAttached(w *catalog.Write, r catalog.Replace) error {
	n, err := c.next()
	if err != nil {
		return err
	}
	d := &catalog.Discarded{Number: n, Name: r.Table, When: r.At, Dropped: r.Dropped}
	if len(r.Files) == 0 {
		d.Stays = true
		return c.discard(trashBucket, d)
	}
	d.Write, d.Folders = w.Name, []catalog.Folder{r.Folder}
	return c.discard(replacedBucket, d)
}

func (c *change) restored(d *catalog.Discarded) error {
	now, bucket, err := c.stored(d)
	if err != nil {
		return err
	}
	now.Dropped = nil
	return c.discard(bucket, now)
}
