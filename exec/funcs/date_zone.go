package funcs

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// dateZones lists the functions for the current time, for time zones, and for converting times to and from numbers and ISO strings.
var dateZones = []Scalar{
	{Name: "current_date", Doc: "current_date: the date on which the statement started", Bind: bindNow("current_date", datatype.Date, constant(datatype.Date, today))},
	{Name: "current_timestamp", Aliases: []string{"now", "localtimestamp"}, Doc: "current_timestamp[(p)]: the time at which the statement started, with p fractional digits (default 3)", Bind: bindClock("current_timestamp", datatype.Timestamp)},
	{Name: "current_time", Doc: "current_time[(p)]: the time of day at which the statement began, with the session's offset from UTC", Bind: bindClock("current_time", datatype.TimeTZ)},
	{Name: "localtime", Doc: "localtime[(p)]: the time of day at which the statement began", Bind: bindClock("localtime", datatype.Time)},
	{Name: "current_timezone", Doc: "current_timezone(): the session's time zone", Bind: bindNow("current_timezone", datatype.String, func(c *Ctx, _ []Vec, n int) (arrow.Array, error) {
		return textRows(c, datatype.String, nil, n, func(dst []byte, _ int) ([]byte, bool) { return append(dst, c.Session.Zone.String()...), true })
	})},
	{Name: "from_utc_timestamp", Doc: "from_utc_timestamp(t, zone): converts t from UTC to local time in zone; from_utc_timestamp('2020-07-01 12:00:00', 'PST') is timestamp '2020-07-01 05:00:00'", Bind: bindZoneShift("from_utc_timestamp", toLocal),
		Traits: Traits{NeverFails: withConstants, Order: zoneOrder(Order{})}},
	{Name: "to_utc_timestamp", Doc: "to_utc_timestamp(t, zone): converts t from local time in zone to UTC; to_utc_timestamp('2020-07-01 12:00:00', 'GMT-3') is timestamp '2020-07-01 15:00:00'", Bind: bindZoneShift("to_utc_timestamp", fromLocal),
		Traits: Traits{Order: zoneOrder(Order{})}},
	{Name: "at_timezone", Doc: "at_timezone(t, zone), t at time zone zone: converts t from the session time zone to local time in zone, which is a name or an interval ahead of UTC", Bind: bindLocalAtZone,
		Traits: Traits{Order: zoneOrder(Order{SessionClock: true})}},
	{Name: "with_timezone", Doc: "with_timezone(t, zone): converts t from local time in zone to the session time zone", Bind: bindSessionShift("with_timezone", aTimestamp, onlyText, inZone),
		Traits: Traits{Order: zoneOrder(Order{SessionClock: true})}},
	strict("to_epoch_milli", "to_epoch_milli(t): the milliseconds from 1970-01-01 to t, which is interpreted as UTC; to_epoch_milli(timestamp '1970-01-01 00:00:01.5') is 1500", datatype.BigInt,
		mapFixed(datatype.BigInt, func(ts decimal128.Num) int64 {
			sec, nano := datatype.SplitTimestamp(ts)
			return sec*1000 + int64(nano)/1e6
		}), anInstant).with(Traits{Order: ascending}),
	{Name: "to_unixtime", Doc: "to_unixtime(t): the Unix time of t in seconds, with a fraction. t is interpreted in the session time zone", Bind: bindToUnixtime,
		Traits: Traits{Order: toUnixOrder}},
	strict("from_unixtime_ms", "from_unixtime_ms(n): the timestamp n milliseconds after 1970-01-01 UTC, in the session time zone", datatype.Timestamp, fromMillis, whole).
		with(Traits{Order: orderedAs(Order{SessionClock: true, PerSecond: 1000})}),
	strict("from_iso8601_timestamp", "from_iso8601_timestamp(s): parses an ISO 8601 timestamp. A value with a time zone is converted to the session time zone; from_iso8601_timestamp('2020-01-05T10:11:12.5') is timestamp '2020-01-05 10:11:12.5'", datatype.Timestamp, fromISO, onlyText).
		with(Traits{Order: orderedAs(Order{NeedsISO: true, SessionClock: true})}),
	strict("from_iso8601_date", "from_iso8601_date(s): parses an ISO 8601 date, including the forms 2020-W01-7 and 2020-005; from_iso8601_date('2020-01-05') is date '2020-01-05'", datatype.Date, isoDate, onlyText).
		with(Traits{Order: orderedAs(Order{NeedsISO: true})}),
	{Name: "to_iso8601", Doc: "to_iso8601(t): formats t in ISO 8601; to_iso8601(timestamp '2020-01-05 10:11:12.5') is '2020-01-05T10:11:12.5'", Bind: bindToISO,
		Traits: Traits{Order: isoTextOrder}},
}

// zoneShift converts a time to or from zone.
type zoneShift func(v decimal128.Num, zone, session *time.Location) decimal128.Num

// bindLocalAtZone binds at_timezone(t, zone) of the Hive dialect.
func bindLocalAtZone(args []Arg) (Bound, error) {
	shift := atZone
	if len(args) > 0 && datatype.IsZoned(args[0].Type) {
		shift = func(v decimal128.Num, zone, _ *time.Location) decimal128.Num { return toLocal(v, zone) }
	}
	return bindSessionShift("at_timezone", anInstant, aZoneOrOffset, shift)(args)
}

// atZone converts v from local time in the session's zone to local time in zone. inZone is the inverse.
func atZone(v decimal128.Num, zone, session *time.Location) decimal128.Num {
	return toLocal(fromLocal(v, session), zone)
}

func inZone(v decimal128.Num, zone, session *time.Location) decimal128.Num {
	return toLocal(fromLocal(v, zone), session)
}

func bindNow(name string, t arrow.DataType, k Kernel) func(args []Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		return Bound{Type: t, Kernel: k}, wantArgs(name, args, 0, 0)
	}
}

// bindZoneShift binds a function that converts a time to or from a named time zone, using shift. If the time is given as an integer, it is interpreted
// as milliseconds since 1970; any other number is interpreted as seconds.
func bindZoneShift(name string, shift func(decimal128.Num, *time.Location) decimal128.Num) func(args []Arg) (Bound, error) {
	return bindSessionShift(name, aTimestamp, onlyText, func(v decimal128.Num, zone, _ *time.Location) decimal128.Num {
		return shift(v, zone)
	})
}

// bindSessionShift is bindZoneShift for a shift that also depends on the session's zone.
func bindSessionShift(name string, timeParam, zoneParam param, shift zoneShift) bindFunc {
	return func(args []Arg) (Bound, error) {
		seconds := datatype.Decimal(datatype.MaxPrecision, 9) // stored as nanoseconds
		aTime := param{what: "a timestamp, date, string or number", cast: func(t arrow.DataType) arrow.DataType {
			switch {
			case datatype.IsInteger(t):
				return datatype.BigInt
			case datatype.IsNumeric(t):
				return seconds
			}
			return timeParam.cast(t)
		}}
		casts, err := takes(name, args, []param{aTime, zoneParam})
		if err != nil {
			return Bound{}, err
		}
		zones, err := newZoneArg(name, args)
		if err != nil {
			return Bound{}, err
		}
		return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			at := momentsOf(args[0])
			zone := zones.of(args[1])
			o := newFixed[decimal128.Num](c, datatype.Timestamp, n, args...)
			for i := range o.vals {
				if o.null(i) {
					continue
				}
				z, err := zone(i)
				if err != nil {
					o.discard()
					return nil, err
				}
				v, ok := inRange(at(i))
				if ok {
					v, ok = inRange(shift(v, z, c.Session.Zone))
				}
				if o.vals[i] = v; !ok {
					o.setNull(i)
				}
			}
			return o.finish(), nil
		}}, nil
	}
}

// momentsOf returns a function that returns the value of row i in nanoseconds. A bigint is interpreted as milliseconds.
func momentsOf(v Vec) func(i int) decimal128.Num {
	if v.DataType().ID() != arrow.INT64 {
		return fixedReader[decimal128.Num](v)
	}
	millis := fixedOf[int64](v)
	return func(i int) decimal128.Num { return decimal128.FromI64(millis.at(i)).Mul(decimal128.FromI64(1e6)) }
}

// aZoneOrOffset accepts the name of a time zone, or the interval by which it is ahead of UTC.
var aZoneOrOffset = param{what: "a string or an interval of hours and minutes", cast: func(t arrow.DataType) arrow.DataType {
	if isDayTime(t) {
		return t
	}
	return onlyText.cast(t)
}}

// intervalZones returns a function that returns the zone that is ahead of UTC by the interval in row i.
func intervalZones(v Vec) func(i int) (*time.Location, error) {
	offsets, most := fixedOf[decimal128.Num](v), datatype.TimestampOf(maxOffsetMinutes*60, 0)
	var zones zoneCache
	var name []byte
	return func(i int) (*time.Location, error) {
		sec, nano := datatype.SplitTimestamp(offsets.at(i))
		if most.Less(offsets.at(i).Abs()) || sec%60 != 0 || nano != 0 {
			return nil, diag.Errorf(diag.BadValue, "no time zone is %s ahead of UTC", datatype.Text(v.Array, v.At(i))).
				WithHint("an offset has whole minutes and at most 14 hours")
		}
		name = datatype.AppendOffset(name[:0], int32(sec))
		return zones.get(name), nil
	}
}

// maxOffsetMinutes is the largest offset from UTC that can be given as a number, as in Trino.
const maxOffsetMinutes = 14 * 60

// zoneArg is an argument that names a time zone.
type zoneArg struct {
	name  string // of the function
	fixed *time.Location
}

// newZoneArg returns a zoneArg for the second argument of a function. A constant zone is loaded only once.
func newZoneArg(name string, args []Arg) (z zoneArg, err error) {
	z.name = name
	if s, ok := constText(args, 1); ok {
		z.fixed, err = z.load(s)
	}
	return z, err
}

// of returns a function that returns the zone of row i. It loads each zone only once per batch, since loading is slow.
func (z zoneArg) of(v Vec) func(i int) (*time.Location, error) {
	if z.fixed != nil {
		return func(int) (*time.Location, error) { return z.fixed, nil }
	}
	if isDayTime(v.DataType()) {
		return intervalZones(v)
	}
	names, loaded := bytesOf(v), map[string]*time.Location{}
	return func(i int) (*time.Location, error) {
		b := names.at(i)
		if zone, ok := loaded[string(b)]; ok {
			return zone, nil
		}
		zone, err := z.load(string(b))
		if err != nil {
			return nil, err
		}
		loaded[string(b)] = zone
		return zone, nil
	}
}

// load returns the time zone with the given name. An empty name means UTC. An unknown name is an error, whereas Hive treats it as UTC.
func (z zoneArg) load(name string) (*time.Location, error) {
	if strings.TrimSpace(name) == "" {
		return time.UTC, nil
	}
	zone, err := javatime.LoadZone(name)
	if err != nil {
		return nil, diag.Errorf(diag.BadValue, "%s: unknown time zone %q", z.name, name).
			WithHint("zones are regions such as America/New_York, offsets such as +01:00, and UTC")
	}
	return zone, nil
}

func fromMillis(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	return tryFixed(datatype.Timestamp, func(ms int64) (decimal128.Num, bool) {
		v, ok := inRange(decimal128.FromI64(ms).Mul(decimal128.FromI64(1e6)))
		if !ok {
			return v, false
		}
		return inRange(toLocal(v, c.Session.Zone))
	})(c, args, n)
}

// fromISO is a kernel that parses ISO 8601 strings as timestamps. It accepts a date, or a date and time with an optional UTC offset.
func fromISO(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	return textToFixed(datatype.Timestamp, func(b []byte) (decimal128.Num, bool) {
		v, region, fixed, ok := datatype.ParseInstant(b)
		if !ok || len(region) > 0 {
			return v, false
		}
		if fixed {
			v = toLocal(v, c.Session.Zone)
		}
		return v, true
	})(c, args, n)
}

// isoDate is a kernel that parses strings as dates with isoDay.
func isoDate(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	return textToFixed(datatype.Date, isoDay)(c, args, n)
}

// isoDay reads a calendar date, a week date such as 2020-W01-7 or an ordinal date such as 2020-005.
func isoDay(b []byte) (int32, bool) {
	number := func(b []byte, least, most int) (int, bool) {
		v, err := strconv.Atoi(string(b))
		return v, err == nil && b[0] != '-' && b[0] != '+' && v >= least && v <= most
	}
	b = datatype.TrimBlanks(b)
	switch len(b) {
	case len("2006"):
		b = append(slices.Clip(b), "-01-01"...)
	case len("2006-01"):
		b = append(slices.Clip(b), "-01"...)
	}
	if len(b) < 8 || b[4] != '-' {
		return 0, false
	}
	year, ok := number(b[:4], 1, 9999)
	switch {
	case !ok:
		return 0, false
	case b[5] == 'W':
		week, ok := number(b[6:min(8, len(b))], 1, 53)
		day, dayOK := 1, len(b) == 8
		if len(b) == 10 && b[8] == '-' {
			day, dayOK = number(b[9:], 1, 7)
		}
		first := datatype.DaysOf(year, 1, 4) // is in the first week
		d := first - weekday(first) + int32(7*(week-1)+day)
		return d, ok && dayOK && (week < 53 || isoWeek(d) == 53)
	case len(b) == 8 && b[7] != '-' && b[6] != '-':
		day, ok := number(b[5:], 1, 366)
		return datatype.DaysOf(year, 1, 1) + int32(day) - 1, ok && (day < 366 || datatype.IsLeap(year))
	}
	return datatype.ParseDate(b)
}

func bindToISO(args []Arg) (Bound, error) {
	if len(args) == 1 && isDate(args[0].Type) {
		return Bound{Type: datatype.String, Kernel: fixedToText(datatype.String, datatype.AppendDate)}, nil
	}
	if len(args) == 1 && isLTZ(args[0].Type) {
		return Bound{Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			offset, err := javatime.New("XXX")
			if err != nil {
				return nil, err
			}
			return fixedToText(datatype.String, func(dst []byte, ts decimal128.Num) []byte {
				sec, nano := datatype.SplitTimestamp(ts)
				return offset.Append(appendISO(dst, toLocal(ts, c.Session.Zone)), sec, nano, c.Session.Zone)
			})(c, args, n)
		}}, nil
	}
	casts, err := takes("to_iso8601", args, []param{aTimestamp})
	return Bound{Casts: casts, Type: datatype.String, Kernel: fixedToText(datatype.String, appendISO)}, err
}

// appendISO appends a timestamp with a T between date and time.
func appendISO(dst []byte, ts decimal128.Num) []byte {
	start := len(dst)
	dst = datatype.AppendTimestamp(dst, ts)
	for i := start; i < len(dst); i++ {
		if dst[i] == ' ' {
			dst[i] = 'T'
			break
		}
	}
	return dst
}
