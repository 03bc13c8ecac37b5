package execution

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/planner/logical"
)

// A statement keeps all files of its snapshot in place until it knows which folders it reads, or has a forecast.

const (
	// maxHeld limits the locks of a statement. Beyond it, it holds the folders further up.
	maxHeld = 64
	// slowPlanning is the time after which a writer may have given up waiting for a statement to name its folders.
	slowPlanning = 50 * time.Millisecond
)

// reads is what a statement knows about the folders that it uses with its snapshot.
type reads struct {
	forecast *forecast // nil: it has none
	folders  map[string]bool
	unknown  []*catalog.Table // whose folders its plans did not show
	later    []logical.Node   // its plans after the present one
	declared bool             // it has no other plans
	held     bool             // it holds exactly these folders
}

// WillRun declares that the statement runs next and then later, and reads no other files. The replaced files of other
// tables then go to the trash without waiting for it.
func (s *Statement) WillRun(ctx context.Context, next logical.Node, later ...logical.Node) error {
	s.reads.declared, s.reads.later = true, later
	return s.narrow(ctx, next)
}

// WillRead is like WillRun, for a statement that reads only at or below the given locations, and has no plan yet.
func (s *Statement) WillRead(ctx context.Context, locations ...string) error {
	if s.snap == nil {
		return nil
	}
	for _, location := range locations {
		location, err := connectors.Absolute(location)
		if err != nil {
			return err
		}
		s.reads.add(location)
	}
	return s.holdFolders(ctx)
}

func (s *Statement) mayNarrow() bool {
	return s.reads.declared && !s.isPart && !s.preliminary && s.snap != nil
}

// narrowUnpruned is narrow for a statement that runs a subquery to choose its partitions, so it holds them all. An
// attached catalog would take too long to tell where they are.
func (s *Statement) narrowUnpruned(ctx context.Context) error {
	if !s.mayNarrow() || s.reads.held {
		return nil
	}
	for _, t := range s.reads.unknown {
		if indexed := t.Catalog == "" && !t.Temporary; !indexed || isAnywhere(t) {
			return nil
		}
		owners, err := s.Source.Owners(ctx, catalog.Question{Of: t})
		if err != nil {
			return err
		}
		for _, o := range owners {
			if o.Is(t) && !connectors.Below(o.Location, t.Location) {
				s.reads.add(o.Location)
			}
		}
	}
	return s.holdFolders(ctx)
}

// narrow holds only the folders of the statement's plans, if they are all known. n is the present plan.
func (s *Statement) narrow(ctx context.Context, n logical.Node) error {
	if s.Outdated() {
		return catalog.ErrStale
	}
	if !s.mayNarrow() {
		return nil
	}
	known := s.reads.note(n)
	for _, plan := range s.reads.later {
		known = s.reads.note(plan) && known
	}
	if !known {
		return nil
	}
	return s.holdFolders(ctx)
}

// holdFolders gives up all files outside the folders that have been noted.
func (s *Statement) holdFolders(ctx context.Context) error {
	if s.reads.held {
		return nil
	}
	covered, err := s.endForecast(ctx)
	if err == nil && !covered {
		err = s.holdOnly(ctx, s.reads.folders)
	}
	s.reads.held = err == nil
	return err
}

func (s *Statement) holdOnly(ctx context.Context, folders map[string]bool) error {
	release, err := s.Source.HoldFolders(s.snap, fewFolders(slices.Collect(maps.Keys(folders))))
	if err != nil {
		return err
	}
	s.Tracked.ReplaceHold(release)
	if s.executor.Machine.Now().Sub(s.Tracked.Started) > slowPlanning {
		s.executor.trash.Tidy(ctx) // the next statement that writes reports an error
	}
	return nil
}

// note adds the folders of a plan, and reports whether those are all of them.
func (r *reads) note(plan logical.Node) (known bool) {
	known = true
	logical.Walk(plan, func(n logical.Node) bool {
		switch n := n.(type) {
		case *logical.Write:
			r.add(n.Location)
		case *logical.Scan:
			if !r.noteScan(n) {
				known = false
				r.unknown = append(r.unknown, n.Table)
			}
		}
		return true
	})
	return known
}

func (r *reads) noteScan(scan *logical.Scan) (known bool) {
	t := scan.Table
	r.addTable(t)
	if isAnywhere(t) {
		return false
	}
	if registers := t.IsPartitioned() && !t.PathPartitioned(); !registers {
		return true
	}
	if scan.Pruned == nil {
		return false
	}
	for _, p := range scan.Pruned.Partitions {
		if t.Location == "" || !connectors.Below(p.Location, t.Location) {
			r.add(p.Location)
		}
	}
	return true
}

// isAnywhere reports whether the files of t can be in any folder.
func isAnywhere(t *catalog.Table) bool {
	isAboutFiles := t.Handler == supplied.Handler && strings.Contains(t.Name, "$") // such as t$errors
	return t.Format.Links() || isAboutFiles
}

func (r *reads) addTable(t *catalog.Table) {
	for _, o := range t.Owners() {
		r.add(o.Location)
	}
}

func (r *reads) add(location string) {
	if location == "" || r.folders[location] {
		return
	}
	if r.folders == nil {
		r.folders = map[string]bool{}
	}
	r.folders[location], r.held = true, false
}

// fewFolders replaces the deepest folders by their parents until there are few, or only buckets.
func fewFolders(folders []string) []string {
	const bucketDepth = 2
	depth := 0
	for _, f := range folders {
		depth = max(depth, strings.Count(f, "/"))
	}
	for ; len(folders) > maxHeld && depth > bucketDepth; depth-- {
		for i, f := range folders {
			if strings.Count(f, "/") == depth {
				folders[i] = f[:strings.LastIndexByte(f, '/')]
			}
		}
		slices.Sort(folders)
		folders = slices.Compact(folders)
	}
	return folders
}
