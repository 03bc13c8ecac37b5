package skipping

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/keyranges"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// RangeUpdate keeps the key ranges of a table current during an ANALYZE of all its files. A nil *RangeUpdate is for a
// table that can have none.
type RangeUpdate struct {
	folder   *keyranges.Folder
	listing  *keyranges.Listing // nil: ANALYZE looks up all files
	unused   int                // the covered files of stored ranges that would not pay for this ANALYZE
	kind     sharedindex.Kind
	settings uint64
	profiles [][]sharedindex.Kind
	headers  map[uint64]int // the number of files with each header

	mu       sync.Mutex // guards coverage.Warned
	coverage keyranges.Coverage
}

// UpdateRanges returns the RangeUpdate of the scan of an ANALYZE, or nil. settings has all else on which its work
// depends.
func (s *Scan) UpdateRanges(
	set *connectors.Set, src *winnowpb.ScanSource, cfg splits.Config, settings string,
) *RangeUpdate {
	folder := keyranges.Open(set, cfg.Source(set, src, warning.Discard), src, cfg.RangeObjects)
	if folder == nil || !s.fillsIndex() {
		return nil
	}
	kinds := fmt.Append(nil, "key ranges", s.definition, s.kindsOfTerms())
	for _, c := range s.columns {
		kinds = fmt.Append(kinds, c.sums)
	}
	return &RangeUpdate{
		folder: folder, kind: xxh3.Hash128(kinds).Bytes(), headers: map[uint64]int{},
		settings: xxh3.Hash(fmt.Append(nil, settings, cfg.TargetBytes, s.division.blockBytes)),
		coverage: keyranges.Coverage{Warned: map[string]bool{}},
	}
}

// gonePart is the divisor of the covered files from which ANALYZE looks up all files, to drop the entries of the others.
const gonePart = 4

// PassOver lists the stored ranges, and returns the value for splits.Config.Rest. It is nil if all files must be
// looked up.
func (u *RangeUpdate) PassOver(ctx context.Context, index *sharedindex.Index) (*filesource.Rest, error) {
	if u == nil {
		return nil, nil
	}
	all := index.KeyRanges()
	at := slices.IndexFunc(all, func(r *sharedindex.KeyRanges) bool { return r.Kind == u.kind })
	if at < 0 || !all[at].IsIntact() || all[at].Settings != u.settings {
		return nil, nil
	}
	l, err := u.folder.Plan(ctx, all[at])
	if l == nil {
		for _, r := range all[at].Ranges {
			u.unused += r.CoveredFiles()
		}
		return nil, err
	}
	rest, err := l.PassOver(ctx)
	if rest == nil || err != nil || l.Gone() > l.Covered/gonePart {
		return nil, err
	}
	u.listing, u.profiles = l, slices.Clone(all[at].Profiles)
	return rest, nil
}

// Warned notes the path of a warning, which later statements must give too. It is safe for concurrent use.
func (u *RangeUpdate) Warned(path string) {
	if u != nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.coverage.Warned[path] = true
	}
}

// Cover notes the files of a split that have all their summaries. left is what s.Apply has returned for it.
func (u *RangeUpdate) Cover(s *Scan, split, left *winnowpb.Split) {
	if u == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	lacks := map[string]bool{}
	for _, f := range left.GetFiles() {
		lacks[f.Path] = true
	}
	z, kinds := s.zones(split.Files), s.kindsOfTerms()
	defer z.close()
	for i, f := range split.Files {
		isWhole, hasSummaries := f.Length == f.Size, f.Pack != 0 && !lacks[f.Path]
		if !isWhole || !hasSummaries || visibility.IsGuarded(f.Path) {
			continue
		}
		profile, ok := z.profileOf(i, kinds)
		if !ok || u.standsForHeader(z.headers[i]) {
			continue
		}
		if !slices.ContainsFunc(u.profiles, func(p []sharedindex.Kind) bool { return slices.Equal(p, profile) }) {
			u.profiles = append(u.profiles, profile)
		}
		u.coverage.Files = append(u.coverage.Files, sharedindex.FileHash(scan.Member(f)))
		u.coverage.Example = f.Path
	}
}

// profileOf returns those of the kinds of terms that file i has. ok is false if a search must look at its entries,
// because they have flaws or are of version 0.3.0.
func (z *zones) profileOf(i int, kinds []sharedindex.Kind) (profile []sharedindex.Kind, ok bool) {
	f := z.files[i]
	members := z.s.members(f)
	for _, kind := range kinds {
		if found, ok := storedOf(z.s.index.FindTerms(kind, indexKey(f, members[0]), sharedindex.Part{})); ok {
			z.takeNotes(i, found.notes)
			profile = append(profile, kind)
		} else if _, hasFlaws := z.s.index.FindTerms(kind, indexKey(f, members[1]), sharedindex.Part{}); hasFlaws {
			return nil, false
		}
	}
	return profile, len(z.flaws[i]) == 0 && (profile != nil || kinds == nil)
}

// standsForHeader reports whether a file is among the first two with its header, which may be nil. A search needs
// those to warn of headers that contradict each other.
func (u *RangeUpdate) standsForHeader(h *winnowpb.Header) bool {
	if h == nil {
		return false
	}
	key := xxh3.Hash(fmt.Append(nil, h.Names, h.Fields, h.Columns))
	u.headers[key]++
	return u.headers[key] <= 2
}

// Finish returns the ranges for Index.CommitKeyRanges, or nil.
func (u *RangeUpdate) Finish(ctx context.Context) (*sharedindex.KeyRanges, error) {
	if u == nil {
		return nil, nil
	}
	if hasGrown := len(u.coverage.Files) > u.unused+u.unused/gonePart; u.unused > 0 && !hasGrown {
		return nil, nil // new ones would take another listing, and be no better
	}
	cut := u.folder.CutAll
	if u.listing != nil {
		cut = u.listing.Cut
	}
	ranges, err := cut(ctx, u.coverage)
	if ranges != nil {
		ranges.Kind, ranges.Settings, ranges.Profiles = u.kind, u.settings, u.profiles
	}
	return ranges, err
}
