package execution

import (
	"context"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
)

// Binding and planning can take long, as they list files and run queries. Meanwhile a statement holds the folders of
// the tables and paths that it names. That forecast need not be complete: a statement that meets another folder holds
// all files again. If something was committed in between, files may have left, so it starts again without a forecast.

// forecast is shared by a statement and its parts.
type forecast struct {
	mu       sync.Mutex
	folders  map[string]bool // nil once it has proved right or wrong
	outdated bool
}

// HoldNamed gives up the files of the tables that st does not name. The caller must be able to start st again until
// its last plan is admitted.
func (s *Statement) HoldNamed(ctx context.Context, env *bind.Env, st ast.Statement) error {
	if s.snap == nil || s.unforeseeable || s.reads.forecast != nil || s.reads.folders != nil {
		return nil
	}
	tables, paths, ok := bind.Named(env, st)
	if !ok || slices.ContainsFunc(tables, isAnywhere) {
		return nil
	}
	named := reads{folders: map[string]bool{}}
	for _, t := range tables {
		named.addTable(t)
	}
	for _, path := range paths {
		location, err := connectors.Absolute(connectors.ReadPath(path))
		if err != nil {
			return err
		}
		named.add(location)
	}
	s.reads.forecast = &forecast{folders: named.folders}
	return s.holdOnly(ctx, named.folders)
}

// Outdated reports whether files that the statement needs may have left. It must then start again.
func (s *Statement) Outdated() bool {
	f := s.reads.forecast
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.outdated
}

// NeedAll makes sure that all files of the snapshot are in place, or returns ErrStale.
func (s *Statement) NeedAll(ctx context.Context) error {
	return s.need(ctx, func(*forecast) bool { return false })
}

// NeedPath is like NeedAll, for the files of a path in FROM.
func (s *Statement) NeedPath(ctx context.Context, path string) error {
	location, err := connectors.Absolute(connectors.ReadPath(path))
	return s.need(ctx, func(f *forecast) bool { return err == nil && f.covers(location) })
}

func (s *Statement) needTable(ctx context.Context, t *catalog.Table) error {
	return s.need(ctx, func(f *forecast) bool {
		var r reads
		r.addTable(t)
		return !isAnywhere(t) && f.coversAll(r.folders)
	})
}

func (s *Statement) need(ctx context.Context, foreseen func(*forecast) bool) error {
	f := s.reads.forecast
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.folders != nil && !foreseen(f) {
		f.folders, f.outdated = nil, true
		now, release, err := s.Source.Hold(ctx)
		if err != nil {
			return err
		}
		s.Tracked.ReplaceHold(release)
		f.outdated = now.Version != s.snap.Version
	}
	if f.outdated {
		return catalog.ErrStale
	}
	return nil
}

// endForecast reports whether the forecast has the folders of the plans. The statement then keeps its hold.
func (s *Statement) endForecast(ctx context.Context) (covered bool, err error) {
	err = s.need(ctx, func(f *forecast) bool {
		covered = f.coversAll(s.reads.folders)
		for folder := range f.folders {
			s.reads.add(folder)
		}
		f.folders = nil
		return covered
	})
	return covered, err
}

func (f *forecast) covers(location string) bool {
	for folder := range f.folders {
		if location == folder || connectors.Below(location, folder) {
			return true
		}
	}
	return location == ""
}

func (f *forecast) coversAll(locations map[string]bool) bool {
	for location := range locations {
		if !f.folders[location] && !f.covers(location) {
			return false
		}
	}
	return true
}

// neededPartitions checks registered partitions against the forecast before a plan lists their files.
type neededPartitions struct {
	catalog.Warehouse
	s *Statement
}

// Partitions implements catalog.Source.
func (p neededPartitions) Partitions(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (arrow.Record, int, error) {
	rec, total, err := p.Warehouse.Partitions(ctx, t, prune)
	if err != nil {
		return nil, 0, err
	}
	err = p.s.need(ctx, func(f *forecast) bool {
		locations := rec.Column(len(t.Partition)).(*array.String)
		for i := range locations.Len() {
			if !f.covers(locations.Value(i)) {
				return false
			}
		}
		return true
	})
	if err != nil {
		rec.Release()
		return nil, 0, err
	}
	if p.s.folders != nil {
		p.s.folders.SawPartitions(t, prune, rec, total)
	}
	return rec, total, nil
}
