package bind

import (
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// star adds the columns of e, the star in the select item it, to the select list.
func (s *block) star(e *ast.Star, it *ast.SelectItem) error {
	cols, err := s.listPlace("the select list", s.windows).expandStar(e)
	if err != nil {
		return err
	}
	if len(cols) == 0 && len(e.Table) == 0 {
		return diag.At(e.Span(), diag.Syntax, "SELECT * needs FROM")
	}
	if len(it.Aliases) == 0 {
		s.columns(cols, e.Span())
		return nil
	}
	if len(it.Aliases) != len(cols) {
		return diag.At(spanOf(it.Aliases), diag.Type, "%d aliases are given for %d columns", len(it.Aliases), len(cols))
	}
	if len(e.Rename) > 0 {
		return diag.At(spanOf(it.Aliases), diag.Syntax, "a star cannot have both RENAME and a list of aliases")
	}
	for i, alias := range it.Aliases {
		cols[i].rename(alias)
	}
	s.columns(cols, it.Span())
	return nil
}

// columns adds cols, the expansion of a star or column pattern, to the select list. at is the span that they replace.
func (s *block) columns(cols []starColumn, at diag.Span) {
	written := make([]string, len(cols))
	for i, c := range cols {
		it := &item{name: c.name, title: c.title, table: c.table, raw: c.bound, star: !c.aliased}
		if c.computed {
			it.e, it.raw, it.early = c.e, nil, c.bound
		}
		s.items = append(s.items, it)
		written[i] = c.sql
		if c.aliased {
			written[i] += " as " + ast.QuoteName(c.name)
		}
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
	s.columns(s.scope.starOf(found, e.Pos), e.Span())
	return nil
}

// columnsIn returns each COLUMNS(…) in e, except those of subqueries.
func columnsIn(e ast.Expr) (found []*ast.Star) {
	ast.Walk(e, func(n ast.Node) bool {
		if star, ok := n.(*ast.Star); ok && star.Each {
			found = append(found, star)
		}
		_, isQuery := n.(*ast.Query)
		return !isQuery
	})
	return found
}

// forColumns expands a select item that contains COLUMNS(…), adding one copy of the item for every matching column.
func (s *block) forColumns(it *ast.SelectItem, stars []*ast.Star) error {
	for _, other := range stars[1:] {
		if !ast.Equal(stars[0], other) {
			return diag.At(other.Span(), diag.Syntax, "all COLUMNS(…) in a select item must be the same")
		}
	}
	if _, isStar := it.Expr.(*ast.Star); isStar && it.Expr != stars[0] {
		return diag.At(stars[0].Span(), diag.Syntax, "COLUMNS(…) is not allowed inside a star")
	}
	if len(it.Aliases) > 0 {
		return diag.At(spanOf(it.Aliases), diag.Syntax, "a list of aliases, AS (…), is not allowed after COLUMNS(…)")
	}
	cols, err := s.listPlace("the select list", s.windows).expandStar(stars[0])
	if err != nil {
		return err
	}
	var written []string
	for _, c := range cols {
		e := ast.RewriteExpr(it.Expr, func(e ast.Expr) ast.Expr {
			if star, ok := e.(*ast.Star); ok && star.Each {
				return c.e
			}
			return e
		})
		one := &item{e: e, name: c.name, title: c.title}
		if it.Alias.Given() {
			one.name, one.title, one.alias = it.Alias.Name, it.Alias.Typed, it.Alias.Name
		}
		s.items = append(s.items, one)
		written = append(written, ast.Print(e)+" as "+ast.QuoteName(one.name))
	}
	s.tell(it.Span(), written)
	return nil
}

func (b *binder) noteStar() {
	if b.env.Guesses != nil {
		b.env.Guesses.Expanded()
	}
}
