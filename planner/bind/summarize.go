package bind

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
)

// summarize binds SUMMARIZE as one aggregation over all columns, whose single row is then turned into a row for each column.
func (b *binder) summarize(s *ast.Summarize, c queryCtx) (logical.Node, error) {
	n, err := b.query(s.Query, queryCtx{outer: c.outer, with: c.with})
	if err != nil {
		return nil, err
	}
	rel := relation{node: n, cols: columnsOf(n, "")}
	rows := make([]string, len(rel.cols))
	for i := range rel.cols {
		col := &rel.cols[i]
		name := cmp.Or(col.Title, col.Name)
		col.Name = fmt.Sprint("c", i)
		col.Places = 0 // the summary describes the type that it shows, whatever the sample suggests
		rows[i] = summaryOf(col.Name, name, col.T)
	}
	st, err := b.env.Parse(dialect.Hive, "select array("+strings.Join(rows, ", ")+") as summary")
	if err != nil {
		return nil, err
	}
	defer func(d dialect.Dialect) { b.d = d }(b.d)
	b.d = dialect.Hive
	one, err := b.query(st.(*ast.Query), queryCtx{source: &rel})
	if err != nil {
		return nil, err
	}
	name := func(text string) []ast.Ident { return []ast.Ident{{Pos: s.Pos, Name: text}} }
	call := &ast.Call{Pos: s.Pos, Name: ast.QName{Pos: s.Pos, Parts: name("inline")}, Args: []ast.Expr{&ast.Name{Pos: s.Pos, Parts: name("summary")}}}
	all, err := b.generate(relation{node: one, cols: columnsOf(one, "")}, call, false, "", nil, fromCtx{})
	if err != nil {
		return nil, err
	}
	out := &logical.Project{Input: all.node}
	for _, col := range all.cols[1:] {
		out.Exprs, out.Out = append(out.Exprs, col.Column(s.Span())), append(out.Out, col.Field)
	}
	return out, nil
}

// summaryOf returns the HiveQL text that computes the summary row for one column. name is the column name to display in that row.
func summaryOf(column, name string, t arrow.DataType) string {
	numeric, scalar := datatype.IsNumeric(t), !datatype.IsNested(t) && t.ID() != arrow.NULL && t.ID() != arrow.BINARY
	if m, ok := t.(*datatype.Mixed); ok {
		numeric = datatype.IsNumeric(m.Value)
	}
	text := "cast(%s(#) as string)"
	if t.ID() == arrow.BOOL {
		text = "lower(" + text + ")"
	}
	if o, ok := t.(*datatype.Ordered); ok && o.Order == datatype.TextOrder { // the user could not add a cast
		text = "coalesce(%s_by(#, try_cast(# as double)), %[1]s(cast(# as string)))"
	}
	figures := []struct {
		name, typ string
		defined   bool
		sql       string // # stands for the column
	}{
		{"min", "string", scalar, fmt.Sprintf(text, "min")},
		{"max", "string", scalar, fmt.Sprintf(text, "max")},
		{"approx_unique", "bigint", scalar, "approx_distinct(#)"},
		{"avg", "double", numeric, "avg(cast(# as double))"},
		{"std", "double", numeric, "stddev_samp(cast(# as double))"},
		{"q25", "double", numeric, quartile(1)},
		{"q50", "double", numeric, quartile(2)},
		{"q75", "double", numeric, quartile(3)},
		{"count", "bigint", true, "count(*)"},
		{"null_percentage", "decimal(9,2)", true, "100 * (count(*) - count(#)) / nullif(count(*), 0)"},
	}
	fields := []string{"'column_name'", ast.Quote(name), "'column_type'", ast.Quote(datatype.Name(t))}
	for _, f := range figures {
		if !f.defined {
			f.sql = "null"
		}
		fields = append(fields, ast.Quote(f.name), "cast("+strings.ReplaceAll(f.sql, "#", column)+" as "+f.typ+")")
	}
	return "named_struct(" + strings.Join(fields, ", ") + ")"
}

// quartile returns the HiveQL expression for quartile k, with # as a placeholder for the column. The expression computes the exact quartile if there are
// few values, because the interpolation of percentile_approx is inaccurate in that case.
func quartile(k int) string {
	return fmt.Sprintf("if(count(#) <= 1000, min(cast(# as double), 1000)[cast(count(#) * %d div 4 as int)], "+
		"percentile_approx(cast(# as double), array(0.25, 0.5, 0.75))[%d])", k, k-1)
}
