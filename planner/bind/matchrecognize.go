package bind

import (
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// matchRecognize binds MATCH_RECOGNIZE as a window with a row pattern, and a projection that computes the measures.
func (b *binder) matchRecognize(t *ast.MatchRecognize, c fromCtx) (relation, error) {
	if err := b.count(t.Span()); err != nil {
		return relation{}, err
	}
	in, err := b.from(t.Input, c)
	if err != nil {
		return relation{}, err
	}
	p := &exprContext{b: b, clause: "MATCH_RECOGNIZE", scope: &scope{cols: in.cols, outer: c.outer}, with: c.with}
	p.joinTo(&in.node)
	keys, order, err := p.matchKeys(t.Window)
	if err != nil {
		return relation{}, err
	}
	pattern, err := p.rowPattern(t.Window.Pattern)
	if err != nil {
		return relation{}, err
	}
	keyed := renamed(in.node, slices.Clone(in.node.Fields())).(*logical.Project)
	keys = logical.MapList(keys, func(e expr.Expr) expr.Expr { return b.computeIn(keyed, e) })
	out := matchColumns{b: b, input: in.cols}
	partitionBy, err := mapAll(keys, meaning.GroupKey)
	if err != nil {
		return relation{}, err
	}
	orderBy, err := meaning.SortKeys(order, len(order))
	if err != nil {
		return relation{}, err
	}
	out.Input = pattern.build(keyed, partitionBy, orderBy)
	if err := out.fill(t.Window, keys, order, pattern.measures); err != nil {
		return relation{}, err
	}
	rel := relation{node: &out.Project, cols: columnsOf(&out.Project, t.Alias.Name)}
	if err := b.rename(rel.cols, t.Columns, t.Span()); err != nil {
		return relation{}, err
	}
	unlike(rel.cols, t.Columns)
	return rel, nil
}

// matchKeys binds PARTITION BY and ORDER BY.
func (p *exprContext) matchKeys(def *ast.Window) (keys []expr.Expr, order []logical.SortKey, err error) {
	for _, e := range def.PartitionBy {
		p.warnQuotedName(e)
	}
	for _, o := range def.OrderBy {
		p.warnQuotedName(o.Expr)
		k, err := p.expr(o.Expr)
		if err == nil {
			err = mustOrder(k, "ORDER BY")
		}
		if err != nil {
			return nil, nil, err
		}
		order = append(order, p.b.sortKey(k, o))
	}
	keys, err = p.exprs(def.PartitionBy)
	return keys, order, err
}

// matchColumns builds the result of MATCH_RECOGNIZE.
type matchColumns struct {
	logical.Project
	b     *binder
	input []column
}

// fill adds the partition keys and the measures. ALL ROWS PER MATCH has the columns of ORDER BY between them, and the
// other input columns at the end.
func (n *matchColumns) fill(def *ast.Window, keys []expr.Expr, order []logical.SortKey, measures []expr.Expr) error {
	for i, k := range keys {
		if n.addInput(k) {
			continue
		}
		name := n.b.d.Unnamed + strconv.Itoa(i)
		if path, ok := def.PartitionBy[i].(*ast.Name); ok {
			name = path.Parts[len(path.Parts)-1].Name
		}
		n.add(k, logical.Field{Name: name})
	}
	var rest []column
	if def.Pattern.Output != ast.OneRow {
		for _, k := range order {
			n.addInput(k.Expr)
		}
		rest = slices.DeleteFunc(slices.Clone(n.input), func(c column) bool {
			return c.side || expr.Contains(n.Exprs, c.Column(def.Span()))
		})
	}
	for i, it := range def.Pattern.Measures {
		taken := &scope{cols: append(columnsOf(&n.Project, ""), rest...)}
		if len(taken.match([]ast.Ident{it.Alias})) > 0 {
			return diag.At(it.Alias.Span(), diag.Exists, "MATCH_RECOGNIZE already has a column %q", it.Alias.Name).
				WithHint("give the measure another name")
		}
		n.add(measures[i], logical.Field{Name: it.Alias.Name, Title: it.Alias.Typed})
	}
	for _, c := range rest {
		n.add(c.Column(def.Span()), c.Field)
	}
	if len(n.Out) == 0 {
		return diag.At(def.Span(), diag.Syntax, "MATCH_RECOGNIZE has no columns to return").
			WithHint("add MEASURES, PARTITION BY or ALL ROWS PER MATCH")
	}
	return nil
}

// addInput adds e if it is an input column, and reports whether it is.
func (n *matchColumns) addInput(e expr.Expr) bool {
	for _, c := range n.input {
		if expr.Equal(e, c.Column(e.Span())) {
			n.add(e, logical.Field{Name: c.Name, Title: c.Title})
			return true
		}
	}
	return false
}

func (n *matchColumns) add(e expr.Expr, f logical.Field) {
	made := n.b.fieldFor("", f.Name, e)
	made.Title, made.Hidden = f.Title, f.Hidden
	n.Exprs, n.Out = append(n.Exprs, e), append(n.Out, made)
}
