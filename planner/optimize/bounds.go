package optimize

import (
	"context"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// computeBounds evaluates single-row join inputs during planning, if their values can prune partitions, as in day > (select max(day) from done). Each
// such input, which has at most one row, is replaced by its values, so later rules see constants. An input whose evaluation fails stays in the plan, so
// that the error occurs at the same point as without this rule. If Env.Rows is nil, only constant inputs are replaced, and scans that depend on other
// inputs are marked as Narrowed.
func computeBounds(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	if !slices.ContainsFunc(Partitions(n), mayBePruned) {
		return n, nil
	}
	for _, guess := range []bool{false, true} {
		b := &bounder{env: env, guess: guess, tried: set{}}
		for inputs := b.inputs(n); len(inputs) > 0; inputs = b.inputs(n) {
			var err error
			if n, err = b.step(ctx, n, inputs); err != nil {
				return nil, err
			}
		}
	}
	return n, nil
}

// mayBePruned reports whether s has partitions, or is likely to have dates in its paths.
func mayBePruned(s *logical.Scan) bool {
	t := s.Table
	if t.Version != nil {
		return s.Pruned == nil && len(t.Version.PartitionedBy()) > 0
	}
	dated := t.ByPath || t.Temporary || property.Layout.Get(t.Props) != "" || slices.ContainsFunc(s.Columns, isComputed)
	return s.Pruned == nil && (t.IsPartitioned() || (dated && t.Handler == ""))
}

// bounder finds and evaluates the single-row join inputs whose values can prune partitions.
type bounder struct {
	env *Env
	// guess is set if the inputs are small tables that may turn out to have one row. Otherwise the plan guarantees that they have at most one row.
	guess bool
	tried set // the inputs that stay in the plan, by their first column
}

// mostGuessed is the maximum size in bytes of a table that the planner reads speculatively, to find out whether it has only one row.
const mostGuessed = 64 << 10

// inputs returns the outermost join inputs in n that are candidates for evaluation and have not been tried yet.
func (b *bounder) inputs(n logical.Node) (out []logical.Node) {
	found := map[logical.Node]bool{}
	logical.Walk(n, func(n logical.Node) bool {
		if found[n] {
			return false
		}
		if j, ok := n.(*logical.Join); ok {
			for _, in := range j.Inputs() {
				if fields := in.Fields(); len(fields) > 0 && !b.tried[fields[0].ID] && (b.guess && plainTable(in) != nil || !b.guess && atMostOneRow(in)) {
					out = append(out, in)
					found[in] = true
				}
			}
		}
		return true
	})
	return out
}

// step replaces one join input in n by its computed values. It picks the first candidate in inputs that can be computed and can prune partitions. It
// also records the inputs that must stay in the plan.
func (b *bounder) step(ctx context.Context, n logical.Node, inputs []logical.Node) (logical.Node, error) {
	reached, err := b.reached(ctx, n, inputs)
	if err != nil {
		return nil, err
	}
	narrowed := set{}
	for _, in := range inputs {
		b.tried[in.Fields()[0].ID] = true
		if len(reached[in]) == 0 || b.guess && !b.small(ctx, in) {
			continue
		}
		if s := sharedRow(in); s != nil { // all its uses must see the same row, so it is computed before in
			values, err := b.compute(ctx, n, s.Input)
			if err != nil {
				return nil, err
			}
			if values != nil {
				delete(b.tried, in.Fields()[0].ID)
				shared := findShared(n)
				shared.inputs[s.ID] = values
				return markNarrowed(shared.put(n), narrowed), nil
			}
		} else if values, err := b.compute(ctx, n, in); err != nil {
			return nil, err
		} else if values != nil && len(values.Rows) > 1 {
			return markNarrowed(replace(n, in, values), narrowed), nil
		} else if values != nil {
			p := &propagator{rows: map[logical.Node]*logical.Values{in: values}, settle: func(e expr.Expr) expr.Expr { return expr.Fold(e, b.env.Session) }}
			if n, err = fold(ctx, b.env, p.plan(n)); err != nil {
				return nil, err
			}
			return markNarrowed(n, narrowed), nil
		}
		if b.env.Rows == nil {
			maps.Copy(narrowed, reached[in])
		}
	}
	return markNarrowed(n, narrowed), nil
}

func markNarrowed(n logical.Node, scans set) logical.Node {
	return mapScans(n, func(s *logical.Scan) { s.Narrowed = s.Narrowed || scans[s.ID] })
}

// reached returns, for each of inputs, the IDs of the scans whose partitions its values could prune. It substitutes markers for the values, and checks
// where predicate pushdown moves them.
func (b *bounder) reached(ctx context.Context, n logical.Node, inputs []logical.Node) (map[logical.Node]set, error) {
	marks := map[expr.Expr][]logical.Node{} // the inputs that a mark is computed from
	sources := func(e expr.Expr) (from []logical.Node) {
		expr.Walk(e, func(x expr.Expr) bool {
			for _, in := range marks[x] {
				if !slices.Contains(from, in) {
					from = append(from, in)
				}
			}
			return true
		})
		return from
	}
	mark := func(of expr.Expr, from []logical.Node) expr.Expr {
		m := &expr.Literal{Value: expr.Null(of.Type()).Value}
		marks[m] = from
		return m
	}
	p := &propagator{rows: map[logical.Node]*logical.Values{}, settle: func(e expr.Expr) expr.Expr {
		return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
			if from := sources(x); len(from) > 0 && len(expr.Columns(x)) == 0 && !expr.IsVolatile(x) {
				return mark(x, from)
			}
			return x
		})
	}}
	for _, in := range inputs {
		if err := b.env.Meter.Err(); err != nil {
			return nil, err
		}
		var row []expr.Expr
		for _, e := range logical.Columns(in.Fields()) {
			row = append(row, mark(e, []logical.Node{in}))
		}
		p.rows[in] = &logical.Values{Out: in.Fields(), Rows: [][]expr.Expr{row}}
	}
	n, err := applyAll(ctx, b.env, p.plan(n), makeInner, pushDown, inferPredicates, pushDown)
	if err != nil {
		return nil, err
	}
	out := map[logical.Node]set{}
	for _, s := range Partitions(n) {
		for _, test := range b.partitionTests(s, s.Filters) {
			for _, in := range sources(test) {
				if out[in] == nil {
					out[in] = set{}
				}
				out[in][s.ID] = true
			}
		}
	}
	return out, nil
}

// partitionTests returns the terms of conds that read only the partition columns and the time column of s.
func (b *bounder) partitionTests(s *logical.Scan, conds []expr.Expr) (tests []expr.Expr) {
	if !mayBePruned(s) {
		return nil
	}
	time, _ := timecolumn.Of(s.Table) // prunePartitions deals with properties that are wrong
	var times []*timecolumn.Column
	if time != nil {
		times = append(times, time)
	} else { // statistics or a guess skip files by them
		times = eventColumns(s)
	}
	var deciding []logical.Field
	for _, c := range s.Columns {
		isTime := slices.ContainsFunc(times, func(time *timecolumn.Column) bool { return holds(c, time) })
		if c.Source == logical.PartitionKey || isComputed(c) || isTime || isPartitionSource(s, c) {
			deciding = append(deciding, c.Field)
		}
	}
	for _, e := range conds {
		call, isCall := e.(*expr.Call)
		switch {
		case isCall && (call.Name == "and" || call.Name == "or" || call.Name == "not"):
			tests = append(tests, b.partitionTests(s, call.Args)...)
		case isCall && call.Name == "=" && b.guess: // deriveKeys serves any number of rows
		case len(expr.Columns(e)) > 0 && covers(deciding, e):
			tests = append(tests, e)
		}
	}
	return tests
}

func (b *bounder) small(ctx context.Context, in logical.Node) bool {
	if b.env.Size == nil {
		return false
	}
	bytes, ok := b.env.Size(ctx, plainTable(in))
	return ok && bytes <= mostGuessed
}

// compute evaluates the given subtree of plan and returns its rows. It returns nil if the subtree must stay in the plan.
func (b *bounder) compute(ctx context.Context, plan, in logical.Node) (*logical.Values, error) {
	if values := b.constant(in); values != nil {
		return values, nil
	}
	most := 1
	if b.guess && b.env.Rows != nil && b.isOneFile(ctx, in) { // deriveKeys need not read it again
		most = fewKeys
	}
	return evaluate(ctx, b.env, plan, in, most, usualCells(), func(arrow.DataType) bool { return false })
}

// isOneFile reports whether the conditions that have yet to be pushed down to in could not skip a part of its files.
func (b *bounder) isOneFile(ctx context.Context, in logical.Node) bool {
	s := plainTable(in)
	return s != nil && b.env.peek(ctx, s).Files == 1
}

// constant returns the rows of n if they are known without running it, else nil.
func (b *bounder) constant(n logical.Node) *logical.Values {
	var rows [][]expr.Expr
	switch n := n.(type) {
	case *logical.Values:
		rows = n.Rows
	case *logical.Project, *logical.Shared, *logical.EnforceSingleRow:
		in := b.constant(n.Inputs()[0])
		if in == nil {
			return nil
		}
		rows = in.Rows
		if p, ok := n.(*logical.Project); ok && len(rows) == 1 {
			rows = [][]expr.Expr{logical.MapList(p.Exprs, func(e expr.Expr) expr.Expr { return expr.Fold(substitute(e, in.Out, in.Rows[0]), b.env.Session) })}
		} else if _, ok := n.(*logical.EnforceSingleRow); ok && len(rows) == 0 {
			rows = [][]expr.Expr{nulls(in.Out)}
		}
	default:
		return nil
	}
	if len(rows) > 1 || len(rows) == 1 && !allOf(rows[0], isLiteral) {
		return nil
	}
	return &logical.Values{Out: n.Fields(), Rows: rows}
}

// atMostOneRow reports whether n cannot return several rows.
func atMostOneRow(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.EnforceSingleRow:
		return true
	case *logical.Aggregate:
		return len(n.Keys) == 0
	case *logical.Values:
		return len(n.Rows) <= 1
	case *logical.Limit:
		return n.Count == 1 || atMostOneRow(n.Input)
	case *logical.Project, *logical.Filter, *logical.Sort, *logical.Shared:
		return atMostOneRow(n.Inputs()[0])
	case *logical.Join:
		return n.Kind == logical.Inner && atMostOneRow(n.Right) && atMostOneRow(n.Left)
	}
	return false
}

// plainTable returns the scan below n if n only filters and projects the files of an unpartitioned table. Otherwise it returns nil.
func plainTable(n logical.Node) *logical.Scan {
	switch n := n.(type) {
	case *logical.Scan:
		if !n.Table.IsPartitioned() && n.Table.Handler == "" {
			return n
		}
	case *logical.Project, *logical.Filter, *logical.Shared:
		if repeatable(n) {
			return plainTable(n.Inputs()[0])
		}
	}
	return nil
}

// sharedRow returns an outermost shared subtree of n that has at most one row and is not computed yet, or nil.
func sharedRow(n logical.Node) (found *logical.Shared) {
	logical.Walk(n, func(n logical.Node) bool {
		if s, ok := n.(*logical.Shared); ok && found == nil && atMostOneRow(s) {
			if v, ok := s.Input.(*logical.Values); !ok || len(v.Rows) == 1 && !allOf(v.Rows[0], isLiteral) {
				found = s
			}
		}
		return found == nil
	})
	return found
}
