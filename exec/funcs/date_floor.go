package funcs

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// dateFloors are the functions that round times down or up to a unit.
var dateFloors = []Scalar{
	floorTo("year"), floorTo("quarter"), floorTo("month"), floorTo("week"), floorTo("day"), floorTo("hour"), floorTo("minute"), floorTo("second"),
	{Name: "floor_unit", Doc: "floor_unit(t, unit): FLOOR(t TO unit), which rounds t down to the start of the unit; floor_unit(timestamp '2020-05-06 07:08:09', 'week') is timestamp '2020-05-04 00:00:00'", Bind: bindFloorUnit("floor_unit", 1, false),
		Traits: Traits{Order: floorOrder}},
	{Name: "ceil_unit", Doc: "ceil_unit(t, unit): CEIL(t TO unit), which rounds t up to the start of the next unit unless t is already on a boundary; ceil_unit(timestamp '2020-05-06 07:08:09', 'day') is timestamp '2020-05-07 00:00:00'", Bind: bindFloorUnit("ceil_unit", 1, true),
		Traits: Traits{Order: floorOrder}},
	{Name: "date_trunc", Uses: AsTime.last, Doc: "date_trunc(unit, t): t truncated to the start of the unit; date_trunc('hour', timestamp '2020-05-06 07:08:09') is timestamp '2020-05-06 07:00:00'", Bind: bindFloorUnit("date_trunc", 0, false),
		Traits: Traits{Cost: TimeCost, Order: floorOrder}},
	{Name: "tumbling_window", Doc: "tumbling_window(t, width[, origin]): the start of the fixed-width window that contains t. Windows are aligned to origin (default 1970-01-01); tumbling_window(timestamp '2020-05-06 07:08:09', interval '5' minute) is timestamp '2020-05-06 07:05:00'", Bind: bindWindowStart("tumbling_window", 0, 1, datatype.DaysOf(1970, 1, 1)),
		Traits: Traits{Order: floorOrder}},
	{Name: "time_bucket", Doc: "time_bucket(width, t[, origin]): the start of the time bucket that contains t. Buckets are aligned to origin (default Monday 2000-01-03, or 2000-01-01 for months); time_bucket(interval '5' minute, timestamp '2020-05-06 07:08:09') is timestamp '2020-05-06 07:05:00'", Bind: bindWindowStart("time_bucket", 1, 0, datatype.DaysOf(2000, 1, 3)),
		Traits: Traits{Order: floorOrder}},
}

const (
	nanosPerSecond = 1_000_000_000
	nanosPerDay    = 86400 * nanosPerSecond
)

// timeUnit is a unit of time, measured in either months or nanoseconds. Units in nanoseconds are aligned to Monday, 2000-01-03.
type timeUnit struct {
	months int64
	nanos  int64
}

// timeUnits are the units by name.
var timeUnits = map[string]timeUnit{
	"millennium": {months: 12000}, "century": {months: 1200}, "decade": {months: 120},
	"year": {months: 12}, "quarter": {months: 3}, "month": {months: 1},
	"week": {nanos: 7 * nanosPerDay}, "day": {nanos: nanosPerDay}, "hour": {nanos: 3600 * nanosPerSecond},
	"minute": {nanos: 60 * nanosPerSecond}, "second": {nanos: nanosPerSecond}, "millisecond": {nanos: 1e6}, "microsecond": {nanos: 1e3},
}

// unitArg returns the unit that the constant argument i names, in any case, singular or plural.
func unitArg(name string, args []Arg, i int) (timeUnit, error) {
	s, ok := constText(args, i)
	if !ok {
		return timeUnit{}, badArg(name, i, "a constant unit such as 'day'", args[i].Type)
	}
	word := strings.ToLower(strings.TrimSpace(s))
	if u, ok := timeUnits[strings.TrimSuffix(word, "s")]; ok {
		return u, nil
	}
	if u, ok := timeUnits[word]; ok {
		return u, nil
	}
	names := make([]string, 0, len(timeUnits))
	for n := range timeUnits {
		names = append(names, n)
	}
	err := diag.Errorf(diag.BadValue, "%s does not support the unit %q", name, s)
	err.Hint = diag.DidYouMean(word, names)
	return timeUnit{}, err
}

// firstMonday is 2000-01-03, in nanoseconds. Units of a fixed length count from it.
const firstMonday = 10959 * 86400 * 1_000_000_000

// floor rounds ts down to the start of the unit that contains it.
func (u timeUnit) floor(ts decimal128.Num) decimal128.Num {
	if u.months == 0 {
		return floorFrom(ts, decimal128.FromI64(firstMonday), u.nanos)
	}
	y, m, _ := datatype.Civil(dayOf(ts))
	n := int64(y*12 + m - 1)
	if y < 1 { // only a literal is so early
		excess := (n%u.months + u.months) % u.months
		return midnight(datatype.AddMonths(datatype.DaysOf(y, m, 1), -int(excess)))
	}
	n -= n % u.months
	return midnight(datatype.DaysOf(max(1, int(n/12)), int(n%12)+1, 1))
}

// floorAll is floor for many times. Adjacent rows are mostly in the same unit, and then need no division.
func (u timeUnit) floorAll(out, times []decimal128.Num) {
	for i := 0; i < len(times); i++ {
		out[i] = u.floor(times[i])
		start, width := out[i], u.nanos
		if u.months > 0 { // their lengths vary
			start, width = midnight(dayOf(times[i])), nanosPerDay
		}
		i += fillWithin(out[i+1:], out[i], times[i+1:], start, width)
	}
}

// fillWithin sets out to v for the leading times that are within width nanoseconds from start, and returns their number.
//
//go:noinline
func fillWithin(out []decimal128.Num, v decimal128.Num, times []decimal128.Num, start decimal128.Num, width int64) int {
	out = out[:len(times)]
	for i, ts := range times {
		if ts.HighBits() != start.HighBits() || ts.LowBits() < start.LowBits() || ts.LowBits()-start.LowBits() >= uint64(width) {
			return i
		}
		out[i] = v
	}
	return len(times)
}

// floorFrom returns the latest time origin + k·width, for an integer k, that is not after ts.
func floorFrom(ts, origin decimal128.Num, width int64) decimal128.Num {
	since := ts.Sub(origin)
	rest := decimal128.FromI64(int64(since.LowBits()) % width)
	if since != decimal128.FromI64(int64(since.LowBits())) {
		_, rest = datatype.QuoRem(since, decimal128.FromI64(width))
	}
	if rest.Sign() < 0 {
		rest = rest.Add(decimal128.FromI64(width))
	}
	return ts.Sub(rest)
}

// add returns ts plus n units.
func (u timeUnit) add(ts decimal128.Num, n int64) (decimal128.Num, bool) {
	if u.months == 0 {
		return inRange(ts.Add(decimal128.FromI64(n).Mul(decimal128.FromI64(u.nanos))))
	}
	if n > 12*10000 || n < -12*10000 {
		return ts, false
	}
	sec, nano := datatype.SplitTimestamp(ts)
	day, second := datatype.SplitSecond(sec)
	day, ok := dayInRange(int64(datatype.AddMonths(day, int(n*u.months))))
	return datatype.TimestampOf(int64(day)*86400+int64(second), nano), ok
}

// between returns the number of whole units from a to b. It is negative if b is before a.
func (u timeUnit) between(a, b decimal128.Num) int64 {
	if u.months == 0 {
		return wholeUnits(minus128(b, a), u.nanos)
	}
	if b.Less(a) {
		return -u.between(b, a)
	}
	ya, ma, _ := datatype.Civil(dayOf(a))
	yb, mb, _ := datatype.Civil(dayOf(b))
	n := int64((yb-ya)*12 + mb - ma)
	// A month is complete if a plus that many months is not after b.
	if at := midnight(datatype.AddMonths(dayOf(a), int(n))).Add(datatype.TimeOf(a)); b.Less(at) {
		n--
	}
	return n / u.months
}

// wholeUnits returns span / nanos. The usual units are constants here, whose divisions compile to multiplications.
func wholeUnits(span decimal128.Num, nanos int64) int64 {
	switch n := int64(span.LowBits()); {
	case !fits64(span):
	case nanos == nanosPerDay:
		return n / nanosPerDay
	case nanos == nanosPerSecond:
		return n / nanosPerSecond
	case nanos == 1e6:
		return n / 1e6
	}
	q, _ := datatype.QuoRem(span, decimal128.FromI64(nanos))
	return int64(q.LowBits())
}

// floorTo returns the definition of the SQL function that rounds a time down to the given unit, such as floor_day.
func floorTo(unit string) Scalar {
	name := "floor_" + unit
	u := timeUnits[unit]
	f := strict(name, name+"(t): t truncated to the start of its "+unit, datatype.Timestamp, mapAll(datatype.Timestamp, u.floorAll), aTimestamp)
	f.Bind = keepingZone(0, u.rule(), f.Bind)
	return f.with(Traits{Order: floorOrder})
}

// bindFloorUnit binds a function that rounds a time down to a unit, or up if up is set. unitAt is the index of the unit argument. For a date and a unit
// of at least a day, the result is a date, except that FLOOR and CEIL always return timestamps.
func bindFloorUnit(name string, unitAt int, up bool) func(args []Arg) (Bound, error) {
	return keepingZoneByUnit(name, 1-unitAt, unitAt, func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 2, 2); err != nil {
			return Bound{}, err
		}
		if unitAt == 0 && datatype.IsTimeOfDay(args[1].Type) {
			return bindTruncTime(name, args)
		}
		u, err := unitArg(name, args, unitAt)
		if err != nil {
			return Bound{}, err
		}
		to := datatype.Timestamp
		if unitAt == 0 && isDate(args[1].Type) && !u.withinDay() {
			to = datatype.Date
		}
		params := []param{onlyText, onlyText}
		params[1-unitAt] = timeAs(to)
		casts, err := takes(name, args, params)
		if err != nil {
			return Bound{}, err
		}
		return Bound{Casts: casts, Type: to, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			t := args[1-unitAt : 2-unitAt]
			switch {
			case up:
				return tryFixed(to, u.ceil)(c, t, n)
			case isDate(to):
				return mapAll(to, byDay(func(d int32) int32 { return dayOf(u.floor(midnight(d))) }))(c, t, n)
			}
			return mapAll(to, u.floorAll)(c, t, n)
		}}, nil
	})
}

// ceil rounds ts up to the start of the next unit, unless ts is already at the start of a unit.
func (u timeUnit) ceil(ts decimal128.Num) (decimal128.Num, bool) {
	down := u.floor(ts)
	if down == ts {
		return ts, true
	}
	return u.add(down, 1)
}

// bindWindowStart binds a function that returns the start of the fixed-width time window that contains a given time. Its arguments are the time, the
// window width and an optional origin. The parameter epoch is the default origin, in days since 1970. Widths in months default to the origin 2000-01-01
// instead.
func bindWindowStart(name string, timeAt, widthAt int, epoch int32) func(args []Arg) (Bound, error) {
	anInterval := param{what: "an interval", cast: func(t arrow.DataType) arrow.DataType {
		if isInterval(t) {
			return t
		}
		return nil
	}}
	return keepingZone(timeAt, byCalendar, func(args []Arg) (Bound, error) {
		params := []param{aTimestamp, aTimestamp, aTimestamp.optional()}
		params[widthAt] = anInterval
		casts, err := takes(name, args, params)
		if err != nil {
			return Bound{}, err
		}
		k, start := windowStart, midnight(epoch)
		if isYearMonth(args[widthAt].Type) {
			k, start = monthWindowStart, midnight(datatype.DaysOf(2000, 1, 1))
		}
		return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			o := newFixed[decimal128.Num](c, datatype.Timestamp, n, args...)
			origin := fixed[decimal128.Num]{vals: []decimal128.Num{start}}
			if len(args) == 3 {
				origin = fixedOf[decimal128.Num](args[2])
			}
			if err := k(name, o, fixedOf[decimal128.Num](args[timeAt]), args[widthAt], origin); err != nil {
				o.discard()
				return nil, err
			}
			return o.finish(), nil
		}}, nil
	})
}

func windowStart(name string, o *fixedOut[decimal128.Num], ts fixed[decimal128.Num], width Vec, origin fixed[decimal128.Num]) error {
	widths := fixedOf[decimal128.Num](width)
	for i := 0; i < len(o.vals); i++ {
		if o.null(i) {
			continue
		}
		w := widths.at(i)
		if w.Sign() <= 0 || w.HighBits() != 0 || int64(w.LowBits()) < 0 {
			return badWidth(name)
		}
		o.vals[i] = floorFrom(ts.at(i), origin.at(i), int64(w.LowBits()))
		if onlyTimeVaries := width.Const && origin.mask == 0 && ts.mask != 0; onlyTimeVaries {
			i += fillWithin(o.vals[i+1:], o.vals[i], ts.vals[i+1:len(o.vals)], o.vals[i], int64(w.LowBits()))
		}
	}
	return nil
}

// monthWindowStart computes window starts for widths given in months. The windows begin on the same day of the month and at the same time of day as the
// origin.
func monthWindowStart(name string, o *fixedOut[decimal128.Num], ts fixed[decimal128.Num], width Vec, origin fixed[decimal128.Num]) error {
	widths := fixedOf[int32](width)
	month := timeUnit{months: 1}
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		w := int64(widths.at(i))
		if w <= 0 {
			return badWidth(name)
		}
		n := month.between(origin.at(i), ts.at(i))
		n -= (n%w + w) % w
		start, ok := month.add(origin.at(i), n)
		for ok && ts.at(i).Less(start) { // between cuts toward zero
			n -= w
			start, ok = month.add(origin.at(i), n)
		}
		if o.vals[i] = start; !ok {
			o.setNull(i)
		}
	}
	return nil
}

func badWidth(name string) error {
	return diag.Errorf(diag.BadValue, "%s takes an interval above 0 and below 292 years", name)
}
