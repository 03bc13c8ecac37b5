package calltest

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

var timeTypes = []arrow.DataType{datatype.Date, datatype.Timestamp, datatype.TimestampLTZ, datatype.TimestampTZ}

func isTime(t arrow.DataType) bool {
	return slices.ContainsFunc(timeTypes, func(u arrow.DataType) bool { return datatype.Equal(datatype.WithoutDigits(t), u) })
}

// orderConstants are the other arguments of the calls in this file, by type. Calls with three arguments only get those
// before the bar.
var orderConstants = []struct {
	t     arrow.DataType
	texts string
}{
	{datatype.Int, "1,10,-2|0,1000"},
	{datatype.Double, "|0.5"},
	{datatype.Timestamp, "2024-02-29 12:00:00|"},
	{datatype.Date, "|2024-03-31"},
	{datatype.TimestampTZ, "2024-03-01 02:30:00 Europe/Berlin|"},
	{datatype.DayTime, "0 01:30:00|0 12:00:00"},
	{datatype.YearMonth, "|0-1"},
	{datatype.String, "hour,day,month,T,Z, ,,yyyy-MM-dd,string,date|week,MM,MO,Europe/Berlin,America/Sao_Paulo,+05:30," +
		"timestamp,timestamp with time zone,int,uuuu-MM-dd,yyyy-dd-MM,yyyyMMddHH,YYYY-MM-dd,yyyy-MM-dd hh:mm:ss," +
		"yyyy-MM-dd HH:mm:ss,yyyy-MM-dd'T'HH:mm:ss'Z',yyyy-MM-dd'T'HH:mm:ssXXX,yyyy-MM-dd'T'HH:mm:ss.S'Z'," +
		"yyyy-MM-dd'T'HH:mm:ss[.SSS]'Z',%Y-%m-%d,%Y-%m-%d %T,%Y-%m-%dT%T.%fZ,%Y-%m-%dT%T%z,%Y%d"},
}

// clockChanges are times near which the clocks of a zone change, or a month, a year or the calendar ends.
var clockChanges = [][2]string{
	{"Europe/Berlin", "2024-03-31 01:00:00"}, {"Europe/Berlin", "2024-10-27 01:00:00"},
	{"America/Sao_Paulo", "2018-02-18 02:00:00"}, {"Pacific/Apia", "2011-12-30 10:00:00"},
	{"America/St_Johns", "2010-11-07 02:31:00"}, {"UTC", "2024-01-31 00:00:00"}, {"UTC", "2023-03-01 00:00:00"},
	{"UTC", "1970-01-01 00:00:00"}, {"Asia/Kolkata", "2025-01-01 00:00:00"},
}

type orderChecker struct {
	*testing.T
	r         *rand.Rand
	c         *funcs.Ctx
	zones     []*time.Location // of clockChanges
	few, many []expr.Expr      // constants
}

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func newOrderChecker(t *testing.T) *orderChecker {
	x := &orderChecker{T: t, r: rand.New(rand.NewPCG(7, 0))}
	session := &funcs.Session{Zone: time.UTC, Settings: map[string]string{settings.StrictTimestamps.Key: "false"}}
	session.Now = time.Unix(1.7e9, 0)
	x.c = &funcs.Ctx{Context: t.Context(), Mem: memory.DefaultAllocator, Warn: warning.Discard, Session: session}
	for _, group := range orderConstants {
		few, more, _ := strings.Cut(group.texts, "|")
		x.few = append(x.few, x.literals(group.t, few)...)
		x.many = append(x.many, x.literals(group.t, more)...)
	}
	x.many = append(x.many, x.few...)
	for _, change := range clockChanges {
		zone, err := time.LoadLocation(change[0])
		x.must(err)
		x.zones = append(x.zones, zone)
	}
	return x
}

func (x *orderChecker) must(err error) {
	if err != nil {
		x.Fatal(err)
	}
}

func (x *orderChecker) literals(t arrow.DataType, list string) (out []expr.Expr) {
	if list == "" {
		return nil
	}
	for text := range strings.SplitSeq(list, ",") {
		out = append(out, &expr.Literal{Value: x.typed(t, text)})
	}
	return out
}

func (x *orderChecker) typed(t arrow.DataType, texts ...string) arrow.Array {
	b := array.NewStringBuilder(x.c.Mem)
	b.AppendValues(texts, nil)
	cast, err := funcs.CastKernel(datatype.String, t)
	x.must(err)
	a, err := cast(x.c, []funcs.Vec{{Array: b.NewArray()}}, len(texts))
	x.must(err)
	return a
}

// calls yields the valid calls of f with up to three arguments, of which one is a column that needs no cast and the
// others are constants. It also yields the index of the column.
func (x *orderChecker) calls(f *funcs.Scalar, types ...arrow.DataType) iter.Seq2[*expr.Call, int] {
	others := [][][]expr.Expr{{nil}, nil, nil}
	for _, a := range x.many {
		others[1] = append(others[1], []expr.Expr{a})
	}
	for _, a := range x.few {
		for _, b := range x.few {
			others[2] = append(others[2], []expr.Expr{a, b})
		}
	}
	others = slices.DeleteFunc(others, func(lists [][]expr.Expr) bool {
		_, err := f.Bind(expr.Args(append(lists[0], expr.Int(1))))
		return err != nil && wrongCount.MatchString(err.Error())
	})
	return func(yield func(*expr.Call, int) bool) {
		for _, constants := range slices.Concat(others...) {
			for i := range len(types) * (len(constants) + 1) {
				at, column := i/len(types), expr.Expr(&expr.Column{ID: 1, Name: "x", T: types[i%len(types)]})
				e, err := expr.NewCall(f.Name, slices.Insert(slices.Clone(constants), at, column), diag.Span{})
				call, isCall := e.(*expr.Call)
				asWritten := err == nil && isCall && call.Name == f.Name && call.Args[at] == column
				if asWritten && !yield(call, at) {
					return
				}
			}
		}
	}
}

// A function of times takes or makes one, and does not take all other types in its place.
func TestFunctionsOfTimesDeclareOrder(t *testing.T) {
	x := newOrderChecker(t)
	x.few = slices.Concat(x.literals(datatype.String, "day"), x.literals(datatype.Int, "1"),
		x.literals(datatype.Timestamp, "2024-01-01"), x.literals(datatype.DayTime, "1 00:00:00"))
	x.many = x.few
	for f, family := range allScalars(t) {
		if f.Traits.Order != nil || f.Params != nil {
			continue
		}
		for call, at := range x.calls(f, append(timeTypes, datatype.String, datatype.BigInt, datatype.Double)...) {
			needsTime := isTime(call.Args[at].Type()) && !takesBoolean(f, call, at)
			makesTime := isTime(call.T) && !slices.ContainsFunc(call.Args, func(a expr.Expr) bool { return isTime(a.Type()) })
			hasBounds := !datatype.IsNested(call.T) && call.T.ID() != arrow.BOOL
			if hasBounds && (needsTime || makesTime || family == "Dates and times") {
				t.Errorf("%s: give %s a Traits.Order, or declare it unordered", expr.Print(call), f.Name)
				break
			}
		}
	}
}

// takesBoolean reports whether f takes a boolean as argument at of call, or as all arguments.
func takesBoolean(f *funcs.Scalar, call *expr.Call, at int) bool {
	args := expr.Args(call.Args)
	args[at] = funcs.Arg{Type: datatype.Bool}
	_, errOfOne := f.Bind(args)
	_, errOfAll := f.Bind(slices.Repeat(args[at:at+1], len(args)))
	return errOfOne == nil || errOfAll == nil
}

// The result for a value is within the bounds that a declared order derives from a smaller and a larger one.
func TestDeclaredOrders(t *testing.T) {
	x, rounds := newOrderChecker(t), scaletest.Count(t, 20)
	types := append(timeTypes, datatype.String, datatype.Int, datatype.BigInt, datatype.Double,
		datatype.Decimal(38, 0), datatype.Decimal(38, 9))
	for f := range allScalars(t) {
		if !mayKeepOrder(f) {
			continue
		}
		var checks []func()
		for call, at := range x.calls(f, types...) {
			if _, ok := f.Traits.Order(call, at); ok {
				checks = append(checks, func() { x.check(call, call.Args[at].Type()) })
			}
		}
		if len(checks) == 0 {
			t.Errorf("no call of %s keeps the order: add its arguments to orderConstants", f.Name)
			continue
		}
		for range rounds {
			oneOf(x.r, checks...)()
		}
	}
}

// values returns sorted values near a change of the clocks, and moves the session to that zone. The first is NULL.
func (x *orderChecker) values(t arrow.DataType) arrow.Array {
	change := x.r.IntN(len(clockChanges))
	x.c.Session.Zone = x.zones[change]
	x.c.Session.Settings[settings.DateFormatter.Key] = oneOf(x.r, "datetime", "datetime", "simple")
	base, err := time.Parse(time.DateTime, clockChanges[change][1])
	x.must(err)
	spread := time.Second * oneOf[time.Duration](x.r, 2, 3600, 3*3600, 3*86400, 60*86400, 800*86400)
	layout := oneOf(x.r, time.DateOnly, time.DateTime, time.RFC3339, "2006-01-02T15:04:05.000Z", "2006-01-02T15:04:05+09:00")
	unit, shift := oneOf[int64](x.r, 1, 1, 1000), oneOf(x.r, 0, 0, -base.Unix(), math.MaxInt32-base.Unix())
	texts := make([]string, 16)
	for i := range texts {
		at := base.Add(time.Duration(x.r.Int64N(int64(2*spread))) - spread)
		switch {
		case datatype.IsNumeric(t):
			texts[i] = fmt.Sprint((at.Unix() + shift) * unit)
		case datatype.IsText(t):
			texts[i] = at.Format(layout)
		case datatype.IsZoned(t):
			texts[i] = at.Format("2006-01-02 15:04:05.000 ") + oneOf(x.r, "UTC", "+14:00", clockChanges[change][0])
		default:
			texts[i] = at.Format("2006-01-02 15:04:05.000")
		}
	}
	a, rows := x.typed(t, texts...), []int32{-1}
	for i := range texts {
		if a.IsValid(i) {
			rows = append(rows, int32(i))
		}
	}
	slices.SortFunc(rows[1:], func(i, j int32) int { return vec.Compare(a, int(i), a, int(j)) })
	return vec.Take(x.c.Mem, a, rows)
}

// check makes each value a zone whose bounds are some of its neighbours.
func (x *orderChecker) check(e expr.Expr, of arrow.DataType) {
	var b expr.Builder
	if datatype.IsTimestampTZ(e.Type()) {
		e = b.Cast(e, oneOf(x.r, datatype.Timestamp, datatype.TimestampLTZ))
	}
	values := x.values(of)
	n := values.Len()
	schema := arrow.NewSchema([]arrow.Field{{Type: of, Nullable: true}}, nil)
	results, err := funcs.Guarded(e.Type(), func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
		return expr.EvalArray(c, e, array.NewRecord(schema, []arrow.Array{args[0].Array}, int64(n)))
	})(x.c, []funcs.Vec{{Array: values}}, n)
	x.must(err)
	from, to, nulls := make([]int32, n), make([]int32, n), []bounds.Verdict{bounds.All}
	for i := 1; i < n; i++ {
		from[i], to[i] = int32(max(1, i-x.r.IntN(4))), int32(min(n-1, i+x.r.IntN(4)))
		nulls = append(nulls, bounds.None)
	}
	least, largest := vec.Take(x.c.Mem, values, from), vec.Take(x.c.Mem, values, to)
	known := []*bounds.Column{1: {Least: least, Largest: largest, Nulls: nulls, ISOTime: datatype.IsText(of)}, 2: {Value: results}}
	cond := b.Call("<=>", e, &expr.Column{ID: 2, T: e.Type()})
	x.must(b.Err)
	verdicts := bounds.Test(x.c, cond, n, func(c *expr.Column) *bounds.Column { return known[c.ID] })
	if i := slices.Index(verdicts, bounds.None); i >= 0 {
		x.Errorf("%s is %s for the %s %s, which the bounds %s and %s rule out; session in %v with %v", expr.Print(e),
			datatype.Text(results, i), datatype.Name(of), datatype.Text(values, i), datatype.Text(least, i),
			datatype.Text(largest, i), x.c.Session.Zone, x.c.Session.Settings)
	}
}

// The claims about zones hold for one instant in two zones.
func TestDeclaredZones(t *testing.T) {
	x := newOrderChecker(t)
	times := x.typed(datatype.TimestampTZ, "2024-03-31 03:30:00 Europe/Berlin", "2024-03-30 14:30:00 -11:00")
	rows := array.NewRecord(arrow.NewSchema([]arrow.Field{{Type: times.DataType()}}, nil), []arrow.Array{times}, 2)
	zone := func(a arrow.Array, i int) string { return string(datatype.SplitZoned(a.(*array.Binary).Value(i)).Zone) }
	for f := range allScalars(t) {
		if f.Traits.IgnoresZone == nil && f.Traits.ResultZone == 0 {
			continue
		}
		for call := range x.calls(f, datatype.TimestampTZ) {
			out, err := expr.EvalArray(x.c, call, rows)
			x.must(err)
			switch {
			case f.Traits.IgnoresZone.Holds(call) && !vec.Equal(out, 0, out, 1),
				f.Traits.ResultZone == funcs.ZoneByLaterArgs && zone(out, 0) != zone(out, 1),
				f.Traits.ResultZone == funcs.ZoneOfLastArg && zone(out, 1) != zone(times, 1):
				t.Errorf("%s is %s and %s", expr.Print(call), datatype.Text(out, 0), datatype.Text(out, 1))
			}
		}
	}
}
