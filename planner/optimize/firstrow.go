package optimize

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// readFirstRows reduces the scans below an aggregate if the aggregate depends only on which partition values occur, not on how often. Each scan then
// reads one row from each group of partitions with equal values, to prove that the group is not empty. If the aggregate has only min and max, Env.Rows
// probes the partitions starting from the extreme value, and the results replace the aggregate.
func readFirstRows(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		agg, ok := n.(*logical.Aggregate)
		if !ok || !ignoresDuplicates(agg) || !onlyPartitionValues(agg.Input) {
			return n, nil
		}
		s, calls := extremesOf(agg)
		if s != nil && env.Rows != nil {
			if values, err := findExtremes(ctx, env, s, calls); values != nil || err != nil {
				return values, err
			}
		}
		return rewrite(agg, func(n logical.Node) (logical.Node, error) {
			scan, ok := n.(*logical.Scan)
			if !ok {
				return n, nil
			}
			var ids []uint32
			for _, c := range scan.Columns {
				ids = append(ids, c.Field.ID)
			}
			parts := slices.Clone(scan.Pruned.Partitions)
			for i, group := range groupPartitions(scan, ids) {
				parts[i].Group = group
			}
			slices.SortStableFunc(parts, func(a, b logical.Partition) int { return cmp.Compare(a.Group, b.Group) })
			out := firstRowsOf(scan, parts)
			out.Narrowed = out.Narrowed || s != nil && env.Rows == nil
			return out, nil
		})
	})
}

// ignoresDuplicates reports whether the result of agg depends only on which rows occur, and not on how often.
func ignoresDuplicates(agg *logical.Aggregate) bool {
	counts := func(c logical.AggCall) bool { return !c.Distinct && !isExtreme(c) }
	return !slices.ContainsFunc(agg.Calls, counts) && !volatileIn(agg)
}

// readsFiles reports whether s needs more of its files than to know that they have a row.
func readsFiles(s *logical.Scan) bool {
	isInFiles := func(c logical.ScanColumn) bool { return c.Source != logical.PartitionKey }
	return len(s.Columns) == 0 || slices.ContainsFunc(s.Columns, isInFiles)
}

func isExtreme(c logical.AggCall) bool {
	return c.Traits().Extreme != 0 && len(c.Args) == 1
}

// onlyPartitionValues reports whether each row of n is computed from the partition columns of one row of a scan.
func onlyPartitionValues(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Scan:
		return n.Pruned != nil && n.Limit == 0 && n.Sample == nil && n.ColocateBy == nil && len(n.Filters) == 0 && !readsFiles(n)
	case *logical.Project, *logical.Filter, *logical.GroupingSets, *logical.Union:
		return !volatileIn(n) && !slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return !onlyPartitionValues(in) })
	}
	return false
}

// firstRowsOf returns a copy of the scan s that reads one row from each group of the partitions in parts. parts must be sorted by group.
func firstRowsOf(s *logical.Scan, parts []logical.Partition) *logical.Scan {
	out, pruned := *s, *s.Pruned
	pruned.Partitions = parts
	out.Pruned, out.Limit = &pruned, 1
	return &out
}

// extremesOf checks whether agg computes only min and max over all rows of a scan. If so, it returns the scan, and the calls of agg rewritten over the
// scan's columns. Otherwise it returns nil.
func extremesOf(agg *logical.Aggregate) (*logical.Scan, []logical.AggCall) {
	if len(agg.Keys) > 0 || len(agg.Calls) == 0 ||
		slices.ContainsFunc(agg.Calls, func(c logical.AggCall) bool { return !isExtreme(c) || c.Filter != nil || !exact(c.Args[0].Type()) }) {
		return nil, nil
	}
	calls := slices.Clone(agg.Calls)
	for in := agg.Input; ; {
		switch n := in.(type) {
		case *logical.Scan:
			return n, calls
		case *logical.Project:
			for i, c := range calls {
				arg, ok := inline(c.Args[0], n.Out, n.Exprs)
				if !ok {
					return nil, nil
				}
				calls[i].Args, calls[i].Distinct = []expr.Expr{arg}, false
			}
			in = n.Input
		default:
			return nil, nil
		}
	}
}

// findExtremes computes the min and max calls during planning, by probing the partitions of s. It returns a single row with the results, or nil if the
// calls must be computed when the plan runs.
func findExtremes(ctx context.Context, env *Env, s *logical.Scan, calls []logical.AggCall) (logical.Node, error) {
	values := &logical.Values{Rows: [][]expr.Expr{nil}}
	for _, call := range calls {
		// The result also depends on partitions that are not read, so the scans must not report that conditions selected their partitions.
		scan, pruned := *s, *s.Pruned
		scan.Pruned, pruned.Conditions = &pruned, nil
		parts, ok := byValue(ctx, env, &scan, call)
		if !ok {
			return nil, nil
		}
		var result expr.Expr = expr.Null(call.Out.T)
		// The first attempt covers one value, and each further attempt four times as many.
		for tried, groups := 0, 1; len(parts) > 0 && expr.IsNull(result); tried, groups = tried+groups, 4*groups {
			end, _ := slices.BinarySearchFunc(parts, tried+groups+1, func(p logical.Partition, group int) int { return cmp.Compare(p.Group, group) })
			attempt := &logical.Aggregate{Input: firstRowsOf(&scan, parts[:end]), Calls: []logical.AggCall{call}}
			rows, ok, err := env.Rows(ctx, attempt, Allowance{Rows: 1})
			if !ok || err != nil {
				return nil, err
			}
			result, parts = rows[0][0], parts[end:]
			pruned.Total = 0 // the summary counts the partitions of the table once for each call
		}
		values.Out, values.Rows[0] = append(values.Out, call.Out), append(values.Rows[0], result)
	}
	return values, nil
}

// byValue groups the partitions of s by the value of the argument of call, which is min or max. It returns them with the most extreme value first, and
// omits those for which the argument is NULL. ok is false if evaluating the argument gives an error or a warning for some partition. Such a problem
// should be reported only if the partition has rows.
func byValue(ctx context.Context, env *Env, s *logical.Scan, call logical.AggCall) (parts []logical.Partition, ok bool) {
	all := s.Pruned.Partitions
	fields, keys := make([]arrow.Field, len(s.Columns)), make([]arrow.Array, len(s.Columns))
	for i, c := range s.Columns {
		texts := make([]*string, len(all))
		for k := range all {
			if v := &all[k].Values[c.Index]; !v.Null {
				texts[k] = &v.Text
			}
		}
		keys[i] = textvalue.Values(c.Field.T, texts) // parsed as in the scan
		fields[i] = arrow.Field{Name: c.Field.Name, Type: keys[i].DataType(), Nullable: true}
	}
	defer vec.ReleaseAll(keys)
	rec := array.NewRecord(arrow.NewSchema(fields, nil), keys, int64(len(all)))
	defer rec.Release()
	placed := expr.Rewrite(call.Args[0], func(e expr.Expr) expr.Expr {
		col, ok := e.(*expr.Column)
		if !ok {
			return e
		}
		moved := *col
		moved.Index = slices.IndexFunc(s.Columns, func(c logical.ScanColumn) bool { return c.Field.ID == col.ID })
		return &moved
	})
	warned := false
	values, err := expr.EvalArray(&funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: env.Session, Warn: func(warning.Warning) { warned = true }}, placed, rec)
	if err != nil {
		return nil, false
	}
	defer values.Release()
	var order []int
	for i := range all {
		if !values.IsNull(i) {
			order = append(order, i)
		}
	}
	compare := vec.Comparator(values, values)
	slices.SortStableFunc(order, compare)
	if call.Traits().Extreme == funcs.Largest {
		slices.Reverse(order)
	}
	group := 0
	for k, i := range order {
		if k == 0 || compare(order[k-1], i) != 0 {
			group++
		}
		parts = append(parts, all[i])
		parts[k].Group = group
	}
	return parts, !warned
}
