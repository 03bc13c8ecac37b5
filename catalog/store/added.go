package store

import (
	"encoding/binary"
	"hash/fnv"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
)

// addedBucket maps the ID of a committed write to the hashes of its files' paths. The hashes distinguish these files from copies, and from files that
// other programs have given similar names.
var addedBucket = []byte("added")

// pathHasher returns a function that hashes a file path. The hash does not depend on how the path is spelled or on where the warehouse is located.
func (s *Store) pathHasher(r *catalog.Resolver) func(p string) uint64 {
	roots := s.roots(r)
	return func(p string) uint64 {
		i := max(0, strings.LastIndexByte(p, '/'))
		h := fnv.New64a()
		h.Write([]byte(inRoots(roots, r.Folder(p[:i])) + p[i:]))
		return h.Sum64()
	}
}

// recordFiles stores the path hashes of the files that w adds.
func (c *change) recordFiles(w *catalog.Write) error {
	if len(w.Files) == 0 {
		return nil
	}
	hash := c.s.pathHasher(&c.resolver)
	var v []byte
	for _, p := range w.Files {
		v = binary.BigEndian.AppendUint64(v, hash(p))
	}
	b := c.tx.Bucket(addedBucket)
	b.FillPercent = 0.9 // the keys come nearly in order
	return b.Put(keyOf(w.Name), v)
}

// Added implements catalog.Writes.
func (w *writes) Added(paths []string) (all bool, err error) {
	hash := w.s.pathHasher(&catalog.Resolver{})
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	err = w.s.view(func(tx *bbolt.Tx) error {
		read, added := map[string]bool{}, map[uint64]bool{}
		all = !slices.ContainsFunc(paths, func(p string) bool {
			id := keyOf(catalog.WriteOf(p))
			if len(id) == 0 { // format 2 did not record files
				return false
			}
			if b := tx.Bucket(writesBucket); b != nil && b.Get(id) == nil { // a predecessor wrote it
				return false
			}
			if b := tx.Bucket(addedBucket); b != nil && !read[string(id)] {
				read[string(id)] = true
				for v := range slices.Chunk(b.Get(id), 8) {
					added[number(v)] = true
				}
			}
			return !added[hash(p)]
		})
		return nil
	})
	return all, err
}
