package sample

import "context"

// This file replaces the tables that come from the cache, once a statement needs their samples.

// resample infers the cached tables again, and reports whether a definition has changed. With onlyOpened it is limited
// to the temporary tables, whose files may have changed since they were created.
func (g *Guesses) resample(ctx context.Context, onlyOpened bool) (changed bool, err error) {
	for _, t := range g.list {
		if onlyOpened && t.Table != t.opened {
			continue
		}
		differs, err := t.resample(ctx, g.Cache)
		if err != nil {
			return false, err
		}
		changed = changed || differs
	}
	return changed, nil
}

// resample gives t its samples, with the evidence of the steps that it has repeated. Each step begins with it.
func (t *guessed) resample(ctx context.Context, c Cache) (changed bool, err error) {
	if t.added = nil; !t.cached && t.repeated == nil {
		return false, nil
	}
	whole := new(*t.Table)
	if t.cached {
		c.refreshes = true
		if whole, err = c.inferAs(ctx, t.set, t.path, t.options, t.effort()); err != nil {
			return false, err
		}
	}
	if t.repeated != nil && whole.origin == t.origin {
		if err := t.addRepeated(ctx, whole); err != nil {
			return false, err
		}
	}
	changed = whole.definition() != t.definition()
	t.isRebuilt = t.isRebuilt || (changed && t.repeated != nil)
	t.final = (t.final && !changed) || (whole.samples == nil && whole.footers == nil)
	t.Table, t.repeated = whole, nil
	return changed, nil
}

// addRepeated gives whole the evidence of the steps that t has repeated.
func (t *guessed) addRepeated(ctx context.Context, whole *Table) error {
	var found []evidence
	for _, s := range t.repeated {
		var more []evidence
		s.evidence.read(&more) // if it is gone, the definition changes, and a scan finds it again
		found = append(found, more...)
		if whole.footers != nil && len(more) > 0 {
			if _, err := whole.readFooters(ctx, s.in, more[0].Path); err != nil {
				return err
			}
		}
	}
	if whole.footers != nil {
		whole.added = nil // it is not of the present step
		return nil
	}
	whole.options.AllFields, whole.options.Keys = t.Table.options.AllFields, t.Table.options.Keys
	if err := whole.addSamples(ctx, found); err != nil {
		return err
	}
	if len(found) > 0 || whole.options.Keys || whole.options.AllFields != (t.effort() == thorough) {
		return whole.inferAgain()
	}
	return nil
}
