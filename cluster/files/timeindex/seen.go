package timeindex

import (
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// Version identifies the contents of a file, as this release reads them.
func Version(path string, size, modifiedNanos int64, etag string) uint64 {
	seed := xxh3.HashSeed(nil, uint64(size)) ^ uint64(modifiedNanos)
	return xxh3.HashStringSeed(etag, seed+uint64(textfile.Revision(path))) | 1
}

// place is where a range of a file begins.
type place struct {
	path    string
	version uint64
	offset  int64
}

// Sight says how well the times of a file are known.
type Sight uint8

// The sights.
const (
	Unseen     Sight = iota
	Seen             // the index has all its times
	Summarized       // they were read with this definition of the table, so its file statistics have them too
)

// Sights returns how well each of some files is known.
func (x Index) Sights(files []connectors.Object) []Sight {
	asked := map[string]bool{}
	for _, o := range files {
		asked[o.Path] = true
	}
	entry := x.cache.Entry(x.key)
	defer entry.Close()
	ranges := map[place]Record{}
	for r := range recordsIn(entry) {
		if asked[r.Path] {
			ranges[place{r.Path, r.Version, r.Offset}] = r
		}
	}
	sights := make([]Sight, len(files))
	for i, o := range files {
		sights[i] = x.sight(ranges, o)
	}
	return sights
}

func (x Index) sight(ranges map[place]Record, o connectors.Object) Sight {
	sight := Summarized
	for at := (place{path: o.Path, version: Version(o.Path, o.Size, o.ModTime.UnixNano(), o.ETag)}); at.offset < o.Size; {
		r := ranges[at]
		if r.Length == 0 {
			return Unseen
		}
		if r.Definition != x.definition {
			sight = Seen
		}
		at.offset += r.Length
	}
	return sight
}
