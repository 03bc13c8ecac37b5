package deparse

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

var joinWords = map[logical.JoinKind]string{
	logical.Inner: " JOIN ", logical.Left: " LEFT JOIN ", logical.Right: " RIGHT JOIN ", logical.Full: " FULL JOIN ",
}

func (p *printer) join(n *logical.Join) (*block, error) {
	left, err := p.node(n.Left)
	if err != nil {
		return nil, err
	}
	right, err := p.node(n.Right)
	if err != nil {
		return nil, err
	}
	// The conditions and computed columns of a side remain valid above the join if the join does not NULL-extend that side.
	if left, err = p.side(left, n.Left, n.Kind != logical.Right && n.Kind != logical.Full); err != nil {
		return nil, err
	}
	switch n.Kind {
	case logical.Semi, logical.Anti, logical.NullAwareAnti, logical.Mark:
		return p.matches(n, left, right)
	}
	if right, err = p.side(right, n.Right, n.Kind == logical.Inner || n.Kind == logical.Right); err != nil {
		return nil, err
	}
	out := *left
	out.cols = maps.Clone(left.cols)
	maps.Copy(out.cols, right.cols)
	on, err := p.exprs(n.On, out.source)
	if err != nil {
		return nil, err
	}
	out.where = append(out.where[:len(out.where):len(out.where)], right.where...)
	out.stage = max(left.stage, right.stage)
	if left.from == "" || right.from == "" { // one row without columns of its own
		if n.Kind != logical.Inner && (n.Kind != logical.Left || len(on) > 0 || right.from != "") {
			return nil, p.refuse(n.At, "an outer join with constant rows", "the engine has no equivalent")
		}
		out.from += right.from
		out.joined = left.joined || right.joined
		if len(on) > 0 {
			out.where, out.stage = append(out.where, on...), filtered
		}
		return &out, nil
	}
	from := right.from
	if right.joined {
		from = "(" + from + ")"
	}
	out.joined = true
	if len(on) == 0 && n.Kind == logical.Inner {
		out.from = left.from + " CROSS JOIN " + from
		return &out, nil
	}
	if len(on) == 0 {
		on = []string{"1 = 1"}
	}
	out.from = left.from + joinWords[n.Kind] + from + " ON " + all(on)
	return &out, nil
}

// side prepares the block b for use as one side of a join, wrapping it in a subquery if necessary. preserved is set if the join never pads this side
// with NULLs.
func (p *printer) side(b *block, n logical.Node, preserved bool) (*block, error) {
	simple := b.stage == sources
	for _, v := range b.cols {
		simple = simple && (v.err != nil || isColumn(v.text))
		preserved = preserved && !v.once
	}
	if simple || preserved && b.stage <= filtered {
		return b, nil
	}
	return p.nested(b, n.Fields())
}

// matches writes a join that only determines which rows of the left side have a match.
func (p *printer) matches(n *logical.Join, left, right *block) (*block, error) {
	right, err := p.upTo(filtered, right, n.Right)
	if err != nil {
		return nil, err
	}
	both := &block{cols: maps.Clone(left.cols)}
	maps.Copy(both.cols, right.cols)
	on, err := p.exprs(n.On, both.source)
	if err != nil {
		return nil, err
	}
	exists := func(conds []string) string {
		inner := p.newBlock(right.from)
		inner.joined = true
		inner.where = append(right.where[:len(right.where):len(right.where)], conds...)
		text, _ := inner.text(nil, nil)
		return "EXISTS (" + text + ")"
	}
	out := *left
	out.joined = true // the subquery names columns of the left side
	out.cols = maps.Clone(left.cols)
	switch n.Kind {
	case logical.Semi, logical.Anti:
		cond := exists(on)
		if n.Kind == logical.Anti {
			cond = "NOT " + cond
		}
		out.where = append(out.where[:len(out.where):len(out.where)], cond)
		out.stage = filtered
		return &out, nil
	}
	in := ""
	if n.Kind == logical.NullAwareAnti || !p.inIsFalse {
		in = p.in(n, left, right)
	}
	var unsure error // why only EXISTS can be written, which is never NULL
	if in == "" {
		in = exists(on)
		if len(on) > 0 {
			in = "CASE WHEN " + in + " THEN TRUE WHEN " + exists([]string{enclosed(all(on), atom) + " IS NULL"}) + " THEN NULL ELSE FALSE END"
		}
		if len(on) > 0 && p.equalMarks {
			unsure = p.refuse(n.At, "this correlated subquery", "the engine may return duplicate rows")
		}
	}
	if unsure != nil && (n.Kind == logical.NullAwareAnti || slices.ContainsFunc(n.On, func(e expr.Expr) bool { return equated(e, n) == nil })) {
		return nil, unsure
	}
	if n.Kind == logical.NullAwareAnti {
		out.where = append(out.where[:len(out.where):len(out.where)], "NOT "+enclosed(in, atom))
		out.stage = filtered
		return &out, nil
	}
	p.exists[n.MarkOut.ID] = exists(on)
	out.cols[n.MarkOut.ID] = value{text: in, err: unsure}
	return &out, nil
}

// in returns the join n as the SQL predicate x IN (SELECT y …) if its only condition is x = y. Otherwise it returns "".
func (p *printer) in(n *logical.Join, left, right *block) string {
	if len(n.On) != 1 {
		return ""
	}
	sides := equated(n.On[0], n)
	if sides == nil {
		return ""
	}
	needle, err := p.expr(sides[0], left.source)
	if err != nil {
		return ""
	}
	key, err := p.expr(sides[1], right.source)
	if err != nil {
		return ""
	}
	inner := *right
	inner.joined = true
	inner.cols = map[uint32]value{0: {text: key}}
	text, err := inner.text([]logical.Field{{}}, []string{"one"})
	if err != nil {
		return ""
	}
	return enclosed(needle, atom) + " IN (" + text + ")"
}

// equated returns the operands x and y if cond is x = y, where x reads only the left side of the join n and y only the right side. Otherwise it returns
// nil.
func equated(cond expr.Expr, n *logical.Join) []expr.Expr {
	eq, ok := cond.(*expr.Call)
	if !ok || eq.Name != "=" {
		return nil
	}
	x, y := eq.Args[0], eq.Args[1]
	if !reads(x, n.Left.Fields()) {
		x, y = y, x
	}
	if reads(x, n.Right.Fields()) || reads(y, n.Left.Fields()) {
		return nil
	}
	return []expr.Expr{x, y}
}
