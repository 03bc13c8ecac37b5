package bind

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// maxPivoted is the maximum number of columns of a PIVOT without a list of values.
const maxPivoted = 1000

// pivot binds PIVOT as a query that groups by the other columns, with a FILTER for each value.
func (b *binder) pivot(t *ast.Pivot, c fromCtx) (relation, error) {
	rel, err := b.from(t.Left, c)
	if err != nil {
		return relation{}, err
	}
	ctx := queryCtx{outer: c.outer, with: c.with, source: &rel}
	values := t.Values
	if values == nil {
		if values, err = b.pivotValues(t, ctx); err != nil {
			return relation{}, err
		}
	}
	sel := &ast.Select{Pos: t.Pos}
	keys := t.GroupBy
	if keys == nil {
		keys = b.unnamedIn(t, rel.cols)
	}
	for _, k := range keys {
		sel.Items = append(sel.Items, ast.SelectItem{Pos: ast.Pos(k.Span()), Expr: k})
	}
	if len(keys) > 0 {
		sel.GroupBy = &ast.GroupBy{Pos: t.Pos, Exprs: keys}
	}
	for _, v := range values {
		b.keepDigits(v.Expr) // its text names the column
		is, err := equals(t.By, v.Expr)
		if err != nil {
			return relation{}, err
		}
		for _, agg := range t.Aggregates {
			item, err := b.filteredItem(agg, is)
			if err != nil {
				return relation{}, err
			}
			item.Alias = ast.Ident{Pos: v.Pos, Name: pivotName(v, agg, len(t.Aggregates) > 1)}
			sel.Items = append(sel.Items, item)
		}
	}
	n, err := b.selectBlock(sel, &ast.Query{}, ctx)
	if err != nil {
		return relation{}, err
	}
	out := relation{node: n, cols: columnsOf(n, t.Alias.Name)}
	return out, b.rename(out.cols, t.Columns, t.Span())
}

// unnamedIn returns the columns in cols that the PIVOT clause t does not mention. They are its implicit grouping keys.
func (b *binder) unnamedIn(t *ast.Pivot, cols []column) []ast.Expr {
	s, named := &scope{cols: cols}, map[uint32]bool{}
	note := func(n ast.Node) bool {
		if name, ok := n.(*ast.Name); ok {
			if col, _, found, err := s.resolve(name.Parts); found && err == nil {
				named[col.ID] = true
			}
			for _, c := range b.synonymInputs(s, name.Parts) {
				named[c.ID] = true
			}
		}
		return true
	}
	for _, agg := range t.Aggregates {
		ast.Walk(agg.Expr, note)
	}
	for _, e := range t.By {
		ast.Walk(e, note)
	}
	var keys []ast.Expr
	for _, c := range s.visible(nil) {
		if !named[c.ID] {
			parts := []ast.Ident{{Pos: t.Pos, Name: c.Name}}
			if c.Qualifier != "" {
				parts = append([]ast.Ident{{Pos: t.Pos, Name: c.Qualifier}}, parts...)
			}
			keys = append(keys, &ast.Name{Pos: t.Pos, Parts: parts})
		}
	}
	return keys
}

// equals returns the condition that the FOR expressions of a PIVOT, given in by, equal v. If there are several expressions, v must be a tuple. NULL is
// equal to NULL.
func equals(by []ast.Expr, v ast.Expr) (ast.Expr, error) {
	values := []ast.Expr{v}
	if t, ok := v.(*ast.Tuple); ok && len(by) > 1 {
		values = t.Items
	}
	if len(values) != len(by) {
		return nil, diag.At(v.Span(), diag.Syntax, "each item in the IN list of PIVOT needs %d values, one per column after FOR, not %d", len(by), len(values))
	}
	all := make([]ast.Expr, len(by))
	for i, e := range by {
		all[i] = &ast.Binary{Pos: ast.Pos(v.Span()), Op: ast.OpSame, L: e, R: values[i]}
	}
	if len(all) == 1 {
		return all[0], nil
	}
	return &ast.Logical{Pos: ast.Pos(v.Span()), Op: ast.OpAnd, Args: all}, nil
}

// filteredItem returns a copy of a select item in which every aggregate has the given condition added to its FILTER clause.
func (b *binder) filteredItem(it ast.SelectItem, is ast.Expr) (ast.SelectItem, error) {
	found := false
	it.Expr = ast.RewriteExpr(it.Expr, func(e ast.Expr) ast.Expr {
		call, ok := e.(*ast.Call)
		if !ok || !b.isAggregateCall(call) {
			return e
		}
		found = true
		if call.Filter == nil {
			call.Filter = is
		} else {
			call.Filter = &ast.Logical{Pos: call.Pos, Op: ast.OpAnd, Args: []ast.Expr{call.Filter, is}}
		}
		return call
	})
	if !found {
		return it, diag.At(it.Span(), diag.Syntax, "PIVOT takes aggregates, such as sum(x)")
	}
	return it, nil
}

// pivotName returns the name of the output column for the value v and the aggregate agg. The name begins with the value. The aggregate's name is
// appended if agg has an alias or the PIVOT has several aggregates.
func pivotName(v, agg ast.SelectItem, several bool) string {
	name := v.Alias.Name
	if name == "" {
		name = valueName(v.Expr)
	}
	switch {
	case agg.Alias.Given():
		name += "_" + agg.Alias.Name
	case several:
		name += "_" + ast.Print(agg.Expr)
	}
	return strings.ToLower(name)
}

func valueName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Tuple:
		names := make([]string, len(e.Items))
		for i, it := range e.Items {
			names[i] = valueName(it)
		}
		return strings.Join(names, "_")
	case *ast.Literal:
		if e.Kind == ast.LitNull {
			return "NULL"
		}
		return e.Text
	}
	return ast.Print(e)
}

// pivotValues runs a query for the distinct values of the FOR columns of t. It is used if the PIVOT has no list of values.
func (b *binder) pivotValues(t *ast.Pivot, c queryCtx) ([]ast.SelectItem, error) {
	sel := &ast.Select{Pos: t.Pos, Distinct: true}
	for _, e := range t.By {
		sel.Items = append(sel.Items, ast.SelectItem{Pos: t.Pos, Expr: e})
	}
	star := ast.OrderItem{Pos: t.Pos, Expr: &ast.Star{Pos: t.Pos}}
	n, err := b.selectBlock(sel, &ast.Query{OrderBy: []ast.OrderItem{star}, Limit: &ast.Literal{Pos: t.Pos, Kind: ast.LitInt, Text: strconv.Itoa(maxPivoted + 1)}}, c)
	if err != nil {
		return nil, err
	}
	list, err := b.fewRows(n, t.Span())
	if err != nil {
		return nil, err
	}
	if list.Len() > maxPivoted {
		return nil, diag.At(t.Span(), diag.Limit, "PIVOT would produce more than %d columns", maxPivoted).WithHint("list the values: PIVOT (… FOR c IN ('a', 'b'))")
	}
	out := []ast.SelectItem{}
	for i := range list.Len() {
		values := make([]ast.Expr, list.NumField())
		for k := range values {
			values[k] = literalOf(list.Field(k), i, t.Pos)
		}
		it := ast.SelectItem{Pos: t.Pos, Expr: values[0]}
		if len(values) > 1 {
			it.Expr = &ast.Tuple{Pos: t.Pos, Items: values}
		}
		out = append(out, it)
	}
	return out, nil
}

// literalOf returns value i of a as a literal. Types without a literal of their own become strings that compare equal to the value.
func literalOf(a arrow.Array, i int, at ast.Pos) ast.Expr {
	if a.DataType().ID() == arrow.NULL || a.IsNull(i) {
		return &ast.Literal{Pos: at, Kind: ast.LitNull}
	}
	lit := &ast.Literal{Pos: at, Kind: ast.LitString, Text: datatype.Text(a, i)}
	switch t := a.DataType(); {
	case datatype.IsInteger(t):
		lit.Kind = ast.LitBigint
	case datatype.IsDecimal(t):
		lit.Kind = ast.LitDecimal
	case datatype.IsFloating(t):
		lit.Kind = ast.LitDouble
	case t.ID() == arrow.BOOL:
		lit.Kind = ast.LitBool
	case datatype.Equal(t, datatype.Date):
		lit.Kind = ast.LitDate
	case datatype.IsTimestamp(t):
		lit.Kind = ast.LitTimestamp
	}
	return lit
}
