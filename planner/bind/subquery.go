package bind

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// subqueryJoin is the join that replaces a subquery in an expression.
type subqueryJoin struct {
	kind   logical.JoinKind
	right  logical.Node
	on     []expr.Expr
	mark   logical.Field // Mark only
	exists bool          // see logical.Join.Exists
	at     diag.Span
}

// join joins the subquery to n.
func (a subqueryJoin) join(n logical.Node) logical.Node {
	return &logical.Join{Kind: a.kind, Left: n, Right: a.right, On: a.on, MarkOut: a.mark, Exists: a.exists, At: a.at,
		Broadcast: a.kind == logical.Inner && len(a.on) == 0}
}

// reads reports whether the join's conditions read one of ids.
func (a subqueryJoin) reads(ids map[uint32]bool) bool {
	return slices.ContainsFunc(a.on, func(e expr.Expr) bool { return readsOneOf(e, ids) })
}

func readsOneOf(e expr.Expr, ids map[uint32]bool) bool {
	return slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return ids[id] })
}

// marks returns the IDs of the columns that the joins in list add to the plan.
func marks(list []subqueryJoin) map[uint32]bool {
	ids := map[uint32]bool{}
	for _, a := range list {
		ids[a.mark.ID] = true
		for _, f := range a.right.Fields() {
			ids[f.ID] = true
		}
	}
	return ids
}

// where binds WHERE. A conjunct that is just an EXISTS, IN or quantified comparison becomes a semi or anti join.
func (s *block) where() error {
	if s.sel.Where == nil {
		return nil
	}
	p := s.sourcePlace("WHERE")
	if !s.d.TrinoWords {
		p.lastResort = s.aliasInWhere
	}
	var plain, late []expr.Expr
	var joins []subqueryJoin
	var wanted valueRequests
	p.attach, p.values = func(a subqueryJoin) { joins = append(joins, a) }, s.valuesLater(&wanted)
	for _, part := range splitAnd(s.sel.Where, nil) {
		known := len(joins)
		direct, err := p.direct(part, false)
		if err != nil {
			return err
		}
		if direct {
			continue
		}
		joins = joins[:known]
		x, err := p.condition(part)
		if err != nil {
			return err
		}
		guarded := known > 0 && decorrelate.FailsOnRows(x) && !decorrelate.Links(x, s.node)
		if len(joins) > known || guarded {
			late = append(late, x)
		} else {
			plain = append(plain, x)
		}
	}
	for i, x := range plain {
		if len(joins) > 0 && s.awaitsSubqueries(x) {
			plain[i] = expr.Tentative(x)
			late = append(late, x)
		}
	}
	s.filter(plain)
	s.node = s.supply(wanted, s.node)
	for _, a := range joins {
		s.node = a.join(s.node)
	}
	s.filter(late)
	return nil
}

// awaitsSubqueries reports whether a later subquery of WHERE may have to remove the rows for which cond fails.
// Conditions that become the keys of joins cannot wait.
func (s *block) awaitsSubqueries(cond expr.Expr) bool {
	if !decorrelate.FailsOnRows(cond) || decorrelate.Links(cond, s.node) {
		return false
	}
	return len(decorrelate.OuterColumns(&logical.Filter{Input: s.node, Conds: []expr.Expr{cond}})) == 0
}

// direct tries to bind the conjunct e directly as a semi join or anti join. It returns false if e does not have a suitable form.
func (p *exprContext) direct(e ast.Expr, not bool) (bool, error) {
	switch e := e.(type) {
	case *ast.Unary:
		if e.Op == ast.OpNot {
			return p.direct(e.X, !not)
		}
	case *ast.Exists:
		sub, err := p.exists(e)
		if err != nil || sub.EmptyGroup != nil {
			return false, err
		}
		p.semi(sub, sub.Conds, not, e.Span())
		return true, nil
	case *ast.InQuery:
		defer p.checkComparison(e)()
		x, sub, err := p.in(e)
		if err != nil || sub.EmptyGroup != nil {
			return false, err
		}
		return true, p.directIn(e, x, sub, not != e.Not)
	case *ast.Quantified:
		if not {
			return false, nil
		}
		defer p.checkComparison(e)()
		x, sub, err := p.quantified(e)
		if err != nil || sub.EmptyGroup != nil {
			return false, err
		}
		cond, err := p.b.operator(e.Op, x, readField(sub.Node.Fields()[0], e.Span()), e.Span())
		if err != nil {
			return false, err
		}
		m := build(e.Span())
		if e.All { // there is no row for which it is not true
			cond = m.Call("isnottrue", cond)
		}
		p.semi(sub, append(sub.Conds, cond), e.All, e.Span())
		return true, m.Err
	}
	return false, nil
}

func (p *exprContext) semi(sub decorrelate.Subquery, on []expr.Expr, not bool, at diag.Span) {
	kind := logical.Semi
	if not {
		kind = logical.Anti
	}
	p.attach(subqueryJoin{kind: kind, right: sub.Node, on: on, at: at})
}

func (p *exprContext) directIn(e *ast.InQuery, x []expr.Expr, sub decorrelate.Subquery, not bool) error {
	m := build(e.Span())
	fields := sub.Node.Fields()
	eqs := make([]expr.Expr, len(x))
	for i := range x {
		y := readField(fields[i], e.Span())
		p.b.warnRoundedParam(x[i], y)
		eqs[i] = p.b.equal(m, meaning.WordRule(not), x[i], y)
	}
	switch {
	case m.Err != nil:
	case !not:
		p.semi(sub, append(eqs, sub.Conds...), false, e.Span())
	case len(x) == 1 && sub.Independent() && p.b.equalsAsKey(x[0], sub.Node.Fields()[0].T):
		p.attach(subqueryJoin{kind: logical.NullAwareAnti, right: sub.Node, on: eqs, at: e.Span()})
	default:
		// No row may be equal, or possibly equal because of a NULL.
		p.semi(sub, append(slices.Clone(sub.Conds), m.Call("isnotfalse", m.All(eqs))), true, e.Span())
	}
	return m.Err
}

// boundSubquery is a subquery of GROUP BY and its value.
type boundSubquery struct {
	text  ast.Expr
	value expr.Expr
}

// subquery binds a subquery anywhere in an expression. One that occurs in GROUP BY is bound only once, so that the key is
// recognized in the later clauses.
func (p *exprContext) subquery(e ast.Expr) (expr.Expr, error) {
	if g := cmp.Or(p.keysOf, p.groups); g != nil {
		if i := slices.IndexFunc(g.subqueries, func(s boundSubquery) bool { return ast.Equal(s.text, e) }); i >= 0 {
			return g.subqueries[i].value, nil
		}
	}
	x, err := p.newSubquery(e)
	if err == nil && p.keysOf != nil {
		p.keysOf.subqueries = append(p.keysOf.subqueries, boundSubquery{e, x})
	}
	return x, err
}

func (p *exprContext) newSubquery(e ast.Expr) (expr.Expr, error) {
	switch e := e.(type) {
	case *ast.Subquery:
		return p.scalar(e.Query, e.Span())
	case *ast.Exists:
		sub, err := p.exists(e)
		if err != nil {
			return nil, err
		}
		switch {
		case sub.EmptyGroup == nil:
		case sub.HavingPassed.ID == 0: // there is always one row
			return expr.Bool(true), nil
		default:
			_, passed, err := p.aggregated(sub, e.Span())
			return passed, err
		}
		return p.mark(sub.Node, sub.Conds, e.Span())
	case *ast.InQuery:
		return p.inQuery(e)
	case *ast.Quantified:
		return p.quantifiedValue(e)
	}
	return nil, diag.At(e.Span(), diag.Internal, "subquery %T", e)
}

// subPlan binds a subquery. Its plan may read columns of the enclosing queries.
func (p *exprContext) subPlan(q *ast.Query, at diag.Span) (logical.Node, error) {
	if p.attach == nil {
		return nil, diag.At(at, diag.Unsupported, "a subquery is not allowed in %s", p.clause)
	}
	if err := p.b.count(at); err != nil {
		return nil, err
	}
	defer func(n int) { p.b.withheld = p.b.withheld[:n] }(len(p.b.withheld))
	defer func(keys []logical.Field) { p.b.pathKeys = keys }(p.b.pathKeys)
	p.b.pathKeys = nil
	outer := *p.scope
	outer.groups, outer.index = p.groups, p.scope.indexed()
	bind := p.b.query
	if p.aliasesHideColumns() && p.groups != nil {
		bind = p.groups.s.overAliases
	}
	n, err := bind(q, queryCtx{outer: &outer, with: p.with})
	if err != nil || p.groups == nil || len(p.groups.keys) == 0 {
		return n, err
	}
	return decorrelate.MapCorrelated(n, p.groups.overKeys), nil
}

// pullSet decorrelates the subquery of EXISTS, IN, ANY or ALL.
func (p *exprContext) pullSet(n logical.Node) (decorrelate.Subquery, error) {
	return decorrelate.PullSet(p.b.decorrelation(p.scope.outer), n, p.values)
}

// comparedSet binds the subquery with whose rows x is compared. If x is one row, the columns become its fields.
func (p *exprContext) comparedSet(q *ast.Query, x []expr.Expr, at diag.Span) (decorrelate.Subquery, error) {
	n, err := p.subPlan(q, at)
	if err != nil {
		return decorrelate.Subquery{}, err
	}
	params := map[uint32]bool{}
	for _, param := range p.params {
		if c, ok := param.(*expr.Column); ok {
			params[c.ID] = true
		}
	}
	if slices.ContainsFunc(x, func(e expr.Expr) bool { return readsOneOf(e, params) }) {
		return decorrelate.Subquery{}, diag.At(at, diag.Unsupported,
			"the parameter of a lambda cannot be compared with the rows of a subquery").
			WithHint("collect the rows: array_contains((SELECT array_agg(…) …), x)")
	}
	mayBeRow := func(t arrow.DataType) bool { return t.ID() == arrow.STRUCT || t.ID() == arrow.NULL }
	fields, t := n.Fields(), x[0].Type()
	several := len(fields) > 1 && mayBeRow(t)
	oneField := t.ID() == arrow.STRUCT && !mayBeRow(fields[0].T)
	if p.b.d.TrinoWords && len(x) == 1 && (several || oneField) {
		names, _ := structFields(t)
		if n, err = p.b.asRows(n, names, at); err != nil {
			return decorrelate.Subquery{}, err
		}
	}
	return p.pullSet(n)
}

// asRows returns n with its columns as the fields of one struct. They have no names unless there is one for each.
func (b *binder) asRows(n logical.Node, names []string, at diag.Span) (logical.Node, error) {
	fields, maker := n.Fields(), "struct"
	var args []expr.Expr
	for i, f := range fields {
		if len(names) == len(fields) {
			maker, args = "named_struct", append(args, expr.String(names[i]))
		}
		args = append(args, f.Column(at))
	}
	row, err := meaning.NewCall(maker, args, at)
	if err != nil {
		return nil, err
	}
	return &logical.Project{Input: n, Exprs: []expr.Expr{row}, Out: []logical.Field{b.field("", "row", row.Type())}}, nil
}

// needsOuterRow reports whether a select item over the given columns is better not computed before a correlated subquery
// is joined, because it reads outer columns or can fail.
func needsOuterRow(item expr.Expr, fields []logical.Field) bool {
	return decorrelate.FailsOnRows(item) || !computable([]expr.Expr{item}, fields)
}

// exists binds the query of EXISTS. Its ORDER BY has no effect, and neither does its LIMIT unless the limit is 0.
func (p *exprContext) exists(e *ast.Exists) (decorrelate.Subquery, error) {
	q := *e.Query
	q.OrderBy, q.SortBy, q.ClusterBy, q.Ties = nil, nil, nil, false
	if n, ok := literalInt(e.Query.Limit); ok && n > 0 && q.Offset == nil {
		q.Limit = nil
	}
	n, err := p.subPlan(&q, e.Span())
	if err != nil {
		return decorrelate.Subquery{}, err
	}
	if list, ok := n.(*logical.Project); ok {
		fields := list.Input.Fields()
		n = logical.MapExprs(list, func(item expr.Expr) expr.Expr {
			if needsOuterRow(item, fields) { // nothing reads its value
				return expr.Null(item.Type())
			}
			return item
		})
	}
	sub, err := p.pullSet(n)
	if err == nil && sub.Independent() && sub.EmptyGroup == nil {
		sub.Node = &logical.Limit{Input: sub.Node, Count: 1}
	}
	return sub, err
}

// in binds both sides of x IN (select …).
func (p *exprContext) in(e *ast.InQuery) ([]expr.Expr, decorrelate.Subquery, error) {
	items, isRow := rowItems(e.X)
	x, err := p.exprs(items)
	if err != nil {
		return nil, decorrelate.Subquery{}, err
	}
	sub, err := p.comparedSet(e.Query, x, e.Span())
	if err == nil && isRow && sub.Width == 1 && sub.Node.Fields()[0].T.ID() == arrow.STRUCT { // the subquery has the rows in one column
		row, err := meaning.NewCall("struct", x, e.X.Span())
		return []expr.Expr{row}, sub, err
	}
	if err == nil && sub.Width != len(x) {
		err = diag.At(e.Query.Span(), diag.Type, "the subquery of IN returns %d columns, but must return %d", sub.Width, len(x))
	}
	return x, sub, err
}

// quantified binds both sides of x op ANY|ALL (select …).
func (p *exprContext) quantified(e *ast.Quantified) (expr.Expr, decorrelate.Subquery, error) {
	x, err := p.expr(e.X)
	if err != nil {
		return nil, decorrelate.Subquery{}, err
	}
	sub, err := p.comparedSet(e.Query, []expr.Expr{x}, e.Span())
	if err != nil {
		return nil, decorrelate.Subquery{}, err
	}
	if sub.Width != 1 {
		return nil, decorrelate.Subquery{}, diag.At(e.Query.Span(), diag.Type, "the subquery returns %d columns, but must return 1", sub.Width)
	}
	return x, sub, nil
}

func (p *exprContext) inQuery(e *ast.InQuery) (expr.Expr, error) {
	x, sub, err := p.in(e)
	if err != nil {
		return nil, err
	}
	m := build(e.Span())
	var out expr.Expr
	switch {
	case sub.EmptyGroup != nil: // one row, or none
		values, passed, err := p.aggregated(sub, e.Span())
		if err != nil {
			return nil, err
		}
		eqs := make([]expr.Expr, len(x))
		for i := range x {
			eqs[i] = p.b.equal(m, meaning.WarnOfWords, x[i], values[i])
		}
		if out = m.All(eqs); passed != nil {
			out = m.When(passed, out, expr.Bool(false))
		}
	case len(x) == 1 && sub.Independent() && p.b.equalsAsKey(x[0], sub.Node.Fields()[0].T):
		mark := p.b.field("", "in", datatype.Bool)
		eq := p.b.equal(m, meaning.WarnOfWords, x[0], readField(sub.Node.Fields()[0], e.Span()))
		if m.Err != nil {
			return nil, m.Err
		}
		p.attach(subqueryJoin{kind: logical.Mark, right: sub.Node, on: []expr.Expr{eq}, mark: mark, at: e.Span()})
		out = mark.Column(e.Span())
	default:
		eqs := make([]expr.Expr, len(x))
		for i, f := range sub.Node.Fields()[:len(x)] {
			eqs[i] = p.b.equal(m, meaning.WarnOfWords, x[i], readField(f, e.Span()))
		}
		if m.Err != nil {
			return nil, m.Err
		}
		if out, err = p.threeValued(sub, m.All(eqs), e.Span()); err != nil {
			return nil, err
		}
	}
	if e.Not {
		out = m.Call("not", out)
	}
	return out, m.Err
}

func (p *exprContext) quantifiedValue(e *ast.Quantified) (expr.Expr, error) {
	x, sub, err := p.quantified(e)
	if err != nil {
		return nil, err
	}
	m := build(e.Span())
	if sub.EmptyGroup != nil { // one row, or none
		values, passed, err := p.aggregated(sub, e.Span())
		if err != nil {
			return nil, err
		}
		cond, err := p.b.operator(e.Op, x, values[0], e.Span())
		if err != nil || passed == nil {
			return cond, err
		}
		out := m.When(passed, cond, expr.Bool(e.All))
		return out, m.Err
	}
	cond, err := p.b.operator(e.Op, x, readField(sub.Node.Fields()[0], e.Span()), e.Span())
	if err != nil {
		return nil, err
	}
	if e.All { // true for all: not false for any
		cond = m.Call("not", cond)
	}
	if m.Err != nil {
		return nil, m.Err
	}
	out, err := p.threeValued(sub, cond, e.Span())
	if err == nil && e.All {
		out, err = m.Call("not", out), m.Err
	}
	return out, err
}

// threeValued returns an expression with the three-valued logic of ANY. It is true if cond is true for some row of sub, otherwise NULL if cond is NULL
// for some row, and otherwise false.
func (p *exprContext) threeValued(sub decorrelate.Subquery, cond expr.Expr, at diag.Span) (expr.Expr, error) {
	m := build(at)
	notFalse := m.Call("isnotfalse", cond)
	if m.Err != nil {
		return nil, m.Err
	}
	// The subquery is used twice, each time with separate column IDs.
	id, fields := p.b.id(), sub.Node.Fields()
	ask := func(cond expr.Expr) (expr.Expr, error) {
		reader := p.b.share(sub.Node, id)
		return p.mark(reader, logical.Renumber(append(slices.Clone(sub.Conds), cond), fields, reader.Out), at)
	}
	yes, err := ask(cond)
	if err != nil {
		return nil, err
	}
	unknown, err := ask(notFalse)
	if err != nil {
		return nil, err
	}
	null := m.Cast(expr.Null(datatype.Void), datatype.Bool)
	out := m.When(yes, expr.Bool(true), m.When(unknown, null, expr.Bool(false)))
	return out, m.Err
}

// mark adds a mark join with n. It returns a boolean expression that is true if some row of n satisfies the given join conditions. The expression is
// never NULL.
func (p *exprContext) mark(n logical.Node, on []expr.Expr, at diag.Span) (expr.Expr, error) {
	mark := p.b.field("", "exists", datatype.Bool)
	p.attach(subqueryJoin{kind: logical.Mark, right: n, on: on, mark: mark, exists: true, at: at})
	return meaning.NewCall("istrue", []expr.Expr{mark.Column(at)}, at)
}

// joinTo configures p so that each subquery in its expressions is joined to the plan *n, which is updated in place.
func (p *exprContext) joinTo(n *logical.Node) {
	p.attach, p.values = func(a subqueryJoin) { *n = a.join(*n) }, p.b.valuesOf(n)
}

// renamed returns n with its output columns replaced by fields.
func renamed(n logical.Node, fields []logical.Field) logical.Node {
	p := &logical.Project{Input: n, Out: fields}
	for _, f := range n.Fields() {
		p.Exprs = append(p.Exprs, f.Column(diag.Span{}))
	}
	return p
}
