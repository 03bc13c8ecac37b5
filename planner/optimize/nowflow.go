package optimize

import (
	"slices"
	"time"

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
type clocks uint16

const (
	ofRow     clocks = 1 << iota // any value of a record
	ofStored                     // a timestamp that is in UTC if it was written with an offset
	ofNow                        // the current time
	zoneNamed                    // the query converts it between zones, so its author knows its clock
	zoneShown                    // an instant that is shown in another zone, which matters once it loses that zone
	rowAsUTC                     // a number for which the time of a row was taken to be in UTC
	nowAsUTC                     // likewise for the current time
	offClock                     // it is from a column whose timestamps may be on another clock than the session's
	untraced                     // no twin can follow it, or it may be an absolute time, whose meaning a twin would change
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
	zone    *time.Location // of the session
	columns map[uint32]clocks
	exprs   map[expr.Expr]clocks
	values  map[uint32][]expr.Expr // what each column is computed from
	meeting map[*expr.Call]bool    // where a time of a row meets the current time; true if it is converted there
	met     set                    // the columns that these depend on
	unsure  bool                   // a timestamp that may need a conversion meets the current time without one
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
	if w, ok := n.(*logical.Window); ok && w.Pattern != nil {
		for _, v := range slices.Concat(w.Pattern.Operands, w.Pattern.Measures) {
			for _, e := range v.Args {
				f(e)
			}
		}
		for _, e := range w.Pattern.Defines {
			f(e)
		}
	}
}

// visit must get the inputs of a node first.
func (f *nowFlow) visit(n logical.Node) (logical.Node, error) {
	switch n := n.(type) {
	case *logical.Scan:
		f.visitScan(n)
	case *logical.Project:
		f.define(n.Out, n.Exprs)
	case *logical.Values:
		for _, row := range n.Rows {
			f.define(n.Fields(), row)
		}
		f.noteAlternatives(n.Fields())
	case *logical.Union, *logical.Shared:
		for _, in := range n.Inputs() {
			f.define(n.Fields(), logical.Columns(in.Fields()))
		}
		f.noteAlternatives(n.Fields())
	case *logical.SetOp:
		for i, column := range logical.Columns(n.Left.Fields()) {
			f.defineUntraced(n.Out[i], column)
		}
	case *logical.Transform:
		for _, out := range n.Out {
			f.defineUntraced(out, n.Args...)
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
		if p := n.Pattern; p != nil {
			for i, c := range p.Columns {
				f.defineUntraced(c, p.Inputs[i])
			}
			for _, v := range slices.Concat(p.Operands, p.Measures) {
				f.defineUntraced(v.Out, v.Args...)
			}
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
	event, mayHaveOffsets := eventtime.Of(s.Table), hasRecords(s) && !eventtime.IsUTC(f.zone)
	for _, c := range s.Columns {
		switch c.Source {
		case logical.Data, logical.EventTimeUTC, logical.Line:
			f.columns[c.Field.ID] = (ofRow | ofStored).in(c.Field.T)
			if zone := event.ZoneOf(c.Field.Name); mayHaveOffsets || zone != "" && zone != f.zone.String() {
				f.columns[c.Field.ID] |= offClock
			}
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

// defineUntraced is define for a column that gets no twin.
func (f *nowFlow) defineUntraced(out logical.Field, from ...expr.Expr) {
	f.define(slices.Repeat([]logical.Field{out}, len(from)), from)
	if f.columns[out.ID]&ofStored != 0 {
		f.columns[out.ID] |= untraced
	}
}

// defineChoice is define for aggregates and window functions. Those like max and lag get twins.
func (f *nowFlow) defineChoice(out logical.Field, args []expr.Expr) {
	if len(args) > 0 && datatype.Equal(out.T, args[0].Type()) && !datatype.IsNested(out.T) {
		f.define([]logical.Field{out}, args[:1])
	} else if isCount := datatype.IsInteger(out.T); !isCount {
		f.defineUntraced(out, args...)
	}
}

// noteAlternatives is for columns that have one of their values in each row.
func (f *nowFlow) noteAlternatives(out []logical.Field) {
	for _, c := range out {
		if f.mixesAbsolute(f.values[c.ID]) {
			f.columns[c.ID] |= untraced
		}
	}
}

// mixesAbsolute reports whether one of the values counts from now, and another is an absolute time.
func (f *nowFlow) mixesAbsolute(values []expr.Expr) bool {
	isRelative := func(e expr.Expr) bool { return f.of(e)&ofNow != 0 }
	isAbsolute := func(e expr.Expr) bool {
		return f.of(e) == 0 && !expr.IsNull(e) && !datatype.Equal(e.Type(), datatype.Bool)
	}
	return slices.ContainsFunc(values, isRelative) && slices.ContainsFunc(values, isAbsolute)
}

// losesTrace reports whether e chooses between a relative and an absolute time, or nests a stored one.
func (f *nowFlow) losesTrace(e expr.Expr) bool {
	parts := expr.Children(e)
	isStored := func(e expr.Expr) bool { return f.of(e)&ofStored != 0 && !datatype.IsNested(e.Type()) }
	if datatype.IsNested(e.Type()) && slices.ContainsFunc(parts, isStored) {
		return true
	}
	call, isCall := e.(*expr.Call)
	chooses := !isCall || slices.Contains(choosers, dialect.PlainName(call.Name))
	return chooses && f.mixesAbsolute(parts)
}

var choosers = []string{"greatest", "least", "coalesce", "nvl", "nvl2", "ifnull", "if", "in", "array"}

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
	if f.losesTrace(e) {
		all |= untraced
	}
	if call, ok := e.(*expr.Call); ok && meet && relates(call) {
		onOneClock := (all&rowAsUTC == 0) == (all&nowAsUTC == 0)
		if onOneClock && all&zoneNamed == 0 {
			const doubtful = ofStored | offClock | untraced
			f.meeting[call] = all&untraced == 0
			f.unsure = f.unsure || all&doubtful == doubtful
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
	countsInUTC := name == "to_epoch_milli" || name == expr.CastName && datatype.IsTimestamp(from) && datatype.IsNumeric(call.T)
	isInstant := datatype.IsTimestampTZ(call.T) || datatype.Equal(call.T, datatype.TimestampLTZ)
	switch {
	case name == "at_timezone" && isInstant:
		return args | zoneShown
	case eventtime.NamesZone(call), args&zoneShown != 0 && !isInstant:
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
