package optimize

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
)

// probed describes the first rows in some files.
type probed struct {
	rows    int64
	origins map[string]bool // the files or partitions that they are in
	timed   int64           // rows whose first sort key is not NULL
	worst   expr.Expr       // the last value of that key
}

// probe finds the rows of w among those that the input computes from s. origin is the column that says where a row
// is. The result is nil if reading fails, so that the error occurs where it would without the probe.
func (c *chooser) probe(ctx context.Context, s *logical.Scan, w want, origin logical.ColumnSource) (*probed, error) {
	rows, from := c.withOrigin(withScan(c.input, s), origin)
	if w.keys != nil {
		rows = &logical.Sort{Input: rows, Keys: w.keys}
	}
	agg := &logical.Aggregate{Input: &logical.Limit{Input: rows, Count: w.rows}}
	call := func(name string, t arrow.DataType, args ...expr.Expr) {
		out := logical.Field{ID: c.env.NewID(), Name: name, T: t}
		agg.Calls = append(agg.Calls, logical.AggCall{Name: name, Args: args, Out: out})
	}
	call("count", datatype.BigInt)
	call("collect_set", datatype.Array(datatype.String), from.Column(s.At))
	if w.keys != nil {
		key, last := w.keys[0].Expr, "max"
		if w.keys[0].Descending {
			last = "min"
		}
		call("count", datatype.BigInt, key)
		call(last, key.Type(), key)
	}
	result, ok, err := c.env.Rows(ctx, agg, Allowance{Rows: 1})
	if !ok || err != nil {
		return nil, err
	}
	row := result[0]
	value := func(i int) arrow.Array { return row[i].(*expr.Literal).Value }
	p := &probed{rows: value(0).(*array.Int64).Value(0), origins: map[string]bool{}}
	origins := value(1).(*array.List).ListValues()
	for i := range origins.Len() {
		p.origins[datatype.Text(origins, i)] = true
	}
	if w.keys != nil {
		p.timed, p.worst = value(2).(*array.Int64).Value(0), row[3]
		if vec.IsNaN(value(3), 0) { // it sorts last, but is not the max of Athena's dialect
			return nil, nil
		}
	}
	return p, nil
}

// withOrigin adds a hidden column of its scan to the output of n.
func (c *chooser) withOrigin(n logical.Node, origin logical.ColumnSource) (logical.Node, logical.Field) {
	out := logical.Field{ID: c.env.NewID(), Name: "origin", T: datatype.String}
	if s, ok := n.(*logical.Scan); ok {
		wider := *s
		wider.Columns = append(slices.Clip(s.Columns), logical.ScanColumn{Field: out, Source: origin})
		return &wider, out
	}
	input, from := c.withOrigin(n.Inputs()[0], origin)
	p, ok := n.(*logical.Project)
	if !ok {
		return n.With(input), from
	}
	exprs := append(slices.Clip(p.Exprs), from.Column(c.scan.At))
	return &logical.Project{Input: input, Exprs: exprs, Out: append(slices.Clip(p.Out), out), Barrier: p.Barrier}, out
}
