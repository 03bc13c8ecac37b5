package scan

import (
	"crypto/sha256"
	"fmt"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// A scan below a LIMIT does not fill the cache, because it usually ends before its file does. With selective conditions
// it does not end early. A repeated scan that reaches the end of a large range therefore leaves a marker, and the next
// scan with similar conditions caches that range.

// leastMarkedRange is the size of a range from which writing a marker costs little beside reading the range.
const leastMarkedRange = 1 << 20

func (s *scan) isLimited() bool { return s.spec.Limit > 0 || s.env.Task.GetStage().GetLimited() }

// readThroughKey returns the entry with the marker of the open range. ok is false if the range needs none.
func (s *scan) readThroughKey() (key diskcache.Key, ok bool) {
	rng, where := s.file.rng, s.columns.need.Where
	isRepeatedSearch := s.isLimited() && s.caching.GetAgain() && len(where)+len(s.filters) > 0
	if !isRepeatedSearch || !s.cache.covers(rng) || rng.Length < leastMarkedRange {
		return key, false
	}
	shape := fmt.Appendf(nil, "read through %x %d", s.cache.sums, len(s.filters))
	for _, p := range where {
		shape = fmt.Appendln(shape, "", p.Column, p.Op)
	}
	return diskcache.Key{Table: s.cache.table, Kind: diskcache.Statistics, Sum: sha256.Sum256(shape), Pack: rng.Pack}, true
}

// wasReadThrough reports whether the open range has a marker.
func (s *scan) wasReadThrough() bool {
	key, ok := s.readThroughKey()
	if !ok {
		return false
	}
	markers := s.cache.store.Entry(key)
	defer markers.Close()
	return markers.Has(Member(s.file.rng))
}

// noteReadThrough is called at the end of a range. It leaves a marker if the limit has kept the range out of the cache.
func (s *scan) noteReadThrough() {
	if s.file.cached != nil || s.learning.on {
		return
	}
	if key, ok := s.readThroughKey(); ok && !s.wasReadThrough() {
		w := s.cache.store.Update(key)
		w.Begin(Member(s.file.rng))
		w.End()
		w.Commit()
	}
}
