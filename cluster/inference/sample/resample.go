package sample

import "context"

// This file replaces the tables that come from the cache, once a statement needs their samples.

// resample infers the cached tables again, and reports whether a definition has changed.
func (g *Guesses) resample(ctx context.Context) (changed bool, err error) {
	for _, t := range g.list {
		if !t.cached {
			continue
		}
		whole, err := Cache{}.inferAs(ctx, t.set, t.path, t.options, t.effort())
		if err != nil {
			return false, err
		}
		changed = changed || whole.definition() != t.definition()
		t.Table, t.final = whole, whole.samples == nil && whole.footers == nil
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
