package optimize

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file finds the places of a plan where values from files meet the current time.

// clocks says which times a value is computed from.
type clocks uint8

const (
	ofRow     clocks = 1 << iota // any value of a record
	ofStored                     // a timestamp that is in UTC if it was written with an offset
	ofNow                        // the current time
	zoneNamed                    // the query converts it between zones, so its author knows its clock
	zoneShown                    // an instant that is shown in another zone, which matters once it loses that zone
	rowAsUTC                     // a number for which the time of a row was taken to be in UTC
	nowAsUTC                     // likewise for the current time
)

// in returns the clocks of a column or field of type t, within something that has the clocks c.
func (c clocks) in(t arrow.DataType) clocks {
	if datatype.IsTimestamp(t) || datatype.IsNested(t) {
		return c
	}
	return c &^ ofStored
}

// nowFlow follows times through a plan.
type nowFlow struct {
	columns map[uint32]clocks
	exprs   map[expr.Expr]clocks
	values  map[uint32][]expr.Expr // what each column is computed from
	meeting map[*expr.Call]bool    // the comparisons and differences of a time of a row and the current time
	met     set                    // the columns that these depend on
}

func usesNow(n logical.Node) (found bool) {
	logical.Walk(n, func(n logical.Node) bool {
		eachExpr(n, func(e expr.Expr) { found = found || eventtime.UsesNow(e) })
		return !found
	})
	return found
}

func eachExpr(n logical.Node, f func(expr.Expr)) {
	logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		f(e)
		return e
	})
}

// visit must get the inputs of a node first.
func (f *nowFlow) visit(n logical.Node) (logical.Node, error) {
	switch n := n.(type) {
	case *logical.Scan:
		f.visitScan(n)
	case *logical.Project:
		f.define(n.Out, n.Exprs)
	case *logical.Union, *logical.Shared:
		for _, in := range n.Inputs() {
			f.define(n.Fields(), logical.Columns(in.Fields()))
		}
	case *logical.Aggregate:
		f.define(n.Out, n.Keys)
		for _, call := range n.Calls {
			f.defineChoice(call.Out, call.Args)
		}
	case *logical.GroupingSets:
		f.define(n.Out, groupingKeys(n))
	case *logical.Generate:
		for _, out := range n.Out {
			f.define(slices.Repeat([]logical.Field{out}, len(n.Args)), n.Args)
			f.columns[out.ID] = f.columns[out.ID].in(out.T)
		}
	case *logical.Window:
		for _, call := range n.Calls {
			f.defineChoice(call.Out, call.Args)
		}
	}
	eachExpr(n, func(e expr.Expr) { f.of(e) })
	return n, nil
}

func groupingKeys(n *logical.GroupingSets) (keys []expr.Expr) {
	for i, id := range n.Keys {
		keys = append(keys, &expr.Column{ID: id, T: n.Out[i].T})
	}
	return keys
}

func (f *nowFlow) visitScan(s *logical.Scan) {
	for _, c := range s.Columns {
		switch c.Source {
		case logical.Data, logical.EventTimeUTC, logical.Line:
			f.columns[c.Field.ID] = (ofRow | ofStored).in(c.Field.T)
		case logical.EventTime:
			f.columns[c.Field.ID] = ofRow
		}
	}
}

func (f *nowFlow) define(out []logical.Field, values []expr.Expr) {
	for i, e := range values {
		id := out[i].ID
		f.columns[id] |= f.of(e)
		f.values[id] = append(f.values[id], e)
	}
}

// defineChoice is define for aggregates and window functions that return one of their values, such as max and lag.
func (f *nowFlow) defineChoice(out logical.Field, args []expr.Expr) {
	if len(args) > 0 && datatype.Equal(out.T, args[0].Type()) && !datatype.IsNested(out.T) {
		f.define([]logical.Field{out}, args[:1])
	}
}

func (f *nowFlow) of(e expr.Expr) clocks {
	if col, ok := e.(*expr.Column); ok {
		return f.columns[col.ID]
	}
	all, ok := f.exprs[e]
	if ok {
		return all
	}
	meet := false
	for _, child := range expr.Children(e) {
		c := f.of(child)
		meet = meet || c&ofRow != 0 && all&ofNow != 0 || c&ofNow != 0 && all&ofRow != 0
		all |= c
	}
	if call, ok := e.(*expr.Call); ok && meet && relates(call) {
		onOneClock := (all&rowAsUTC == 0) == (all&nowAsUTC == 0)
		if onOneClock && all&zoneNamed == 0 {
			f.meeting[call] = true
			f.noteMet(call)
		}
		all = 0
	} else if ok {
		all = clocksOfCall(call, all)
	}
	f.exprs[e] = all
	return all
}

// relates reports whether call compares its arguments or takes their difference.
func relates(call *expr.Call) bool {
	switch dialect.PlainName(call.Name) {
	case "-", "datediff", "date_diff", "months_between":
		return !datatype.IsMoment(call.T)
	}
	return datatype.Equal(call.T, datatype.Bool)
}

// clocksOfCall returns the clocks of a call whose arguments have the given ones.
func clocksOfCall(call *expr.Call, args clocks) clocks {
	if eventtime.IsNow(call) {
		return ofNow
	}
	if args == 0 || datatype.Equal(call.T, datatype.Bool) {
		return 0
	}
	name, from := dialect.PlainName(call.Name), call.Args[0].Type()
	namesZone := strings.Contains(name, "timezone") || strings.Contains(name, "utc")
	countsInUTC := name == "to_epoch_milli" || name == expr.CastName && datatype.IsTimestamp(from) && datatype.IsNumeric(call.T)
	isInstant := datatype.IsTimestampTZ(call.T) || datatype.Equal(call.T, datatype.TimestampLTZ)
	switch {
	case name == "at_timezone" && isInstant:
		return args | zoneShown
	case namesZone, args&zoneShown != 0 && !isInstant:
		return args | zoneNamed
	case countsInUTC && args&ofRow != 0:
		return args | rowAsUTC
	case countsInUTC:
		return args | nowAsUTC
	case parsesTime(call) && args&ofRow != 0:
		return args | ofStored
	case datatype.IsNested(from):
		return args.in(call.T)
	case name == funcs.EventTime:
		return args &^ ofStored
	}
	return args
}

// parsesTime reports whether call reads a string as a timestamp column would.
func parsesTime(call *expr.Call) bool {
	name := dialect.PlainName(call.Name)
	converts := name == expr.CastName || name == funcs.WrittenValue
	return converts && datatype.IsTimestamp(call.T) && datatype.IsText(call.Args[0].Type())
}

func (f *nowFlow) noteMet(e expr.Expr) {
	for _, id := range f.met.lend(e) {
		for _, value := range f.values[id] {
			f.noteMet(value)
		}
	}
}

// meetsEventTime reports whether the event time of s, or a column that holds it, meets the current time.
func (f *nowFlow) meetsEventTime(s *logical.Scan, e *eventtime.Time) bool {
	return e != nil && slices.ContainsFunc(s.Columns, func(c logical.ScanColumn) bool {
		return f.met[c.Field.ID] && (c.Source == logical.EventTime || slices.Contains(e.Columns(), c.Field.Name))
	})
}
