package bind

import (
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// asofPair is a condition of an ASOF JOIN, with the left table's side first.
type asofPair struct {
	op          ast.Op
	left, right expr.Expr
}

// asof joins each row of left with the nearest row of right: of the rows that are equal in the other conditions, the last one that the
// comparison allows. It makes a union of both tables, sorted by the keys, and gives each row of left the last row of right before it.
func (b *binder) asof(left, right relation, j *ast.Join, c fromCtx) (relation, error) {
	pairs, err := b.asofPairs(left, right, j, c)
	if err != nil {
		return relation{}, err
	}
	nearest := pairs[len(pairs)-1]
	back := nearest.op == ast.OpLt || nearest.op == ast.OpLe // the next row counts, not the last one
	ties := nearest.op == ast.OpGe || nearest.op == ast.OpLe
	m := build(j.Span())

	// The columns of the union: those of left, those of right, whether a row is of right, the keys, and the number of the table. Each column of
	// right is in a struct of its own, which tells its NULL from no row, and is left out if it is not used.
	top, bottom := &logical.Project{Input: left.node}, &logical.Project{}
	for _, col := range left.cols {
		top.Exprs, bottom.Exprs = append(top.Exprs, col.Column(m.At)), append(bottom.Exprs, expr.Null(col.T))
	}
	for _, col := range right.cols {
		value := m.Call("struct", col.Column(m.At))
		if m.Err != nil {
			return relation{}, m.Err
		}
		top.Exprs, bottom.Exprs = append(top.Exprs, expr.Null(value.Type())), append(bottom.Exprs, value)
	}
	top.Exprs, bottom.Exprs = append(top.Exprs, expr.Null(datatype.Bool)), append(bottom.Exprs, expr.Bool(true))
	var have []expr.Expr
	for _, p := range pairs {
		top.Exprs, bottom.Exprs = append(top.Exprs, p.left), append(bottom.Exprs, p.right)
		have = append(have, m.Call("isnotnull", p.right))
	}
	top.Exprs, bottom.Exprs = append(top.Exprs, expr.Bool(ties)), append(bottom.Exprs, expr.Bool(!ties))
	bottom.Input = &logical.Filter{Input: right.node, Conds: have}
	union := &logical.Union{In: []logical.Node{top, bottom}}
	for i, e := range top.Exprs {
		name := "asof" + strconv.Itoa(i)
		top.Out, bottom.Out = append(top.Out, b.field("", name, e.Type())), append(bottom.Out, b.field("", name, e.Type()))
		union.Out = append(union.Out, b.field("", name, e.Type()))
	}

	at := func(i int) *expr.Column { return union.Out[i].Column(m.At) }
	width, last := len(left.cols)+len(right.cols), len(union.Out)-1
	w := &logical.Window{Input: union}
	for i := range len(pairs) - 1 {
		w.PartitionBy = append(w.PartitionBy, at(width+1+i))
	}
	w.OrderBy = []logical.SortKey{{Expr: at(last - 1), Descending: back, NullsFirst: true}, {Expr: at(last)}}
	for i := len(left.cols); i <= width; i++ {
		w.Calls = append(w.Calls, logical.WindowCall{
			Name: "last_value", Args: []expr.Expr{at(i)}, IgnoreNulls: true, Out: b.field("", "asof", at(i).T), At: m.At,
			Frame: logical.Frame{Unit: logical.Rows, End: logical.FrameBound{Kind: logical.CurrentRow}},
		})
	}
	taken := func(i int) *expr.Column { return w.Calls[i].Out.Column(m.At) }
	keep := []expr.Expr{m.Call("=", at(last), expr.Bool(ties))}
	if j.Kind == ast.AsofJoin {
		keep = append(keep, m.Call("isnotnull", taken(len(right.cols))))
	}
	out := &logical.Project{Input: &logical.Filter{Input: w, Conds: keep}}
	rel := relation{node: out}
	add := func(col column, e expr.Expr) {
		col.ID = b.id()
		out.Exprs, out.Out = append(out.Exprs, e), append(out.Out, col.Field)
		rel.cols = append(rel.cols, col)
	}
	for i, col := range left.cols {
		add(col, at(i))
	}
	for i, col := range right.cols {
		col.side = col.side || slices.ContainsFunc(j.Using, func(id ast.Ident) bool { return id.Name == col.Name })
		add(col, m.Call("getfield", taken(i), expr.String("col1")))
	}
	return rel, m.Err
}

// asofPairs binds the conditions of j: the equalities, then the one comparison.
func (b *binder) asofPairs(left, right relation, j *ast.Join, c fromCtx) ([]asofPair, error) {
	wrong := func(at diag.Span) error {
		return diag.At(at, diag.Syntax, "the condition of an ASOF JOIN has equalities and one comparison, each with columns of both tables").
			WithHint("write ON a.key = b.key AND a.time >= b.time")
	}
	var conds []ast.Expr
	if j.On != nil {
		conds = splitAnd(j.On, nil)
	}
	var pairs, nearest []asofPair
	for i, id := range j.Using {
		l, r := (&scope{cols: left.cols}).match(j.Using[i:i+1]), (&scope{cols: right.cols}).match(j.Using[i:i+1])
		if len(l) != 1 || len(r) != 1 {
			return nil, diag.At(id.Span(), diag.Unknown, "USING takes columns that both tables have once: not %q", id.Name)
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
		t, err := funcs.CommonCompare(pairs[i].left.Type(), pairs[i].right.Type())
		if err != nil {
			return nil, diag.Place(err, j.Span())
		}
		if datatype.IsNested(t) {
			return nil, wrong(j.Span())
		}
		m := build(j.Span())
		pairs[i].left, pairs[i].right = m.Cast(pairs[i].left, t), m.Cast(pairs[i].right, t)
		if m.Err != nil {
			return nil, m.Err
		}
	}
	return pairs, nil
}

// mirrored has the operators for a comparison with its sides exchanged.
var mirrored = map[ast.Op]ast.Op{ast.OpEq: ast.OpEq, ast.OpLt: ast.OpGt, ast.OpLe: ast.OpGe, ast.OpGt: ast.OpLt, ast.OpGe: ast.OpLe}

// readsOnly reports whether e reads columns, and all of them are in cols.
func readsOnly(e expr.Expr, cols []column) bool {
	ids := expr.Columns(e)
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id uint32) bool {
		return !slices.ContainsFunc(cols, func(c column) bool { return c.ID == id })
	})
}
