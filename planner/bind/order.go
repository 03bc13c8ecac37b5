package bind

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// orderKey is a key of ORDER BY. If the key refers to a select item by position, the item field is the index of that item; otherwise it is -1.
type orderKey struct {
	logical.SortKey
	item int
}

// sortKey returns the sort key for o. In Hive 4 NULL is the largest value. With hive.default.nulls.last=false it is the smallest, as in
// Hive 1 to 3.
func (b *binder) sortKey(x expr.Expr, o ast.OrderItem) logical.SortKey {
	k := logical.SortKey{Expr: x, Descending: o.Desc}
	switch o.Nulls {
	case ast.NullsFirst:
		k.NullsFirst = true
	case ast.NullsDefault:
		k.NullsFirst = !b.d.NullsLast && o.Desc == settings.NullsLast.Get(b.env.Session.Settings)
	}
	return k
}

// orderItems returns the sort keys of a query. In Hive, SORT BY and CLUSTER BY order the output of each reducer. winnow treats them as a global sort
// where the order is observable: in the outermost query, before a LIMIT, and when the rows feed a TRANSFORM command or an aggregate such as
// collect_list. In the last case, the DISTRIBUTE BY keys are included too.
func (b *binder) orderItems(q *ast.Query, c queryCtx) []ast.OrderItem {
	if len(q.OrderBy) > 0 {
		if len(q.SortBy)+len(q.ClusterBy)+len(q.DistributeBy) > 0 {
			b.warn(warning.NoEffect.New("SORT BY, CLUSTER BY and DISTRIBUTE BY have no effect in a query with ORDER BY"))
		}
		return q.OrderBy
	}
	c.feeds = c.feeds || !c.top && !settings.RemoveSubqueryOrder.Get(b.env.Session.Settings)
	var items []ast.OrderItem
	if c.feeds {
		for _, e := range q.DistributeBy {
			items = append(items, ast.OrderItem{Pos: ast.Pos(e.Span()), Expr: e})
		}
	}
	if c.feeds || c.top || q.Limit != nil {
		for _, e := range q.ClusterBy {
			items = append(items, ast.OrderItem{Pos: ast.Pos(e.Span()), Expr: e})
		}
		items = append(items, q.SortBy...)
	}
	return items
}

// collects reports whether the select list has an aggregate whose result depends on the order of the rows.
func collects(sel *ast.Select) (found bool) {
	for _, it := range sel.Items {
		ast.Walk(it.Expr, func(n ast.Node) bool {
			if c, ok := n.(*ast.Call); ok && c.Over == nil && len(c.OrderBy) == 0 {
				found = found || slices.Contains([]string{"collect_list", "collect_set", "array_agg", "first", "last"}, c.Name.Name())
			}
			return !found
		})
	}
	return found
}

// bindOrder binds the sort keys over the source rows. An alias in the select list takes precedence over a column with the same name.
func (s *block) bindOrder() ([]orderKey, error) {
	// Keys that have no effect are bound too, so that a wrong name is an error.
	for _, e := range s.order.DistributeBy {
		if _, err := s.orderPlace().expr(e); err != nil {
			return nil, err
		}
	}
	var keys []orderKey
	for _, o := range s.orderItems(s.order, s.ctx) {
		if _, all := o.Expr.(*ast.Star); all {
			for i, it := range s.items {
				keys = append(keys, orderKey{s.sortKey(it.raw, o), i})
				if err := mustOrder(it.raw, "ORDER BY"); err != nil {
					return nil, err
				}
			}
			continue
		}
		if n, ok := literalInt(o.Expr); ok && settings.OrderByPosition.Get(s.env.Session.Settings) {
			it, err := s.position("ORDER BY", n, o.Span())
			if err != nil {
				return nil, err
			}
			keys = append(keys, orderKey{s.sortKey(it.raw, o), int(n - 1)})
			if err := mustOrder(it.raw, "ORDER BY"); err != nil {
				return nil, err
			}
			continue
		}
		s.orderPlace().warnQuotedName(o.Expr)
		x, err := s.orderPlace().expr(o.Expr)
		if err == nil {
			err = mustOrder(x, "ORDER BY")
		}
		if err != nil {
			return nil, err
		}
		keys = append(keys, orderKey{s.sortKey(x, o), -1})
	}
	return keys, nil
}

func (s *block) orderPlace() *exprContext {
	p := s.listPlace("ORDER BY", s.windows)
	p.aliases = s.aliasOf
	p.aliasFirst = func(ast.Ident) bool { return true }
	return p
}

// aliasesHideColumns reports whether aliases take precedence even inside window functions and subqueries.
func (p *exprContext) aliasesHideColumns() bool { return p.b.d.TrinoWords && p.clause == "ORDER BY" }

// ordered adds ORDER BY and LIMIT to the result of a set operation. The keys can only name its columns.
func (b *binder) ordered(n logical.Node, q *ast.Query, c queryCtx) (logical.Node, error) {
	fields := n.Fields()
	p := &exprContext{b: b, clause: "ORDER BY of a set operation", with: c.with}
	p.scope = &scope{cols: unqualified(fields), outer: c.outer}
	p.joinTo(&n)
	for i := range p.scope.cols {
		p.scope.cols[i].Qualifier = ""
	}
	var keys []logical.SortKey
	for _, o := range b.orderItems(q, c) {
		if _, all := o.Expr.(*ast.Star); all {
			for _, f := range fields {
				keys = append(keys, b.sortKey(f.Column(o.Span()), o))
			}
			continue
		}
		var x expr.Expr
		var err error
		if i, ok := literalInt(o.Expr); ok {
			if i < 1 || i > int64(len(fields)) {
				return nil, diag.At(o.Span(), diag.Syntax, "ORDER BY %d is out of range: the query has %d columns", i, len(fields))
			}
			x = fields[i-1].Column(o.Span())
		} else if x, err = p.expr(o.Expr); err != nil {
			return nil, err
		}
		if err := mustOrder(x, "ORDER BY"); err != nil {
			return nil, err
		}
		keys = append(keys, b.sortKey(x, o))
	}
	n, err := b.limited(n, keys, q)
	if err == nil && len(n.Fields()) > len(fields) { // the keys have subqueries
		n = keepFirst(n, len(fields))
	}
	return n, err
}

// limited sorts n by keys, of which there may be none, and adds the LIMIT and OFFSET of q.
func (b *binder) limited(n logical.Node, keys []logical.SortKey, q *ast.Query) (logical.Node, error) {
	limit := &logical.Limit{Input: n, Count: -1}
	var err error
	if q.Limit != nil {
		if limit.Count, err = b.rowCount(q.Limit, "LIMIT"); err != nil {
			return nil, err
		}
	}
	if q.Offset != nil {
		if limit.Offset, err = b.rowCount(q.Offset, "OFFSET"); err != nil {
			return nil, err
		}
	}
	last := int64(math.MaxInt64) // the position of the last row of the result
	if limit.Count >= 0 {
		last = limit.Offset + min(limit.Count, math.MaxInt64-limit.Offset)
	}
	if len(keys) > 0 {
		sorted, err := b.sortedBy(n, keys, q, last)
		if err == nil && q.Ties && limit.Count > 0 {
			sorted.Input, err = b.withTies(sorted, last)
		}
		if err != nil {
			return nil, err
		}
		limit.Input = sorted
	}
	if q.Ties && limit.Count > 0 {
		limit.Count = -1
	}
	if limit.Count < 0 && limit.Offset == 0 {
		return limit.Input, nil
	}
	return limit, nil
}

// withTies returns the first count rows of sorted, and those that tie with the last of them, in any order.
func (b *binder) withTies(sorted *logical.Sort, count int64) (logical.Node, error) {
	rank := logical.WindowCall{Name: "rank", Out: b.field("", "rank", datatype.Int)}
	rank.Frame = logical.Frame{Unit: logical.Range, End: logical.FrameBound{Kind: logical.CurrentRow}}
	ranked := &logical.Window{Input: sorted.Input, OrderBy: sorted.Keys, Calls: []logical.WindowCall{rank}}
	m := build(diag.Span{})
	kept := m.Call("<=", rank.Out.Column(m.At), expr.Int(int32(min(count, math.MaxInt32))))
	return keepFirst(&logical.Filter{Input: ranked, Conds: []expr.Expr{kept}}, len(sorted.Fields())), m.Err
}

// rowCount returns the value of LIMIT or OFFSET: a non-negative integer.
func (b *binder) rowCount(e ast.Expr, clause string) (int64, error) {
	if param, ok := e.(*ast.Param); ok && clause == "LIMIT" && param.Index < len(b.env.Params) {
		if value := b.env.Params[param.Index]; value != nil && expr.IsNull(value) {
			return math.MaxInt64, nil // as in PostgreSQL
		}
	}
	n, err := b.wholeNumber(e, clause)
	if n < 0 {
		return 0, diag.At(e.Span(), diag.Syntax, "%s cannot be negative", clause)
	}
	return n, err
}

// wholeNumber returns the value of a constant integer expression, or 1 for a parameter that has no value yet.
func (b *binder) wholeNumber(e ast.Expr, clause string) (int64, error) {
	p := &exprContext{b: b, clause: clause, scope: &scope{}}
	x, err := p.expr(e)
	if err != nil {
		return 0, err
	}
	lit, ok := b.constant(x)
	if param, isParam := e.(*ast.Param); isParam && b.env.Params[param.Index] == nil {
		if lit.OnCast != nil {
			lit.OnCast(datatype.BigInt)
		}
		return 1, nil
	}
	if !ok || expr.IsNull(lit) || !datatype.IsInteger(lit.Type()) {
		return 0, diag.At(e.Span(), diag.Syntax, "%s takes a whole number", clause)
	}
	big, err := meaning.NewCast(lit, datatype.BigInt, e.Span())
	if err != nil {
		return 0, err
	}
	return big.(*expr.Literal).Value.(*array.Int64).Value(0), nil
}
