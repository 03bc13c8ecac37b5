package sample

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file lets a statement read the plain form of an inferred table (see infer.Options.Plain) if it does not bind
// against the enriched form. Such a statement may open a batch of events itself, or rely on the number of columns.

// Correct tries to fix the inferred tables after the statement has failed with the given error. It returns nil if it
// has changed a table, and the statement should then be restarted. Otherwise it returns the error to show to the user.
func (g *Guesses) Correct(ctx context.Context, failed error) error {
	g.rounds++
	g.doubts = nil
	if name := missingName(failed); name != "" { // this saves a search of the files for the name
		onlyPlain := func(t *guessed) bool { return t.plain.hasColumn(name) && !t.hasColumn(name) }
		if changed, err := g.usePlain(ctx, onlyPlain); changed || err != nil {
			return err
		}
	}
	if failed = g.refine(ctx, failed); !mayBeUnbound(failed) {
		return failed
	}
	if g.unbound != nil { // neither form fits, and the enriched one is what DESCRIBE shows
		return g.unbound
	}
	name := missingName(failed)
	if slices.ContainsFunc(g.list, func(t *guessed) bool { return t.enriched != nil && t.enriched.hasColumn(name) }) {
		told, _ := errors.AsType[*diag.Error](failed) // it has the name
		return told.WithHint("the statement also names a column of the stored records, which lack this one; " +
			"DESCRIBE lists the columns of the events")
	}
	changed, err := g.usePlain(ctx, func(*guessed) bool { return true })
	if changed || err != nil {
		g.unbound = failed
		return err
	}
	return failed
}

// usePlain replaces the wanted enriched tables by their plain forms.
func (g *Guesses) usePlain(ctx context.Context, wanted func(*guessed) bool) (changed bool, err error) {
	for _, t := range g.list {
		if !t.Enriched || t.Table == t.plain {
			continue
		}
		if t.plain == nil {
			o := t.options
			o.Plain = true
			if t.plain, err = inferAs(ctx, t.set, t.path, o, quick); mayBeUnbound(err) {
				continue // the options name columns of the enriched form
			} else if err != nil {
				return false, err
			}
		}
		if wanted(t) {
			t.enriched = t.Table
			t.Table, t.narrower, t.final = t.plain, nil, t.plain.samples == nil
			g.searched, changed = nil, true
		}
	}
	return changed, nil
}

func (t *Table) hasColumn(name string) bool {
	return slices.ContainsFunc(t.Columns, func(c infer.Column) bool { return strings.EqualFold(c.Name, name) })
}

// missingName returns the name of the column or field whose absence err reports, or "".
func missingName(err error) string {
	if d, ok := errors.AsType[*diag.Error](err); ok {
		return d.Missing
	}
	return ""
}

// mayBeUnbound reports whether err can mean that a statement does not fit the columns of a table.
func mayBeUnbound(err error) bool {
	kinds := []diag.Kind{diag.Unknown, diag.Type, diag.Config, diag.Syntax, diag.Exists}
	return err != nil && slices.Contains(kinds, diag.KindOf(err))
}
