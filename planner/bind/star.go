package bind

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// star adds the columns of * or t.* to the select list. If t is a struct column, it adds the struct's fields.
func (s *block) star(e *ast.Star) error {
	s.noteStar()
	if cols := s.scope.visible(e.Table); len(cols) > 0 {
		return s.changed(e, cols)
	}
	if len(e.Table) == 0 {
		return diag.At(e.Span(), diag.Syntax, "SELECT * needs FROM")
	}
	col, fields, ok, err := s.scope.resolve(e.Table)
	if err != nil {
		return err
	}
	if !ok {
		return s.scope.missingTable(e.Table)
	}
	x, err := fieldsOf(col, fields)
	if err != nil {
		return err
	}
	names, ok := structFields(x.Type())
	if !ok {
		return diag.At(e.Span(), diag.Type, "%s.* needs a table or a struct, not %s", text(e.Table), datatype.Name(x.Type()))
	}
	written := make([]string, len(names))
	for i, name := range names {
		f, err := fieldsOf(x, []ast.Ident{{Pos: e.Pos, Name: name}})
		if err != nil {
			return err
		}
		s.items = append(s.items, &item{raw: f, name: name})
		for _, part := range e.Table {
			written[i] += ast.QuoteName(part.Name) + "."
		}
		written[i] += ast.QuoteName(name)
	}
	s.tell(e.Span(), written)
	return nil
}

// columns adds cols, the expansion of a star or column pattern, to the select list. at is the source span of the star or pattern.
func (s *block) columns(cols []column, at diag.Span) {
	written := make([]string, len(cols))
	for i, c := range cols {
		s.items = append(s.items, &item{raw: s.scope.read(c, at), name: c.Name, title: c.Title, table: c.Qualifier})
		if c.Qualifier != "" {
			written[i] = ast.QuoteName(c.Qualifier) + "."
		}
		written[i] += ast.QuoteName(c.Name)
	}
	s.tell(at, written)
}

// tell reports the expansion of a star to the callback Env.Star, if the star is in the statement's own text and not in a view.
func (s *block) tell(at diag.Span, columns []string) {
	if s.env.Star != nil && len(s.views) == 0 && at != (diag.Span{}) {
		s.env.Star(at, strings.Join(columns, ", "))
	}
}

// isRegex reports whether e is a regular expression that selects columns by name. A quoted name is treated as such if the setting
// hive.support.quoted.identifiers is "none".
func (s *block) isRegex(e *ast.Name) bool {
	last := e.Parts[len(e.Parts)-1]
	return last.Quoted && settings.QuotedIdentifiers.Get(s.env.Session.Settings) == "none"
}

// regexColumns adds the columns whose whole name matches the pattern.
func (s *block) regexColumns(e *ast.Name) error {
	s.noteStar()
	last := e.Parts[len(e.Parts)-1]
	var found []column
	for _, c := range s.scope.visible(e.Parts[:len(e.Parts)-1]) {
		m := build(e.Span())
		match := m.Call("rlike", expr.String(c.Name), expr.String("^(?:"+last.Name+")$"))
		if m.Err != nil {
			return m.Err
		}
		if lit, ok := s.constant(match); ok && expr.IsTrue(lit) {
			found = append(found, c)
		}
	}
	if len(found) == 0 {
		return diag.At(e.Span(), diag.Unknown, "no column matches %q", last.Name)
	}
	s.columns(found, e.Span())
	return nil
}

// changed adds cols, the expansion of the star e, to the select list after applying its EXCLUDE and REPLACE clauses.
func (s *block) changed(e *ast.Star, cols []column) error {
	known := make([]string, len(cols))
	for i, c := range cols {
		known[i] = c.Name
	}
	instead := map[string]*item{} // nil: the column is left out
	add := func(name ast.Ident, it *item) error {
		if !slices.Contains(known, name.Name) {
			err := diag.At(name.Span(), diag.Unknown, "column %q is not among the columns of *", name.Name)
			err.Hint = diag.DidYouMean(name.Name, known)
			return err
		}
		if _, twice := instead[name.Name]; twice {
			return diag.At(name.Span(), diag.Syntax, "column %q is named twice in the modifiers of *", name.Name)
		}
		instead[name.Name] = it
		return nil
	}
	for _, name := range e.Exclude {
		if err := add(name, nil); err != nil {
			return err
		}
	}
	for _, r := range e.Replace {
		if err := add(r.Alias, &item{e: r.Expr, name: r.Alias.Name, title: r.Alias.Typed}); err != nil {
			return err
		}
	}
	for _, r := range e.Rename {
		name, ok := r.Expr.(*ast.Name)
		if !ok {
			return diag.At(r.Span(), diag.Syntax, "RENAME expects column names, as in a AS b")
		}
		if err := add(name.Parts[len(name.Parts)-1], &item{e: name, name: r.Alias.Name, title: r.Alias.Typed}); err != nil {
			return err
		}
	}
	if len(instead) == 0 {
		s.columns(cols, e.Span())
		return nil
	}
	var written []string
	for _, c := range cols {
		it, other := instead[c.Name]
		switch {
		case !other:
			it = &item{raw: s.scope.read(c, e.Span()), name: c.Name, title: c.Title, table: c.Qualifier}
			written = append(written, ast.QuoteName(c.Name))
			if c.Qualifier != "" {
				written[len(written)-1] = ast.QuoteName(c.Qualifier) + "." + ast.QuoteName(c.Name)
			}
		case it == nil:
			continue
		default:
			written = append(written, ast.Print(it.e)+" as "+ast.QuoteName(it.name))
		}
		s.items = append(s.items, it)
	}
	if len(written) == 0 {
		return diag.At(e.Span(), diag.Syntax, "EXCLUDE cannot remove all columns")
	}
	s.tell(e.Span(), written)
	return nil
}

// columnsIn returns the COLUMNS(…) in e, or nil.
func columnsIn(e ast.Expr) *ast.Star {
	var found *ast.Star
	ast.Walk(e, func(n ast.Node) bool {
		if star, ok := n.(*ast.Star); ok && star.Each && found == nil {
			found = star
		}
		return found == nil
	})
	return found
}

// forColumns expands a select item that contains COLUMNS(…), adding one copy of the item for every matching column. The second argument is the
// COLUMNS(…) expression.
func (s *block) forColumns(it *ast.SelectItem, each *ast.Star) error {
	s.noteStar()
	cols := s.scope.visible(each.Table)
	cols = slices.DeleteFunc(cols, func(c column) bool {
		return slices.ContainsFunc(each.Exclude, func(id ast.Ident) bool { return id.Name == c.Name })
	})
	var err error
	cols = slices.DeleteFunc(cols, func(c column) bool {
		matches := true
		if each.Match != nil && err == nil {
			matches, err = s.matches(each.Match, c.Name)
		}
		return !matches
	})
	if err != nil {
		return err
	}
	if len(cols) == 0 {
		return diag.At(each.Span(), diag.Unknown, "COLUMNS matches no column")
	}
	var written []string
	for _, c := range cols {
		name := &ast.Name{Pos: each.Pos, Parts: []ast.Ident{{Pos: each.Pos, Name: c.Name}}}
		if c.Qualifier != "" {
			name.Parts = append([]ast.Ident{{Pos: each.Pos, Name: c.Qualifier}}, name.Parts...)
		}
		e := ast.RewriteExpr(it.Expr, func(e ast.Expr) ast.Expr {
			if star, ok := e.(*ast.Star); ok && star.Each {
				return name
			}
			return e
		})
		one := &item{e: e, name: c.Name, title: c.Title}
		if it.Alias.Given() {
			one.name, one.title, one.alias = it.Alias.Name, it.Alias.Typed, it.Alias.Name
		}
		s.items = append(s.items, one)
		written = append(written, ast.Print(e)+" as "+ast.QuoteName(one.name))
	}
	s.tell(it.Span(), written)
	return nil
}

// matches reports whether the argument of COLUMNS, a regular expression or a lambda, selects the column called name.
func (s *block) matches(match ast.Expr, name string) (bool, error) {
	p := &exprContext{b: s.binder, clause: onlyConstants, scope: &scope{}}
	var x expr.Expr
	var err error
	if l, ok := match.(*ast.Lambda); ok && len(l.Params) == 1 {
		p.params = map[string]expr.Expr{l.Params[0].Name: expr.String(name)}
		x, err = p.condition(l.Body)
	} else if x, err = p.expr(match); err == nil {
		x, err = expr.NewCall("rlike", []expr.Expr{expr.String(name), x}, match.Span())
	}
	if err != nil {
		return false, err
	}
	lit, ok := s.constant(x)
	if !ok {
		return false, diag.At(match.Span(), diag.Syntax, "COLUMNS takes a constant pattern, or a condition on a name")
	}
	return expr.IsTrue(lit), nil
}

func (b *binder) noteStar() {
	if b.env.Expanded != nil {
		b.env.Expanded()
	}
}
