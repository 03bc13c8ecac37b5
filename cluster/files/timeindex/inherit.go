package timeindex

import (
	"slices"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// inheritedMember marks the cache entry of an index for which Inherit has run.
const inheritedMember = gapsMember - 1

// Inherit adds, once, the records that version 0.3.0 has left in the cache. It named its entries by its build, which no
// other build can tell, so they are recognized by their table and their directory.
func (x Index) Inherit() {
	own := x.cache.Entry(x.key)
	isDone := own.Has(diskcache.Member{Name: inheritedMember})
	own.Close()
	if isDone || x.cache == nil {
		return
	}
	var records []Record
	for entry := range x.cache.EntriesLike(x.key) {
		if ofFormerColumn := entry.Has(diskcache.Member{Name: inheritedMember}); ofFormerColumn {
			continue
		}
		for r := range recordsIn(entry) {
			if len(r.Values) == len(x.partition) {
				r.Version = 0 // its times may be those of another column
				records = append(records, r)
			}
		}
	}
	x.Add(x.unknown(records))
	x.cache.Revise(x.key, func(_ *diskcache.Entry, w *diskcache.Writer) { write(w, inheritedMember, nil) })
}

// unknown returns the records of the files about which the index has none.
func (x Index) unknown(records []Record) []Record {
	entry := x.cache.Entry(x.key)
	defer entry.Close()
	known := map[place]bool{}
	for r := range recordsIn(entry) {
		known[place{path: r.Path, offset: r.Offset}] = true
	}
	return slices.DeleteFunc(records, func(r Record) bool { return known[place{path: r.Path, offset: r.Offset}] })
}
