package textorder

import (
	"bytes"
	"math"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file reads the values of the strings that keep their order as text.

// kind is what a string holds.
type kind uint8

const (
	unreadable kind = iota
	number
	ambiguousDate
	yearless
	dated
)

// group is a set of strings whose order as text agrees with that of their values, or is its reverse.
type group struct {
	kind  kind
	rank  int     // the digits before the point, with the number's sign; the year and first field; or the month
	scale float64 // of the unit or the exponent
}

// measure is the value of a number or of an ambiguous date.
type measure struct {
	group
	hasUnit bool
	// readings are the seconds of a date if its day is first and if its month is, or NaN. A number has its value twice.
	readings [2]float64
}

// units has the size of each unit of durations and amounts of data. With other letters, a number may well be a code.
var units = map[string]float64{
	"ns": 1, "us": 1e3, "µs": 1e3, "μs": 1e3, "ms": 1e6, "s": 1e9, "sec": 1e9, "m": 60e9, "min": 60e9, "h": 3600e9,
	"d": 86400e9, "%": 1, "B": 1, "k": 1e3, "K": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "mb": 1e6, "gb": 1e9,
}

// IsNumber reports whether text is a number, which may have a unit such as ms or KiB.
func IsNumber(text []byte) bool { return measureNumber(text).kind == number }

func measureOf(text []byte) measure {
	if m := measureNumber(text); m.kind == number {
		return m
	}
	return measureDate(text)
}

// digitsValue returns value with the digits appended with which text begins, and their count.
func digitsValue(value float64, text []byte) (float64, int) {
	n := leadingDigits(text)
	for _, c := range text[:n] {
		value = value*10 + float64(c-'0')
	}
	return value, n
}

func measureNumber(text []byte) measure {
	text, isNegative := bytes.CutPrefix(text, []byte("-"))
	text = bytes.TrimPrefix(text, []byte("$"))
	value, width := digitsValue(0, text)
	if width == 0 {
		return measure{}
	}
	for width < len(text) && text[width] == ',' && leadingDigits(text[width+1:]) == len("000") {
		value, _ = digitsValue(value, text[width+1:])
		width += len(",000")
	}
	rest := text[width:]
	if len(rest) > 0 && (rest[0] == '.' || rest[0] == ',') {
		all, places := digitsValue(value, rest[1:])
		value, rest = all/math.Pow10(places), rest[1+places:]
	}
	scale, hasUnit := scaleOf(rest)
	if hasParts := scale == 0 && len(rest) <= len("h59m59.999999999s") && (rest[0] == 'h' || rest[0] == 'm'); hasParts {
		if less := measureNumber(rest[1:]); less.hasUnit {
			scale = units[string(rest[:1])]
			value += less.readings[0] / scale
		}
	}
	if scale == 0 {
		return measure{}
	}
	if isNegative {
		value, width = -value, -width
	}
	return measure{group{number, width, scale}, hasUnit, [2]float64{value * scale, value * scale}}
}

// scaleOf returns the factor of the exponent or the unit that follows a number, or 0 if suffix is neither.
func scaleOf(suffix []byte) (scale float64, isUnit bool) {
	if len(suffix) == 0 {
		return 1, false
	}
	if suffix[0]|0x20 == 'e' && len(suffix) <= len("e-05") {
		if exponent, ok := datatype.ParseInt(suffix[1:], true); ok {
			return math.Pow10(int(exponent)), false
		}
	}
	suffix = bytes.TrimPrefix(suffix, []byte(" "))
	if scale = units[string(suffix)]; scale == 0 {
		scale = units[string(bytes.TrimRight(suffix, "iBb"))]
	}
	return scale, true
}

// measureDate reads a date such as 01/02/2024, which a clock may follow.
func measureDate(text []byte) measure {
	var fields, widths [3]int
	for i := range fields {
		value, width := digitsValue(0, text)
		fields[i], widths[i], text = int(value), width, text[width:]
		if isYear := i == 2; isYear {
			break
		}
		if width == 0 || width > 2 || len(text) == 0 || bytes.IndexByte([]byte("/.-"), text[0]) < 0 {
			return measure{}
		}
		text = text[1:]
	}
	clock, hasClock := logtime.Clock(text)
	if isYear := widths[2] == 2 || widths[2] == 4; !isYear || (len(text) > 0 && !hasClock) {
		return measure{}
	}
	year := fields[2]
	if widths[2] == 2 {
		year = 1970 + (year+30)%100
	}
	at := func(month, day int) float64 {
		if month < 1 || month > 12 {
			return math.NaN()
		}
		return float64(int64(datatype.DaysOf(year, month, day))*24*60*60 + clock)
	}
	// Without padding, or with AM and PM, the order as text also depends on the widths and on the half of the day.
	g := group{ambiguousDate, (year*100+fields[0])*10 + widths[1], float64(len(text))}
	if bytes.HasSuffix(text, []byte("PM")) {
		g.scale = -g.scale
	}
	return measure{group: g, readings: [2]float64{at(fields[1], fields[0]), at(fields[0], fields[1])}}
}

// mayBe reports whether a reading of the values m and o passes a test. A number without a unit has that of the other.
func (m measure) mayBe(test func(m, o float64) bool, o measure) bool {
	if m.kind != o.kind || m.kind == unreadable {
		return false
	}
	for i, a := range m.readings {
		b := o.readings[i]
		if m.hasUnit && !o.hasUnit {
			b *= m.scale
		} else if o.hasUnit && !m.hasUnit {
			a *= o.scale
		}
		if !math.IsNaN(a+b) && test(a, b) {
			return true
		}
	}
	return false
}
