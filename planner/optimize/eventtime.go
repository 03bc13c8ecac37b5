package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// expandEventTime replaces the columns $time and $time_utc of scans with their expressions. Workers do not know these
// columns, so it also runs if it is turned off.
func expandEventTime(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		s, ok := n.(*logical.Scan)
		if !ok || !slices.ContainsFunc(s.Columns, isComputed) {
			return n, nil
		}
		scan := *s
		scan.Columns = slices.DeleteFunc(slices.Clone(s.Columns), isComputed)
		scan.Filters = expanded(s, s.Filters)
		if s.Sample != nil {
			scan.Sample = new(*s.Sample)
			scan.Sample.On = expanded(s, s.Sample.On)
		}
		return &logical.Project{Input: &scan, Out: s.Fields(), Exprs: expanded(s, columnsOf(s.Fields()))}, nil
	})
}

func isComputed(c logical.ScanColumn) bool { return c.Value != nil }

// expanded returns list with the computed columns of s replaced by their expressions.
func expanded(s *logical.Scan, list []expr.Expr) []expr.Expr {
	list = slices.Clone(list)
	for _, c := range s.Columns {
		if isComputed(c) {
			for i, e := range list {
				list[i] = substitute(e, []logical.Field{c.Field}, []expr.Expr{c.Value})
			}
		}
	}
	return list
}

// onPartitionColumns returns cond in terms of the partition columns of s if the event time comes from those alone,
// so that it prunes like any condition on them.
func onPartitionColumns(s *logical.Scan, cond expr.Expr) expr.Expr {
	if e := expanded(s, []expr.Expr{cond})[0]; e != cond && (&keyFilter{scan: s}).takes(e) {
		return e
	}
	return cond
}
