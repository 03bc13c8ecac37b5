package optimize

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings"
)

// This file is the part of prunePartitions for conditions that also read columns of the files. They stay in the plan, and remove the partitions in
// which they are true for no row: by the partition values, and by the time of the folder if the table has a time column.

// rowFilter holds the conditions of one scan that read file columns but can still prune partitions.
type rowFilter struct {
	keys *keyFilter
	time *timecolumn.Column // nil: the table has none
	// timeID is the column of conds that stands for the time. It is 0 until a condition uses it.
	timeID uint32
	conds  []expr.Expr
}

// add records a condition of the scan if it can prune partitions. It reports whether the condition counts as the partition filter that
// settings.PartitionFilter can require.
func (r *rowFilter) add(e expr.Expr) bool {
	e = r.withoutNullTimes(r.withTime(onEitherClock(e, r.keys.env.Session.Zone)))
	if slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return r.isTime(id) || r.keys.key(id) >= 0 }) {
		r.conds = append(r.conds, e)
	}
	return r.restricts(e, false)
}

// withoutNullTimes turns "x OR time IS NULL" into x, if the session wants such rows only from the files that x reads.
func (r *rowFilter) withoutNullTimes(e expr.Expr) expr.Expr {
	or, ok := e.(*expr.Call)
	if !ok || or.Name != "or" || len(or.Args) != 2 || !settings.PruneNullTimes.Get(r.keys.env.Session.Settings) {
		return e
	}
	test, ok := or.Args[1].(*expr.Call)
	if ok && test.Name == "isnull" && slices.ContainsFunc(expr.Columns(test), r.isTime) {
		return or.Args[0]
	}
	return e
}

// addOuter is like add, but for a condition that could not be moved into the scan. Such a condition is tested only against the time ranges of the
// folders, never against partition values, which may be hidden from the user who wrote it.
func (r *rowFilter) addOuter(e expr.Expr) bool {
	if r.time == nil {
		return false
	}
	return r.add(expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		if col, ok := e.(*expr.Column); ok && r.keys.key(col.ID) >= 0 {
			return &expr.Column{ID: r.keys.env.NewID(), Name: col.Name, T: col.T}
		}
		return e
	}))
}

func (r *rowFilter) isTime(id uint32) bool { return r.timeID != 0 && id == r.timeID }

// withTime returns e with each read of the table's time column replaced by the placeholder column r.timeID. The time column may be a field of a struct.
func (r *rowFilter) withTime(e expr.Expr) expr.Expr {
	if r.time == nil {
		return e
	}
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		if !r.readsTime(e, r.time.Path) {
			return e
		}
		if r.timeID == 0 {
			r.timeID = r.keys.env.NewID()
		}
		return &expr.Column{ID: r.timeID, Name: r.time.Name, T: e.Type()}
	})
}

// readsTime reports whether e reads the table's time column. If the time is nested in a struct column, path lists the field names that lead to it.
func (r *rowFilter) readsTime(e expr.Expr, path []string) bool {
	switch e := e.(type) {
	case *expr.Column:
		return len(path) == 0 && slices.ContainsFunc(r.keys.scan.Columns, func(c logical.ScanColumn) bool {
			return c.Field.ID == e.ID && holds(c, r.time)
		})
	case *expr.Call:
		name, ok := fieldName(e)
		return ok && len(path) > 0 && strings.EqualFold(name, path[len(path)-1]) && r.readsTime(e.Args[0], path[:len(path)-1])
	}
	return false
}

// holds reports whether c is the column time, or the struct that contains it.
func holds(c logical.ScanColumn, time *timecolumn.Column) bool {
	switch c.Source {
	case logical.EventTime:
		return time.Name == eventtime.Name
	case logical.EventTimeUTC:
		return time.Name == eventtime.UTCName
	}
	return c.Source == logical.Data && c.Index == time.Index
}

// restricts reports whether e can be true only if some condition on the partition columns or on the time column holds. If negated is set, it examines
// NOT e instead.
func (r *rowFilter) restricts(e expr.Expr, negated bool) bool {
	if r.keys.takes(e) {
		return true
	}
	call, ok := e.(*expr.Call)
	if !ok {
		return false
	}
	part := func(a expr.Expr) bool { return r.restricts(a, negated) }
	switch name := call.Name[strings.IndexByte(call.Name, ':')+1:]; name {
	case "and", "or":
		if (name == "and") != negated {
			return slices.ContainsFunc(call.Args, part)
		}
		return allOf(call.Args, part)
	case "not":
		return r.restricts(call.Args[0], !negated)
	case "=", "<=>", "in", "like", "starts_with", "<>":
		if negated != (name == "<>") {
			return false
		}
	case "<", "<=", ">", ">=":
	default:
		return false
	}
	found := false
	bounds.Needs(e, func(c *expr.Column, need bounds.Need) { found = found || r.isTime(c.ID) && need&bounds.Range != 0 })
	return found && len(expr.Columns(e)) == 1 && !bounds.Recurs(e)
}

// test sets keep[i] to false for each partition or file i in which no row can satisfy the conditions, given its leading
// partition columns and its times.
func (r *rowFilter) test(ctx context.Context, typed []arrow.Array, rows []timecolumn.Range, keep []bool) error {
	if len(r.conds) == 0 {
		return nil
	}
	var b expr.Builder
	cond := b.All(r.conds)
	if b.Err != nil {
		return b.Err
	}
	values := make([]*bounds.Column, len(r.keys.scan.Table.Partition))
	for i, a := range typed {
		if a.DataType().ID() != arrow.NULL {
			values[i] = &bounds.Column{Value: a}
		}
	}
	possible := make([]bool, len(keep))
	test := func(time *bounds.Column) {
		verdicts := bounds.Test(r.keys.context(ctx), cond, len(keep), func(c *expr.Column) *bounds.Column {
			if i := r.keys.key(c.ID); i >= 0 {
				return values[i]
			} else if r.isTime(c.ID) {
				return time
			}
			return nil
		})
		for i, v := range verdicts {
			possible[i] = possible[i] || v != bounds.None
		}
	}
	if r.timeID == 0 {
		test(nil)
	} else {
		r.time.Bounds(rows, test)
	}
	for i := range keep {
		keep[i] = keep[i] && possible[i]
	}
	return context.Cause(ctx)
}

// times returns the time range that each partition's rows can have. The first columns of keys hold the partition values.
func (r *rowFilter) times(keys arrow.Record, columns int) []timecolumn.Range {
	out, values := make([]timecolumn.Range, keys.NumRows()), make([]catalog.Value, columns)
	for i := range out {
		for j := range values {
			values[j] = catalog.Value{Null: true}
			if texts, ok := keys.Column(j).(*array.String); ok && texts.IsValid(i) {
				values[j] = catalog.Value{Text: texts.Value(i)}
			}
		}
		out[i] = r.time.Rows(values)
	}
	return out
}

// outerConditions returns, for each scan ID, the conditions above the scan that its rows must satisfy, rewritten over the scan's columns. These are the
// conditions that could not be pushed through a security barrier (logical.Project.Barrier).
func outerConditions(n logical.Node) map[uint32][]expr.Expr {
	found, seen := map[uint32][]expr.Expr{}, map[uint32]bool{}
	var walk func(n logical.Node, conds []expr.Expr)
	walk = func(n logical.Node, conds []expr.Expr) {
		switch n := n.(type) {
		case *logical.Scan:
			if _, twice := found[n.ID]; twice || n.Sample != nil {
				conds = nil
			}
			found[n.ID] = conds
			return
		case *logical.Filter:
			walk(n.Input, slices.Concat(conds, n.Conds))
			return
		case *logical.Project:
			walk(n.Input, belowProject(n, conds))
			return
		case *logical.Join: // a row filter with a subquery
			if n.Kind == logical.Semi || n.Kind == logical.Anti || n.Kind == logical.Mark {
				walk(n.Left, conds)
				walk(n.Right, nil)
				return
			}
		case *logical.Shared:
			if seen[n.ID] {
				return
			}
			seen[n.ID] = true
		}
		for _, in := range n.Inputs() {
			walk(in, nil)
		}
	}
	walk(n, nil)
	return found
}

// belowProject rewrites conds over the input columns of p. It omits conditions that would become volatile or too large.
func belowProject(p *logical.Project, conds []expr.Expr) (out []expr.Expr) {
	value := valuesOf(p.Out, p.Exprs)
	for _, e := range conds {
		if e, ok := expr.Inline(e, value); ok && !expr.IsVolatile(e) {
			out = append(out, e)
		}
	}
	return out
}
