package optimize

import (
	"context"
	"slices"
	"time"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
)

// expandEventTime replaces the columns $time and $time_utc of scans with their expressions. Workers do not know these
// columns, so it also runs if it is turned off.
func expandEventTime(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		s, ok := n.(*logical.Scan)
		if !ok || !slices.ContainsFunc(s.Columns, isComputed) {
			return n, nil
		}
		scan := *s
		scan.Columns = slices.DeleteFunc(slices.Clone(s.Columns), isComputed)
		scan.Filters = expanded(s, s.Filters)
		for _, cond := range scan.Filters {
			bound, err := storedBound(cond, env.Session.Zone)
			if err != nil {
				return nil, err
			}
			if bound != nil {
				scan.Filters = append([]expr.Expr{bound}, scan.Filters...)
			}
		}
		if s.Sample != nil {
			scan.Sample = new(*s.Sample)
			scan.Sample.On = expanded(s, s.Sample.On)
		}
		return &logical.Project{Input: &scan, Out: s.Fields(), Exprs: expanded(s, logical.Columns(s.Fields()))}, nil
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

// storedBound returns a condition on a timestamp column that follows from cond, if cond compares that column with a
// constant after converting it to the session's zone. Decoders and file statistics can apply such a condition.
func storedBound(cond expr.Expr, zone *time.Location) (expr.Expr, error) {
	call, ok := cond.(*expr.Call)
	if !ok || !slices.Contains([]string{"<", "<=", ">", ">="}, call.Name) {
		return nil, nil
	}
	column := eventtime.Stored(call.Args[0])
	lit, ok := call.Args[1].(*expr.Literal)
	if column == nil || !ok || expr.IsNull(lit) || !datatype.IsTimestamp(lit.Type()) {
		return nil, nil
	}
	bound, ok := datatype.ParseTimestamp([]byte(datatype.Text(lit.Value, 0)))
	if !ok {
		return nil, nil
	}
	sec, _ := datatype.SplitTimestamp(bound)
	const day = 86400 // the offset may change near the bound
	_, before := time.Unix(sec-day, 0).In(zone).Zone()
	_, after := time.Unix(sec+day, 0).In(zone).Zone()
	op, wide := ">=", sec-int64(max(before, after, 0))
	if call.Name[0] == '<' {
		op, wide = "<", sec-int64(min(before, after, 0))+1
	}
	if wide <= datatype.MinSecond+day || wide >= datatype.MaxSecond-day {
		return nil, nil
	}
	lit, err := expr.NewLiteral(datatype.TimestampOf(wide, 0), datatype.Timestamp, call.At)
	if err != nil {
		return nil, err
	}
	return expr.NewCall(op, []expr.Expr{column, lit}, call.At)
}
