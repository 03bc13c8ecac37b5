package funcs

import (
	"bytes"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/javatime"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file has Athena's functions for timestamps with time zone. Other functions get such a value as the local time in its zone: see castZoned.

// athenaZoned are the functions that return timestamps with time zone or use the zone of their argument.
var athenaZoned = []Scalar{
	{Name: "at_timezone", Bind: keepingDigits(0, bindInZone("at_timezone", false))},
	{Name: "with_timezone", Bind: keepingDigits(0, bindInZone("with_timezone", true))},
	{Name: "current_timestamp", Bind: bindClock("current_timestamp", datatype.TimestampTZ)},
	{Name: "now", Bind: bindClock("now", datatype.TimestampTZ)},
	{Name: "from_iso8601_timestamp", Bind: bindFromISO(datatype.TimestampTZ)},
	{Name: "from_iso8601_timestamp_nanos", Bind: bindFromISO(nanosTZ)},
	{Name: "from_unixtime_nanos", Bind: bindFromNanos},
	{Name: "parse_datetime", Bind: failingBind(`"%[1]s" does not match the pattern "%[2]s"`, bindParseZoned)},
	{Name: "format_datetime", Bind: bindFormatZoned},
	{Name: "from_unixtime", Bind: bindFromSeconds},
	{Name: "date_trunc", Bind: keepingDigits(1, ofOwnClock(1, ofDays("date_trunc", hiveBind("date_trunc"))))},
	{Name: "date_add", Bind: bindAthenaDateAdd},
	{Name: "date_diff", Bind: bindDiffOfZoned},
	{Name: "to_iso8601", Bind: bindZonedToISO},
	{Name: "to_unixtime", Bind: bindZonedToUnix},
	{Name: "timezone", Bind: bindZoneName},
	{Name: "timezone_hour", Bind: bindOffsetPart("timezone_hour", func(offset int32) int32 { return offset / 3600 })},
	{Name: "timezone_minute", Bind: bindOffsetPart("timezone_minute", func(offset int32) int32 { return offset / 60 % 60 })},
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

// zoneCache keeps the last zone that was used, because loading a zone is slow.
type zoneCache struct {
	name string
	zone *time.Location
}

// get returns the zone called name, or nil.
func (z *zoneCache) get(name []byte) *time.Location {
	if z.zone == nil || string(name) != z.name {
		z.name = string(name)
		z.zone, _ = javatime.LoadZone(z.name)
	}
	return z.zone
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
		return zonedToFixed(to, datatype.Zoned.Local)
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
	switch {
	case at < 0:
		day, ok := isoDay(b)
		return midnight(day), nil, ok && len(b) <= date
	case at == len(b)-1 || b[at+1] == ' ':
		return ts, nil, false
	case at != date: // a week date or the like
		day, ok := isoDay(b[:at])
		if !ok {
			return ts, nil, false
		}
		b = append(datatype.AppendDate(nil, day), b[at:]...)
	}
	if rest := b[date+1:]; len(rest) == 2 || len(rest) > 2 && rest[2] != ':' { // an hour alone
		b = slices.Concat(b[:date+3], []byte(":00"), rest[2:])
	}
	if bytes.IndexByte(b, ',') >= 0 {
		b = bytes.Replace(b, []byte(","), []byte("."), 1)
	}
	ts, zone, ok = datatype.ParseZoned(b)
	return ts, zone, ok && bytes.IndexByte(zone, '/') < 0
}

// bindInZone binds a function that takes a timestamp and a time zone, and returns the same point in time in that zone. If local is set, it keeps the
// wall-clock time instead and attaches the zone to it.
func bindInZone(name string, local bool) bindFunc {
	return func(args []Arg) (Bound, error) {
		if !local && len(args) > 0 && datatype.IsTimeOfDay(args[0].Type) {
			return bindTimeInZone(name, args)
		}
		casts, err := takes(name, args, []param{aZoned, onlyText})
		if err != nil {
			return Bound{}, err
		}
		zones, err := newZoneArg(name, args)
		if err != nil {
			return Bound{}, err
		}
		return Bound{Casts: casts, Type: datatype.TimestampTZ, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			times, zone := bytesOf(args[0]), zones.of(args[1])
			return tryTextRows(c, datatype.TimestampTZ, args, n, func(dst []byte, i int) ([]byte, bool, error) {
				in, err := zone(i)
				if err != nil {
					return dst, false, err
				}
				z := datatype.SplitZoned(times.at(i))
				if local {
					return datatype.AppendZoned(dst, fromLocal(z.Local(), in), in), true, nil
				}
				return datatype.AppendZoned(dst, z.Instant(), in), true, nil
			})
		}}, nil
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
		return tryTextRows(c, datatype.TimestampTZ, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			f, err := pattern(i)
			if err != nil {
				return dst, false, err
			}
			sec, nano, zone, ok := f.ParseZone(texts.at(i), c.Session.Zone)
			if !ok {
				return dst, false, nil
			}
			return datatype.AppendZoned(dst, datatype.TimestampOf(sec, nano/1e6*1e6), zone), true, nil
		})
	}}, err
}

// bindFormatZoned binds format_datetime(t, pattern).
func bindFormatZoned(args []Arg) (Bound, error) {
	const name = "format_datetime"
	casts, err := takes(name, args, []param{aZoned, onlyText})
	if err != nil {
		return Bound{}, err
	}
	patterns, err := newFormatArg(name, args, javatime.NewJoda)
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		times, pattern := bytesOf(args[0]), patterns.of(args[1])
		var zones zoneCache
		return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			f, err := pattern(i)
			if err != nil {
				return dst, false, err
			}
			z := datatype.SplitZoned(times.at(i))
			return f.Append(dst, z.Second, z.Nano, zones.get(z.Zone)), true, nil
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
			const far = 2.6e11 // seconds to the end of the year 9999
			if err == nil && (seconds.at(i) > far || seconds.at(i) < -far) {
				err = diag.Errorf(diag.BadValue, "from_unixtime takes seconds since 1970, and %.0f is beyond the year 9999", seconds.at(i)).
					WithHint("for milliseconds, write from_unixtime(n / 1000)")
			}
			if err != nil {
				return dst, false, err
			}
			ms := int64(seconds.at(i)*1000 + 0.5)
			if seconds.at(i) < 0 {
				ms = -int64(-seconds.at(i)*1000 + 0.5)
			}
			return datatype.AppendZoned(dst, decimal128.FromI64(ms).Mul(decimal128.FromI64(1e6)), z), true, nil
		})
	}}, err
}

// offsetZones returns a function that returns the fixed-offset time zone for row i, whose offset from UTC is given by hours and minutes.
func offsetZones(hours, minutes Vec) func(i int) (*time.Location, error) {
	const most = 14 * 60 // minutes, as in Trino
	h, m := fixedOf[int64](hours), fixedOf[int64](minutes)
	var zones zoneCache
	var name []byte
	return func(i int) (*time.Location, error) {
		ahead := float64(h.at(i))*60 + float64(m.at(i))
		if ahead < -most || ahead > most {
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

// ofOwnClock adapts a timestamp function so that args[at] can be a timestamp with time zone. bind binds the original function, which takes and returns a
// plain timestamp. The function then operates on the local time in that value's zone.
func ofOwnClock(at int, bind bindFunc) bindFunc {
	return zonedResult(at, bind, datatype.Zoned.Local, fromLocal)
}

// ofInstant is like ofOwnClock, but the function operates on the point in time. It is for functions that add fixed durations, such as hours, which must
// not be affected by daylight saving changes.
func ofInstant(at int, bind bindFunc) bindFunc {
	return zonedResult(at, bind, datatype.Zoned.Instant, func(v decimal128.Num, _ *time.Location) decimal128.Num { return v })
}

// zonedResult adapts bind to accept a timestamp with time zone as args[at]. The callback named in converts that argument to a plain timestamp, and the
// callback named out converts the result back to a point in time.
func zonedResult(at int, bind bindFunc, in func(datatype.Zoned) decimal128.Num, out func(decimal128.Num, *time.Location) decimal128.Num) bindFunc {
	return func(args []Arg) (Bound, error) {
		if at >= len(args) || !isTZ(args[at].Type) {
			return bind(args)
		}
		plain := slices.Clone(args)
		plain[at] = Arg{Type: datatype.Timestamp}
		b, err := bind(plain)
		if err != nil {
			return b, err
		}
		k := b.Kernel
		if b.Casts != nil {
			b.Casts = slices.Clone(b.Casts)
			b.Casts[at] = nil
		}
		b.Type, b.Kernel = datatype.TimestampTZ, func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			times := args[at]
			clock, err := zonedToFixed(datatype.Timestamp, in)(c, []Vec{{Array: times.Array}}, times.Len())
			if err != nil {
				return nil, err
			}
			defer clock.Release()
			args = slices.Clone(args)
			args[at] = Vec{Array: clock, Const: times.Const}
			made, err := k(c, args, n)
			if err != nil {
				return nil, err
			}
			defer made.Release()
			results, own := fixedOf[decimal128.Num](Vec{Array: made}), bytesOf(times)
			var zones zoneCache
			return textRows(c, datatype.TimestampTZ, []Vec{{Array: made}}, n, func(dst []byte, i int) ([]byte, bool) {
				zone := zones.get(datatype.SplitZoned(own.at(i)).Zone)
				return datatype.AppendZoned(dst, out(results.at(i), zone), zone), true
			})
		}
		return b, nil
	}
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
			if u, err := unitArg(name, args, 0); err == nil && u.months == 0 && u.nanos < nanosPerDay {
				return Bound{}, diag.Errorf(diag.BadValue, "%s: a date has no time of day", name).WithHint("write CAST(d AS timestamp)")
			}
		}
		return bind(args)
	}
}

// bindAthenaDateAdd binds date_add(unit, n, t). The result has the precision of t, unless the unit is a fraction of a second.
func bindAthenaDateAdd(args []Arg) (Bound, error) {
	b, err := bindAddToZoned(args)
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

// bindAddToZoned binds date_add(unit, n, t), where t may be a timestamp with time zone.
func bindAddToZoned(args []Arg) (Bound, error) {
	bind := ofDays("date_add", hiveBind("date_add"))
	if len(args) != 3 || !isTZ(args[2].Type) {
		return bind(args)
	}
	u, err := unitArg("date_add", args, 0)
	if err != nil {
		return Bound{}, err
	}
	if u.months == 0 && u.nanos < nanosPerDay {
		return ofInstant(2, bind)(args)
	}
	return ofOwnClock(2, bind)(args)
}

// bindDiffOfZoned binds date_diff(unit, a, b). Days and longer units are counted in the local time of a's zone.
func bindDiffOfZoned(args []Arg) (Bound, error) {
	const name = "date_diff"
	if len(args) != 3 || !isTZ(args[1].Type) && !isTZ(args[2].Type) {
		return ofDays(name, hiveBind(name))(args)
	}
	casts, err := takes(name, args, []param{onlyText, aZoned, aZoned})
	if err != nil {
		return Bound{}, err
	}
	u, err := unitArg(name, args, 0)
	return Bound{Casts: casts, Type: datatype.BigInt, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[int64](c, datatype.BigInt, n, args[1:]...)
		from, to := bytesOf(args[1]), bytesOf(args[2])
		var zones zoneCache
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			a, b := datatype.SplitZoned(from.at(i)), datatype.SplitZoned(to.at(i))
			if u.months == 0 && u.nanos < nanosPerDay {
				o.vals[i] = u.between(a.Instant(), b.Instant())
			} else {
				o.vals[i] = u.between(a.Local(), toLocal(b.Instant(), zones.get(a.Zone)))
			}
		}
		return o.finish(), nil
	}}, err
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

// bindZonedToUnix binds to_unixtime(t).
func bindZonedToUnix(args []Arg) (Bound, error) {
	if len(args) != 1 || !isTZ(args[0].Type) {
		return hiveBind("to_unixtime")(args)
	}
	return Bound{Type: datatype.Double, Kernel: zonedToFixed(datatype.Double, func(z datatype.Zoned) float64 { return float64(z.Second) + float64(z.Nano)/1e9 })}, nil
}
