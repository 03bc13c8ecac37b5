package store

import (
	"hash/maphash"
	"slices"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
)

// decodedEntries caches the replaced files that are still in their place. Each statement looks at them several times,
// and one entry can have 100,000 files that take minutes to move.
type decodedEntries struct {
	mu     sync.Mutex
	hash   maphash.Hash
	byHash map[uint64]*catalog.Discarded // of the key and the value
}

// read returns the entries of b, and forgets all others. Callers share the slices Folder.Files.
func (c *decodedEntries) read(s *Store, b *bbolt.Bucket) (all []*catalog.Discarded, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	earlier := c.byHash
	c.byHash = map[uint64]*catalog.Discarded{}
	err = b.ForEach(func(k, v []byte) (err error) {
		c.hash.Reset()
		c.hash.Write(k)
		c.hash.Write(v)
		d := earlier[c.hash.Sum64()]
		if d == nil {
			if d, err = s.decodeDiscarded(k, v); err != nil {
				return err
			}
		}
		if onlyFiles(d) {
			c.byHash[c.hash.Sum64()] = d
		}
		own := *d
		own.Folders, own.Trash = slices.Clone(d.Folders), slices.Clone(d.Trash)
		all = append(all, &own)
		return nil
	})
	return all, err
}

// onlyFiles reports whether d has no table that UNDROP could restore.
func onlyFiles(d *catalog.Discarded) bool { return d.Table == nil && d.Dropped == nil }
