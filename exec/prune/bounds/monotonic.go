package bounds

import (
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// This file computes the bounds of a call from those of its argument. Functions declare where that is valid: see funcs.Order.

// varying returns the index of the only non-constant argument of e. It returns -1 if there is not exactly one, or if e is volatile or has a lambda
// argument.
func varying(e *expr.Call) int {
	at := slices.IndexFunc(e.Args, func(a expr.Expr) bool { return !isConstant(a) })
	if at < 0 || e.Volatile || len(e.Lambdas) > 0 || !allConstant(e.Args[at+1:]) {
		return -1
	}
	return at
}

// orderOf returns how e follows the order of its only non-constant argument, and the index of that.
func orderOf(e *expr.Call) (o funcs.Order, at int, ok bool) {
	rule := e.Traits().Order
	if rule == nil {
		return o, 0, false
	}
	at = varying(e)
	if at >= 0 {
		o, ok = rule(e, at)
	}
	return o, at, ok
}

// orderedColumn returns the column whose minimum and maximum determine the bounds of e, or nil if there is none.
func orderedColumn(e expr.Expr) *expr.Column {
	switch e := e.(type) {
	case *expr.Column:
		return e
	case *expr.Call:
		if inner := e.Guarded(); inner != nil {
			return orderedColumn(inner)
		}
		if _, at, ok := orderOf(e); ok {
			return orderedColumn(e.Args[at])
		}
	}
	return nil
}

// span holds a lower and an upper bound for each zone.
type span struct{ least, largest arrow.Array }

func (s span) known(i int) bool { return !vec.IsNull(s.least, i) && !vec.IsNull(s.largest, i) }

// both reports whether both bounds of zone i pass a test.
func (s span) both(test func(arrow.Array, int) bool, i int) bool {
	return test(s.least, i) && test(s.largest, i)
}

// through derives the summary of a call that keeps the order from the summary of its argument. It returns the zero
// summary for any other call.
func (t *tester) through(e *expr.Call) summary {
	if inner := e.Guarded(); inner != nil { // a summary only rules out NULL where it also rules out errors
		return t.summarize(inner)
	}
	o, at, ok := orderOf(e)
	if !ok || (o.Unless != nil && o.Unless(t.c)) {
		return summary{}
	}
	in := t.summarize(e.Args[at])
	bounded := in.least.Array != nil && in.largest.Array != nil && !in.exact
	if !bounded || (o.NeedsISO && !in.iso) {
		return summary{}
	}
	if t.showsWrongUnit(e, o, &in) {
		return summary{}
	}
	clocks := t.clocksOf(o, &in)
	args, ok := t.arguments(o, &in, clocks)
	if !ok {
		return summary{}
	}
	call := &expr.Call{Name: e.Name, Args: slices.Clone(e.Args), T: e.T, Kernel: e.Kernel}
	call.Args[at] = &expr.Column{T: e.Args[at].Type()}
	results := span{t.apply(call, args.least), t.apply(call, args.largest)}
	switch {
	case o.Descending:
		results = span{results.largest, results.least}
	case o.Cycle != nil:
		results = t.inCycle(o.Cycle, args, results)
	}
	out := t.whereOrdered(o, &in, args, t.widened(results, o.GivesSeconds, clocks, o.ResultMargin))
	if o.NeedsISO && slices.Contains(out.nulls, All) {
		if meant, ok := t.despiteErrors(e, at); ok {
			return meant
		}
	}
	out.iso = o.WritesISO || (o.KeepsISO && in.iso)
	out.promised = in.promised && datatype.IsText(e.T)
	out.anyZone = in.anyZone && isTZ(e.T) && o.Zone == nil
	return out
}

// showsWrongUnit reports whether the statistics of all zones have Unix times in another unit than e takes. Their rows
// are then read, so that the call can give its advice.
func (t *tester) showsWrongUnit(e *expr.Call, o funcs.Order, in *summary) (found bool) {
	if !e.IsWatched() || o.PerSecond == 0 {
		return false
	}
	if areAssumed := t.column(orderedColumn(e)).Nulls == nil; areAssumed { // from the dates in paths, for each unit
		return false
	}
	for i := range t.zones {
		if has(in.largest, i) {
			factor := funcs.UnixUnit(o.PerSecond).Correction(in.largest.Array, i)
			if factor == 1 {
				return false
			}
			found = found || factor != 0
		}
	}
	return found
}

// despiteErrors is for a call that may refuse the layout of its ISO times with an error. If all zones were ruled out,
// the query would return no rows instead. So the times that the strings mean are an alternative.
func (t *tester) despiteErrors(e *expr.Call, at int) (meant summary, ok bool) {
	returnsTime := isTimestamp(e.T) || e.T.ID() == arrow.DATE32
	if !returnsTime || e.Traits().NeverFails.Holds(e) {
		return summary{}, false
	}
	cast, err := expr.NewCast(e.Args[at], e.T, e.At)
	if second, _ := t.alternative(); !second || err != nil {
		return summary{}, false
	}
	return t.summarize(cast), true
}

// arguments returns the values whose results bound those of all values that in summarizes.
func (t *tester) arguments(o funcs.Order, in *summary, c clocks) (args span, ok bool) {
	args = span{in.least.Array, in.largest.Array}
	switch {
	case o.Pattern != nil:
		return span{t.inPattern(args.least, o.Pattern, -1, c), t.inPattern(args.largest, o.Pattern, +1, c)}, true
	case o.DropsZ:
		spelledZ, ok := t.alternative()
		if spelledZ {
			args = span{t.respelled(args.least, withZ), t.respelled(args.largest, withZ)}
		}
		return args, ok
	}
	return t.widened(args, o.TakesSeconds, c, o.ArgMargin), true
}

// whereOrdered returns a summary with results as the bounds of those zones in which the order holds between args.
func (t *tester) whereOrdered(o funcs.Order, in *summary, args, results span) summary {
	rows, nulls := slices.Repeat([]int32{-1}, t.zones), make([]Verdict, t.zones)
	longYears := int32(t.zones) // the index of the bounds of all strings that begin with a plus sign
	given, least, largest := span{in.least.Array, in.largest.Array}, results.least, results.largest
	parses := o.NeedsISO && !o.KeepsISO && o.Pattern == nil
	for i := range rows {
		switch {
		case in.null(i) == All:
			nulls[i] = All
		case o.PerSecond > 0 && given.known(i) && afterCalendar(given.least, given.largest, i, o.PerSecond):
			if least.IsNull(i) { // and so are all later ones, unless they fail
				nulls[i] = All
			} else if hasLongYear(least, i) {
				rows[i] = longYears
			}
		case !args.known(i):
		case parses && hasLongYear(args.least, i):
			nulls[i] = All
		case parses && results.both(vec.IsNull, i) && isOrdinary(args.least, i): // the function does not take this layout
			nulls[i] = All
		case !results.known(i):
		case o.Within != nil && !args.both(o.Within, i):
		case o.FourDigitYears && !args.both(fourDigitYear, i):
		case o.Pattern != nil: // any row may fail to match
			rows[i] = int32(i)
		default: // a function that has a value at both bounds has one between them
			rows[i], nulls[i] = int32(i), in.null(i)
		}
	}
	if slices.Contains(rows, longYears) {
		least = t.keep(vec.Concat(t.c.Mem, []arrow.Array{least, expr.String("+").Value}))
		largest = t.keep(vec.Concat(t.c.Mem, []arrow.Array{largest, expr.String(",").Value}))
	}
	take := func(a arrow.Array) funcs.Vec { return funcs.Vec{Array: t.keep(vec.Take(t.c.Mem, a, rows))} }
	return summary{least: take(least), largest: take(largest), nulls: nulls}
}

// afterCalendar reports whether all numbers between two bounds denote times well after the year 9999, as happens when milliseconds are interpreted as
// seconds.
func afterCalendar(least, largest arrow.Array, i int, perSecond float64) bool {
	return numberAt(least, i)/perSecond > 1.1*datatype.MaxSecond && !math.IsNaN(numberAt(largest, i))
}

// hasLongYear reports whether a bound is the text of a time whose year has more than four digits. No SQL function can parse such a time.
func hasLongYear(bound arrow.Array, i int) bool {
	texts, ok := bound.(*array.String)
	return ok && strings.HasPrefix(texts.Value(i), "+")
}

// isOrdinary reports whether bound[i], an ISO 8601 time, is safely inside the supported range of dates. If such a time fails to parse, the cause can
// only be its format.
func isOrdinary(bound arrow.Array, i int) bool {
	day, ok := datatype.ParseDate([]byte(bound.(*array.String).Value(i)))
	return ok && day > datatype.MinDay+1 && day < datatype.MaxDay-1
}

// apply evaluates call, which reads a single column, for each value in bounds. The result is NULL where the evaluation fails.
func (t *tester) apply(call *expr.Call, bounds arrow.Array) arrow.Array {
	compute := func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
		rec := recordOf([]arrow.Array{args[0].Array}, n)
		defer rec.Release()
		return expr.EvalArray(c, call, rec)
	}
	fails := func(zone int64) bool {
		one := array.NewSlice(bounds, zone, zone+1)
		defer one.Release()
		out, err := compute(t.c, []funcs.Vec{{Array: one}}, 1)
		if err == nil {
			out.Release()
		}
		return err != nil
	}
	// Finding the zones that fail is slow. If the call fails for both bounds of many zones, as with numbers interpreted in the wrong unit, the remaining
	// zones are not tried.
	const many = 64
	if t.zones > many && fails(0) && fails(int64(t.zones-1)) {
		return t.keep(datatype.Nulls(t.c.Mem, call.T, t.zones))
	}
	out, err := funcs.Guarded(call.T, compute)(t.c, []funcs.Vec{{Array: bounds}}, t.zones)
	if err != nil {
		out = datatype.Nulls(t.c.Mem, call.T, t.zones)
	}
	return t.keep(out)
}

// numberAt returns the numeric value a[i] as a float64, possibly rounded.
func numberAt(a arrow.Array, i int) float64 {
	switch a := a.(type) {
	case *array.Int8:
		return float64(a.Value(i))
	case *array.Int16:
		return float64(a.Value(i))
	case *array.Int32:
		return float64(a.Value(i))
	case *array.Int64:
		return float64(a.Value(i))
	case *array.Float32:
		return float64(a.Value(i))
	case *array.Float64:
		return a.Value(i)
	case *array.Decimal128:
		if t, ok := a.DataType().(*arrow.Decimal128Type); ok {
			return a.Value(i).ToFloat64(t.Scale)
		}
	}
	return math.NaN()
}

// fourDigitYear reports whether a[i], a timestamp or a number of seconds since 1970, has a four-digit year in every time zone.
func fourDigitYear(a arrow.Array, i int) bool {
	sec, ok := secondsAt(a, i, true)
	return ok && sec > datatype.MinSecond+2*day && sec < datatype.MaxSecond-2*day
}
