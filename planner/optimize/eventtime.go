package optimize

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
)

// expandEventTime replaces the columns $time and $time_utc of scans with their expressions. Workers do not know these
// columns, so it also runs if it is turned off.
func expandEventTime(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	screened := screenedScans(n)
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		s, ok := n.(*logical.Scan)
		if !ok {
			return n, nil
		}
		x := &timeExpander{env: env, from: s, scan: new(*s), counts: !screened[s.ID]}
		if s.Divides != nil {
			x.scan.Divides = divider(s, env.Session)
		}
		n = x.expand()
		return n, x.Err
	})
}

// screenedScans returns the IDs of the scans that return rows which a row filter hides later. A warning about those
// rows would reveal that they meet the user's conditions.
func screenedScans(n logical.Node) set {
	screened := set{}
	logical.Walk(n, func(n logical.Node) bool {
		p, ok := n.(*logical.Project)
		if !ok || !p.Barrier {
			return true
		}
		filters := false
		logical.Walk(p, func(n logical.Node) bool {
			switch n := n.(type) {
			case *logical.Scan:
				screened[n.ID] = screened[n.ID] || filters
			case *logical.Project, *logical.Union:
			default:
				filters = true
			}
			return true
		})
		return false
	})
	return screened
}

// timeExpander expands the event time of one scan. A row has the time of its columns, or else its own time.
//
// A condition on the time becomes up to three. The first tests the columns and keeps NULL, so that decoders and
// statistics apply it. The second tests the own time, and the last counts and drops the rows that have neither.
type timeExpander struct {
	expr.Builder
	env        *Env
	from, scan *logical.Scan
	counts     bool

	fields []logical.Field // $time and $time_utc
	// Their values. own is nil unless the records may have times of their own.
	ofColumns, own, whole []expr.Expr
}

func (x *timeExpander) expand() logical.Node {
	x.scan.Columns, x.scan.Filters = slices.DeleteFunc(slices.Clone(x.from.Columns), isComputed), nil
	if x.findValues(); x.Err != nil {
		return nil
	}
	var known []expr.Expr
	for _, cond := range x.from.Filters {
		if test := x.addCondition(cond); test != nil && !expr.Contains(known, test) {
			known = append(known, test)
		}
	}
	if known != nil && x.Err == nil {
		x.scan.Filters = append(x.scan.Filters, x.Call(funcs.HasTime, x.value(x.All(known)), x.path()))
	}
	if x.fields == nil {
		return x.scan
	}
	if x.from.Sample != nil {
		x.scan.Sample = new(*x.from.Sample)
		x.scan.Sample.On = logical.MapList(x.from.Sample.On, x.value)
	}
	out := x.from.Fields()
	return &logical.Project{Input: x.scan, Out: out, Exprs: substituteAll(logical.Columns(out), x.fields, x.whole)}
}

func (x *timeExpander) findValues() {
	times := slices.DeleteFunc(slices.Clone(x.from.Columns), func(c logical.ScanColumn) bool { return !isComputed(c) })
	for _, c := range times {
		x.fields, x.ofColumns = append(x.fields, c.Field), append(x.ofColumns, c.Value)
	}
	x.whole = slices.Clone(x.ofColumns)
	if len(times) == 0 || x.env.hidesData() { // any key may be that of a hidden column
		return
	}
	e := eventtime.Of(x.from.Table)
	keys := e.OwnKeys(x.from.Table)
	if keys == nil {
		return
	}
	text := addColumn(x.env, x.scan, "$own_time", logical.OwnTime, keys...)
	for i, c := range times {
		inUTC := c.Source == logical.EventTimeUTC && !eventtime.IsUTC(x.env.Session.Zone)
		x.own = append(x.own, e.Own(&x.Builder, text, inUTC))
		x.whole[i] = x.Call("coalesce", c.Value, x.own[i])
	}
}

func (x *timeExpander) value(e expr.Expr) expr.Expr { return substitute(e, x.fields, x.whole) }

// addCondition adds the filters for cond. If they keep rows only for counting, it returns the test that these fail.
func (x *timeExpander) addCondition(cond expr.Expr) (known expr.Expr) {
	at := slices.IndexFunc(x.fields, func(f logical.Field) bool { return slices.Contains(expr.Columns(cond), f.ID) })
	if at < 0 {
		x.addFilter(cond, nil)
		return nil
	}
	time, stored := x.fields[at].Column(cond.Span()), x.ofColumns[at]
	nulls := slices.Repeat([]expr.Expr{expr.Null(datatype.Timestamp)}, len(x.fields))
	timeless := expr.Fold(substitute(cond, x.fields, nulls), x.env.Session)
	kept, keepsAllNulls := cond, false
	switch {
	case !x.counts:
	case isDerived(x.from, cond): // it leaves the rows without a time for the other conditions to count
		kept, keepsAllNulls = x.or(cond, x.Call("isnull", time)), true
	case expr.IsNull(timeless):
		known, keepsAllNulls = x.hasTime(at), true
		kept = x.or(cond, x.Call("isnull", time))
	case slices.ContainsFunc(expr.Conjuncts(expr.Disjuncts(timeless)...), expr.IsNull): // other columns may decide
		known = cond
		kept = x.or(cond, x.Call("and", x.Call("isnull", time), x.Call("isnull", timeless)))
	}
	switch {
	case x.Err != nil:
	case x.own != nil:
		x.addFilter(substitute(cond, x.fields, x.ofColumns), stored)
		x.addFilter(x.or(x.Call("isnotnull", stored), substitute(kept, x.fields, x.own)), nil)
	case keepsAllNulls:
		x.addFilter(x.value(cond), stored)
	default:
		x.addFilter(x.value(kept), nil)
	}
	return known
}

// hasTime returns the test that x.fields[i] is not NULL, which is cheaper than its value.
func (x *timeExpander) hasTime(i int) expr.Expr {
	has := x.Call("isnotnull", x.ofColumns[i])
	if x.own == nil {
		return has
	}
	return x.Call("or", has, x.Call("isnotnull", x.own[i]))
}

// addFilter adds cond and its storedBound. Both keep the rows in which unlessNull is NULL, if that is not nil.
func (x *timeExpander) addFilter(cond, unlessNull expr.Expr) {
	bound, err := storedBound(cond, x.env.Session.Zone)
	x.Err = cmp.Or(x.Err, err)
	if unlessNull != nil {
		cond = x.or(cond, x.Call("isnull", unlessNull))
		if bound != nil {
			bound = x.or(bound, x.Call("isnull", expr.Children(bound)[0]))
		}
	}
	if bound != nil && !expr.Contains(x.from.Filters, bound) {
		x.scan.Filters = slices.Insert(x.scan.Filters, 0, bound)
	}
	x.scan.Filters = append(x.scan.Filters, cond)
}

func (x *timeExpander) or(a, b expr.Expr) expr.Expr {
	either := x.Call("or", a, b)
	if x.Err == nil && (expr.IsTentative(a) || expr.IsTentative(b)) {
		return expr.Tentative(either)
	}
	return either
}

// path returns the place of a row for messages.
func (x *timeExpander) path() expr.Expr {
	if x.scan.Table.Handler != "" {
		return expr.String(x.scan.Table.FullName())
	}
	for _, c := range slices.Backward(x.scan.Columns) {
		if c.Source == logical.FileName {
			return c.Field.Column(x.scan.At)
		}
	}
	return addColumn(x.env, x.scan, eventtime.Path, logical.FileName)
}

// addColumn adds a hidden string column to s.
func addColumn(env *Env, s *logical.Scan, name string, source logical.ColumnSource, path ...string) expr.Expr {
	f := logical.Field{ID: env.NewID(), Name: name, T: datatype.String, Hidden: true}
	s.Columns = append(slices.Clip(s.Columns), logical.ScanColumn{Field: f, Source: source, Path: path})
	return f.Column(s.At)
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
