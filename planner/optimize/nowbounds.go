package optimize

import (
	"slices"
	"time"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file draws conclusions from the conditions that compareWithNow has made.

// onEitherClock returns a condition that follows from cond and does not read the record, so that it can prune: the
// timestamp in cond was written either with an offset or without.
func onEitherClock(cond expr.Expr, session *time.Location) expr.Expr {
	var found []expr.Expr
	expr.Walk(cond, func(e expr.Expr) bool {
		if x, _ := eventtime.Unconverted(e); x != nil && !expr.Contains(found, e) {
			found = append(found, e)
		}
		return true
	})
	if len(found) != 1 {
		return cond
	}
	var b expr.Builder
	fromUTC := func(x expr.Expr) expr.Expr { return b.Call("from_utc_timestamp", x, expr.String(session.String())) }
	x, zone := eventtime.Unconverted(found[0])
	values := []expr.Expr{fromUTC(x), x}
	if zone != "" {
		values[1] = fromUTC(b.Call("to_utc_timestamp", x, expr.String(zone)))
	}
	if b.Err != nil { // cond itself is right, but prunes nothing
		return cond
	}
	return expr.Any(logical.MapList(values, func(value expr.Expr) expr.Expr {
		return expr.Rewrite(cond, func(e expr.Expr) expr.Expr {
			if expr.Equal(e, found[0]) {
				return value
			}
			return e
		})
	}))
}

// divider returns logical.Scan.Divides for the filters of s. Filters that treat all of the past alike are about
// times to come, of which the age of a file tells nothing.
func divider(s *logical.Scan, session *funcs.Session) func(first, last time.Time) bool {
	divides := func(first, last time.Time) bool {
		before, after := outcomesAt(s, first, session), outcomesAt(s, last, session)
		return len(before) == 0 || !slices.Equal(before, after)
	}
	justNow := session.Now.In(session.Zone).Add(-time.Second)
	return func(first, last time.Time) bool {
		return divides(time.Unix(0, 0).UTC(), justNow) && divides(first, last)
	}
}

// outcomesAt returns the results of the comparisons of order in the filters of s that only the event time decides.
func outcomesAt(s *logical.Scan, at time.Time, session *funcs.Session) (outcomes []bool) {
	columns := eventColumns(s)
	withTime := func(e expr.Expr) expr.Expr {
		if x, _ := eventtime.Unconverted(e); x != nil {
			return x
		}
		for _, c := range columns {
			r := rowFilter{keys: &keyFilter{scan: s}, time: c}
			if !r.readsTime(e, c.Path) {
				continue
			}
			if value, err := expr.NewCast(expr.String(at.Format(time.DateTime)), e.Type(), s.At); err == nil {
				return value
			}
		}
		return e
	}
	for _, cond := range (&keyFilter{scan: s}).stated().Own {
		expr.Walk(cond, func(e expr.Expr) bool {
			if call, ok := e.(*expr.Call); !ok || !slices.Contains([]string{"<", "<=", ">", ">="}, call.Operator()) {
				return true
			}
			if outcome := expr.Fold(expr.Rewrite(e, withTime), session); expr.IsTrue(outcome) || expr.IsFalse(outcome) {
				outcomes = append(outcomes, expr.IsTrue(outcome))
			}
			return false
		})
	}
	return outcomes
}
