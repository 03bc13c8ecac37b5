package optimize

import (
	"context"
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// estimator estimates the row counts of plan nodes. For columnar files it uses their statistics. For text it uses
// samples (see sample.go), and heuristics for the rest. The row count of a table is then its size divided by a
// row width that depends on the column types, and the selectivity of a filter depends on the form of its condition.
// A key is assumed to have as many distinct values as there are rows in the smallest table that contains it.
type estimator struct {
	ctx     context.Context
	env     *Env
	rows    map[logical.Node]estimate
	origins map[uint32]origin // by column ID
	tables  map[*logical.Scan]estimate
	largest map[logical.Node]float64
	outputs map[logical.Node]logical.Schema
}

func newEstimator(ctx context.Context, env *Env) *estimator {
	return &estimator{ctx, env, map[logical.Node]estimate{}, map[uint32]origin{},
		map[*logical.Scan]estimate{}, map[logical.Node]float64{}, map[logical.Node]logical.Schema{}}
}

// remembered returns compute(key), which it calls once for each key.
func remembered[K comparable, V any](memo map[K]V, key K, compute func(K) V) V {
	v, ok := memo[key]
	if !ok {
		v = compute(key)
		memo[key] = v
	}
	return v
}

func (s *estimator) output(n logical.Node) logical.Schema {
	return remembered(s.outputs, n, logical.Output)
}

// Statistics describes the files of a scan.
type Statistics struct {
	Rows int64 // 0 for text without a sample
	// Column returns the minimum and maximum of a data column, or nil, and the number of its distinct values, or 0.
	// It is nil for text, which has the other fields instead.
	Column func(index int) (least, largest arrow.Array, distinct int64)
	// TextBytes is the assumed size of the files after decompression.
	TextBytes int64
	// Smaller is the largest joined scan with far fewer bytes, if this is one of the largest of the plan.
	Smaller *logical.Scan
	// Dominant is set if the other joined inputs have no files or tiny ones.
	Dominant bool
	// Sample returns the values of a column in the first rows of some files, or nil. The function itself may be nil.
	Sample func(logical.ScanColumn) arrow.Array

	columns map[uint32]*sample    // the results of Sample, by column ID
	results map[expr.Expr]*sample // the expressions that were computed over them
}

// estimate is an estimated number of rows. known is false if the number may be far larger.
type estimate struct {
	rows  float64
	known bool
}

// unknownRows is the row count that is assumed if nothing is known. It is typical of a spreadsheet rather than of a log.
const unknownRows = 1000

func (s *estimator) of(n logical.Node) estimate { return remembered(s.rows, n, s.compute) }

func (s *estimator) compute(n logical.Node) estimate {
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *logical.Scan:
		return s.filter(s.stored(n), n, n.Filters)
	case *logical.Values:
		return estimate{float64(len(n.Rows)), true}
	case *logical.Filter:
		return s.filter(s.of(n.Input), n.Input, n.Conds)
	case *logical.Join:
		return s.join(n)
	case *logical.Aggregate:
		e := s.of(n.Input)
		if len(n.Keys) == 0 {
			return estimate{1, true}
		}
		e.rows = atLeastOne(s.groups(n, e.rows))
		return e
	case *logical.GroupingSets:
		e := s.of(n.Input)
		e.rows *= float64(len(n.Sets))
		return e
	case *logical.Limit:
		e := s.of(n.Input)
		if n.Count >= 0 && (!e.known || e.rows > float64(n.Count)) {
			return estimate{float64(n.Count), true}
		}
		return e
	case *logical.EnforceSingleRow:
		return estimate{1, true}
	case *logical.Sort:
		e := s.of(n.Input)
		if n.Limit > 0 {
			e.rows = min(e.rows, float64(n.Limit))
		}
		return e
	case *logical.Union:
		sum := estimate{known: true}
		for _, in := range n.In {
			e := s.of(in)
			sum.rows, sum.known = sum.rows+e.rows, sum.known && e.known
		}
		return sum
	case *logical.Generate:
		e := s.of(n.Input)
		e.rows *= 4
		return e
	case *logical.Project, *logical.Window, *logical.SetOp, *logical.Transform, *logical.SampleRows, *logical.Shared, *logical.Write:
		return s.of(n.Inputs()[0])
	}
	return estimate{unknownRows, false}
}

// bytes estimates the memory that the rows of n take.
func (s *estimator) bytes(n logical.Node) (int64, bool) {
	e := s.of(n)
	width := 0.0
	for _, f := range n.Fields() {
		width += memoryWidth(f.T)
	}
	return int64(min(e.rows*width, math.MaxInt64/2)), e.known
}

// stored estimates the number of rows in the files of a scan.
func (s *estimator) stored(n *logical.Scan) estimate { return remembered(s.tables, n, s.computeStored) }

func (s *estimator) computeStored(n *logical.Scan) estimate {
	if n.Table.Handler != "" && s.env.IsSheet != nil {
		return estimate{unknownRows, n.Source != nil || s.env.IsSheet(n)}
	}
	if n.Table.Handler != "" || s.env.Size == nil {
		return estimate{unknownRows, false}
	}
	stats := s.statistics(n)
	if stats != nil && stats.Column != nil {
		return estimate{atLeastOne(float64(stats.Rows)), true}
	}
	b, ok := s.env.Size(s.ctx, n) // the planner sizes its exchanges by the scans for which this was asked
	switch {
	case !ok:
		return estimate{unknownRows, false}
	case stats != nil && stats.Rows > 0:
		const widest = 8 // a few long records at the start must not make a large table look small
		width := textWidth(n.Table.Columns)
		sampled := max(float64(stats.Rows), float64(b)/width/widest)
		return estimate{corrected(float64(stats.TextBytes)/width, sampled), true}
	case stats != nil:
		b = stats.TextBytes
	}
	return estimate{atLeastOne(float64(b) / textWidth(n.Table.Columns)), true}
}

func (s *estimator) statistics(n *logical.Scan) *Statistics {
	if n.Table.Handler != "" || s.env.Statistics == nil {
		return nil
	}
	return s.env.Statistics(s.ctx, n)
}

// groups estimates the number of groups that an aggregate produces from the given number of rows.
func (s *estimator) groups(n *logical.Aggregate, rows float64) float64 {
	combinations := 1.0
	for _, k := range n.Keys {
		o := s.origin(n.Input, k)
		if !o.measured {
			return rows / 4
		}
		combinations *= o.values
	}
	return min(combinations, rows/2)
}

func atLeastOne(x float64) float64 { return max(x, 1) }

// textWidth estimates the length in bytes of a line of text with the given columns.
func textWidth(cols []catalog.Column) float64 {
	w := 1.0
	for _, c := range cols {
		switch c.Type.ID() {
		case arrow.BOOL, arrow.INT8, arrow.INT16, arrow.INT32:
			w += 6
		case arrow.INT64, arrow.FLOAT32, arrow.FLOAT64, arrow.DECIMAL128:
			w += 9
		case arrow.DATE32:
			w += 11
		case arrow.STRING:
			w += 17
		default:
			w += 25
		}
	}
	return w
}

// memoryWidth returns the estimated bytes of a value in memory.
func memoryWidth(t arrow.DataType) float64 {
	switch f, ok := t.(arrow.FixedWidthDataType); {
	case ok && !arrow.IsNested(t.ID()):
		return float64(max(f.Bytes(), 1))
	case t.ID() == arrow.STRING || t.ID() == arrow.BINARY:
		return 24
	}
	return 100
}

func (s *estimator) join(n *logical.Join) estimate {
	left, right := s.of(n.Left), s.of(n.Right)
	out := estimate{left.rows, left.known && right.known}
	inner := left.rows * right.rows * s.joinSelectivity(n)
	switch n.Kind {
	case logical.Inner:
		out.rows = atLeastOne(inner)
	case logical.Left:
		out.rows = max(left.rows, inner)
	case logical.Right:
		out.rows = max(right.rows, inner)
	case logical.Full:
		out.rows = max(left.rows+right.rows, inner)
	case logical.Semi, logical.KeyFilter:
		out.rows = atLeastOne(min(inner, left.rows/2))
	case logical.RightSemi:
		out.rows = atLeastOne(min(inner, right.rows/2))
	case logical.RightAnti:
		out.rows = atLeastOne(right.rows / 2)
	case logical.Anti, logical.NullAwareAnti:
		out.rows = atLeastOne(left.rows / 2)
	}
	return out
}

// joinSelectivity estimates the share of all pairs of rows that match.
func (s *estimator) joinSelectivity(n *logical.Join) float64 {
	share, values := 1.0, 1.0
	left, right, most := logical.Output(n.Left), logical.Output(n.Right), 1.0
	for _, c := range n.On {
		l, r, ok := sides(c, left, right)
		if !ok {
			share *= s.selectivity(n, c)
			continue
		}
		v := s.keyValues(n.Left, l, n.Right, r)
		v = min(v, corrected(v, sampledValues(s.origin(n.Left, l), s.origin(n.Right, r))))
		values, most = values*v, max(most, v)
	}
	return share / min(values, max(most, min(s.largestTable(n.Left), s.largestTable(n.Right))))
}

// keyValues estimates the number of distinct values of a join key. The key is the expression l over input a, and the expression r over input b. The
// selectivity of the equality l = r is the inverse of this number. If the key is unique in the smaller table, each row of the other table has at most
// one match.
func (s *estimator) keyValues(a logical.Node, l expr.Expr, b logical.Node, r expr.Expr) float64 {
	x, y := s.origin(a, l), s.origin(b, r)
	if y.rows < x.rows {
		a, x, y = b, y, x
	}
	values := min(x.values, y.values)
	if x.values >= 0.9*x.rows {
		values = max(values, min(x.values, s.of(a).rows))
	}
	return values
}

// sides splits the condition c into its operands if it is an equality between the two sides of a join. l reads the left fields, and r reads the right
// fields.
func sides(c expr.Expr, left, right logical.Schema) (l, r expr.Expr, ok bool) {
	call, is := c.(*expr.Call)
	if !is || call.Name != "=" && call.Name != "<=>" || expr.IsTentative(c) {
		return nil, nil, false
	}
	a, b := call.Args[0], call.Args[1]
	reads := func(e expr.Expr, fields logical.Schema) bool {
		return len(expr.Columns(e)) > 0 && fields.Covers(e)
	}
	switch {
	case reads(a, left) && reads(b, right):
		return a, b, true
	case reads(a, right) && reads(b, left):
		return b, a, true
	}
	return nil, nil, false
}

// origin describes a column in its source table, before any filters.
type origin struct {
	rows     float64 // of the table
	values   float64 // distinct ones; rows if they are not measured
	measured bool
	lo, hi   float64 // the range of the values; lo >= hi: it is not known
	whole    bool    // the values are whole numbers, and hi is one more than the largest
	sample   *sample // nil: there is none
}

// origin returns the source-table statistics for e, an expression over the fields of n or of its inputs.
func (s *estimator) origin(n logical.Node, e expr.Expr) origin {
	col, ok := e.(*expr.Column)
	if !ok {
		rows := s.largestTable(n)
		return origin{rows: rows, values: rows, sample: s.evaluate(n, e)}
	}
	o, ok := s.origins[col.ID]
	if !ok {
		o = s.trace(n, col)
		s.origins[col.ID] = o
	}
	return o
}

func (s *estimator) trace(n logical.Node, col *expr.Column) origin {
	i := s.output(n).Index(col.ID)
	switch n := n.(type) {
	case *logical.Scan:
		return s.measure(n, col)
	case *logical.Project:
		if i >= 0 {
			if from, ok := n.Exprs[i].(*expr.Column); ok {
				return s.trace(n.Input, from)
			}
			return s.origin(n.Input, n.Exprs[i])
		}
	case *logical.Aggregate:
		rows := s.of(n).rows
		o := origin{values: rows}
		if i >= 0 && i < len(n.Keys) {
			o = s.origin(n.Input, n.Keys[i])
		}
		if !o.measured {
			o.rows, o.values = rows, min(o.values, rows)
		}
		o.sample = nil // frequent values make no more groups than rare ones
		return o
	case *logical.Shared:
		if i >= 0 {
			return s.trace(n.Input, n.Input.Fields()[i].Column(col.At))
		}
	case *logical.Union:
		if i >= 0 {
			o := s.trace(n.In[0], n.In[0].Fields()[i].Column(col.At))
			if !o.measured {
				o = origin{rows: s.largestTable(n), values: s.largestTable(n), sample: o.sample}
			}
			return o
		}
	}
	for _, in := range n.Inputs() {
		if s.output(in).Has(col.ID) {
			return s.trace(in, col)
		}
	}
	rows := s.largestTable(n)
	return origin{rows: rows, values: rows}
}

// measure returns the source-table statistics for the column col of the scan n.
func (s *estimator) measure(n *logical.Scan, col *expr.Column) origin {
	rows := s.stored(n).rows
	o := origin{rows: rows, values: rows}
	i := s.output(n).Index(col.ID)
	stats := s.statistics(n)
	if stats != nil && stats.Sample != nil && i >= 0 {
		o.sample = stats.sampleOf(n, n.Columns[i])
	}
	if stats == nil || stats.Column == nil || i < 0 || n.Columns[i].Source != logical.Data || n.Columns[i].Entry {
		return o
	}
	least, largest, distinct := stats.Column(n.Columns[i].Index)
	lo, hasLo := number(least)
	hi, hasHi := number(largest)
	if hasLo && hasHi && lo <= hi {
		if o.lo, o.hi = lo, hi; datatype.IsInteger(col.T) || col.T.ID() == arrow.DATE32 {
			o.hi++
			o.whole, o.measured, o.values = true, true, max(min(rows, o.hi-o.lo), 1)
		}
	}
	if distinct > 0 && !o.whole {
		o.measured, o.values = true, float64(distinct)
	}
	return o
}

// largestTable estimates the number of rows of the largest table below n, ignoring filters.
func (s *estimator) largestTable(n logical.Node) float64 {
	return remembered(s.largest, n, s.computeLargest)
}

func (s *estimator) computeLargest(n logical.Node) float64 {
	switch n := n.(type) {
	case *logical.Scan:
		return s.stored(n).rows
	case *logical.Values, *logical.Aggregate, *logical.Limit:
		return s.of(n).rows
	}
	if j, ok := n.(*logical.Join); ok && j.Kind == logical.KeyFilter {
		return s.largestTable(j.Left)
	}
	most := 1.0
	for _, in := range n.Inputs() {
		most = max(most, s.largestTable(in))
	}
	return most
}
