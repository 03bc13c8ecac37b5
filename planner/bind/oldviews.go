package bind

import (
	"cmp"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds the compatibility level of views that were stored without one.

// viewLevel returns the level of the view t, whose query is q, or compat.Unrecorded if nothing stored decides it.
func (b *binder) viewLevel(t *catalog.Table, q *ast.Query) compat.Level {
	v := t.View
	switch {
	case v.Level != compat.Unrecorded || b.d.Functions == "":
		return v.Level
	case strings.Count(v.Text, "E0") > strings.Count(v.Original, "E0"): // 1.5 was stored as 1.5E0
		return compat.DoubleLiterals.Since
	case findCall(q, func(c *compat.Change) bool { return c != nil }) == nil:
		return compat.Unrecorded
	}
	level, known := b.viewLevels[t.FullName()]
	if !known {
		level = b.levelByTypes(t, q)
		b.viewLevels[t.FullName()] = level
	}
	return level
}

// levelByTypes returns the level at which q has more of the stored column types of t, if there is one.
func (b *binder) levelByTypes(t *catalog.Table, q *ast.Query) compat.Level {
	earlier, ok1 := b.fittingColumns(t, q, compat.V01)
	later, ok2 := b.fittingColumns(t, q, compat.V02)
	switch {
	case !ok1 || !ok2 || earlier == later:
		return compat.Unrecorded
	case earlier > later:
		return compat.V01
	}
	return compat.V02
}

// fittingColumns counts the columns of q that have the type that t stores. ok is false after an error that says
// nothing about the level, which the real binding reports.
func (b *binder) fittingColumns(t *catalog.Table, q *ast.Query, level compat.Level) (count int, ok bool) {
	env := *b.env
	env.Warn = warning.Discard
	trial := newBinder(&env)
	defer trial.memory.Close()
	trial.d, trial.db, trial.views, trial.timed = b.d, b.db, b.views, b.timed
	trial.session, trial.foreignText = b.session, b.foreignText
	trial.level, trial.viewLevels = textLevel{Level: level}, b.viewLevels
	n, err := trial.query(q, queryCtx{})
	if err != nil {
		return -1, diag.KindOf(err) == diag.Type
	}
	for i, f := range n.Fields() {
		if i < len(t.Columns) && datatype.Equal(f.T, t.Columns[i].Type) {
			count++
		}
	}
	return count, true
}

// CurrentView returns the view t with the level, text and columns that a new view of the same meaning needs.
func CurrentView(env *Env, t *catalog.Table) (*catalog.Table, error) {
	return bindFitting(env, func(b *binder) (*catalog.Table, error) { return b.currentView(t) })
}

func (b *binder) currentView(t *catalog.Table) (*catalog.Table, error) {
	b.recreates = true
	bound, err := b.viewQuery(t)
	if err != nil {
		return nil, err
	}
	out := t.Clone()
	out.View.Level = cmp.Or(b.guesses[bound.level.undecided], bound.level.Level)
	if bound.level.undecided != "" && b.paths > 0 && out.View.Level == compat.V01 {
		if _, err := b.viewQuery(out); err != nil { // it names columns that only the later level infers
			out.View.Level = compat.EnrichedPaths.Since
		}
	}
	if bound.mended {
		out.View.Text, out.Columns = t.View.Original, bound.shownColumns(t)
	}
	return out, nil
}

// knownView returns the name of the view that is being bound, as far as the user may know it.
func (b *binder) knownView() string {
	if b.env.Rights != nil {
		return b.views[0]
	}
	return b.views[len(b.views)-1]
}

// inOldView reports whether the text is that of a view in Athena's dialect whose level lacks compat.TrinoForms.
func (b *binder) inOldView() bool {
	return len(b.views) > 0 && b.d.Name == dialect.Athena.Name && !b.d.TrinoForms
}

// warnOldForm is called for a form that Dialect.TrinoForms would change.
func (b *binder) warnOldForm(form string) {
	if !b.inOldView() {
		return
	}
	view := b.knownView()
	b.warn(warning.Definition.Newf("view %s reads %s as Hive does, because an earlier version stored it: "+
		"create it again for Athena's rules", view, form).OnTable(view))
}

// checkOldSyntax warns if q, the query of the view that is being bound, is not what a new view would make of its text.
func (b *binder) checkOldSyntax(q *ast.Query, text string) {
	if !b.inOldView() {
		return
	}
	today := b.d
	today.TrinoForms = true
	if anew, err := b.env.ParseStored(today, text); err != nil || !ast.Equal(q, anew) {
		b.warnOldForm("a number before a unit")
	}
}

// gainedDigits reports whether the column of a view may have been stored when a cast to decimal gave 10 digits in
// Athena's dialect. The stored type would turn larger values into NULL.
func gainedDigits(written string, stored, today arrow.DataType) bool {
	old, ok := stored.(*arrow.Decimal128Type)
	isWidest := ok && datatype.Equal(today, datatype.Decimal(datatype.MaxPrecision, int(old.Scale)))
	return isWidest && written == dialect.Athena.Name
}
