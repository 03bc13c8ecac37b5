package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// query binds a query. The output has exactly the columns of the query, in order.
func (b *binder) query(q *ast.Query, c queryCtx) (logical.Node, error) {
	with, err := b.declare(q.With, c.with)
	if err != nil {
		return nil, err
	}
	for i := range q.With {
		with.list[i].outer = c.outer
	}
	c.with = with
	if sel, ok := q.Body.(*ast.Select); ok {
		return b.selectBlock(sel, q, c)
	}
	inner := c
	inner.top, inner.feeds = false, false
	if ordersNothing(q) {
		inner.top, inner.feeds = c.top, c.feeds // ((select … sort by a))
	}
	n, err := b.body(q.Body, inner)
	if err != nil {
		return nil, err
	}
	return b.ordered(n, q, c)
}

func ordersNothing(q *ast.Query) bool {
	return len(q.OrderBy)+len(q.SortBy)+len(q.DistributeBy)+len(q.ClusterBy) == 0 && q.Limit == nil && q.Offset == nil
}

// body binds the body of a query: a SELECT, VALUES, a set operation or another query.
func (b *binder) body(e ast.QueryExpr, c queryCtx) (logical.Node, error) {
	switch e := e.(type) {
	case *ast.Query:
		return b.query(e, c)
	case *ast.Select:
		return b.selectBlock(e, &ast.Query{}, c)
	case *ast.SetOp:
		c.top, c.feeds = false, false
		return b.setOp(e, c)
	case *ast.Summarize:
		return b.summarize(e, c)
	case *ast.Values:
		return b.values(e, c)
	}
	return nil, diag.At(e.Span(), diag.Internal, "query %T", e)
}

// values binds VALUES; its columns are col1, col2, ….
func (b *binder) values(v *ast.Values, c queryCtx) (logical.Node, error) {
	rows := b.valuesRows(v, c.oneStruct)
	if slices.ContainsFunc(rows, func(row []ast.Expr) bool { return slices.ContainsFunc(row, hasSubquery) }) {
		return b.selectedValues(v, rows, c)
	}
	n := &logical.Values{Rows: make([][]expr.Expr, len(rows))}
	p := &exprContext{b: b, clause: "VALUES", scope: &scope{outer: c.outer}, with: c.with}
	for i, row := range rows {
		var err error
		if n.Rows[i], err = p.exprs(row); err != nil {
			return nil, err
		}
		if len(row) == 1 && n.Rows[i][0].Type().ID() == arrow.STRUCT {
			b.warnOldForm("a row in VALUES")
		}
		if _, written := rowItems(v.Rows[i][0]); b.d.TrinoForms && len(v.Rows[i]) == 1 && !written && !c.oneStruct {
			if n.Rows[i], err = spread(n.Rows[i][0], len(n.Rows[0])); err != nil {
				return nil, err
			}
		}
		if len(n.Rows[i]) != len(n.Rows[0]) {
			at := row[0].Span().Join(row[len(row)-1].Span())
			return nil, diag.At(at, diag.Type, "row %d of VALUES has %d values, but the first row has %d", i+1, len(n.Rows[i]), len(n.Rows[0]))
		}
	}
	width := len(n.Rows[0])
	names, err := b.valuesNames(v, width)
	if err != nil {
		return nil, err
	}
	at := func(i, k int) diag.Span { return rows[i][min(k, len(rows[i])-1)].Span() }
	for k := range width {
		column := make([]expr.Expr, len(n.Rows))
		for i, row := range n.Rows {
			column[i] = row[k]
		}
		column = b.alikeFractions(column)
		t, err := commonType(len(column), func(i int) arrow.DataType { return column[i].Type() })
		if err != nil {
			return nil, diag.Place(err, at(0, k))
		}
		for i, row := range n.Rows {
			if row[k], err = meaning.NewCast(column[i], t, at(i, k)); err != nil {
				return nil, err
			}
		}
		f := b.field("", names[k].Name, t)
		f.Title = names[k].Typed
		n.Out = append(n.Out, f)
	}
	return n, nil
}

// rowItems returns the values of (a, b) or ROW(a, b). For other expressions ok is false, and the expression itself is the only item.
func rowItems(e ast.Expr) (items []ast.Expr, ok bool) {
	switch e := e.(type) {
	case *ast.Tuple:
		return e.Items, true
	case *ast.Call:
		if e.Name.Name() == "row" && len(e.Args) > 0 && e.Over == nil && e.Filter == nil && !e.Distinct && len(e.OrderBy) == 0 {
			return e.Args, true
		}
	}
	return []ast.Expr{e}, false
}

// valuesRows returns the rows of v. In Trino's dialect, ROW(a, b) is a row of two columns. oneStruct is set if the rows are inserted into a single
// struct column, in which case a row is the value of that column.
func (b *binder) valuesRows(v *ast.Values, oneStruct bool) [][]ast.Expr {
	if !b.d.TrinoForms {
		return v.Rows
	}
	rows := slices.Clone(v.Rows)
	for i, row := range rows {
		if len(row) != 1 {
			continue
		}
		items, _ := rowItems(row[0])
		_, cast := items[0].(*ast.Cast)
		if _, nested := rowItems(items[0]); !oneStruct || len(items) == 1 && (nested || cast) {
			rows[i] = items
		}
	}
	return rows
}

// spread expands x into a list of column values. A struct expands to its fields, and an untyped NULL to as many NULLs as width specifies. Any other
// expression is returned as the only element.
func spread(x expr.Expr, width int) ([]expr.Expr, error) {
	if x.Type().ID() == arrow.NULL {
		return slices.Repeat([]expr.Expr{x}, width), nil
	}
	if x.Type().ID() != arrow.STRUCT {
		return []expr.Expr{x}, nil
	}
	m := build(x.Span())
	fields := m.fields(x)
	return fields, m.Err
}

// valuesNames returns the names of the columns of v.
func (b *binder) valuesNames(v *ast.Values, width int) ([]ast.Ident, error) {
	if len(v.Columns) > 0 && len(v.Columns) != width {
		return nil, diag.At(v.Span(), diag.Type, "%d column names are given for %d columns", len(v.Columns), width)
	}
	names := make([]ast.Ident, width)
	copy(names, v.Columns)
	for k := range names {
		if !names[k].Given() {
			names[k].Name = b.unnamedValue(k)
		}
	}
	return names, nil
}

// selectedValues binds VALUES with subqueries as a UNION ALL of a SELECT for each row.
func (b *binder) selectedValues(v *ast.Values, rows [][]ast.Expr, c queryCtx) (logical.Node, error) {
	var all ast.QueryExpr
	for _, row := range rows {
		names, err := b.valuesNames(v, len(row))
		if err != nil {
			return nil, err
		}
		sel := &ast.Select{Pos: v.Pos}
		for k, e := range row {
			sel.Items = append(sel.Items, ast.SelectItem{Pos: ast.Pos(e.Span()), Expr: e, Alias: names[k]})
		}
		if all == nil {
			all = sel
		} else {
			all = &ast.SetOp{Pos: v.Pos, Op: ast.Union, All: true, Left: all, Right: sel}
		}
	}
	return b.body(all, c)
}

// unnamedValue returns the name of column k of VALUES.
func (b *binder) unnamedValue(k int) string {
	if b.d.NamesAsTyped {
		return b.d.Unnamed + strconv.Itoa(k)
	}
	return "col" + strconv.Itoa(k+1)
}

// commonType returns a type to which all of typeOf(0) through typeOf(n-1) can be cast.
func commonType(n int, typeOf func(int) arrow.DataType) (arrow.DataType, error) {
	var types []arrow.DataType
	seen := map[string]bool{}
	for i := range n {
		if t := typeOf(i); !seen[datatype.Name(t)] || datatype.HasMeaning(t) {
			seen[datatype.Name(t)] = !datatype.HasMeaning(t)
			types = append(types, t)
		}
	}
	return funcs.CommonBranch(types...)
}

// setOp binds a chain of set operators iteratively. Consecutive UNION ALL operators are merged into one node, and so are consecutive UNION operators.
func (b *binder) setOp(e *ast.SetOp, c queryCtx) (logical.Node, error) {
	parts := []ast.QueryExpr{e.Right}
	var left ast.QueryExpr = e.Left
	for e.Op == ast.Union {
		l, ok := left.(*ast.SetOp)
		if !ok || l.Op != ast.Union || l.All != e.All || l.ByName != e.ByName {
			break
		}
		parts = append(parts, l.Right)
		left = l.Left
	}
	parts = append(parts, left)
	in := make([]logical.Node, len(parts))
	for i := range parts {
		var err error
		if err = b.count(e.Span()); err != nil {
			return nil, err
		}
		// The chain is read from its end.
		if in[i], err = b.body(parts[len(parts)-1-i], c); err != nil {
			return nil, err
		}
	}
	if e.ByName {
		if err := b.alignByName(in, e.Span()); err != nil {
			return nil, err
		}
	}
	out, err := b.unify(in, e)
	if err != nil {
		return nil, err
	}
	if e.Op == ast.Union {
		var n logical.Node = &logical.Union{In: in, Out: out}
		if !e.All {
			return b.distinctValues(n)
		}
		return n, nil
	}
	n := &logical.SetOp{Left: in[0], Right: in[1], Except: e.Op == ast.Except, All: e.All, Out: out}
	return b.setOpByValue(n, e.Span())
}

// alignByName gives every input the union of the columns of all inputs, in order of first occurrence. A column that an input lacks is NULL.
func (b *binder) alignByName(in []logical.Node, at diag.Span) error {
	var all []logical.Field
	known := map[string]bool{}
	positions := make([]map[string]int, len(in))
	for i, n := range in {
		positions[i] = map[string]int{}
		for k, f := range n.Fields() {
			if _, twice := positions[i][f.Name]; twice {
				return diag.At(at, diag.Type, "a side of UNION BY NAME has two columns called %q", f.Name).WithHint("give one of them an alias")
			}
			positions[i][f.Name] = k
			if !known[f.Name] {
				known[f.Name] = true
				all = append(all, f)
			}
		}
	}
	for i, n := range in {
		p, fields := &logical.Project{Input: n}, n.Fields()
		for _, f := range all {
			var value expr.Expr = expr.Null(datatype.Void)
			if k, ok := positions[i][f.Name]; ok {
				value = fields[k].Column(at)
			}
			f.ID, f.T, f.Tenths = b.id(), value.Type(), b.inTenths(value)
			p.Exprs, p.Out = append(p.Exprs, value), append(p.Out, f)
		}
		in[i] = p
		if err := b.grow(0); err != nil {
			return err
		}
	}
	return nil
}

// unify casts the columns of the input nodes to common types, matching them by position. It returns the fields of the result, which have the names of
// the first input.
func (b *binder) unify(in []logical.Node, e *ast.SetOp) ([]logical.Field, error) {
	first := in[0].Fields()
	for _, n := range in[1:] {
		if len(n.Fields()) != len(first) {
			return nil, diag.At(e.Span(), diag.Type, "both sides of %s must have the same number of columns, but they have %d and %d", strings.ToUpper(string(e.Op)), len(first), len(n.Fields())).
				WithHint("select the same number of columns on each side; use NULL for a missing column")
		}
	}
	fields := make([][]logical.Field, len(in))
	for i, n := range in {
		fields[i] = n.Fields()
	}
	types := make([]arrow.DataType, len(first))
	places := make([]int32, len(first))
	for k := range first {
		var sides []expr.Expr
		for i := range in {
			sides = append(sides, fields[i][k].Column(e.Span()))
		}
		t, err := commonType(len(in), func(i int) arrow.DataType { return fields[i][k].T })
		if err != nil {
			b.wantNestedAsText(sides)
			return nil, diag.Place(err, e.Span())
		}
		types[k], places[k] = t, b.numbered(b.placesAmong(t, sides))
	}
	out := make([]logical.Field, len(first))
	for k, f := range first {
		out[k] = b.field("", f.Name, types[k])
		out[k].Title, out[k].Places = f.Title, places[k]
		out[k].Source, out[k].BySynonym = f.Source, f.BySynonym
		for i := range in {
			out[k].Tenths = out[k].Tenths || fields[i][k].Tenths
		}
	}
	for i, n := range in {
		var err error
		if in[i], err = b.castTo(n, types, e.Span()); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// castTo returns n with its columns cast to types, or n itself if the types already match.
func (b *binder) castTo(n logical.Node, types []arrow.DataType, at diag.Span) (logical.Node, error) {
	p := &logical.Project{Input: n}
	changed := false
	for k, f := range n.Fields() {
		e, err := meaning.NewCast(f.Column(at), types[k], at)
		if err != nil {
			return nil, err
		}
		if _, same := e.(*expr.Column); !same {
			changed = true
			f.ID, f.T = b.id(), types[k]
		}
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, f)
	}
	if !changed {
		return n, nil
	}
	return p, nil
}
