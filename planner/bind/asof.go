package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// asofPair is one comparison in the condition of an ASOF JOIN, normalized so that the left table's operand comes first.
type asofPair struct {
	op          ast.Op
	left, right expr.Expr
}

// asof binds an ASOF JOIN, which joins each row of left with the nearest row of right that satisfies the equalities and the one inequality. Each row of
// right is valid from its own value up to the value of the next row, so the join is planned as a join with non-overlapping intervals.
func (b *binder) asof(left, right relation, j *ast.Join, c fromCtx) (relation, error) {
	pairs, err := b.asofPairs(left, right, j, c)
	if err != nil {
		return relation{}, err
	}
	m := build(j.Span())
	lefts, rights := &logical.Project{Input: left.node}, &logical.Project{Input: right.node}
	for _, p := range []*logical.Project{lefts, rights} {
		for _, f := range p.Input.Fields() {
			p.Exprs, p.Out = append(p.Exprs, f.Column(m.At)), append(p.Out, f)
		}
	}
	column := func(p *logical.Project, e expr.Expr) expr.Expr {
		if _, ok := e.(*expr.Column); ok {
			return e
		}
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, b.field("", "asof", e.Type()))
		return p.Out[len(p.Out)-1].Column(m.At)
	}
	present := &logical.Filter{Input: rights}
	intervals := &logical.Window{Input: present}
	join := &logical.Join{Kind: logical.Inner, Left: lefts, Right: intervals, At: m.At}
	if j.Kind == ast.AsofLeftJoin {
		join.Kind = logical.Left
	}
	for _, p := range pairs {
		l, r := column(lefts, p.left), column(rights, p.right)
		present.Conds, join.On = append(present.Conds, m.Call("isnotnull", r)), append(join.On, m.Call(b.own(asofCalls[p.op].begins), l, r))
		if p.op == ast.OpEq {
			intervals.PartitionBy = append(intervals.PartitionBy, r)
			continue
		}
		next := b.field("", "next", r.Type())
		intervals.OrderBy = []logical.SortKey{{Expr: r, Descending: p.op == ast.OpLt || p.op == ast.OpLe}}
		intervals.Calls = []logical.WindowCall{{
			Name: "lead", Args: []expr.Expr{r}, Out: next, At: m.At,
			Frame: logical.Frame{Unit: logical.Rows, End: logical.FrameBound{Kind: logical.UnboundedFollowing}},
		}}
		join.On = append(join.On, m.Call("or", m.Call("isnull", next.Column(m.At)), m.Call(asofCalls[p.op].ends, l, next.Column(m.At))))
	}
	rel := relation{node: join, cols: slices.Clone(left.cols)}
	for _, col := range right.cols {
		col.side = col.side || slices.ContainsFunc(j.Using, func(id ast.Ident) bool { return id.Name == col.Name })
		rel.cols = append(rel.cols, col)
	}
	return rel, m.Err
}

// asofCalls maps each operator to the functions that compare a left value with the two ends of an interval.
var asofCalls = map[ast.Op]struct{ begins, ends string }{
	ast.OpEq: {begins: "="}, ast.OpGe: {">=", "<"}, ast.OpGt: {">", "<="}, ast.OpLe: {"<=", ">"}, ast.OpLt: {"<", ">="},
}

// asofPairs binds the condition of the ASOF JOIN j. It returns the equalities first and the single inequality last.
func (b *binder) asofPairs(left, right relation, j *ast.Join, c fromCtx) ([]asofPair, error) {
	wrong := func(at diag.Span) error {
		return diag.At(at, diag.Syntax, "the condition of an ASOF JOIN must consist of equalities and exactly one inequality, each between columns of the two tables").
			WithHint("write ON a.key = b.key AND a.time >= b.time")
	}
	var conds []ast.Expr
	if j.On != nil {
		conds = splitAnd(j.On, nil)
	}
	var pairs, nearest []asofPair
	for _, id := range j.Using {
		l := (&scope{cols: left.cols}).match(b.ownName(left.cols, id))
		r := (&scope{cols: right.cols}).match(b.ownName(right.cols, id))
		if len(l) != 1 || len(r) != 1 {
			return nil, diag.At(id.Span(), diag.Unknown, "a column in USING must occur exactly once in each table, but %q does not", id.Name)
		}
		pairs = append(pairs, asofPair{op: ast.OpEq, left: l[0].Column(id.Span()), right: r[0].Column(id.Span())})
	}
	if n := len(pairs); n > 0 {
		pairs[n-1].op = ast.OpGe
		pairs, nearest = pairs[:n-1], pairs[n-1:]
	}
	p := &exprContext{b: b, clause: "ON", scope: &scope{cols: slices.Concat(left.cols, right.cols), outer: c.outer}}
	for _, cond := range conds {
		e, ok := cond.(*ast.Binary)
		if !ok {
			return nil, wrong(cond.Span())
		}
		x, err := p.expr(e.L)
		if err != nil {
			return nil, err
		}
		y, err := p.expr(e.R)
		if err != nil {
			return nil, err
		}
		pair := asofPair{op: e.Op, left: x, right: y}
		if readsOnly(y, left.cols) && readsOnly(x, right.cols) {
			pair = asofPair{op: mirrored[e.Op], left: y, right: x}
		} else if !readsOnly(x, left.cols) || !readsOnly(y, right.cols) {
			return nil, wrong(cond.Span())
		}
		switch pair.op {
		case ast.OpEq:
			pairs = append(pairs, pair)
		case ast.OpGe, ast.OpGt, ast.OpLe, ast.OpLt:
			nearest = append(nearest, pair)
		default:
			return nil, wrong(cond.Span())
		}
	}
	if len(nearest) != 1 {
		return nil, wrong(j.Span())
	}
	pairs = append(pairs, nearest[0])
	for i := range pairs {
		m := build(j.Span())
		both := b.comparedValues(m, pairs[i].op, pairs[i].left, pairs[i].right)
		if m.Err == nil && meaning.AreOrderedTexts(both) {
			both, m.Err = meaning.Compared(both, funcs.Compared, meaning.WarnOfWords)
		}
		pairs[i].left, pairs[i].right = both[0], both[1]
		t, err := funcs.CommonCompare(pairs[i].left.Type(), pairs[i].right.Type())
		if err != nil {
			return nil, diag.Place(err, j.Span())
		}
		if datatype.IsNested(t) {
			return nil, wrong(j.Span())
		}
		pairs[i].left, pairs[i].right = m.Cast(pairs[i].left, t), m.Cast(pairs[i].right, t)
		if m.Err != nil {
			return nil, m.Err
		}
	}
	return pairs, nil
}

// mirrored maps each comparison operator to its equivalent with the operands swapped.
var mirrored = map[ast.Op]ast.Op{ast.OpEq: ast.OpEq, ast.OpLt: ast.OpGt, ast.OpLe: ast.OpGe, ast.OpGt: ast.OpLt, ast.OpGe: ast.OpLe}

// readsOnly reports whether e references at least one column and all the columns that it references are in cols.
func readsOnly(e expr.Expr, cols []column) bool {
	ids := expr.Columns(e)
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id uint32) bool {
		return !slices.ContainsFunc(cols, func(c column) bool { return c.ID == id })
	})
}
