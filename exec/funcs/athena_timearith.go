package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// athenaTimeArith binds the arithmetic of dates and intervals. ok is false for other operations.
func athenaTimeArith(op string, a, b arrow.DataType) (Bound, bool) {
	switch {
	case op == "-" && isMoment(a) && isMoment(b):
		t := datatype.Timestamp
		if datatype.IsZoned(a) || datatype.IsZoned(b) {
			t = datatype.TimestampLTZ
		}
		k := tryFixed2(datatype.DayTime, func(v, w decimal128.Num) (decimal128.Num, bool) { return v.Sub(w), true })
		return inMilliseconds(Bound{Casts: castsTo(t, 2), Type: datatype.DayTime, Kernel: k}, a, b)
	case op == "-" && datatype.IsTimeOfDay(a) && datatype.IsTimeOfDay(b):
		return inMilliseconds(timeDifference(datatype.DayTime, a, b, decimal128.Num.Sub), a, b)
	case op == "*" && isInterval(a) && datatype.IsNumeric(b):
		return timesInterval(a, false), true
	case op == "/" && isInterval(a) && datatype.IsNumeric(b):
		return timesInterval(a, true), true
	case op == "*" && isInterval(b) && datatype.IsNumeric(a):
		return swapped(timesInterval(b, false)), true
	case op == "+" && isDayTime(a) && isDate(b):
		bound, ok := athenaTimeArith("+", b, a)
		return swapped(bound), ok
	case (op == "+" || op == "-") && isDate(a) && isDayTime(b):
		sign := int64(1)
		if op == "-" {
			sign = -1
		}
		k := tryFixed2(a, func(d int32, v decimal128.Num) (int32, bool) {
			days := wholeUnits(v, nanosPerDay)
			if times128(decimal128.FromI64(days), decimal128.FromI64(nanosPerDay)) != v {
				return 0, false
			}
			return dayInRange(int64(d) + sign*days)
		})
		return Bound{Casts: []arrow.DataType{a, b}, Type: a, Kernel: orFail(k, "%[1]s "+op+" %[2]s: only whole days can be added to a date; CAST it to timestamp to add hours")}, true
	}
	bound, ok := bindTimeArith(op, a, b)
	problem := outsideYears
	if isInterval(a) && isInterval(b) {
		problem = "is too long for an interval"
	}
	bound.Kernel = orFail(bound.Kernel, "%[1]s "+op+" %[2]s "+problem)
	return bound, ok
}

// inMilliseconds rounds the difference of two times to the precision of Trino's intervals, if the types of both
// declare a precision. The difference of a table's timestamps keeps all digits.
func inMilliseconds(difference Bound, a, b arrow.DataType) (Bound, bool) {
	if !hasDigits(a) || !hasDigits(b) || max(digitsOr(a), digitsOr(b)) <= usualDigits {
		return difference, true
	}
	difference.Kernel = then(difference.Kernel, rounded(datatype.DayTime))
	difference, err := castInside(difference, []Arg{{Type: a}, {Type: b}}, 2)
	return difference, err == nil
}

// timesInterval binds the multiplication of an interval by a number, or the division if divide is set.
func timesInterval(t arrow.DataType, divide bool) Bound {
	scale := func(v, n float64) float64 { return v * n }
	problem := "%[1]s * %[2]s does not fit in an interval"
	if divide {
		scale = func(v, n float64) float64 { return v / n }
		problem = "%[1]s is divided by zero, or the result does not fit in an interval"
	}
	k := tryFixed2(t, func(v decimal128.Num, n float64) (decimal128.Num, bool) {
		millisecond := decimal128.FromI64(1e6)
		whole, rest := datatype.QuoRem(v, millisecond)
		millis, fraction := math.Modf(scale(float64(int64(whole.LowBits()))+float64(int64(rest.LowBits()))/1e6, n))
		fits := math.Abs(millis) < math.MaxInt64 && whole == decimal128.FromI64(int64(whole.LowBits()))
		if factor := int64(n); float64(factor) == n && !divide {
			return v.Mul(decimal128.FromI64(factor)), fits
		}
		out := decimal128.FromI64(int64(millis)).Mul(millisecond)
		if rest.Sign() != 0 { // the interval is finer than Trino's
			out = out.Add(decimal128.FromI64(int64(math.Round(fraction * 1e6))))
		}
		return out, fits
	})
	if isYearMonth(t) {
		k = tryFixed2(t, func(m int32, n float64) (int32, bool) {
			months := scale(float64(m), n)
			return int32(months), math.Abs(months) <= math.MaxInt32
		})
	}
	return Bound{Casts: []arrow.DataType{t, datatype.Double}, Type: t, Kernel: orFail(k, problem)}
}
