package sample

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TooLate stores the misfit of a query that has returned rows, and returns its error with the new keys and a remedy.
func (g *Guesses) TooLate(ctx context.Context, failed *diag.Error) error {
	g.isLate = true
	if _, err := g.resample(ctx, false); err != nil {
		return err
	}
	if err := g.widen(ctx, failed); err != nil {
		return err
	}
	t := g.list[slices.IndexFunc(g.list, func(t *guessed) bool { return t.hasMet(failed.Misfit) && t.learnt != nil })]
	told := *failed
	told.Misfit = &diag.Misfit{} // by this a client knows that it may run the query again
	if keys := t.learnt[len(t.learnt)-1].newKeys(); len(keys) > 0 {
		told.Msg += " (new: " + shortList(keys) + ")"
	}
	told.Hint = t.remedy()
	if g.Cache.Disk != nil && t.Location != connectors.Stdin {
		told.Hint = "run the statement again, or " + told.Hint
	}
	return &told
}

// remedy says how to get the rows of t with the types that all of them fit.
func (t *guessed) remedy() string {
	stated := t.options
	stated.Format, stated.Plain, stated.Escaped = "", false, false
	namesOthers := func(p infer.Prop) bool { return p.Key == property.OtherFormats.Key }
	isMoreThanJSON := t.Format() == infer.FormatJSON && (t.Enriched || slices.ContainsFunc(t.Guess.Table, namesOthers))
	switch {
	case reflect.ValueOf(stated).IsZero() && !isMoreThanJSON:
		return fmt.Sprintf("check all rows first with read_%s(%s, sample_size => -1)",
			cmp.Or(t.options.Format, t.Format()), ast.Quote(t.path))
	case t.options.Format != "":
		return "add sample_size => -1 to the options of read_" + t.options.Format
	}
	return "write the rows with --output, COPY TO or CREATE TABLE AS, which can restart"
}
