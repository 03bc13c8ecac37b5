package execution

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
)

// A statement keeps all files of its snapshot in place until it knows which folders it reads.

const (
	// maxHeld limits the locks of a statement. Beyond it, it holds the folders further up.
	maxHeld = 64
	// slowPlanning is the time after which a writer may have given up waiting for a statement to name its folders.
	slowPlanning = 50 * time.Millisecond
)

// reads is what a statement knows about the folders that it uses with its snapshot.
type reads struct {
	folders  map[string]bool
	later    []logical.Node // its plans after the present one
	declared bool           // it has no other plans
	held     bool           // it holds exactly these folders
}

// WillRun declares that the statement runs next and then later, and reads no other files. The replaced files of other
// tables then go to the trash without waiting for it.
func (s *Statement) WillRun(ctx context.Context, next logical.Node, later ...logical.Node) error {
	s.reads.declared, s.reads.later = true, later
	return s.narrow(ctx, next)
}

// narrow holds only the folders of the statement's plans, if they are all known. n is the present plan.
func (s *Statement) narrow(ctx context.Context, n logical.Node) error {
	if !s.reads.declared || s.isPart || s.preliminary || s.snap == nil {
		return nil
	}
	known := s.reads.note(n)
	for _, plan := range s.reads.later {
		known = s.reads.note(plan) && known
	}
	if !known || s.reads.held {
		return nil
	}
	release, err := s.Source.HoldFolders(s.snap, fewFolders(slices.Collect(maps.Keys(s.reads.folders))))
	if err != nil {
		return err
	}
	s.reads.held = true
	s.Tracked.NarrowSnapshot(release)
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
			known = r.noteScan(n) && known
		}
		return true
	})
	return known
}

func (r *reads) noteScan(scan *logical.Scan) (known bool) {
	t := scan.Table
	for _, o := range t.Owners() {
		r.add(o.Location)
	}
	if t.Format.Links() || t.Handler == inspect.ErrorsHandler { // its files can be anywhere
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
