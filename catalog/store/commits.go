package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// ended is the record of a finished write in writesBucket. It is encoded as the commit number, a byte for the export flag, and the user name. The last
// two are omitted if export is false and user is empty.
type ended struct {
	number uint64 // of the commit; 0: the write was aborted
	export bool   // as in catalog.Write
	user   string // as in catalog.Write
}

func (e ended) encode() []byte {
	switch {
	case e.export:
		return append(numberKey(e.number), "x"+e.user...)
	case e.user != "":
		return append(numberKey(e.number), "-"+e.user...)
	}
	return numberKey(e.number)
}

func decodeEnded(v []byte) ended {
	if len(v) <= 8 {
		return ended{number: number(v)}
	}
	return ended{number(v[:8]), v[8] == 'x', string(v[9:])}
}

func keyOf(write string) []byte {
	w, _ := catalog.ParseWrite(write)
	return []byte(w.ID)
}

// commit makes the files of w visible, unless w conflicts with a write that has committed since its snapshot.
func (c *change) commit(w *catalog.Write) error {
	b := c.tx.Bucket(writesBucket)
	if b.Get(keyOf(w.Name)) != nil {
		return diag.Errorf(diag.Conflict, "another process removed the files of this write, because the write appeared to have crashed").
			WithHint("run it again, and check that the file system supports locks")
	}
	if c.version <= w.Seen {
		return diag.Errorf(diag.Conflict, "the catalog was replaced by an older one while the statement ran").WithHint("nothing was written: run it again")
	}
	if err := c.validate(w); err != nil {
		return err
	}
	return c.recordCommit(w)
}

func (c *change) recordCommit(w *catalog.Write) error {
	n, err := c.next()
	if err != nil {
		return err
	}
	if err := errors.Join(c.recordFiles(w), c.recordRoots(w)); err != nil {
		return err
	}
	c.wrote = true
	w.Version = c.version
	b := c.tx.Bucket(writesBucket)
	b.FillPercent = 0.9 // the keys come nearly in order
	return b.Put(keyOf(w.Name), ended{n, w.Export, w.User}.encode())
}

// validate checks w for conflicts with the writes that have committed since its snapshot. It then records the folders of w, so that concurrent
// statements can later be checked for conflicts with w.
func (c *change) validate(w *catalog.Write) error {
	b := c.tx.Bucket(recentBucket)
	cur := b.Cursor()
	for k, v := cur.Seek(numberKey(w.Seen + 1)); k != nil; k, v = cur.Next() {
		var earlier catalog.Access
		if err := json.Unmarshal(v, &earlier); err != nil {
			return damagedEntry("commit", k, err)
		}
		if err := w.Access.Conflict(earlier); err != nil {
			return err
		}
	}
	oldest, err := c.s.oldestHeld(c.version)
	if err != nil {
		return err
	}
	for k, _ := cur.First(); k != nil && number(k) <= oldest; k, _ = cur.First() {
		if err := cur.Delete(); err != nil {
			return err
		}
	}
	v, err := json.Marshal(w.Access)
	if err != nil {
		return diag.Errorf(diag.Internal, "%w", err)
	}
	return b.Put(numberKey(c.version), v)
}

// abort records that a write can no longer commit. The record is permanent, because a worker that has lost its coordinator can still finish writing a
// file.
func (c *change) abort(write string) error {
	b, key := c.tx.Bucket(writesBucket), keyOf(write)
	if len(key) == 0 || b.Get(key) != nil { // a write of format 2 stays in openBucket
		return nil
	}
	return b.Put(key, ended{}.encode())
}

// blockDigits is the length of the write ID prefix that identifies a block. The records of all writes in a block are read together. A block covers 1,024
// catalog versions.
const blockDigits = 6

// writes determines which writes are visible in one snapshot. It reads the records on demand, so that the cost of a statement does not grow with the age
// of the warehouse.
type writes struct {
	s    *Store
	seen state
	next uint64 // commits from this number on are after the snapshot

	tags  []string // see Store.writeTags
	older bool     // as in catalog.Files

	// Format 2 numbered its writes, and stored the names of those that had not committed.
	numberedTag  string
	numberedNext uint64
	open         map[string]bool

	mu      sync.Mutex
	blocks  map[string]bool
	ended   map[string]ended // by ID
	unknown map[string]bool  // by ID
}

// writesOf returns a value that looks up write records as of the snapshot that tx sees.
func (s *Store) writesOf(tx *bbolt.Tx, now state) (*writes, error) {
	meta := tx.Bucket(metaBucket)
	tags, err := s.writeTags(tx)
	if err != nil {
		return nil, err
	}
	w := &writes{
		tags: tags, older: s.older(tx, now),
		s: s, seen: now, next: number(meta.Get(nextKey)), numberedTag: string(meta.Get(numberedTagKey)), numberedNext: number(meta.Get(numberedNextKey)),
		open: map[string]bool{}, blocks: map[string]bool{}, ended: map[string]ended{}, unknown: map[string]bool{},
	}
	if now.format == secondFormat {
		w.numberedTag, w.numberedNext = now.tag, w.next
	}
	return w, tx.Bucket(openBucket).ForEach(func(k, _ []byte) error {
		w.open[string(k)] = true
		return nil
	})
}

// Lookup implements catalog.Writes.
func (w *writes) Lookup(write, folder string) (catalog.Commit, error) {
	name, _ := catalog.ParseWrite(write)
	if name.ID == "" {
		return w.numbered(write, name), nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	block := name.ID[:blockDigits]
	e, ok := w.ended[name.ID]
	if !ok && !w.unknown[name.ID] && (name.CatalogTag() == w.seen.tag || !w.blocks[block] || exists(w.s.folderOf(write))) {
		running, err := w.read(write, name.ID, folder)
		if running || err != nil {
			return catalog.Commit{State: catalog.Uncommitted}, err
		}
		e, ok = w.ended[name.ID]
	}
	switch {
	case ok && e.number > 0 && (e.number < w.next || e.export):
		return catalog.Commit{State: catalog.Committed, Number: e.number, Export: e.export, User: e.user}, nil
	case ok:
		return catalog.Commit{State: catalog.Uncommitted}, nil
	case !w.shouldKnow(name, folder):
		return catalog.Commit{State: catalog.Foreign}, nil
	}
	w.s.metUnknown.Store(&w.seen.tag)
	return catalog.Commit{State: catalog.Unknown}, nil
}

// shouldKnow reports whether only an outdated catalog can lack the record of a write with a file in folder.
func (w *writes) shouldKnow(name catalog.WriteName, folder string) bool {
	if name.CatalogTag() != w.seen.tag {
		return false
	}
	// A catalog that was put back can be from before the warehouse was moved, and so lack its latest tag.
	return slices.Contains(w.tags, name.Tag) || w.older || w.s.inside(folder)
}

// Recorded implements catalog.Writes.
func (w *writes) Recorded(write string) (catalog.Commit, error) {
	id := string(keyOf(write))
	w.mu.Lock()
	defer w.mu.Unlock()
	if id != "" && !w.blocks[id[:blockDigits]] {
		if _, err := w.read(write, id, ""); err != nil {
			return catalog.Commit{}, err
		}
	}
	switch e, ok := w.ended[id]; {
	case !ok:
		return catalog.Commit{State: catalog.Unknown}, nil
	case e.number == 0:
		return catalog.Commit{State: catalog.Uncommitted}, nil
	default:
		return catalog.Commit{State: catalog.Committed, Number: e.number, Export: e.export, User: e.user}, nil
	}
}

// read loads the record of a write. The first lookup in a block loads the records of the whole block; see blockDigits. running is true if there is no
// record because the write has not ended.
func (w *writes) read(write, id, folder string) (running bool, err error) {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	err = w.s.view(func(tx *bbolt.Tx) error { // a write removes its folder after it has a record, and cannot get one now
		if b := tx.Bucket(writesBucket); b != nil {
			prefix := []byte(id)
			if block := id[:blockDigits]; !w.blocks[block] {
				prefix, w.blocks[block] = []byte(block), true
			}
			cur := b.Cursor()
			for k, v := cur.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, v = cur.Next() {
				w.ended[string(k)] = decodeEnded(v)
			}
		}
		if _, ok := w.ended[id]; ok {
			return nil
		}
		_, copied, err := w.s.intentOf(write)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			w.unknown[id] = true
			return nil
		case errors.Is(err, fs.ErrPermission): // it belongs to another user, so it exists
			running = true
			return nil
		}
		running = !copied || w.s.inside(folder) // elsewhere the original may have committed it since the copy was made
		return err
	})
	return running, err
}

// numbered implements Lookup for writes made with catalog format 2, which identified writes by a sequence number.
func (w *writes) numbered(write string, name catalog.WriteName) catalog.Commit {
	switch {
	case w.open[write]:
		return catalog.Commit{State: catalog.Uncommitted}
	case name.Tag != w.numberedTag:
		return catalog.Commit{State: catalog.Foreign}
	case name.Number < w.numberedNext:
		return catalog.Commit{State: catalog.Committed, Number: name.Number}
	case w.seen.format == secondFormat: // an earlier version may be writing
		return catalog.Commit{State: catalog.Uncommitted}
	case name.Tag == w.seen.tag:
		return catalog.Commit{State: catalog.Unknown}
	}
	return catalog.Commit{State: catalog.Foreign}
}

// replace adds the files in r to the set of files that the transaction replaces.
func (c *change) replace(w *catalog.Write, r catalog.Replace) error {
	if r.Dropped != nil {
		return c.discardDropped(w, r)
	}
	if len(r.Files) == 0 && !r.Gone {
		return nil
	}
	i := slices.IndexFunc(c.old, func(d *catalog.Discarded) bool { return d.Name == r.Table })
	if i < 0 {
		n, err := c.next()
		if err != nil {
			return err
		}
		d := &catalog.Discarded{Number: n, Name: r.Table, When: r.At, Version: c.version}
		if w != nil {
			d.Write, d.Export = w.Name, w.Export
		}
		i, c.old = len(c.old), append(c.old, d)
	}
	c.old[i].Folders = append(c.old[i].Folders, r.Folder)
	return nil
}

// marked reports whether the replaced files of d are hidden by tombstone files stored next to them. Snapshots then do not need to list those files.
func (s *Store) marked(d *catalog.Discarded) bool {
	return d.Write != "" && !slices.ContainsFunc(d.Folders, func(f catalog.Folder) bool { return s.inside(f.Path) })
}
