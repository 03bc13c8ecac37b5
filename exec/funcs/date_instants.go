package funcs

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file extends the functions of timestamps to those with time zone. They compute with the local time, and a
// clockRule turns the result into an instant again.

// clockRule returns the instant of a local time in zone that was computed from a time with the given UTC offset.
type clockRule func(local decimal128.Num, zone *time.Location, offset int32) decimal128.Num

// byOffset is the clockRule of hours and shorter units, whose length does not change with the clocks.
func byOffset(local decimal128.Num, _ *time.Location, offset int32) decimal128.Num {
	return local.Sub(datatype.TimestampOf(int64(offset), 0))
}

// byCalendar is the clockRule of days and longer units. The offset only decides in an hour that repeats.
func byCalendar(local decimal128.Num, zone *time.Location, offset int32) decimal128.Num {
	if v := byOffset(local, zone, offset); toLocal(v, zone) == local {
		return v
	}
	return fromLocal(local, zone)
}

// withinDay reports whether u is shorter than a day.
func (u timeUnit) withinDay() bool { return u.months == 0 && u.nanos < nanosPerDay }

func (u timeUnit) rule() clockRule {
	if u.withinDay() {
		return byOffset
	}
	return byCalendar
}

// keepingZoneByUnit is keepingZone with the rule of the unit that args[unitAt] names.
func keepingZoneByUnit(name string, at, unitAt int, bind bindFunc) bindFunc {
	return func(args []Arg) (Bound, error) {
		if max(at, unitAt) >= len(args) || !isTZ(args[at].Type) {
			return bind(args)
		}
		u, err := unitArg(name, args, unitAt)
		if err != nil {
			return Bound{}, err
		}
		return keepingZone(at, u.rule(), bind)(args)
	}
}

// keepingZone extends bind, which takes a timestamp as args[at] and returns one, to timestamps with time zone.
func keepingZone(at int, rule clockRule, bind bindFunc) bindFunc {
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
			clock, err := localTimes(datatype.Timestamp)(c, []Vec{{Array: times.Array}}, times.Len())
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
				z := datatype.SplitZoned(own.at(i))
				zone := zones.get(z.Zone)
				return datatype.AppendZoned(dst, rule(results.at(i), zone, z.Offset), zone), true
			})
		}
		return b, nil
	}
}

// bindDiffOfZoned binds date_diff(unit, a, b). Days and longer units are counted in the local time of a's zone.
func bindDiffOfZoned(args []Arg) (Bound, error) {
	const name = "date_diff"
	casts, err := takes(name, args, []param{onlyText, anyZoned, anyZoned})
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
			if u.withinDay() {
				o.vals[i] = u.between(a.Instant(), b.Instant())
			} else {
				o.vals[i] = u.between(a.Local(), toLocal(b.Instant(), zones.get(a.Zone)))
			}
		}
		return o.finish(), nil
	}}, err
}

// anyZoned is like aZoned, but also accepts strings.
var anyZoned = timeAs(datatype.TimestampTZ)

// aMoment is like aTimestamp, but leaves a timestamp with time zone as it is.
var aMoment = param{what: aTimestamp.what, cast: func(t arrow.DataType) arrow.DataType {
	if isTZ(t) {
		return t
	}
	return aTimestamp.cast(t)
}}

// anInstant is like aTimestamp, but passes a point in time as timestamp with local time zone.
var anInstant = param{what: aTimestamp.what, cast: func(t arrow.DataType) arrow.DataType {
	if isTZ(t) || isLTZ(t) {
		return datatype.TimestampLTZ
	}
	return aTimestamp.cast(t)
}}

// momentWriter returns a function that formats row i of v, a timestamp with or without time zone.
func momentWriter(c *Ctx, v Vec) func(dst []byte, f *javatime.Format, i int) []byte {
	if !isTZ(v.DataType()) {
		times := fixedOf[decimal128.Num](v)
		last := periodText{zone: c.Session.Zone}
		return func(dst []byte, f *javatime.Format, i int) []byte {
			return last.append(dst, f, times.at(i))
		}
	}
	times := bytesOf(v)
	var zones zoneCache
	return func(dst []byte, f *javatime.Format, i int) []byte {
		z := datatype.SplitZoned(times.at(i))
		return f.Append(dst, z.Second, z.Nano, zones.get(z.Zone))
	}
}

// bindToUnixtime binds to_unixtime(t).
func bindToUnixtime(args []Arg) (Bound, error) {
	casts, err := takes("to_unixtime", args, []param{aMoment})
	k := zonedKernel(datatype.Double, func(ts decimal128.Num, zone *time.Location) float64 {
		sec, nano := datatype.SplitTimestamp(ts)
		return float64(javatime.ToUTC(sec, zone)) + float64(nano)/1e9
	})
	if err == nil && isTZ(casts[0]) {
		k = zonedToFixed(datatype.Double, func(z datatype.Zoned) float64 { return float64(z.Second) + float64(z.Nano)/1e9 })
	}
	return Bound{Casts: casts, Type: datatype.Double, Kernel: k}, err
}

// NeedsInstants reports whether the result of a call depends on which of two equal local times an argument is.
func NeedsInstants(name string, args []Arg) bool {
	withinDay := func(unitAt int) bool {
		if unitAt >= len(args) {
			return false
		}
		u, err := unitArg(name, args, unitAt)
		return err != nil || u.withinDay()
	}
	switch name {
	case "date_trunc":
		return withinDay(0)
	case "floor_unit", "ceil_unit":
		return withinDay(1)
	case "date_add", "date_sub", "date_diff":
		return len(args) == 3
	case "floor_hour", "floor_minute", "floor_second", "time_bucket", "tumbling_window", "sequence", "generate_series",
		"to_unixtime", "date_format", "format_datetime", "strftime":
		return true
	}
	return false
}
