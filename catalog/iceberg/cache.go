package iceberg

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/budget"
)

// file is a file of metadata.
type file struct {
	what, location string
	size           int64 // 0: unknown
	// edition tells the contents from all others that the location has had, as when a table is created again. A file
	// without one is not cached.
	edition string
}

// editionOf returns the edition of the files that a snapshot has written, which never change.
func (m *Metadata) editionOf(snapshot int64) string {
	if m.uuid == "" || snapshot == 0 {
		return ""
	}
	return fmt.Sprint(m.uuid, " ", snapshot)
}

func (s Storage) keyOf(f file) diskcache.Key {
	sum := sha256.Sum256(fmt.Appendf(nil, "iceberg %q %d %q", f.location, f.size, f.edition))
	return diskcache.Key{Table: s.Table, Kind: diskcache.Statistics, Sum: sum}
}

// cached returns the copy of f, or nil if there is no intact one.
func (s Storage) cached(f file) []byte {
	entry := s.Cache.Entry(s.keyOf(f))
	defer entry.Close()
	blocks := entry.Blocks(diskcache.Member{})
	if blocks == nil {
		return nil
	}
	data, err := blocks.Next()
	if err != nil {
		return nil
	}
	return bytes.Clone(data)
}

// keeping returns a parser that also caches f, unless p rejects it: a damaged file may be repaired.
func (s Storage) keeping(f file, p parser) parser {
	const largestCopy = 16 << 20 // it is read before it is charged; writers aim at 8 MB
	return func(data []byte, memory *budget.Budget) error {
		if err := p(data, memory); err != nil || len(data) > largestCopy {
			return err
		}
		w := s.Cache.Update(s.keyOf(f))
		w.Begin(diskcache.Member{})
		w.Block(data)
		w.End()
		w.Commit()
		return nil
	}
}
