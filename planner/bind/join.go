package bind

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

var joinKinds = map[ast.JoinKind]logical.JoinKind{
	ast.InnerJoin: logical.Inner, ast.CrossJoin: logical.Inner, ast.LeftJoin: logical.Left, ast.RightJoin: logical.Right,
	ast.FullJoin: logical.Full, ast.SemiJoin: logical.Semi, ast.AntiJoin: logical.Anti,
}

// joins binds a chain of joins in a loop, since long chains are nested on the left.
func (b *binder) joins(j *ast.Join, c fromCtx) (relation, error) {
	chain := []*ast.Join{j}
	for {
		left, ok := chain[len(chain)-1].Left.(*ast.Join)
		if !ok {
			break
		}
		chain = append(chain, left)
	}
	c.feeds = false
	cleared := 0 // the leading columns that nullExtended has dealt with
	rel, err := b.from(chain[len(chain)-1].Left, c)
	for i := len(chain) - 1; i >= 0 && err == nil; i-- {
		if whole, count := commaOperand(chain[:i+1]); whole != nil && b.d.TrinoWords {
			// This fails if the joins read tables before the comma, which only Hive's order allows.
			if joined, err := b.join(rel, whole, c); err == nil {
				rel, i = joined, i-count
				continue
			}
		}
		width := len(rel.cols)
		rel, err = b.join(rel, chain[i], c)
		if err != nil || len(chain[i].Using) > 0 {
			cleared = 0
		}
		nullExtended(rel.cols[cleared:], width-cleared, chain[i])
		if kind := chain[i].Kind; kind == ast.RightJoin || kind == ast.FullJoin {
			cleared = width
		}
	}
	rel.index = nil
	return rel, err
}

// commaOperand regroups "…, a RIGHT JOIN b" as "…, (a RIGHT JOIN b)", which is Trino's order. chain holds joins from the
// last to the first. It returns nil if the first is no comma or the order does not matter, and else also the number of
// joins in the parentheses.
func commaOperand(chain []*ast.Join) (*ast.Join, int) {
	comma, count, matters := *chain[len(chain)-1], 0, false
	if comma.Comma == "" {
		return nil, 0
	}
	for i := len(chain) - 2; i >= 0 && chain[i].Comma == ""; i-- {
		next := *chain[i]
		next.Left = comma.Right
		comma.Right = &next
		matters = matters || next.Kind == ast.RightJoin || next.Kind == ast.FullJoin
		count++
	}
	if !matters {
		return nil, 0
	}
	return &comma, count
}

// join joins left to the right side of j.
func (b *binder) join(left relation, j *ast.Join, c fromCtx) (relation, error) {
	if f := b.lateralFunction(j); f != nil {
		return b.joinFunction(left, j, f, c)
	}
	inner := c
	if isLateral(j.Right) {
		inner.outer = &scope{cols: left.cols, outer: c.outer}
	}
	right, err := b.from(j.Right, inner)
	if err != nil {
		return relation{}, err
	}
	if len(j.Using) == 0 {
		left.index = left.indexed()
		if err := sameAlias(left, right, j.Right.Span()); err != nil {
			return relation{}, err
		}
	}
	var on []expr.Expr
	if isLateral(j.Right) && readsFrom(right.node, left) {
		if rel, ok, err := b.inlineLateral(left, right, j, c); ok {
			return rel, err
		}
		if on, err = b.freeLateral(&left, &right, j, c); err != nil {
			return relation{}, err
		}
	}
	if j.Kind == ast.AsofJoin || j.Kind == ast.AsofLeftJoin {
		return b.asof(left, right, j, c)
	}
	n := &logical.Join{Kind: joinKinds[j.Kind], Left: left.node, Right: right.node, On: on, At: j.Span()}
	if len(j.Using) > 0 {
		return b.using(n, left, right, j, c)
	}
	both := append(left.cols, right.cols...) // left is not used any more
	var above []ast.Expr                     // conditions with subqueries, which need the joined rows
	if j.On != nil {
		var plain []ast.Expr
		for _, cond := range splitAnd(j.On, nil) {
			switch {
			case !hasSubquery(cond):
				plain = append(plain, cond)
			case n.Kind == logical.Inner:
				above = append(above, cond)
			case n.Kind == logical.Left && !b.readsColumnOf(cond, left.cols, right.cols):
				if right, err = b.filtered(right, []ast.Expr{cond}, c); err != nil {
					return relation{}, err
				}
				n.Right = right.node
			case !b.readsColumnOf(cond, right.cols, left.cols), !b.readsColumnOf(cond, left.cols, right.cols):
				side, cols := &n.Left, left.cols // the condition is computed on the side whose columns it reads
				if b.readsColumnOf(cond, right.cols, left.cols) {
					side, cols = &n.Right, right.cols
				}
				p := &exprContext{b: b, clause: "ON", scope: &scope{cols: cols, outer: c.outer}, with: c.with}
				p.joinTo(side)
				x, err := p.condition(cond)
				if err != nil {
					return relation{}, err
				}
				n.On = append(n.On, x)
			default:
				if err := b.onEitherSide(n, j.Kind, cond, both, c); err != nil {
					return relation{}, err
				}
			}
		}
		j = &ast.Join{Pos: j.Pos, Kind: j.Kind, Left: j.Left, Right: j.Right}
		if len(plain) > 0 {
			j.On = &ast.Logical{Pos: ast.Pos(plain[0].Span()), Op: ast.OpAnd, Args: plain}
		}
	}
	if j.On != nil {
		p := &exprContext{b: b, clause: "ON", scope: &scope{cols: both, outer: c.outer, index: left.index}}
		on, err := p.conjuncts(j.On)
		if err != nil {
			return relation{}, err
		}
		n.On = append(n.On, on...)
	}
	if n.Kind == logical.Semi || n.Kind == logical.Anti {
		both = left.cols // as in Hive, the columns of the right side cannot be used any more
	}
	if len(above) > 0 {
		return b.filtered(relation{node: n, cols: both}, above, c)
	}
	return relation{node: n, cols: both, index: left.index}, nil
}

// onEitherSide adds a condition to n, and joins each of its subqueries to the side whose columns that subquery needs.
func (b *binder) onEitherSide(n *logical.Join, kind ast.JoinKind, cond ast.Expr, cols []column, c fromCtx) error {
	needsBoth := false
	sideFor := func(list []expr.Expr) *logical.Node {
		reads := func(side logical.Node) bool {
			return slices.ContainsFunc(list, func(e expr.Expr) bool { return decorrelate.ReadsAny(e, side.Fields()) })
		}
		if !reads(n.Right) {
			return &n.Left
		}
		needsBoth = needsBoth || reads(n.Left)
		return &n.Right
	}
	p := &exprContext{b: b, clause: "ON", scope: &scope{cols: cols, outer: c.outer}, with: c.with}
	p.values = func(list []expr.Expr) (logical.Node, bool) { return b.valuesOf(sideFor(list))(list) }
	p.attach = func(a subqueryJoin) {
		side := sideFor(a.on)
		*side = a.join(*side)
	}
	x, err := p.condition(cond)
	if needsBoth {
		return diag.At(cond.Span(), diag.Unsupported,
			"a subquery that uses columns of both sides is not supported in the ON clause of a %s", kind).
			WithHint("join a subquery that has the condition in its WHERE")
	}
	n.On = append(n.On, x)
	return err
}

// filtered returns the rows of rel for which conds are true. The conditions may have subqueries.
func (b *binder) filtered(rel relation, conds []ast.Expr, c fromCtx) (relation, error) {
	s := &block{
		binder: b, order: &ast.Query{}, ctx: queryCtx{outer: c.outer, with: c.with}, node: rel.node,
		sel:   &ast.Select{Where: &ast.Logical{Pos: ast.Pos(conds[0].Span()), Op: ast.OpAnd, Args: conds}},
		scope: &scope{cols: rel.cols, outer: c.outer},
	}
	err := s.where()
	return relation{node: s.node, cols: rel.cols}, err
}

// hasSubquery reports whether e has a subquery.
func hasSubquery(e ast.Expr) bool {
	found := false
	ast.Walk(e, func(n ast.Node) bool {
		switch n.(type) {
		case *ast.InQuery, *ast.Exists, *ast.Quantified, *ast.Subquery:
			found = true
		}
		return !found
	})
	return found
}

// readsColumnOf reports whether e may read a column of cols, either directly or in a subquery. It ignores names that also match a column in the second
// list, others.
func (b *binder) readsColumnOf(e ast.Expr, cols, others []column) bool {
	mine, theirs := &scope{cols: cols}, &scope{cols: others}
	found := false
	ast.Walk(e, func(n ast.Node) bool {
		if name, ok := n.(*ast.Name); ok && len(theirs.match(name.Parts)) == 0 {
			found = found || len(mine.match(name.Parts)) > 0 || b.matchSynonym(mine, name.Parts) != nil
		}
		return !found
	})
	return found
}

// sameAlias returns an error if two tables in FROM have the same name.
func sameAlias(left, right relation, at diag.Span) error {
	taken := &scope{cols: left.cols, index: left.index}
	for i, c := range right.cols {
		sameTable := func(o column) bool { return o.Qualifier == c.Qualifier && o.db == c.db }
		if c.Qualifier == "" || i > 0 && sameTable(right.cols[i-1]) {
			continue
		}
		if slices.ContainsFunc(taken.candidates(c.Qualifier, ""), sameTable) {
			return diag.At(at, diag.Exists, "the name %q is used twice in FROM", c.Qualifier).WithHint("give one of them an alias")
		}
	}
	return nil
}

// using binds JOIN … USING. In the expansion of *, each USING column appears once, before the other columns; table.column can still refer to either
// side.
func (b *binder) using(n *logical.Join, left, right relation, j *ast.Join, c fromCtx) (relation, error) {
	lcols, rcols := left.cols, slices.Clone(right.cols)
	again := mergesAgain(j)
	if !again {
		lcols = slices.Clone(lcols)
	}
	var merged []column
	project := &logical.Project{Input: n}
	for _, name := range j.Using {
		l, err := sideOf(lcols, b.ownName(lcols, name)[0], "left")
		if err != nil {
			return relation{}, err
		}
		r, err := sideOf(rcols, b.ownName(rcols, name)[0], "right")
		if err != nil {
			return relation{}, err
		}
		if err := cmp.Or(b.checkRepeated(*l, name.Span()), b.checkRepeated(*r, name.Span())); err != nil {
			return relation{}, err
		}
		le, re := l.Column(name.Span()), r.Column(name.Span())
		le.Name, re.Name = l.label(), r.label()
		on := build(name.Span())
		n.On = append(n.On, b.equal(on, meaning.AllowWords, le, re))
		if on.Err != nil {
			return relation{}, on.Err
		}
		m := *l
		switch n.Kind {
		case logical.Right:
			m = *r
		case logical.Full:
			e, err := b.newCall("coalesce", []expr.Expr{le, re}, name.Span())
			if err != nil {
				return relation{}, err
			}
			m.Field = b.fieldFor("", l.Name, e)
			m.Source = l.Source
			project.Exprs, project.Out = append(project.Exprs, e), append(project.Out, m.Field)
		}
		m.Qualifier, m.db, m.side = "", "", false
		merged = append(merged, m)
		l.side, r.side = true, true
	}
	if n.Kind == logical.Semi || n.Kind == logical.Anti {
		return relation{node: n, cols: left.cols}, nil
	}
	if again { // no name refers to the earlier merged columns any more
		copy(lcols, merged)
	} else {
		lcols = append(merged, lcols...)
	}
	rel := relation{node: n, cols: append(lcols, rcols...)}
	if n.Kind == logical.Full {
		for _, f := range n.Fields() {
			project.Exprs, project.Out = append(project.Exprs, f.Column(diag.Span{})), append(project.Out, f)
		}
		rel.node = project
	}
	return rel, nil
}

// mergesAgain reports whether j merges the same columns as the join on its left, which has put them first.
func mergesAgain(j *ast.Join) bool {
	merges := func(j *ast.Join) bool {
		_, isTable := j.Right.(*ast.Table)
		_, isSubquery := j.Right.(*ast.SubqueryTable)
		return (j.Kind == ast.InnerJoin || j.Kind == ast.LeftJoin) && (isTable || isSubquery) && !isLateral(j.Right)
	}
	before, ok := j.Left.(*ast.Join)
	sameName := func(a, b ast.Ident) bool { return a.Name == b.Name }
	return ok && merges(before) && merges(j) && slices.EqualFunc(before.Using, j.Using, sameName)
}

// sideOf returns the column in cols that a name in USING refers to. side is "left" or "right", for error messages.
func sideOf(cols []column, name ast.Ident, side string) (*column, error) {
	var found []*column
	for i := range cols {
		if cols[i].Name == name.Name && !cols[i].side {
			found = append(found, &cols[i])
		}
	}
	switch len(found) {
	case 0:
		s := &scope{cols: cols}
		err := s.missing([]ast.Ident{name}).(*diag.Error)
		err.Msg = "no column \"" + name.Name + "\" on the " + side + " side of USING"
		return nil, err
	case 1:
		return found[0], nil
	}
	return nil, ambiguous([]ast.Ident{name}, []column{*found[0], *found[1]})
}
