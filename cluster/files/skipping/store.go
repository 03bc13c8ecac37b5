package skipping

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Store caches the summaries that a committed task returned for split. Its ranges must be from Apply.
func (s *Scan) Store(split *winnowpb.Split, summaries []*winnowpb.FileSummary) {
	type place struct {
		path   string
		offset int64
	}
	asked := make(map[place]*winnowpb.FileRange, len(split.Files))
	for _, f := range split.Files {
		if f.Summarize || f.FilterText || f.BlockBytes > 0 {
			asked[place{f.Path, f.Offset}] = f
		}
	}
	isUsedUp := s.quota.isUsedUp()
	entries := map[entryKey][]*winnowpb.FileSummary{}
	for _, sum := range summaries {
		f := asked[place{sum.Path, sum.Offset}]
		if sum.ScanId != split.ScanId || f == nil {
			continue
		}
		if f.BlockBytes > 0 && sum.Layout != nil {
			s.index.AddLayout(layoutKey(f), sum.Layout)
			continue
		}
		s.shareCountable(f, sum)
		c, need := s.requested(sum)
		if c == nil {
			continue
		}
		if isTimeRange := c == s.recorded && need == bounds.Range; isTimeRange && s.indexes(f) {
			s.record(f, sum.Data)
		}
		if f.Pack == 0 || isUsedUp {
			continue
		}
		if s.fillsIndex() {
			s.share(c, need, f, sum)
			continue
		}
		k := entryKey{c, need, f.Pack}
		entries[k] = append(entries[k], sum)
		if k, ok := periodKey(k, f); ok {
			entries[k] = append(entries[k], sum)
		}
	}
	if !s.analyze {
		s.quota.written.Add(int64(len(entries)))
	}
	for k, members := range entries {
		turn := &s.storing[k.pack%uint64(len(s.storing))]
		turn.Lock()
		w := s.cache.Update(s.cacheKey(k))
		for _, sum := range members {
			w.Begin(s.memberFor(asked[place{sum.Path, sum.Offset}], sum))
			w.Block(slices.Concat(notesOf(sum), endOfNotes, sum.Data))
			w.End()
		}
		w.Commit()
		turn.Unlock()
	}
}

// requested returns the column and the kind of a task's summary, or nil if the scan does not want it.
func (s *Scan) requested(sum *winnowpb.FileSummary) (*column, bounds.Need) {
	if sum.Supplement {
		return s.supplement, bounds.Words
	}
	if sum.Of.GetColumn() == scan.FaultsColumn {
		return s.faults, bounds.Words
	}
	if sum.Of == nil {
		return s.textOf(sum), bounds.Words
	}
	need := bounds.Need(sum.Of.Need)
	i := slices.IndexFunc(s.columns, func(c *column) bool { return c.is(sum.Of) })
	if i < 0 || s.columns[i].wanted&need == 0 {
		return nil, 0
	}
	return s.columns[i], need
}

// memberFor returns the name under which a summary of f is stored; see members.
func (s *Scan) memberFor(f *winnowpb.FileRange, sum *winnowpb.FileSummary) diskcache.Member {
	if len(sum.Flaws) > 0 {
		return s.members(f)[1]
	}
	return s.members(f)[0]
}

// searchedBefore reports whether an earlier query has searched the table for words.
func (s *Scan) searchedBefore() bool {
	if s.searched == nil {
		s.searched = new(s.mark(fmt.Append(nil, "searched ", s.texts[0].sums[bounds.Words]), 0))
	}
	return *s.searched
}

// readBefore reports whether earlier queries have read all data columns of the scan. It stores a marker in the cache for each column that is read for
// the first time. The answer matters only where caching may be deferred, so it is false until such a file is seen.
func (s *Scan) readBefore(files []*winnowpb.FileRange) bool {
	defers := func(f *winnowpb.FileRange) bool { return f.Pack != 0 && scan.MayDeferCaching(s.spec, f) }
	if s.again == nil && slices.ContainsFunc(files, defers) {
		records := s.identity.UpTo(0)
		var columns []uint64
		for _, c := range s.spec.Columns {
			if c.Source == winnowpb.ScanColumn_DATA {
				columns = append(columns, uint64(c.Index))
			}
		}
		if onlyCounts := columns == nil; onlyCounts {
			columns = []uint64{math.MaxUint64}
		}
		s.again = new(s.mark(append(records[:], "read"...), columns...))
	}
	return s.again != nil && *s.again
}

// mark ensures that the cache entry for what has an empty member with each name, and reports whether other queries have
// added them all. The version of a member identifies its query.
func (s *Scan) mark(what []byte, names ...uint64) (byOthers bool) {
	key := diskcache.Key{Table: scan.CacheName(s.spec), Kind: diskcache.Statistics, Sum: sha256.Sum256(what)}
	own := xxh3.HashString(s.queryID)
	markers := s.cache.Entry(key)
	missing := slices.DeleteFunc(slices.Clone(names), markers.HasName)
	hasOwn := slices.ContainsFunc(names, func(name uint64) bool { return markers.Has(diskcache.Member{Name: name, Version: own}) })
	markers.Close()
	if len(missing) == 0 {
		return !hasOwn
	}
	s.cache.Revise(key, func(_ *diskcache.Entry, w *diskcache.Writer) {
		for _, name := range missing {
			w.Begin(diskcache.Member{Name: name, Version: own})
			w.End()
		}
	})
	return false
}
