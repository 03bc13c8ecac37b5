package bind

import (
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Version 0.1.0 ignored EXCLUDE, REPLACE and RENAME after the star of a struct, and stored such a view with all fields.
// Since the first two may hide secrets, the view is bound from its original text. Its excluded columns stay as hidden
// NULLs, because other views, grants and rules may name them.

// mendedQuery is the original query of a view whose stored one has lost an EXCLUDE or REPLACE.
type mendedQuery struct {
	*ast.Query
	excluded []string // the fields that it lacks
}

// lostModifiers compares stored, the query of the view t, with the original one. It returns nil if nothing was lost.
func (b *binder) lostModifiers(t *catalog.Table, stored ast.Statement) (*mendedQuery, error) {
	if t.View.Level.IsRecorded() || !strings.Contains(t.View.Original, "*") {
		return nil, nil
	}
	st, err := b.env.ParseStored(b.d, t.View.Original)
	if err != nil {
		return nil, err
	}
	written, expanded := selectsOf(st, true), selectsOf(stored, true)
	if len(written) != len(expanded) { // a star with a subquery was expanded
		written, expanded = selectsOf(st, false), selectsOf(stored, false)
	}
	var m mendedQuery
	for i := range min(len(written), len(expanded)) {
		for _, item := range written[i].Items {
			star, ok := item.Expr.(*ast.Star)
			if !ok || !wasIgnored(star, written[i], expanded[i]) {
				continue
			}
			m.Query, _ = st.(*ast.Query)
			star.Rename = nil // the rest of the query has the former names
			for _, field := range star.Exclude {
				m.excluded = append(m.excluded, field.Name)
			}
		}
	}
	if m.Query == nil {
		return nil, nil
	}
	return &m, nil
}

// ShownView returns t with the text and columns that queries get, if it is a view that has lost a modifier. Otherwise
// the output of SHOW CREATE TABLE would create a view that returns the excluded fields. An invalid view keeps its stored
// columns, because it must be possible to look at it.
func ShownView(env *Env, t *catalog.Table) *catalog.Table {
	if t.Kind != catalog.View || t.View.Level.IsRecorded() {
		return t
	}
	b := newBinder(env)
	defer b.memory.Close()
	b.d = viewDialect(t)
	stored, err := env.ParseStored(b.d, t.View.Text)
	if err != nil {
		return t
	}
	if lost, err := b.lostModifiers(t, stored); err != nil || lost == nil {
		return t
	}
	out := t.Clone()
	out.View.Text = t.View.Original
	if bound, err := b.viewQuery(t); err == nil {
		out.Columns = bound.shownColumns(t)
	}
	return out
}

// shownColumns returns the columns of the mended view t that are not excluded, with their present types.
func (v *boundView) shownColumns(t *catalog.Table) (shown []catalog.Column) {
	for i, f := range v.Fields() {
		if !f.Hidden && i < len(t.Columns) {
			c := t.Columns[i]
			c.Type = f.T
			shown = append(shown, c)
		}
	}
	return shown
}

// selectsOf returns the SELECTs in n, except those in stars. inExprs includes those in other expressions.
func selectsOf(n ast.Node, inExprs bool) (all []*ast.Select) {
	ast.Walk(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Select:
			all = append(all, n)
		case *ast.Star:
			return false
		case ast.Expr:
			return inExprs
		}
		return true
	})
	return all
}

// wasIgnored reports whether expanded has a field that star, an item of written, excludes or replaces.
func wasIgnored(star *ast.Star, written, expanded *ast.Select) bool {
	return len(star.Table) > 0 && slices.ContainsFunc(modifiedFields(star), func(field string) bool {
		row := quotedName(star.Table)
		return timesSelected(expanded, row, field) > timesSelected(written, row, field)
	})
}

// modifiedFields returns the names in the EXCLUDE and REPLACE of star.
func modifiedFields(star *ast.Star) (fields []string) {
	for _, field := range star.Exclude {
		fields = append(fields, field.Name)
	}
	for _, r := range star.Replace {
		fields = append(fields, r.Alias.Name)
	}
	return fields
}

// timesSelected counts the items of s that return row.field as it is.
func timesSelected(s *ast.Select, row, field string) (n int) {
	for _, item := range s.Items {
		switch e := item.Expr.(type) {
		case *ast.Name:
			if !item.Alias.Given() && quotedName(e.Parts) == row+"."+ast.QuoteName(field) {
				n++
			}
		case *ast.Star:
			if quotedName(e.Table) == row && !slices.Contains(modifiedFields(e), field) {
				n++
			}
		}
	}
	return n
}

// mendedView binds m in place of stored, the plan of the stored query. The result has the columns of stored.
func (b *binder) mendedView(stored logical.Node, m *mendedQuery) (logical.Node, error) {
	n, err := b.query(m.Query, queryCtx{})
	if d, ok := errors.AsType[*diag.Error](err); ok && !errors.Is(err, catalog.ErrStale) {
		return nil, d.WithHint("the view has an EXCLUDE or REPLACE that version 0.1.0 ignored; correct its query")
	}
	if err != nil {
		return nil, err
	}
	p, rest := &logical.Project{Input: n}, n.Fields()
	for _, f := range stored.Fields() {
		at := slices.IndexFunc(rest, func(g logical.Field) bool { // a star may have gained columns
			areUnnamed := strings.HasPrefix(f.Name, b.d.Unnamed) && strings.HasPrefix(g.Name, b.d.Unnamed)
			return g.Name == f.Name || areUnnamed
		})
		isNamesake := at > 0 && slices.Contains(m.excluded, f.Name)
		if at < 0 || isNamesake {
			f.ID, f.Hidden = b.id(), true
			p.Exprs = append(p.Exprs, expr.Null(f.T))
			p.Out = append(p.Out, f)
			continue
		}
		p.Exprs = append(p.Exprs, rest[at].Column(diag.Span{}))
		p.Out = append(p.Out, b.field("", f.Name, rest[at].T))
		rest = rest[at+1:]
	}
	b.warn(warning.Definition.Newf("view %s applies an EXCLUDE or REPLACE that version 0.1.0 ignored: "+
		"create it again with the query in SHOW CREATE TABLE", b.knownView()).OnTable(b.knownView()))
	return p, nil
}
