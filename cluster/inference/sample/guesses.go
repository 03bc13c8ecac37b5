package sample

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Guesses holds the inferred tables of one statement. It corrects a table when the statement encounters data that the table's sample did not show. The
// zero value is empty.
type Guesses struct {
	Cache Cache

	list     []*guessed
	rounds   int
	searched map[string]bool // names and strings that were searched for, and whether in all files
	starred  bool            // the statement has a * in the place of columns
	settled  bool            // see Settle
	kept     map[string]bool // see KeptStrings
	doubts   []needle        // what would change the meaning of the statement if the files had it
	unbound  error           // why the statement did not bind before all tables got their plain forms
	wrapped  string          // a table of the statement that has an envelope and no plain form

	isLate      bool // the statement has returned rows; see TooLate
	expectsMore bool // an earlier statement has failed at a misfit, and left the rest of the files unchecked
	openedFinal bool // see SettleOpened
}

// guessed is the table inferred for a path and its options.
type guessed struct {
	set     *connectors.Set
	name    string // of a temporary table; "" for a query by path
	path    string
	options infer.Options
	*Table
	plain    *Table         // the plain form; nil until it is needed
	enriched *Table         // what the plain form has replaced, or nil
	bound    *catalog.Table // as the statement reads it
	usage    usage          // see Revise
	revised  warning.List   // what Revise has added last
	final    bool           // correcting it does not help, so values that do not fit are NULL and get a warning
	learnt   []correction   // what this statement has corrected

	opened     *Table   // the first definition of a temporary table that is a name for its path, or nil
	passed     []string // the further columns that * selects; see passColumn
	asDeclared bool     // its corrections are taken back; see retreat
}

// maxRounds is the maximum number of times that a statement is restarted.
const maxRounds = 50

// Table returns the inferred table for the files at path. The function define converts the inferred definition to a catalog table.
func (g *Guesses) Table(ctx context.Context, set *connectors.Set, path string, o infer.Options, define func(*Table) (*catalog.Table, error)) (*catalog.Table, error) {
	at := slices.IndexFunc(g.list, func(t *guessed) bool {
		return t.name == "" && t.path == path && reflect.DeepEqual(t.options, o)
	})
	if at < 0 {
		t, err := g.Cache.inferAs(ctx, set, path, o, quick)
		if err != nil {
			return nil, err
		}
		mayChange := t.samples != nil || t.cached || (t.footers != nil && !t.footers.all)
		at, g.list = len(g.list), append(g.list, &guessed{set: set, path: path, options: o, Table: t, final: !mayChange})
	}
	t := g.list[at]
	guessed, table := !t.final && g.rounds < maxRounds, t.Table
	if guessed {
		table = t.watchingUnseen()
	}
	bound, err := define(table)
	if err != nil {
		return nil, err
	}
	if g.settled {
		maps.DeleteFunc(bound.Props, property.IsAnyType)
	}
	bound.ByPath, bound.Guessed, t.bound = true, guessed, bound
	return bound, nil
}

// watchingUnseen returns a variant of t for detecting wrongly inferred types. In the variant, columns that had no value in the sample accept only
// strings. Any other value in such a column then triggers a correction of its type.
func (t *Table) watchingUnseen() *Table {
	paths := t.Unseen()
	if len(paths) == 0 {
		return t
	}
	table, guess := *t, *t.Guess
	guess.Props = append(slices.Clip(guess.Props), infer.Prop{Key: property.JSONStrings.Key, Value: strings.Join(paths, ",")})
	table.Guess = &guess
	return &table
}

// Any reports whether the statement uses an inferred table that may still be corrected, in which case the statement would have to be restarted.
func (g *Guesses) Any() bool {
	return slices.ContainsFunc(g.list, func(t *guessed) bool { return t.bound != nil && t.bound.Guessed })
}

// SamplesAll reports whether the statement has asked for types that fit all the rows that it reads.
func (g *Guesses) SamplesAll() bool {
	return slices.ContainsFunc(g.list, func(t *guessed) bool { return t.options.SampleAll })
}

// ExpectAll is like Expanded, for ANALYZE. That does not scan columnar files, so their footers are read here.
func (g *Guesses) ExpectAll(ctx context.Context) error {
	g.Expanded()
	for _, t := range g.list {
		if t.footers != nil && !t.final {
			if _, _, err := g.addMatches(ctx, t, anyName, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// Revert drops the tables if any was corrected. The result is for Correct, or nil.
func (g *Guesses) Revert() error {
	if !slices.ContainsFunc(g.list, func(t *guessed) bool { return t.learnt != nil }) {
		return nil
	}
	*g = Guesses{Cache: g.Cache}
	return &diag.Error{Msg: errCorrected.Error(), Err: errCorrected, Misfit: &diag.Misfit{}}
}

// Incomparable records that the statement compares the given string with a value of a type that cannot represent it.
// If the files contain the string, the inferred type is wrong.
func (g *Guesses) Incomparable(text string) { g.doubts = append(g.doubts, valueNeedle(text)) }

// Unseen records that a name would be bound otherwise if the files turned out to have it.
func (g *Guesses) Unseen(name string) { g.doubts = append(g.doubts, nameNeedle(name)) }

// Searched reports whether the files have been searched for name.
func (g *Guesses) Searched(name string) bool {
	_, done := g.searched[name]
	return done
}

// MayExist reports whether a search for name has ended before the last file.
func (g *Guesses) MayExist(name string) bool {
	all, done := g.searched[name]
	return done && !all
}

// Settle is for a query that must return rows while it still waits for the values of columns that were empty in the
// sample. They would come too late for a restart, so these columns stay strings. The result is for Correct, or nil.
func (g *Guesses) Settle() error {
	if g.settled {
		return nil
	}
	g.settled = true
	return errCorrected
}

// KeptStrings implements bind.Guesses.
func (g *Guesses) KeptStrings() map[string]bool {
	if g.kept == nil {
		g.kept = map[string]bool{}
	}
	return g.kept
}

// Expanded notes that the statement may select columns that it does not name.
func (g *Guesses) Expanded() { g.starred = true }

// errCorrected signals that a table has changed since the statement was bound.
var errCorrected = errors.New("an inferred table has changed")

// Check verifies the inferred tables after the statement has been bound. If it changes a table, it returns an error, which the caller should pass to
// Correct.
//
// A table changes if its files contain a value or name recorded by Incomparable or Unseen.
func (g *Guesses) Check(ctx context.Context) error {
	g.unbound = nil
	for _, t := range g.list {
		if t.bound != nil {
			t.bound.Named = !g.starred
		}
	}
	doubts := g.doubts
	g.doubts = nil
	for _, n := range doubts {
		if err := g.confirm(ctx); err != nil {
			return err
		}
		if changed, _, err := g.search(ctx, n, nearSearch); err != nil {
			return err
		} else if changed {
			return errCorrected
		}
	}
	return nil
}

// refine implements Correct for failures that a larger sample can prevent.
func (g *Guesses) refine(ctx context.Context, failed error) error {
	var d *diag.Error
	switch {
	case errors.Is(failed, errCorrected):
		return nil
	case !errors.As(failed, &d) || !g.Any():
		return failed
	case d.Misfit != nil:
		return g.widen(ctx, d)
	case d.Missing == "":
		return failed
	}
	limit := farSearch
	if g.SamplesAll() {
		limit = math.MaxInt64
	} else if d.Misspelt {
		limit = nearSearch
	}
	mayBindNow := !g.Searched(d.Missing)
	changed, all, err := g.search(ctx, nameNeedle(d.Missing), limit)
	if err != nil || changed || mayBindNow {
		return err
	}
	if !all && !g.SamplesAll() {
		told := *d
		told.Hint = joinHints(d.Hint, fmt.Sprintf("only the newest %d MiB of the files were searched for it; to add a key, use the option types of read_json or read_log", limit>>20))
		return &told
	}
	return failed
}

func joinHints(a, b string) string {
	if a == "" {
		return b
	}
	return a + "; " + b
}

// widen handles a scan error about records that did not fit the inferred types. It adds those records to the samples of the tables that contain their
// file.
func (g *Guesses) widen(ctx context.Context, failed *diag.Error) error {
	m, met, changed := failed.Misfit, []*guessed{}, false
	for _, t := range g.list {
		if isMet, err := g.isMisfitOf(ctx, t, m); err != nil {
			return err
		} else if !isMet {
			continue
		}
		before := *t.Table
		wider, err := t.addMisfit(ctx, m)
		if err == nil {
			err = g.learn(ctx, t, &before, m.File, m)
		}
		if err != nil {
			return err
		}
		met, changed = append(met, t), changed || wider
	}
	if len(met) == 0 {
		return failed
	}
	for _, t := range met {
		t.final = t.final || !changed
	}
	return nil
}

// hasMet reports whether m may come from a scan of t.
func (t *guessed) hasMet(m *diag.Misfit) bool {
	isOfTable := t.opened != nil && m.Location == "" // only the scan of a path gives its location
	return t.bound != nil && t.bound.Guessed && (isOfTable || redact.Text(t.bound.Location) == m.Location)
}

// search looks for n in the files of all inferred tables and adds the matches to their samples. A search in vain is not repeated. The second result
// reports whether every file was searched.
func (g *Guesses) search(ctx context.Context, n needle, limit int64) (changed, all bool, err error) {
	if all, done := g.searched[n.text]; done {
		return false, all, nil
	}
	if g.searched == nil {
		g.searched = map[string]bool{}
	}
	all = true
	for _, t := range g.list {
		if t.bound == nil || !t.bound.Guessed {
			continue
		}
		wider, whole, err := g.addMatches(ctx, t, n, limit)
		if err != nil {
			return false, false, err
		}
		if n.isName {
			isField, err := t.findField(ctx, strings.ToLower(n.text), min(limit, nearSearch))
			if err != nil {
				return false, false, err
			}
			wider = wider || isField
		}
		changed, all = changed || wider, all && whole
	}
	// A later correction may change the declared format, and so need the column from among the other formats.
	hasIt := func(t *guessed) bool { return t.hasColumn(n.text) }
	if isAdded := changed && slices.ContainsFunc(g.list, hasIt); !isAdded {
		g.searched[n.text] = all
	}
	return changed, all, nil
}

// addMisfit infers t again with the data that a scan has stopped at.
func (t *guessed) addMisfit(ctx context.Context, m *diag.Misfit) (changed bool, err error) {
	if t.footers != nil {
		changed, err = t.readFooters(ctx, m.File)
		t.final = t.footers.all
		return changed, err
	}
	found := []evidence{{path: m.File, records: m.Records, misfit: true}}
	if len(m.Records) == 0 { // other files may have further columns
		more, _, err := t.search(ctx, t.bound, anyName, nearSearch)
		if err != nil {
			return false, err
		}
		found = append(found, more...)
	}
	return t.add(ctx, found)
}

// addMatches is Guesses.search for one table.
func (g *Guesses) addMatches(ctx context.Context, t *guessed, n needle, limit int64) (changed, all bool, err error) {
	before := *t.Table
	if t.footers != nil {
		changed, err = t.readFooters(ctx, "")
		if changed && err == nil {
			err = g.learn(ctx, t, &before, t.footers.schemas[len(t.footers.schemas)-1].path, nil)
		}
		return changed, t.footers.all, err
	}
	found, all, err := t.search(ctx, t.bound, n, limit)
	if err == nil {
		changed, err = t.add(ctx, found)
	}
	if changed && err == nil {
		err = g.learn(ctx, t, &before, found[0].path, nil)
	}
	return changed, all, err
}
