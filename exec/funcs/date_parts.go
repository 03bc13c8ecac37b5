package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/simd"
)

// dateParts are the functions that extract a field from a date or time. Strings are parsed as by CAST.
var dateParts = []Scalar{
	datePart("year", "year(d): the year; year('2020-05-06') is 2020", func(d int32) int32 { y, _, _ := datatype.Civil(d); return int32(y) },
		func(months int32) int32 { return months / 12 }).with(Traits{NeverFails: always, Order: ascending}),
	datePart("month", "month(d): the month, 1 to 12; month('2020-05-06') is 5", func(d int32) int32 { _, m, _ := datatype.Civil(d); return int32(m) },
		func(months int32) int32 { return months % 12 }).
		with(Traits{NeverFails: always, Order: cyclic(1, 12, 334*secondsInDay)}),
	datePart("quarter", "quarter(d): the quarter, 1 to 4; quarter('2020-05-06') is 2", quarterOf, nil).
		with(Traits{NeverFails: always, Order: cyclic(1, 4, 273*secondsInDay)}),
	{
		Name: "day", Aliases: []string{"dayofmonth", "day_of_month"}, Doc: "day(d): the day of the month; day('2020-05-06') is 6",
		Bind: func(args []Arg) (Bound, error) {
			if len(args) == 1 && isDayTime(args[0].Type) {
				return Bound{Type: datatype.Int, Kernel: mapFixed(datatype.Int, func(v decimal128.Num) int32 { return spanPart(v, 86400, 1<<31-1) })}, nil
			}
			return bindDatePart("day", args, func(d int32) int32 { _, _, day := datatype.Civil(d); return int32(day) })
		},
		Traits: Traits{NeverFails: always, Order: cyclic(1, 31, 27*secondsInDay)},
	},
	datePart("weekofyear week week_of_year", "weekofyear(d): the ISO week number. Weeks begin on Monday, and week 1 is the first with at least four days in the year; weekofyear('2021-01-03') is 53", isoWeek, nil).
		with(Traits{NeverFails: always, Order: cyclic(1, 53, 357*secondsInDay)}),
	datePart("dayofweek", "dayofweek(d): 1 for Sunday to 7 for Saturday; dayofweek('2020-01-05') is 1", func(d int32) int32 { return weekday(d)%7 + 1 }, nil).
		with(Traits{NeverFails: always, Order: cyclic(1, 7, 6*secondsInDay)}),
	datePart("day_of_week dow", "day_of_week(d): 1 for Monday to 7 for Sunday; day_of_week('2020-01-05') is 7", weekday, nil).
		with(Traits{NeverFails: always, Order: cyclic(1, 7, 6*secondsInDay)}),
	datePart("year_of_week yow", "year_of_week(d): the year of the ISO week; year_of_week('2021-01-03') is 2020", func(d int32) int32 {
		y, _, _ := datatype.Civil(d + 4 - weekday(d)) // its Thursday
		return int32(y)
	}, nil).with(Traits{NeverFails: always, Order: ascending}),
	datePart("dayofyear day_of_year doy", "dayofyear(d): the day of the year, counted from 1; dayofyear('2020-12-31') is 366", func(d int32) int32 {
		y, _, _ := datatype.Civil(d)
		return d - datatype.DaysOf(y, 1, 1) + 1
	}, nil).with(Traits{NeverFails: always, Order: cyclic(1, 366, 364*secondsInDay)}),
	clockPart("hour", "hour(t): the hour, 0 to 23, of a timestamp or of a string such as 01:02:03; hour('2020-05-06 13:02:03') is 13", 3600, 24).
		with(Traits{NeverFails: always, Order: cyclic(0, 23, 23*3600)}),
	clockPart("minute", "minute(t): the minute; minute('2020-05-06 13:02:03') is 2", 60, 60).
		with(Traits{NeverFails: always, Order: cyclic(0, 59, 59*60)}),
	clockPart("second", "second(t): the second; second('2020-05-06 13:02:03.9') is 3", 1, 60).
		with(Traits{NeverFails: always, Order: unordered}),
	{Name: "millisecond", Doc: "millisecond(t): the millisecond within the second; millisecond('2020-05-06 13:02:03.9') is 900", Bind: bindMillisecond,
		Traits: Traits{Order: unordered}},
}

// timeAs returns a parameter that accepts text, dates and timestamps. The function gets them as type t.
func timeAs(t arrow.DataType) param {
	return param{what: "a date, timestamp or string", cast: func(from arrow.DataType) arrow.DataType {
		if isMoment(from) || datatype.IsText(from) || isVoid(from) {
			return t
		}
		return nil
	}}
}

var (
	aDay       = timeAs(datatype.Date)
	aTimestamp = timeAs(datatype.Timestamp)
)

// datePart returns the definition of a SQL function that extracts a field, such as the year, from a date. The optional callback ofMonths extracts the
// same field from a year-month interval.
func datePart(names, doc string, of func(day int32) int32, ofMonths func(months int32) int32) Scalar {
	f := strict(names, doc, datatype.Int, nil, aDay)
	f.Bind = func(args []Arg) (Bound, error) {
		if len(args) == 1 && isYearMonth(args[0].Type) && ofMonths != nil {
			return Bound{Type: datatype.Int, Kernel: mapFixed(datatype.Int, ofMonths)}, nil
		}
		return bindDatePart(f.Name, args, of)
	}
	return f
}

func bindDatePart(name string, args []Arg, of func(day int32) int32) (Bound, error) {
	casts, err := takes(name, args, []param{aDay})
	return Bound{Casts: casts, Type: datatype.Int, Kernel: mapAll(datatype.Int, byDay(of))}, err
}

// byDay returns a loop that applies of to dates. If they are close together, it does so once for each day.
func byDay(of func(day int32) int32) func(out, days []int32) {
	return func(out, days []int32) {
		if len(days) == 0 {
			return
		}
		first, last := simd.Extremes(days)
		if int64(last)-int64(first) >= int64(len(days)/2) {
			for i, day := range days {
				out[i] = of(day)
			}
			return
		}
		parts := make([]int32, last-first+1)
		for i := range parts {
			parts[i] = of(first + int32(i))
		}
		for i, day := range days {
			out[i] = parts[day-first]
		}
	}
}

func quarterOf(d int32) int32 {
	_, m, _ := datatype.Civil(d)
	return int32(m+2) / 3
}

// weekday returns 1 for Monday to 7 for Sunday.
func weekday(d int32) int32 { return int32((int64(d)%7+10)%7) + 1 }

// isoWeek returns the ISO week number of d, which is determined by the Thursday of d's week.
func isoWeek(d int32) int32 {
	thursday := d - weekday(d) + 4
	y, _, _ := datatype.Civil(thursday)
	return (thursday-datatype.DaysOf(y, 1, 1))/7 + 1
}

// clockPart returns the definition of a SQL function that extracts a field, such as the hour, from a time. The field is computed as (seconds since
// midnight / unit) % wrap.
func clockPart(name, doc string, unit, wrap int) Scalar {
	return Scalar{Name: name, Uses: AsTime.Each, Doc: doc, Bind: func(args []Arg) (Bound, error) {
		ofSecond := func(sec int64) int32 {
			_, s := datatype.SplitSecond(sec)
			return int32(s / unit % wrap)
		}
		if len(args) == 1 && isDayTime(args[0].Type) {
			return Bound{Type: datatype.Int, Kernel: mapFixed(datatype.Int, func(v decimal128.Num) int32 { return spanPart(v, unit, wrap) })}, nil
		}
		if len(args) == 1 && datatype.IsText(args[0].Type) {
			return Bound{Type: datatype.Int, Kernel: textToFixed(datatype.Int, func(b []byte) (int32, bool) {
				if sec, ok := timeOfDay(b); ok {
					return ofSecond(sec), true
				}
				ts, ok := datatype.ParseTimestamp(b)
				sec, _ := datatype.SplitTimestamp(ts)
				return ofSecond(sec), ok
			})}, nil
		}
		casts, err := takes(name, args, []param{aClock})
		return Bound{Casts: casts, Type: datatype.Int, Kernel: mapAll(datatype.Int, func(out []int32, in []decimal128.Num) {
			clockParts(out, in, unit)
		})}, err
	}}
}

// bindMillisecond binds millisecond(t). The result is negative for a negative interval, as it is for the other fields.
func bindMillisecond(args []Arg) (Bound, error) {
	part := func(v decimal128.Num) int32 { _, nano := datatype.SplitTimestamp(v); return nano / 1e6 }
	if len(args) == 1 && isDayTime(args[0].Type) {
		return Bound{Type: datatype.Int, Kernel: mapFixed(datatype.Int, func(v decimal128.Num) int32 { return int32(v.Sign()) * part(v.Abs()) })}, nil
	}
	casts, err := takes("millisecond", args, []param{aClock})
	return Bound{Casts: casts, Type: datatype.Int, Kernel: mapFixed(datatype.Int, part)}, err
}

// spanPart extracts a field from a day-time interval. The field is computed as (length in seconds / unit) % wrap, where the division rounds toward zero.
func spanPart(v decimal128.Num, unit, wrap int) int32 {
	q, _ := datatype.QuoRem(v, decimal128.FromI64(1e9))
	return int32(int64(q.LowBits()) / int64(unit) % int64(wrap))
}

// timeOfDay reads HH:mm:ss, two digits each, as Hive does for hour, minute and second.
func timeOfDay(b []byte) (sec int64, ok bool) {
	if len(b) != 8 || b[2] != ':' || b[5] != ':' {
		return 0, false
	}
	for _, at := range []int{0, 3, 6} {
		if b[at] < '0' || b[at] > '9' || b[at+1] < '0' || b[at+1] > '9' {
			return 0, false
		}
	}
	two := func(at int) int64 { return int64(b[at]-'0')*10 + int64(b[at+1]-'0') }
	h, m, s := two(0), two(3), two(6)
	return h*3600 + m*60 + s, h < 24 && m < 60 && s < 60
}

// clockParts sets out to the hours, minutes or seconds of the timestamps; unit is in seconds. It divides only by
// constants, which compile to multiplications.
func clockParts(out []int32, in []decimal128.Num, unit int) {
	out = out[:len(in)]
	for i, ts := range in {
		second := ts.LowBits() / 1e9
		if ts.HighBits() != 0 {
			whole, _ := datatype.SplitTimestamp(ts)
			_, ofDay := datatype.SplitSecond(whole)
			second = uint64(ofDay)
		}
		switch unit {
		case 3600:
			out[i] = int32(second / 3600 % 24)
		case 60:
			out[i] = int32(second / 60 % 60)
		default:
			out[i] = int32(second % 60)
		}
	}
}
