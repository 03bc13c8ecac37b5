package sample

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/planner/logical"
)

// This file replaces the tables that come from the cache or from abridged samples, once a statement needs more.

func (t *Table) isProvisional() bool { return t.cached || t.abridged }

// resample infers the provisional tables again from whole samples, and reports whether a definition has changed.
func (g *Guesses) resample(ctx context.Context) (changed bool, err error) {
	for _, t := range g.list {
		if !t.isProvisional() {
			continue
		}
		whole, err := Cache{}.inferAs(ctx, t.set, t.path, t.options, quick)
		if err != nil {
			return false, err
		}
		whole.converted = t.converted
		for _, name := range t.converted {
			whole.Convert(name)
		}
		changed = changed || whole.definition() != t.definition()
		t.Table, t.final = whole, whole.samples == nil
	}
	return changed, nil
}

// confirm is like resample, but reports a change as Check does.
func (g *Guesses) confirm(ctx context.Context) error {
	changed, err := g.resample(ctx)
	if changed {
		return errCorrected
	}
	return err
}

// CheckScans is like Check, for the optimised scans of the statement. It changes a table if they read something that
// its abridged sample has left open.
func (g *Guesses) CheckScans(ctx context.Context, scans []*logical.Scan) error {
	for _, t := range g.list {
		mayBeTyped := func(c logical.ScanColumn) bool {
			return c.Source == logical.Data && t.Columns[c.Index].MayBeTyped()
		}
		needsMore := func(s *logical.Scan) bool {
			return slices.Contains(t.all, s.Table) && slices.ContainsFunc(s.Columns, mayBeTyped)
		}
		if t.abridged && (g.starred && t.MayReorder() || slices.ContainsFunc(scans, needsMore)) {
			return g.confirm(ctx)
		}
	}
	return nil
}
