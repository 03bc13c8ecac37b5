package skipping

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/keyranges"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file finds the candidates of a search before its listing, which can then pass over the other files.

// ListRanges lists the stored key ranges of src, if the shared index rules out most of their files. It returns the
// value for splits.Config.Rest, which may be nil.
func (s *Scan) ListRanges(
	ctx context.Context, set *connectors.Set, src *winnowpb.ScanSource, cfg splits.Config,
) (*filesource.Rest, error) {
	if s.analyze || len(s.filters) == 0 || len(s.kindsOfTerms()) == 0 {
		return nil, nil
	}
	folder := keyranges.Open(set, cfg.Source(set, src, warning.Discard), src, cfg.RangeObjects)
	if folder == nil {
		return nil, nil
	}
	for _, stored := range s.index.KeyRanges() {
		l, err := folder.Plan(ctx, stored)
		if err != nil {
			return nil, err
		}
		if l == nil || folder.IsCached(l.Covered) {
			continue
		}
		if candidates := s.candidates(stored, min(l.Covered/2, listing.KeptFiles)); candidates != nil {
			return l.Search(ctx, candidates)
		}
	}
	return nil, nil
}

// candidates returns the covered files that may have wanted rows, or nil if a filter cannot rule out all but most.
func (s *Scan) candidates(stored *sharedindex.KeyRanges, most int) map[uint64]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[uint64]bool{}
	for _, profile := range stored.Profiles {
		var hashes []uint64
		isServed := slices.ContainsFunc(s.filters, func(f filter) (ok bool) {
			hashes, ok = s.candidatesOf(f, stored, profile, most)
			return ok
		})
		if !isServed {
			return nil
		}
		for _, hash := range hashes {
			all[hash] = true
		}
	}
	return all
}

// candidatesOf is like candidates for one filter, and the files of one profile.
func (s *Scan) candidatesOf(
	f filter, stored *sharedindex.KeyRanges, profile []sharedindex.Kind, most int,
) (hashes []uint64, ok bool) {
	lookups, ok := s.decidingLookups(f, profile)
	for _, asked := range lookups {
		some, ok := s.index.Candidates(stored, asked.kind, asked.lookup, most-len(hashes))
		if !ok {
			return nil, false
		}
		hashes = append(hashes, some...)
	}
	return hashes, ok
}

// HasFewMatches reports whether a filter rules out all but most of the files that the shared index knows. It lists none.
func (s *Scan) HasFewMatches(most int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	lacksTerms := func(kind sharedindex.Kind) bool { return !s.index.HasTerms(kind) }
	kinds := slices.DeleteFunc(s.kindsOfTerms(), lacksTerms)
	return len(kinds) > 0 && slices.ContainsFunc(s.filters, func(f filter) bool {
		lookups, ok := s.decidingLookups(f, kinds)
		files := 0
		for _, asked := range lookups {
			count, isKnown := s.index.CountMatches(asked.kind, asked.lookup)
			if files += count; !isKnown || files > most {
				return false
			}
		}
		return ok
	})
}

// decidingLookups tests f on a file that has the given kinds of terms, and none of the terms that are looked up. ok says
// that f rules that file out. A real one can then pass only if one of the returned lookups finds it.
func (s *Scan) decidingLookups(f filter, kinds []sharedindex.Kind) (_ []*emptyFilter, ok bool) {
	if f.listed || slices.ContainsFunc(s.inputsOf(f.cond), (*column).isOffset) { // these differ between the files
		return nil, false
	}
	z := s.zones([]*winnowpb.FileRange{{}})
	defer z.close()
	z.assumed = &fileWithoutMatch{kinds: kinds}
	verdicts, err := z.test(f.cond)
	if err != nil || verdicts[0] != bounds.None || !z.vouchesFor(0) { // Apply meets the error again
		return nil, false
	}
	return z.assumed.asked, true
}

// fileWithoutMatch stands for the summaries of the files that no lookup finds.
type fileWithoutMatch struct {
	kinds []sharedindex.Kind
	asked []*emptyFilter
}

// emptyFilter is one kind of its terms.
type emptyFilter struct {
	file   *fileWithoutMatch
	kind   sharedindex.Kind
	lookup *summary.Lookup
}

// find is like zones.find.
func (f *fileWithoutMatch) find(c *column, need bounds.Need) (stored, bool) {
	kind := c.kind(need)
	return stored{filter: emptyFilter{file: f, kind: kind}}, slices.Contains(f.kinds, kind)
}

// MayMatch implements summary.Filter, and records the lookup.
func (e emptyFilter) MayMatch(l *summary.Lookup) bool {
	e.lookup = l
	e.file.asked = append(e.file.asked, &e)
	return false
}
