package bind

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// uniqueSource is a bound table of a UNIQUEJOIN.
type uniqueSource struct {
	relation
	keys     []expr.Expr
	preserve bool
}

// uniqueJoin binds UNIQUEJOIN: a full join of all tables on their keys. A joined row is retained if every table contributes to it, or if a table with
// PRESERVE does. A NULL key matches nothing.
func (b *binder) uniqueJoin(u *ast.UniqueJoin, c fromCtx) (relation, error) {
	m := build(u.Span())
	var all []uniqueSource
	for _, s := range u.Sources {
		src, err := b.uniqueSource(s, c, m)
		if err != nil {
			return relation{}, err
		}
		if len(src.keys) != len(u.Sources[0].Keys) {
			return relation{}, diag.At(s.Span(), diag.Type, "all tables of a UNIQUEJOIN must have the same number of keys, but one has %d and another %d", len(u.Sources[0].Keys), len(src.keys))
		}
		all = append(all, src)
	}
	rel := all[0].relation
	keys := all[0].keys // of the rows joined so far
	for i, src := range all[1:] {
		if err := sameAlias(rel, src.relation, u.Sources[i+1].Span()); err != nil {
			return relation{}, err
		}
		join := &logical.Join{Kind: logical.Full, Left: rel.node, Right: src.node, At: u.Span()}
		var joined []expr.Expr
		for k, key := range src.keys {
			join.On = append(join.On, m.Call("=", keys[k], key))
			joined = append(joined, m.Call("coalesce", keys[k], key))
		}
		rel, keys = relation{node: join, cols: append(rel.cols, src.cols...)}, joined
	}
	stays := m.stays(all)
	if m.Err != nil {
		return relation{}, diag.Place(m.Err, u.Span())
	}
	rel.node = &logical.Filter{Input: rel.node, Conds: []expr.Expr{stays}}
	return rel, nil
}

// uniqueSource binds one table. Rows of a table without PRESERVE need a match, so rows with a NULL key are removed immediately. A joined row whose keys
// are all NULL therefore comes from a table with PRESERVE.
func (b *binder) uniqueSource(s ast.UniqueSource, c fromCtx, m *exprBuilder) (uniqueSource, error) {
	rel, err := b.from(s.Table, c)
	if err != nil {
		return uniqueSource{}, err
	}
	p := &exprContext{b: b, clause: "UNIQUEJOIN", scope: &scope{cols: rel.cols, outer: c.outer}}
	keys, err := p.exprs(s.Keys)
	if err != nil {
		return uniqueSource{}, err
	}
	if !s.Preserve {
		rel.node = &logical.Filter{Input: rel.node, Conds: []expr.Expr{m.All(m.each("isnotnull", keys))}}
	}
	return uniqueSource{relation: rel, keys: keys, preserve: s.Preserve}, nil
}

// stays returns the condition under which a joined row is part of the UNIQUEJOIN result.
func (m *exprBuilder) stays(all []uniqueSource) expr.Expr {
	var preserved, full, none []expr.Expr
	for _, s := range all {
		if s.preserve {
			preserved = append(preserved, m.each("isnotnull", s.keys)...)
		}
		full = append(full, m.each("isnotnull", s.keys)...)
		none = append(none, m.each("isnull", s.keys)...)
	}
	any := m.Call("or", m.All(full), m.All(none))
	for _, p := range preserved {
		any = m.Call("or", any, p)
	}
	return any
}

// each returns one call of the named function for each expression in list.
func (m *exprBuilder) each(name string, list []expr.Expr) []expr.Expr {
	out := make([]expr.Expr, len(list))
	for i, e := range list {
		out[i] = m.Call(name, e)
	}
	return out
}
