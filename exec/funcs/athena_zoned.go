package funcs

import (
	"bytes"
	"math"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file has Athena's functions for timestamps with time zone. See also date_instants.go.
// Other functions get such a value as the local time in its zone: see castZoned.

// athenaZoned are the functions that return timestamps with time zone or use the zone of their argument.
var athenaZoned = []Scalar{
	{Name: "at_timezone", Bind: keepingDigits(0, bindAtZone),
		Traits: Traits{Order: zoneOrder(Order{}), ResultZone: ZoneByLaterArgs}},
	{Name: "with_timezone", Bind: keepingDigits(0, bindWithZone),
		Traits: Traits{Order: zoneOrder(Order{OwnClock: true}), ResultZone: ZoneByLaterArgs}},
	{Name: "current_timestamp", Bind: bindClock("current_timestamp", datatype.TimestampTZ)},
	{Name: "now", Bind: bindClock("now", datatype.TimestampTZ)},
	{Name: "from_iso8601_timestamp", Bind: bindFromISO(datatype.TimestampTZ),
		Traits: Traits{Order: orderedAs(Order{NeedsISO: true, SessionClock: true})}},
	{Name: "from_iso8601_timestamp_nanos", Bind: bindFromISO(nanosTZ),
		Traits: Traits{Order: orderedAs(Order{NeedsISO: true, SessionClock: true})}},
	{Name: "from_unixtime_nanos", Bind: bindFromNanos, Traits: Traits{Order: orderedAs(Order{PerSecond: 1e9})}},
	{Name: "parse_datetime", Bind: failingBind(`"%[1]s" does not match the pattern "%[2]s"`, bindParseZoned),
		Traits: Traits{Order: patternOrder(javatime.NewJoda)}},
	{Name: "format_datetime", Bind: bindAthenaFormat("format_datetime", aZonedOrTimestamp, javatime.NewJoda),
		Traits: Traits{Order: patternOrder(javatime.NewJoda)}},
	{Name: "from_unixtime", Bind: bindFromSeconds, Traits: Traits{Order: fromUnixOrder, ResultZone: ZoneByLaterArgs}},
	{Name: "date_trunc", Bind: anyUnit(keepingDigits(1, ofDays("date_trunc", hiveBind("date_trunc")))),
		Traits: Traits{Cost: TimeCost, Order: floorOrder, ResultZone: ZoneOfLastArg}},
	{Name: "date_add", Bind: bindAthenaDateAdd, Traits: Traits{Order: dateAddOrder, ResultZone: ZoneOfLastArg}},
	{Name: "date_diff", Bind: anyUnit(ofDays("date_diff", bindDateDiff)),
		Traits: Traits{Order: dateDiffOrder, Implies: linearDateDiff}},
	{Name: "to_iso8601", Bind: bindZonedToISO, Traits: Traits{Order: isoTextOrder}},
	{Name: "to_unixtime", Bind: bindToUnixtime, Traits: Traits{Order: toUnixOrder, IgnoresZone: always}},
	{Name: "timezone", Bind: bindZoneName, Traits: Traits{Order: unordered}},
	{Name: "timezone_hour", Bind: bindOffsetPart("timezone_hour", func(offset int32) int32 { return offset / 3600 }),
		Traits: Traits{Order: unordered}},
	{Name: "timezone_minute", Bind: bindOffsetPart("timezone_minute", func(offset int32) int32 { return offset / 60 % 60 }),
		Traits: Traits{Order: unordered}},
}

func isTZ(t arrow.DataType) bool { _, ok := t.(*datatype.TimestampTZType); return ok }

// aZoned is a parameter that accepts dates and timestamps and casts them to timestamp with time zone. A value without a zone gets the session's time
// zone.
var aZoned = param{what: "a timestamp", cast: func(t arrow.DataType) arrow.DataType {
	if isMoment(t) || isVoid(t) {
		return datatype.TimestampTZ
	}
	return nil
}}

// aZonedOrTimestamp is like aZoned, but leaves a timestamp without a zone, since the session's clock may skip its time.
var aZonedOrTimestamp = param{what: aZoned.what, cast: func(t arrow.DataType) arrow.DataType {
	if isTimestamp(t) {
		return datatype.Timestamp
	}
	return aZoned.cast(t)
}}

// zoneCache keeps the zones that were used, because loading a zone is slow.
type zoneCache struct {
	last namedZone
	all  map[string]namedZone
}

type namedZone struct {
	name string
	zone *time.Location
}

// get returns the zone called name, or nil.
func (z *zoneCache) get(name []byte) *time.Location {
	if string(name) == z.last.name {
		return z.last.zone
	}
	var known bool
	if z.last, known = z.all[string(name)]; !known {
		if z.all == nil {
			z.all = map[string]namedZone{}
		}
		z.last.name = string(name)
		z.last.zone, _ = javatime.LoadZone(z.last.name)
		z.all[z.last.name] = z.last
	}
	return z.last.zone
}

// castZoned returns the kernel of a cast from or to timestamp with time zone, or nil if there is no such cast.
func castZoned(from, to arrow.DataType) Kernel {
	switch {
	case isTZ(to):
		return castToZoned(from, to)
	case datatype.IsText(to):
		return castToText(from, to)
	case isLTZ(to):
		return zonedToFixed(to, datatype.Zoned.Instant)
	case isTimestamp(to):
		return localTimes(to)
	case isDate(to):
		return zonedToFixed(to, func(z datatype.Zoned) int32 { return dayOf(z.Local()) })
	}
	return nil
}

// castToZoned returns the kernel of a cast to timestamp with time zone. It rounds to the precision of the target type only if the input is a string.
func castToZoned(from, to arrow.DataType) Kernel {
	switch {
	case datatype.IsText(from):
		return textToZoned(to, datatype.ParseAnyZone)
	case isLTZ(from):
		return fixedToZoned(to, func(v decimal128.Num, _ *time.Location) decimal128.Num { return v })
	case isTimestamp(from):
		return fixedToZoned(to, fromLocal)
	case isDate(from):
		return fixedToZoned(to, func(d int32, z *time.Location) decimal128.Num { return fromLocal(midnight(d), z) })
	}
	return nil
}

// localTimes is zonedToFixed for Zoned.Local, without its calls for each row.
func localTimes(to arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o, in := newFixed[decimal128.Num](c, to, n, args[0]), bytesOf(args[0])
		for i := range o.vals {
			var second int64
			var nano int32
			if !o.null(i) {
				second, nano = datatype.LocalSecond(in.at(i))
			}
			o.vals[i] = datatype.TimestampOf(second, nano)
		}
		return o.finish(), nil
	}
}

// zonedToFixed returns a kernel for f, a function of a timestamp with time zone.
func zonedToFixed[R arrow.FixedWidthType](to arrow.DataType, f func(datatype.Zoned) R) Kernel {
	return textToFixed(to, func(b []byte) (R, bool) { return f(datatype.SplitZoned(b)), true })
}

// fixedToZoned returns a kernel that converts fixed-width values to timestamps with the session's time zone. The callback converts one value to a point
// in time, given that zone.
func fixedToZoned[A arrow.FixedWidthType](to arrow.DataType, instant func(A, *time.Location) decimal128.Num) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return fixedToText(to, func(dst []byte, v A) []byte {
			return datatype.AppendZoned(dst, instant(v, c.Session.Zone), c.Session.Zone)
		})(c, args, n)
	}
}

// textToZoned returns a kernel that converts strings to timestamps with time zone. The callback parse returns the local time and the zone name; an empty
// name means the session's time zone.
func textToZoned(to arrow.DataType, parse func([]byte) (decimal128.Num, []byte, bool)) Kernel {
	digits := digitsOr(to)
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		var zones zoneCache
		return tryText(to, func(dst, b []byte) ([]byte, bool) {
			v, name, ok := parse(b)
			zone := c.Session.Zone
			if ok && len(name) > 0 {
				zone = zones.get(name)
			}
			if !ok || zone == nil {
				return dst, false
			}
			return datatype.AppendZoned(dst, fromLocal(datatype.RoundDigits(v, digits), zone), zone), true
		})(c, args, n)
	}
}

// nanosTZ is the result type of the functions whose names end in _nanos.
var nanosTZ = datatype.WithDigits(datatype.TimestampTZ, datatype.StoredDigits)

// bindFromISO binds a function that parses an ISO 8601 string as the given timestamp type. Fractional digits beyond that type's precision are dropped.
func bindFromISO(to arrow.DataType) bindFunc {
	unit := datatype.DigitUnit(digitsOr(to))
	k := textToZoned(to, func(b []byte) (decimal128.Num, []byte, bool) {
		v, zone, ok := parseISO(b)
		sec, nano := datatype.SplitTimestamp(v)
		return datatype.TimestampOf(sec, nano/unit*unit), zone, ok
	})
	return failingBind(`"%[1]s" is not an ISO 8601 timestamp`, strictBind(to, k, onlyText))
}

// bindFromNanos binds from_unixtime_nanos(n). A fraction of n is rounded.
func bindFromNanos(args []Arg) (Bound, error) {
	nanos := param{what: "a number", cast: func(t arrow.DataType) arrow.DataType {
		if datatype.IsNumeric(t) || isVoid(t) {
			return datatype.Decimal(datatype.MaxPrecision, 0)
		}
		return nil
	}}
	casts, err := takes("from_unixtime_nanos", args, []param{nanos})
	k := then(tryFixed(datatype.TimestampLTZ, inRange), castToZoned(datatype.TimestampLTZ, nanosTZ))
	return Bound{Casts: casts, Type: nanosTZ, Kernel: orFail(k, "%[1]s nanoseconds since 1970 are outside the years 1 to 9999")}, err
}

// parseISO parses ISO 8601: a date in any of its forms, and after a T the time of day and Z or an offset.
func parseISO(b []byte) (ts decimal128.Num, zone []byte, ok bool) {
	const date = len("2006-01-02")
	at := bytes.IndexByte(b, 'T')
	if at < 0 {
		at = bytes.IndexByte(b, 't')
	}
	switch {
	case at < 0 || at == len(b)-1:
		day, ok := wholeISODay(bytes.TrimRight(b, "Tt"))
		return midnight(day), nil, ok
	case b[at+1] == ' ':
		return ts, nil, false
	case at != date || b[at] == 't': // a week date or the like
		day, ok := wholeISODay(b[:at])
		if !ok {
			return ts, nil, false
		}
		b = append(append(datatype.AppendDate(nil, day), 'T'), b[at+1:]...)
	}
	if rest := b[date+1:]; len(rest) == 2 || len(rest) > 2 && rest[1] != ':' && rest[2] != ':' { // an hour alone
		b = slices.Concat(b[:date+3], []byte(":00"), rest[2:])
	}
	if bytes.IndexByte(b, ',') >= 0 {
		b = bytes.Replace(b, []byte(","), []byte("."), 1)
	}
	ts, zone, ok = datatype.ParseZoned(b)
	return ts, zone, ok && bytes.IndexByte(zone, '/') < 0
}

// wholeISODay is like isoDay, but nothing may follow the date.
func wholeISODay(b []byte) (int32, bool) {
	day, ok := isoDay(b)
	return day, ok && len(bytes.Trim(b, "0123456789-W")) == 0 && bytes.Count(b, []byte("-")) <= 2
}

// bindAtZone binds at_timezone(t, zone): the same instant in another zone.
func bindAtZone(args []Arg) (Bound, error) {
	const name = "at_timezone"
	if len(args) > 0 && datatype.IsTimeOfDay(args[0].Type) {
		return bindTimeInZone(name, args)
	}
	return bindNewZone(name, args, []param{aZoned, aZoneOrOffset}, byOffset)
}

// bindWithZone binds with_timezone(t, zone): the same local time in another zone.
func bindWithZone(args []Arg) (Bound, error) {
	// Of a local time that repeats, Trino takes the later instant east of Greenwich and the earlier one west of it.
	rule := func(local decimal128.Num, zone *time.Location, _ int32) decimal128.Num {
		return byCalendar(local, zone, secondsOf(toLocal(local, zone).Sub(local)))
	}
	return bindNewZone("with_timezone", args, []param{aZonedOrTimestamp, onlyText}, rule)
}

// bindNewZone binds a function that moves a timestamp to the zone that its second argument names.
func bindNewZone(name string, args []Arg, params []param, rule clockRule) (Bound, error) {
	casts, err := takes(name, args, params)
	if err != nil {
		return Bound{}, err
	}
	zones, err := newZoneArg(name, args)
	return Bound{Casts: casts, Type: datatype.TimestampTZ, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		times, zone := zonedReader(args[0]), zones.of(args[1])
		return tryTextRows(c, datatype.TimestampTZ, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			in, err := zone(i)
			if err != nil {
				return dst, false, err
			}
			z := times(i)
			return datatype.AppendZoned(dst, rule(z.Local(), in, z.Offset), in), true, nil
		})
	}}, err
}

// zonedReader returns a function that returns row i of v. A timestamp without a zone has the offset 0.
func zonedReader(v Vec) func(i int) datatype.Zoned {
	if isTZ(v.DataType()) {
		times := bytesOf(v)
		return func(i int) datatype.Zoned { return datatype.SplitZoned(times.at(i)) }
	}
	times := fixedOf[decimal128.Num](v)
	return func(i int) (z datatype.Zoned) {
		z.Second, z.Nano = datatype.SplitTimestamp(times.at(i))
		return z
	}
}

// bindParseZoned binds parse_datetime(s, pattern).
func bindParseZoned(args []Arg) (Bound, error) {
	const name = "parse_datetime"
	casts, err := takes(name, args, []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	patterns, err := newFormatArg(name, args, javatime.NewJoda)
	return Bound{Casts: casts, Type: datatype.TimestampTZ, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		texts, pattern := bytesOf(args[0]), patterns.of(args[1])
		var times javatime.Reader
		return tryTextRows(c, datatype.TimestampTZ, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			f, err := pattern(i)
			if err != nil {
				return dst, false, err
			}
			sec, nano, zone, ok := times.ParseZone(f, texts.at(i), c.Session.Zone)
			if !ok {
				return dst, false, nil
			}
			return datatype.AppendZoned(dst, datatype.TimestampOf(sec, nano/1e6*1e6), zone), true, nil
		})
	}}, err
}

// bindFromSeconds binds from_unixtime(n[, zone]) and from_unixtime(n, hours, minutes): the point in time in the given zone, or in the session's.
func bindFromSeconds(args []Arg) (Bound, error) {
	const name = "from_unixtime"
	params := []param{numeric, onlyText.optional()}
	if len(args) > 2 {
		params = []param{numeric, whole, whole}
	}
	casts, err := takes(name, args, params)
	return Bound{Casts: casts, Type: datatype.TimestampTZ, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		if len(args) == 1 && !args[0].Const {
			if out := zonedOfSeconds(c, args[0]); out != nil {
				return out, nil
			}
		}
		seconds := fixedOf[float64](args[0])
		zone := func(int) (*time.Location, error) { return c.Session.Zone, nil }
		switch len(args) {
		case 2:
			zone = zoneArg{name: name}.of(args[1])
		case 3:
			zone = offsetZones(args[1], args[2])
		}
		return tryTextRows(c, datatype.TimestampTZ, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			z, err := zone(i)
			if err == nil && math.IsNaN(seconds.at(i)) {
				err = diag.Errorf(diag.BadValue, "from_unixtime takes seconds since 1970, not NaN")
			}
			if err == nil && math.Abs(seconds.at(i)) > farSeconds {
				err = diag.Errorf(diag.BadValue, "from_unixtime takes seconds since 1970, and %.0f is beyond the year 9999", seconds.at(i)).
					WithHint("for milliseconds, write from_unixtime(n / 1000)")
			}
			if err != nil {
				return dst, false, err
			}
			ms := roundedMillis(seconds.at(i))
			return datatype.AppendZoned(dst, decimal128.FromI64(ms).Mul(decimal128.FromI64(1e6)), z), true, nil
		})
	}}, err
}

// offsetZones returns a function that returns the fixed-offset time zone for row i, whose offset from UTC is given by hours and minutes.
func offsetZones(hours, minutes Vec) func(i int) (*time.Location, error) {
	h, m := fixedOf[int64](hours), fixedOf[int64](minutes)
	var zones zoneCache
	var name []byte
	return func(i int) (*time.Location, error) {
		ahead := float64(h.at(i))*60 + float64(m.at(i))
		if math.Abs(ahead) > maxOffsetMinutes {
			return nil, diag.Errorf(diag.BadValue, "no time zone is %d hours and %d minutes ahead of UTC", h.at(i), m.at(i))
		}
		name = datatype.AppendOffset(name[:0], int32(ahead)*60)
		return zones.get(name), nil
	}
}

// bindOffsetPart binds a function that returns a component, such as the hours, of the UTC offset of a timestamp or time.
func bindOffsetPart(name string, part func(offset int32) int32) bindFunc {
	return func(args []Arg) (Bound, error) {
		if len(args) == 1 && isTimeTZ(args[0].Type) {
			return Bound{Type: datatype.BigInt, Kernel: mapFixed(datatype.BigInt, func(v decimal128.Num) int64 {
				_, offset := datatype.SplitZonedTime(v)
				return int64(part(offset))
			})}, nil
		}
		casts, err := takes(name, args, []param{aZoned})
		k := zonedToFixed(datatype.BigInt, func(z datatype.Zoned) int64 { return int64(part(z.Offset)) })
		return Bound{Casts: casts, Type: datatype.BigInt, Kernel: k}, err
	}
}

// bindZoneName binds timezone(t).
func bindZoneName(args []Arg) (Bound, error) {
	if len(args) == 1 && isTimeTZ(args[0].Type) {
		return Bound{Type: datatype.String, Kernel: fixedToText(datatype.String, func(dst []byte, v decimal128.Num) []byte {
			_, offset := datatype.SplitZonedTime(v)
			return datatype.AppendOffset(dst, offset)
		})}, nil
	}
	casts, err := takes("timezone", args, []param{aZoned})
	k := mapText(datatype.String, func(dst, b []byte) []byte { return append(dst, datatype.SplitZoned(b).Zone...) })
	return Bound{Casts: casts, Type: datatype.String, Kernel: k}, err
}

// ofDays wraps bind, a function that takes a time unit and dates or timestamps. The wrapper rejects units shorter than a day if all of those arguments
// are dates.
func ofDays(name string, bind bindFunc) bindFunc {
	return func(args []Arg) (Bound, error) {
		dates, others := 0, 0
		for _, a := range args {
			if isDate(a.Type) {
				dates++
			} else if isMoment(a.Type) {
				others++
			}
		}
		if dates > 0 && others == 0 {
			if u, err := unitArg(name, args, 0); err == nil && u.withinDay() {
				return Bound{}, diag.Errorf(diag.BadValue, "%s: a date has no time of day", name).WithHint("write CAST(d AS timestamp)")
			}
		}
		return bind(args)
	}
}

// bindAthenaDateAdd binds date_add(unit, n, t). The result has the precision of t, unless the unit is a fraction of a second.
func bindAthenaDateAdd(args []Arg) (Bound, error) {
	if len(args) == 3 && isComputedText(args[0]) {
		t := datatype.WithoutDigits(args[2].Type) // the unit may be a fraction of a second
		b, err := anyUnit(bindAthenaDateAdd)([]Arg{args[0], args[1], {Type: t}})
		if err == nil && b.Casts[2] == nil {
			b.Casts[2] = t
		}
		return b, err
	}
	b, err := failingBind("the result of date_add "+outsideYears, ofDays("date_add", hiveBind("date_add")))(args)
	if err != nil || len(args) != 3 {
		return b, err
	}
	u, err := unitArg("date_add", args, 0)
	t := args[2].Type
	if u.nanos%1e9 != 0 {
		t = datatype.WithoutDigits(t)
	}
	return withDigitsOf(b, t, 2, args[2].Type), err
}

// bindZonedToISO binds to_iso8601(t). A time with a zone is followed by its offset.
func bindZonedToISO(args []Arg) (Bound, error) {
	if len(args) == 1 && isTimestamp(args[0].Type) {
		return Bound{Type: datatype.String, Kernel: fixedToText(datatype.String, func(dst []byte, ts decimal128.Num) []byte {
			return datatype.AppendISO(dst, ts, args[0].Type)
		})}, nil
	}
	if len(args) != 1 || !isTZ(args[0].Type) {
		return hiveBind("to_iso8601")(args)
	}
	offset, err := javatime.New("XXX")
	return Bound{Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		times := bytesOf(args[0])
		var zones zoneCache
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			z := datatype.SplitZoned(times.at(i))
			return offset.Append(datatype.AppendISO(dst, z.Local(), args[0].DataType()), z.Second, z.Nano, zones.get(z.Zone)), true
		})
	}}, err
}

// farSeconds is the number of seconds from 1970 to the end of the year 9999.
const farSeconds = 2.6e11

func roundedMillis(seconds float64) int64 { return int64(math.Floor(float64(seconds*1000) + 0.5)) }

// zonedOfSeconds is from_unixtime in the zone of the session, in which all values have the same length. It returns nil
// if a value is before 1970 or out of range.
func zonedOfSeconds(c *Ctx, arg Vec) arrow.Array {
	w, seconds := datatype.NewZonedWriter(c.Session.Zone), operand[float64](arg)
	n, size := arg.Len(), w.Size()
	if len(seconds) != n || n*size > math.MaxInt32 {
		return nil
	}
	ends, data := newFixed[int32](c, datatype.Int, n+1), newFixed[uint8](c, datatype.TinyInt, n*size)
	w.Prepare(data.vals)
	ends.vals[0] = 0
	for i, s := range seconds {
		if inRange := s >= 0 && s <= farSeconds; !inRange {
			ends.discard()
			data.discard()
			return nil
		}
		ms := uint64(roundedMillis(s))
		w.Put(data.vals[i*size:], int64(ms/1000), int32(ms%1000*1e6))
		ends.vals[i+1] = int32((i + 1) * size)
	}
	valid := strictValidity(c.Mem, n, arg)
	return valid.build(datatype.TimestampTZ, ends.data, data.data)
}
