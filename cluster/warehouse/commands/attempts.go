package commands

import (
	"context"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/planner/logical"
)

// removeLostAttempts removes the files of node that no successful task has reported. Without a staging folder they
// are already in the table, and the commit would make them visible beside those of the attempts that replaced them.
// It leaves tombstones for those that arrive later.
func (s *Statement) removeLostAttempts(ctx context.Context, node *logical.Write, files []written) error {
	if node.Staging != "" || !s.RepeatedTasks() {
		return nil
	}
	store, err := s.Set.Store(node.Location)
	if err != nil {
		return err
	}
	reported := map[string]bool{} // by name, which identifies the attempt
	var tombstones []string
	for _, f := range files {
		reported[path.Base(f.path)] = true
		tombstones = append(tombstones, visibility.EarlierAttempts(f.path)...)
	}
	slices.Sort(tombstones)
	var puts errgroup.Group
	puts.SetLimit(requestsAtOnce)
	for _, p := range slices.Compact(tombstones) {
		puts.Go(func() error { return visibility.PutEntry(ctx, s.Set, p) })
	}
	if err := puts.Wait(); err != nil {
		return err
	}
	var lost []string
	for o, err := range store.List(ctx, strings.TrimSuffix(node.Location, "/")+"/") {
		if err != nil {
			return err
		}
		if name := path.Base(o.Path); strings.Contains(name, node.Name+"-") && !reported[name] {
			lost = append(lost, o.Path)
		}
	}
	for _, p := range lost {
		if err := s.Set.Remove(ctx, p); err != nil {
			return err
		}
	}
	return nil
}
