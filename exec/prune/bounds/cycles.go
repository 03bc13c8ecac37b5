package bounds

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Recurs reports whether cond reads a part of a time that starts again, such as the hour. It may then hold in any period.
func Recurs(cond expr.Expr) (found bool) {
	expr.Walk(cond, func(e expr.Expr) bool {
		if call, ok := e.(*expr.Call); ok {
			o, _, _ := orderOf(call)
			inner := call.Guarded()
			found = found || o.Cycle != nil || (inner != nil && Recurs(inner))
		}
		return !found
	})
	return found
}

// inCycle returns the bounds of a part of a time, given its values at the bounds of the time. Where the part starts
// again, as in the days 30, 31 and 1, the rows before and after that are two alternatives.
func (t *tester) inCycle(c *funcs.Cycle, times, parts span) span {
	least, largest := array.NewInt32Builder(t.c.Mem), array.NewInt32Builder(t.c.Mem)
	defer least.Release()
	defer largest.Release()
	var asked, after, divided bool
	for i := range t.zones {
		if !parts.known(i) {
			least.AppendNull()
			largest.AppendNull()
			continue
		}
		first, last := parts.least.(*array.Int32).Value(i), parts.largest.(*array.Int32).Value(i)
		wraps := first > last
		if wraps && !asked {
			asked = true
			after, divided = t.alternative()
		}
		switch {
		case clockAt(times.largest, i)-clockAt(times.least, i) > c.Seconds, wraps && !divided:
			first, last = c.First, c.Last
		case wraps && after:
			first = c.First
		case wraps:
			last = c.Last
		}
		least.Append(first)
		largest.Append(last)
	}
	return span{t.keep(least.NewArray()), t.keep(largest.NewArray())}
}

// clockAt returns a valid date, timestamp or ISO time in seconds since 1970, as a cast to timestamp reads it.
func clockAt(a arrow.Array, i int) (sec int64) {
	switch a := a.(type) {
	case *array.Date32:
		sec = int64(a.Value(i)) * day
	case *array.String:
		v, _ := datatype.ParseTimestamp([]byte(a.Value(i)))
		sec, _ = datatype.SplitTimestamp(v)
	default:
		sec, _ = secondsAt(a, i, false)
	}
	return sec
}
