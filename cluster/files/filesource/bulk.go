package filesource

import (
	"container/heap"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file bounds the requests of an ordered search in an object store.
//
// The search takes one request for each folder, where a scan takes one for a page of files. That pays only if it stops
// early, which nobody knows in advance. So once it has spent a part of what the remaining folders would cost a scan, it
// lists them in bulk into the statement's cache, and continues from there in the same order.

const (
	// spareListings is the number of folders that a search lists one by one, however small the table is.
	spareListings = 48
	// scanShare is the part of the requests of a scan that a search spends on further folders.
	scanShare = 2.0 / 3
)

// listInBulkIfDue is called when the search needs another folder. It reports whether the open folders have changed.
func (s *search) listInBulkIfDue(ctx context.Context, listed int) (changed bool, _ error) {
	next := s.open[0].Path
	if s.Following || !connectors.InObjectStore(next) { // TAIL needs few folders, and other stores have no bulk listing
		return false, nil
	}
	if s.inBulk || listed < spareListings {
		return false, nil
	}
	if s.rest == nil {
		s.rest = new(s.estimate(ctx, s.open))
	}
	if float64(listed) < spareListings+scanShare*s.rest.requests() {
		return false, nil
	}
	s.inBulk = true
	listing.Enlarge(s.set, next)
	var denied []*place // they fail the search only if it reaches them
	for level := s.takeHighest(); len(level) > 0; level = s.takeHighest() {
		unlisted, err := s.listLevel(ctx, level)
		if err != nil {
			return true, err
		}
		denied = append(denied, unlisted...)
	}
	for _, p := range denied {
		heap.Push(s, p)
	}
	return true, s.gather(ctx, s.open)
}

// takeHighest removes the open folders above partitions that have the least depth, and returns them.
func (s *search) takeHighest() []*place {
	above := slices.DeleteFunc(slices.Clone(s.open), func(p *place) bool { return p.above == nil })
	if len(above) == 0 {
		return nil
	}
	level := byDepth(above)[0]
	s.open = slices.DeleteFunc(s.open, func(p *place) bool { return p.above != nil && p.depth() == level[0].depth() })
	heap.Init(s)
	return level
}

// listLevel lists folders of one depth above partitions. Small ones share requests. It returns the folders that it has
// not listed because the store has denied one of them.
func (s *search) listLevel(ctx context.Context, level []*place) (unlisted []*place, _ error) {
	store, _ := s.set.Lister(level[0].Path) // the listing reports the error
	if many, ok := store.(connectors.DirGatherer); ok {
		var folders []string
		for _, p := range level {
			folders = append(folders, p.Path)
		}
		many.GatherDirs(ctx, folders)
	}
	for some := range slices.Chunk(level, listings) {
		if err := s.list(ctx, some); diag.KindOf(err) == diag.Denied {
			unlisted = append(unlisted, some...)
		} else if err != nil {
			return nil, err
		}
	}
	return unlisted, nil
}

// gather announces those of the folders in partitions that a scan would list with everything below them.
func (s *search) gather(ctx context.Context, places []*place) error {
	folders := gathering{}
	for _, p := range places {
		if p.walk == nil {
			continue
		}
		if err := folders.add(ctx, p.walk, p.branch); err != nil {
			return err
		}
	}
	folders.start()
	return nil
}

// sizeEstimate is the estimated size of a part of a table.
type sizeEstimate struct {
	files     float64 // or partitions, in a search for those
	projected float64 // folders of a projection, of which a scan lists each by itself
}

func (e sizeEstimate) requests() float64 { return e.files/listing.PageSize + e.projected }

// estimate returns the size of places. Of the folders of each depth, it takes the middle one to stand for all.
func (s *search) estimate(ctx context.Context, places []*place) (sum sizeEstimate) {
	folders := slices.DeleteFunc(slices.Clone(places), (*place).isResult)
	sum.files = float64(len(places) - len(folders))
	for _, level := range byDepth(folders) {
		middle, n := level[len(level)/2], float64(len(level))
		one := s.estimate(ctx, s.preview(ctx, middle))
		if middle.above != nil && middle.above.Projected != nil {
			if one.files < listing.PageSize { // its own page has everything below it
				one.projected = 0
			}
			one.projected++
		}
		sum.files += n * one.files
		sum.projected += n * one.projected
	}
	return sum
}

// preview returns what a folder holds. The search may never reach it, so it causes no warnings about files, and an
// error leaves it empty.
func (s *search) preview(ctx context.Context, folder *place) []*place {
	quiet, p := *s.Source, *folder
	quiet.warn = warning.Discard
	apart := &search{Source: &quiet, tree: s.tree, time: s.time}
	var err error
	if p.walk != nil {
		p.walk, err = quiet.partition(p.Partition.Location)
		p.walk.found = folder.walk.found
	}
	if err != nil || apart.list(ctx, []*place{&p}) != nil {
		return nil
	}
	return apart.open
}

func (p *place) depth() int { return strings.Count(p.Path, "/") }

// byDepth groups folders by their depth, the highest first. Each group is sorted by path.
func byDepth(folders []*place) (levels [][]*place) {
	groups := map[int][]*place{}
	for _, p := range folders {
		groups[p.depth()] = append(groups[p.depth()], p)
	}
	for _, depth := range slices.Sorted(maps.Keys(groups)) {
		slices.SortFunc(groups[depth], func(a, b *place) int { return strings.Compare(a.Path, b.Path) })
		levels = append(levels, groups[depth])
	}
	return levels
}
