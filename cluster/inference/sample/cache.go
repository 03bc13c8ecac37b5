package sample

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// Cache keeps the inferred tables of large locations until their files change. The zero value keeps none.
type Cache struct {
	Disk    *diskcache.Cache
	Settled func(connectors.Object) bool // whether a change of the file is certain to show in a listing
	// Downloads has the files of the tables that the statement may correct, in memory. It may be nil.
	Downloads *prefetch.Kept

	refreshes bool // no table is loaded
}

// cacheEntry is the place of one value in a Cache. The zero value holds nothing.
type cacheEntry struct {
	disk  *diskcache.Cache
	key   diskcache.Key
	files diskcache.Member
}

// storedTable is a Table without its samples.
type storedTable struct {
	Guess     json.RawMessage
	Selection filesource.Selection
	Partial   bool
	Others    []otherFile
	Logs      map[string]string
}

func (c Cache) entry(found *tree, origin uint64, o infer.Options, e effort) cacheEntry {
	const manyFiles = 100 // their sample opens more files than a query for one hour does
	isCostly := found.isLarge() || len(found.files) >= manyFiles
	if origin == 0 || !isCostly || c.refreshes {
		return cacheEntry{}
	}
	options, ok := exactJSON(o)
	if !ok {
		return cacheEntry{}
	}
	sum := sha256.Sum256(fmt.Appendln(options, found.Location, found.complete, e))
	key := diskcache.Key{Table: redact.Text(found.Location), Kind: diskcache.Statistics, Sum: sum}
	return cacheEntry{c.Disk, key, diskcache.Member{Version: origin}}
}

// originOf returns a digest of the files from which a sample is chosen, or 0 as versions does.
func (c Cache) originOf(found *tree) uint64 {
	origin := c.versions(found.files...)
	if origin == 0 {
		return 0
	}
	for _, place := range found.closed {
		origin = digest(origin, place.Path)
	}
	return origin
}

// versions returns a digest of files, or 0 if nothing about them can be cached.
func (c Cache) versions(files ...connectors.Object) (sum uint64) {
	if c.Disk == nil {
		return 0
	}
	for _, f := range files {
		if !c.Settled(f) {
			return 0
		}
		sum = digest(sum, f.Path, f.Size, f.ETag, f.ModTime.UnixNano(), f.Archive)
	}
	return sum
}

// exactJSON encodes v. ok is false if that loses anything, as it does for text that is not UTF-8.
func exactJSON(v any) (b []byte, ok bool) {
	b, err := json.Marshal(v)
	return b, err == nil && !bytes.ContainsRune(b, utf8.RuneError)
}

// read decodes the entry into v, and reports whether there is one. As everywhere in the cache, damage is a miss.
func (c cacheEntry) read(v any) bool {
	e := c.disk.Entry(c.key)
	defer e.Close()
	if !e.Has(c.files) {
		return false
	}
	b, err := e.Blocks(c.files).Next()
	return err == nil && json.Unmarshal(b, v) == nil
}

// write stores v, unless its encoding would lose anything.
func (c cacheEntry) write(v any) {
	if b, ok := exactJSON(v); ok {
		w := c.disk.Update(c.key)
		w.Begin(c.files)
		w.Block(b)
		w.End()
		w.Commit()
	}
}

// load returns the table, or nil.
func (c cacheEntry) load() *Table {
	var s storedTable
	if !c.read(&s) {
		return nil
	}
	g, err := infer.Decode(s.Guess)
	if err != nil {
		return nil
	}
	return &Table{Guess: g, Selection: s.Selection, partial: s.Partial, others: s.Others, logs: s.Logs, cached: true}
}

// store keeps t, unless its files are not text or could not all be read.
func (c cacheEntry) store(t *Table) {
	if c.disk == nil || t.samples == nil || t.unread {
		return
	}
	if g, err := t.Encode(); err == nil {
		c.write(storedTable{g, t.Selection, t.partial, t.others, t.logs})
	}
}
