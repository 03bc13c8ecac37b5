package bind

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// block is a SELECT that is being bound, with its ORDER BY.
type block struct {
	*binder
	sel   *ast.Select
	order *ast.Query // ORDER BY, SORT BY and LIMIT; never nil
	ctx   queryCtx

	input   logical.Node // the rows of FROM; nil until that is bound
	node    logical.Node // the rows so far
	scope   *scope       // of the source rows
	items   []*item
	byName  map[string][]*item // nil until it is needed
	groups  *grouping
	windows *windows
	pending []subqueryJoin // subqueries that are joined after the grouping
	wanted  valueRequests  // of the pending subqueries
}

// item is one column of the select list.
type item struct {
	e     ast.Expr  // nil for the columns of a star, for which raw is set
	raw   expr.Expr // over the source rows and the columns of aggregates and window calls
	early expr.Expr // e, if it was bound to expand a star; GROUP BY binds e by its own rules
	name  string    // of the column
	title string    // logical.Field.Title
	table string    // the table of its column, or ""
	alias string    // as written, or ""
	unit  string    // ast.SelectItem.Unit
	star  bool      // it is a column of a star, and not renamed

	shown arrow.DataType // the narrowType of raw, before GROUP BY replaces that
}

// namesTable reports whether the item is a column of a star, or is written as table.column, without an alias.
func (it *item) namesTable() bool {
	name, isName := it.e.(*ast.Name)
	return it.table != "" && (it.star || isName && len(name.Parts) > 1 && it.alias == "")
}

// selectBlock binds a SELECT together with the ORDER BY and LIMIT of q, the query around it.
func (b *binder) selectBlock(sel *ast.Select, q *ast.Query, c queryCtx) (_ logical.Node, err error) {
	s := &block{binder: b, sel: sel, order: q, ctx: c}
	defer func() { s.noteMissed(err) }()
	s.warnRepeatedWindows()
	if err := s.source(); err != nil {
		return nil, err
	}
	if sel.Transform != nil {
		n, err := s.transform()
		if err != nil {
			return nil, err
		}
		return b.ordered(n, q, c)
	}
	s.groups = &grouping{s: s, source: map[uint32]bool{}, byHash: map[uint64][]int{}}
	s.windows = &windows{s: s, byHash: map[uint64][]int{}}
	if err := s.list(); err != nil {
		return nil, err
	}
	if err := s.groups.bindKeys(sel.GroupBy); err != nil {
		return nil, err
	}
	if err := s.bindItems(); err != nil {
		return nil, err
	}
	if s.sel.GroupBy != nil && s.sel.GroupBy.Mode == ast.GroupAll {
		s.groups.groupAll()
	}
	return s.finishBlock()
}

// finishBlock binds the clauses after the select list and builds the plan.
func (s *block) finishBlock() (logical.Node, error) {
	having, err := s.filterClause(s.sel.Having, "HAVING", nil)
	if err != nil {
		return nil, err
	}
	qualify, err := s.filterClause(s.sel.Qualify, "QUALIFY", s.windows)
	if err != nil {
		return nil, err
	}
	order, err := s.bindOrder()
	if err != nil {
		return nil, err
	}
	if s.sel.Having != nil {
		s.groups.explicit = true
	}
	if s.groups.active() {
		if err := s.group(having, qualify, order); err != nil {
			return nil, err
		}
	}
	s.node = s.supply(s.wanted, s.node)
	s.join(false)
	s.filter(having)
	s.node = s.windows.build(s.node)
	s.join(true)
	s.filter(qualify)
	return s.project(order)
}

// source binds FROM and WHERE.
func (s *block) source() error {
	rel := single()
	if s.sel.From != nil {
		c := fromCtx{outer: s.ctx.outer, with: s.ctx.with, feeds: s.sel.Transform != nil || s.ctx.feeds && s.sel.GroupBy == nil || collects(s.sel)}
		if s.ctx.source != nil {
			c.left = s.ctx.source
		}
		var err error
		if rel, err = s.from(s.sel.From, c); err != nil {
			return err
		}
	} else if s.ctx.source != nil {
		rel = *s.ctx.source
	}
	s.input, s.node = rel.node, s.hinted(rel.node)
	s.scope = &scope{cols: rel.cols, outer: s.ctx.outer, list: s.sel.Items}
	return s.where()
}

// sourcePlace returns the context for binding expressions over the source rows, before any grouping. Subqueries in such expressions are joined
// immediately.
func (s *block) sourcePlace(clause string) *exprContext {
	p := &exprContext{b: s.binder, clause: clause, scope: s.scope, with: s.ctx.with}
	p.joinTo(&s.node)
	return p
}

// listPlace returns the context of expressions in the select list and later clauses, which are computed over the groups if there are any.
func (s *block) listPlace(clause string, w *windows) *exprContext {
	return &exprContext{b: s.binder, clause: clause, scope: s.scope, with: s.ctx.with, groups: s.groups, windows: w, values: s.valuesLater(&s.wanted),
		attach: func(a subqueryJoin) { s.pending = append(s.pending, a) }}
}

// position returns the item at position n, counted from 1.
func (s *block) position(clause string, n int64, at diag.Span) (*item, error) {
	if n < 1 || n > int64(len(s.items)) {
		return nil, diag.At(at, diag.Syntax, "%s %d is out of range: the select list has %d columns", clause, n, len(s.items)).
			WithHint("write the position of a column, counted from 1, or its name")
	}
	return s.items[n-1], nil
}

// itemsCalled returns the items of the complete select list that have the given name.
func (s *block) itemsCalled(name string) []*item {
	if s.byName == nil {
		s.byName = map[string][]*item{}
		for _, it := range s.items {
			s.byName[it.name] = append(s.byName[it.name], it)
		}
	}
	return s.byName[name]
}

// aliasOf returns the expression of the select item called name. It returns nil if there is no such item, or if two items with that name have different
// expressions.
func (s *block) aliasOf(name string) expr.Expr {
	var found expr.Expr
	for _, it := range s.itemsCalled(name) {
		if it.raw == nil {
			continue
		}
		if found != nil && !expr.Equal(found, it.raw) {
			s.warnAmbiguous(name, "the column in FROM, and not as an item of the select list")
			return nil
		}
		found = it.raw
	}
	return found
}

// filterClause binds HAVING or QUALIFY. Both can use aliases of the select list. A key of GROUP BY takes precedence over an alias with the same name.
func (s *block) filterClause(e ast.Expr, clause string, w *windows) ([]expr.Expr, error) {
	if e == nil {
		return nil, nil
	}
	p := s.listPlace(clause, w)
	p.aliases = s.aliasOf
	inKeys := s.groups.namesInKeys(e)
	p.aliasFirst = func(name ast.Ident) bool {
		cols := s.scope.match([]ast.Ident{name})
		if s.redefines(s.scope, name.Name) {
			cols = s.synonymInputs(s.scope, []ast.Ident{name})
		}
		isGrouped := len(cols) == 1 && (inKeys[name.Span()] || s.groups.known.Has(cols[0].Column(diag.Span{})))
		return !isGrouped
	}
	conds, err := p.conjuncts(e)
	if err != nil || w != nil {
		return conds, err
	}
	for _, x := range conds {
		if s.windows.in(x) {
			return nil, diag.At(x.Span(), diag.Syntax, "%s cannot refer to a window function", clause).WithHint("use QUALIFY")
		}
	}
	return conds, nil
}

// group adds the aggregation to the plan and rewrites all bound expressions to refer to its output.
func (s *block) group(having, qualify []expr.Expr, order []orderKey) error {
	g := s.groups
	for _, f := range s.node.Fields() {
		g.source[f.ID] = true
	}
	for _, it := range s.items {
		x, err := g.rewrite(it.raw)
		if err != nil {
			return err
		}
		it.raw = x
	}
	if err := g.rewriteAll(having); err != nil {
		return err
	}
	if err := g.rewriteAll(qualify); err != nil {
		return err
	}
	for i := range order {
		x, err := g.rewrite(order[i].Expr)
		if err != nil {
			return err
		}
		order[i].Expr = x
	}
	for i := range s.pending {
		if err := g.rewriteAll(s.pending[i].on); err != nil {
			return err
		}
	}
	for _, w := range s.wanted {
		if err := g.rewriteAll(w.list); err != nil {
			return err
		}
	}
	if err := s.windows.regroup(g); err != nil {
		return err
	}
	groups, err := g.build(s.node)
	if err != nil {
		return err
	}
	s.node, err = g.repeatTotal(groups)
	return err
}

// join adds the joins for the pending subqueries of the select list and later clauses. If all is false, subqueries that depend on window calls stay
// pending.
func (s *block) join(all bool) {
	late := s.windows.columns()
	var rest []subqueryJoin
	for _, a := range s.pending {
		if !all && (a.reads(late) || len(rest) > 0 && a.reads(marks(rest))) {
			rest = append(rest, a)
			continue
		}
		s.node = a.join(s.node)
	}
	s.pending = rest
}

// filter keeps the rows for which conds are true.
func (s *block) filter(conds []expr.Expr) {
	if len(conds) > 0 {
		s.node = &logical.Filter{Input: s.node, Conds: conds}
	}
}

// hinted applies the hints of the SELECT. MAPJOIN and similar hints request a broadcast join.
func (s *block) hinted(n logical.Node) logical.Node {
	tables := broadcastHints(s.sel.Hint)
	if len(tables) == 0 {
		return n
	}
	return broadcast(n, tables)
}

// warnRepeatedWindows warns about the definitions in WINDOW that an earlier one hides.
func (s *block) warnRepeatedWindows() {
	seen := map[string]bool{}
	for _, w := range s.sel.Windows {
		if seen[w.Name.Name] {
			s.warn(warning.NoEffect.Newf("WINDOW defines %q twice: the second definition has no effect", w.Name.Name))
		}
		seen[w.Name.Name] = true
	}
}
