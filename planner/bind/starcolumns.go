package bind

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// starColumn is one of the columns that a star stands for.
type starColumn struct {
	name, title, table string // as in item

	e        ast.Expr
	bound    expr.Expr // e; nil if it is not bound yet
	computed bool      // e is more than a name, so it may have aggregates or subqueries
	sql      string    // e in the text of a view
	aliased  bool      // sql alone would have another name
}

func (c *starColumn) rename(alias ast.Ident) {
	c.name, c.title, c.aliased = alias.Name, alias.Typed, true
}

// expandStar returns the columns of any kind of star, with its modifiers applied.
func (p *exprContext) expandStar(e *ast.Star) ([]starColumn, error) {
	p.b.noteStar()
	all, err := p.starSource(e)
	if err != nil {
		return nil, err
	}
	if err := p.b.checkStarOfDelete(e, all); err != nil {
		return nil, err
	}
	for i, c := range all {
		if all[i].bound, err = p.b.restored(c.bound, e.Span()); err != nil {
			return nil, err
		}
	}
	if all, err = p.modified(e, all); err != nil || !e.Each {
		return all, err
	}
	var cols []starColumn
	for _, c := range all {
		matches := true
		if e.Match != nil {
			if matches, err = p.b.matches(e.Match, c.name); err != nil {
				return nil, err
			}
		}
		if matches {
			cols = append(cols, c)
		}
	}
	if len(cols) == 0 {
		return nil, diag.At(e.Span(), diag.Unknown, "COLUMNS matches no column")
	}
	return cols, nil
}

// starSource returns the columns of e without its modifiers. The t of t.* is a table, else a struct, else a table of
// an enclosing query.
func (p *exprContext) starSource(e *ast.Star) ([]starColumn, error) {
	if e.Row != nil {
		return p.starOfRow(e.Row, string(e.RowText))
	}
	if cols := p.scope.visible(e.Table); len(cols) > 0 || len(e.Table) == 0 {
		return p.scope.starOf(cols, e.Pos), nil
	}
	_, _, isColumn, err := p.scope.resolve(e.Table)
	if err != nil {
		return nil, err
	}
	if isColumn || p.params[e.Table[0].Name] != nil {
		return p.starOfRow(&ast.Name{Pos: e.Pos, Parts: e.Table}, quotedName(e.Table))
	}
	for s := p.scope.outer; s != nil; s = s.outer {
		if cols := s.visible(e.Table); len(cols) > 0 {
			return p.scope.starOf(cols, e.Pos), nil
		}
	}
	return nil, p.scope.missingTable(e.Table)
}

// starOf returns columns of tables as those of a star.
func (s *scope) starOf(cols []column, at ast.Pos) []starColumn {
	out := make([]starColumn, len(cols))
	for i, c := range cols {
		parts := []ast.Ident{{Pos: at, Name: c.Qualifier}, {Pos: at, Name: c.Name}}
		if c.Qualifier == "" {
			parts = parts[1:]
		}
		out[i] = starColumn{name: c.Name, title: c.Title, table: c.Qualifier,
			e: &ast.Name{Pos: at, Parts: parts}, bound: s.read(c, at.Span()), sql: quotedName(parts)}
	}
	return out
}

// starOfRow returns the fields of row, whose text is sql, as the columns of a star.
func (p *exprContext) starOfRow(row ast.Expr, sql string) ([]starColumn, error) {
	x, err := p.expr(row)
	if err != nil {
		return nil, err
	}
	names, ok := structFields(x.Type())
	if !ok && p.b.isJSON(x) {
		names = fieldNames(p.b.shapeAt(p.b.placesOf(x)))
		names = slices.DeleteFunc(names, func(name string) bool { return name == datatype.ItemStep })
		ok = len(names) > 0
	}
	if !ok {
		return nil, diag.At(row.Span(), diag.Type, "%s.* needs a table or a struct, not %s", sql, datatype.Name(x.Type()))
	}
	if expr.IsVolatile(x) && !isRow(x) {
		return nil, diag.At(row.Span(), diag.Unsupported, ".* would compute this random value anew for each field").
			WithHint("give it an alias in a subquery, and write alias.*")
	}
	_, isName := row.(*ast.Name)
	at := ast.Pos(row.Span())
	out := make([]starColumn, len(names))
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, diag.At(row.Span(), diag.Type, "%s has two fields called %q", sql, name)
		}
		field := ast.Ident{Pos: at, Name: name}
		out[i] = starColumn{name: name, computed: !isName,
			e: &ast.Field{Pos: at, X: row, Name: field}, sql: sql + "." + ast.QuoteName(name)}
		if out[i].bound, err = p.b.fieldsOf(x, []ast.Ident{field}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// quotedName returns a dotted name as SQL.
func quotedName(name []ast.Ident) string {
	parts := make([]string, len(name))
	for i, part := range name {
		parts[i] = ast.QuoteName(part.Name)
	}
	return strings.Join(parts, ".")
}

// modified applies the EXCLUDE, REPLACE and RENAME of e to cols.
func (p *exprContext) modified(e *ast.Star, cols []starColumn) ([]starColumn, error) {
	out, changed := slices.Clone(cols), make([]bool, len(cols))
	change := func(name []ast.Ident, apply func(*starColumn)) error {
		last := len(name) - 1
		if !slices.ContainsFunc(cols, func(c starColumn) bool { return c.name == name[last].Name }) {
			name = p.b.ownName(p.scope.visible(e.Table), name...)
		}
		var others []string
		for i, c := range cols {
			switch otherTable := last > 0 && c.table != "" && c.table != name[last-1].Name; {
			case c.name != name[last].Name || otherTable:
				others = append(others, c.name)
			case changed[i]:
				return diag.At(spanOf(name), diag.Syntax, "column %q is named twice in the modifiers of *", text(name))
			default:
				changed[i] = true
				apply(&out[i])
			}
		}
		if len(others) < len(cols) {
			return nil
		}
		err := diag.At(spanOf(name), diag.Unknown, "column %q is not among the columns of *", text(name))
		return err.WithCandidates(text(name), others)
	}
	for _, name := range e.Exclude {
		if err := change([]ast.Ident{name}, func(c *starColumn) { c.e = nil }); err != nil {
			return nil, err
		}
	}
	for i, r := range e.Replace {
		instead := starColumn{e: r.Expr, computed: true, sql: string(e.ReplaceText[i])}
		instead.rename(r.Alias)
		if err := change([]ast.Ident{r.Alias}, func(c *starColumn) { *c = instead }); err != nil {
			return nil, err
		}
	}
	for _, r := range e.Rename {
		name, ok := r.Expr.(*ast.Name)
		if !ok {
			return nil, diag.At(r.Span(), diag.Syntax, "RENAME expects column names, as in a AS b")
		}
		if err := change(name.Parts, func(c *starColumn) { c.rename(r.Alias) }); err != nil {
			return nil, err
		}
	}
	out = slices.DeleteFunc(out, func(c starColumn) bool { return c.e == nil })
	if len(out) == 0 && len(e.Exclude) > 0 {
		return nil, diag.At(e.Span(), diag.Syntax, "EXCLUDE cannot remove all columns")
	}
	return out, nil
}

// matches reports whether the argument of COLUMNS, a regular expression or a lambda, selects the column called name.
func (b *binder) matches(match ast.Expr, name string) (bool, error) {
	p := &exprContext{b: b, clause: onlyConstants, scope: &scope{}}
	var x expr.Expr
	var err error
	if l, ok := match.(*ast.Lambda); ok && len(l.Params) == 1 {
		p.params = map[string]expr.Expr{l.Params[0].Name: expr.String(name)}
		x, err = p.condition(l.Body)
	} else if x, err = p.expr(match); err == nil {
		x, err = meaning.NewCall("rlike", []expr.Expr{expr.String(name), x}, match.Span())
	}
	if err != nil {
		return false, err
	}
	lit, ok := b.constant(x)
	if !ok {
		return false, diag.At(match.Span(), diag.Syntax, "COLUMNS takes a constant pattern, or a condition on a name")
	}
	return expr.IsTrue(lit), nil
}

// starColumns returns the values of a star in an argument list.
func (p *exprContext) starColumns(e *ast.Star) ([]expr.Expr, error) {
	if len(e.Rename) > 0 {
		p.b.warn(warning.NoEffect.New("RENAME has no effect here, because arguments have no names: " +
			"named_struct(* RENAME (…)) keeps the names"))
	}
	return p.starArguments(e, false)
}

// starArguments returns the values of a star. If named is set, the name of each precedes it.
func (p *exprContext) starArguments(e *ast.Star, named bool) ([]expr.Expr, error) {
	cols, err := p.expandStar(e)
	if err != nil {
		return nil, err
	}
	var out []expr.Expr
	for _, c := range cols {
		if named {
			out = append(out, expr.String(c.name))
		}
		if c.bound == nil {
			if c.bound, err = p.expr(c.e); err != nil {
				return nil, err
			}
		}
		out = append(out, c.bound)
	}
	return out, nil
}
