package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// bindTimeArith binds + and - for dates, timestamps and intervals. ok is false if neither operand has such a type, or if the two types are incompatible.
func bindTimeArith(op string, a, b arrow.DataType) (Bound, bool) {
	sign := 1
	switch op {
	case "-":
		sign = -1
	case "+":
		if isInterval(a) && !isInterval(b) || datatype.IsInteger(a) && isDate(b) || isVoid(a) && (isMoment(b) || datatype.IsTimeOfDay(b)) {
			bound, ok := bindTimeArith("+", b, a) // commutes
			if ok {
				bound = swapped(bound)
			}
			return bound, ok
		}
	default:
		return Bound{}, false
	}
	if datatype.IsTimeOfDay(a) {
		return bindTimeOfDayArith(sign, a, b)
	}
	if isVoid(b) && isMoment(a) { // NULL, or a parameter whose value is not known yet
		if b = datatype.DayTime; isDate(a) {
			b = datatype.Int
		}
	}
	if isTimestamp(a) && hasDigits(a) {
		bound, ok := bindTimeArith(op, datatype.Timestamp, b)
		return withDigitsOf(bound, shiftedType(a, b), 0, a), ok
	}
	if isTZ(a) && isInterval(b) {
		return bindZonedShift(op, a, b)
	}
	out := Bound{Casts: []arrow.DataType{a, b}, Type: a}
	switch {
	case isDate(a) && datatype.IsInteger(b):
		out.Casts[1] = datatype.Int
		out.Kernel = tryFixed2(a, func(d, n int32) (int32, bool) { return dayInRange(int64(d) + int64(sign)*int64(n)) })
	case isDate(a) && isYearMonth(b):
		out.Kernel = tryFixed2(a, func(d, m int32) (int32, bool) { return addMonthsTo(d, sign, m) })
	case isTimestamp(a) && isYearMonth(b):
		out.Kernel = tryFixed2(a, func(v decimal128.Num, m int32) (decimal128.Num, bool) {
			return timeUnit{months: 1}.add(v, int64(sign)*int64(m))
		})
	case isLTZ(a) && isYearMonth(b):
		out.Kernel = addLocalMonths(sign)
	case isDate(a) && isDayTime(b):
		out.Type = datatype.Timestamp
		out.Casts[0] = out.Type
		out.Kernel = addNanos(out.Type, sign, true)
	case isTimestamp(a) && isDayTime(b), isLTZ(a) && isDayTime(b):
		out.Kernel = addNanos(a, sign, true)
	case isDayTime(a) && isDayTime(b):
		out.Kernel = addNanos(a, sign, false)
	case isYearMonth(a) && isYearMonth(b):
		out.Kernel = tryFixed2(a, func(x, y int32) (int32, bool) {
			sum := int64(x) + int64(sign)*int64(y)
			return int32(sum), datatype.FitsInt(sum, 32)
		})
	case op == "-" && isMoment(a) && isMoment(b):
		t, err := CommonCompare(a, b)
		if err != nil {
			return Bound{}, false
		}
		if isDate(t) || isTimestamp(t) {
			t = datatype.Timestamp
		}
		out.Casts = []arrow.DataType{t, t}
		out.Type = datatype.DayTime
		out.Kernel = tryFixed2(out.Type, func(v, w decimal128.Num) (decimal128.Num, bool) { return hiveSecond(v).Sub(hiveSecond(w)), true })
	default:
		return Bound{}, false
	}
	return out, true
}

// bindZonedShift binds a + b or a - b for a timestamp with time zone and an interval.
func bindZonedShift(op string, a, b arrow.DataType) (Bound, bool) {
	rule := byOffset
	if isYearMonth(b) {
		rule = byCalendar
	}
	bound, err := keepingZone(0, rule, bindArith(op))([]Arg{{Type: a}, {Type: b}})
	return withDigitsOf(bound, shiftedType(a, b), 0, a), err == nil
}

// addLocalMonths returns a kernel that adds months to instants by the calendar of the session's zone.
func addLocalMonths(sign int) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		read := clockOf(c, datatype.TimestampLTZ)
		return tryFixed2(datatype.TimestampLTZ, func(v decimal128.Num, m int32) (decimal128.Num, bool) {
			local, offset := read(v)
			local, ok := timeUnit{months: 1}.add(local, int64(sign)*int64(m))
			return byCalendar(local, c.Session.Zone, offset), ok
		})(c, args, n)
	}
}

// hiveSecond adjusts a timestamp to match the way Hive subtracts timestamps. Before 1970, Hive rounds the seconds toward zero and then adds the
// fraction, so a time with a fraction ends up one second later. See "times before 1970 are subtracted" in testdata/queries/hive_values.txtar.
func hiveSecond(v decimal128.Num) decimal128.Num {
	if v.Sign() >= 0 {
		return v
	}
	if _, nano := datatype.SplitTimestamp(v); nano != 0 {
		v = v.Add(decimal128.FromI64(1e9))
	}
	return v
}

func isMoment(t arrow.DataType) bool { return datatype.IsMoment(t) }

// swapped returns b with the order of its two arguments reversed.
func swapped(b Bound) Bound {
	k := b.Kernel
	b.Casts = []arrow.DataType{b.Casts[1], b.Casts[0]}
	b.Kernel = func(c *Ctx, args []Vec, n int) (arrow.Array, error) { return k(c, []Vec{args[1], args[0]}, n) }
	return b
}

// addNanos returns a kernel that adds a number of nanoseconds to a value, or subtracts it if sign is -1. If bounded is set, a result outside the years 1
// to 9999 is NULL.
func addNanos(t arrow.DataType, sign int, bounded bool) Kernel {
	return tryFixed2(t, func(v, d decimal128.Num) (decimal128.Num, bool) {
		if sign < 0 {
			d = d.Negate()
		}
		if v = v.Add(d); !bounded {
			return v, true
		}
		return inRange(v)
	})
}

func dayInRange(day int64) (int32, bool) {
	return int32(day), day >= datatype.MinDay && day <= datatype.MaxDay
}

func addMonthsTo(day int32, sign int, months int32) (int32, bool) {
	if months > 12*10000 || months < -12*10000 {
		return 0, false
	}
	return dayInRange(int64(datatype.AddMonths(day, sign*int(months))))
}
