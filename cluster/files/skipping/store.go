package skipping

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Store caches the summaries that a committed task returned for split. The split must be one that Apply returned.
func (s *Scan) Store(split *winnowpb.Split, summaries []*winnowpb.FileSummary) {
	type place struct {
		path   string
		offset int64
	}
	asked := map[place]*winnowpb.FileRange{}
	for _, f := range split.Files {
		if f.Summarize {
			asked[place{f.Path, f.Offset}] = f
		}
	}
	entries := map[entryKey][]*winnowpb.FileSummary{}
	for _, sum := range summaries {
		f := asked[place{sum.Path, sum.Offset}]
		i := slices.IndexFunc(s.columns, func(c *column) bool { return c.is(sum.Of) })
		need := bounds.Need(sum.Of.GetNeed())
		if sum.ScanId != split.ScanId || f == nil || i < 0 || s.columns[i].wanted&need == 0 {
			continue
		}
		if isTimeRange := s.columns[i] == s.recorded && need == bounds.Range; isTimeRange && s.indexes(f) {
			s.record(f, sum.Data)
		}
		k := entryKey{s.columns[i], need, f.Pack}
		if f.Pack != 0 {
			entries[k] = append(entries[k], sum)
		}
		if k, ok := periodKey(k, f); ok {
			entries[k] = append(entries[k], sum)
		}
	}
	for k, members := range entries {
		turn := &s.storing[k.pack%uint64(len(s.storing))]
		turn.Lock()
		w := s.cache.Update(s.cacheKey(k))
		for _, sum := range members {
			w.Begin(scan.Member(asked[place{sum.Path, sum.Offset}]))
			w.Block(withFlaws(sum))
			w.End()
		}
		w.Commit()
		turn.Unlock()
	}
}

// readBefore reports whether earlier queries have read all data columns of the scan. It stores a marker in the cache for each column that is read for
// the first time. The answer matters only where caching may be deferred, so it is false until such a file is seen.
func (s *Scan) readBefore(files []*winnowpb.FileRange) bool {
	defers := func(f *winnowpb.FileRange) bool { return f.Pack != 0 && scan.MayDeferCaching(s.spec, f) }
	if s.again == nil && slices.ContainsFunc(files, defers) {
		records := scan.Identity(s.spec)
		again, columns := true, false
		for _, c := range s.spec.Columns {
			if c.Source == winnowpb.ScanColumn_DATA {
				again, columns = s.mark(fmt.Append(records[:], "read ", c.Index)) && again, true
			}
		}
		if !columns {
			again = s.mark(fmt.Append(records[:], "counted"))
		}
		s.again = &again
	}
	return s.again != nil && *s.again
}

// mark ensures that the cache has an empty marker entry for the given key, and reports whether another query created it.
func (s *Scan) mark(what []byte) bool {
	key := diskcache.Key{Table: scan.CacheName(s.spec), Kind: diskcache.Statistics, Sum: sha256.Sum256(what)}
	own := diskcache.Member{Version: xxh3.HashString(s.queryID)}
	if e := s.cache.Entry(key); e != nil {
		defer e.Close()
		return !e.Has(own)
	}
	w := s.cache.Update(key)
	w.Begin(own)
	w.End()
	w.Commit()
	return false
}
