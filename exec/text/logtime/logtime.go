// Package logtime reads the times that logs write, without being told their format. It accepts only notations that
// have one meaning, and allocates nothing.
//
// Read Parse first.
package logtime

import (
	"bytes"
	"math"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Stamp is a time as it was written.
type Stamp struct {
	Sec    int64 // since 1970, on the clock that was written
	Nano   int32
	Offset int32 // of that clock from UTC, in seconds
	Zoned  bool  // Offset is known
	NoYear bool  // Sec lies in leapYear; see File.Date
	// Abbreviation is the name of a zone whose offset is not known, such as IST.
	Abbreviation []byte
}

const (
	day      = 86400
	leapYear = 2000

	// Unix times lie between 1973 and 2286, so that their size shows their unit and a duration is not taken for one.
	firstUnix, lastUnix = 1e8, 1e10
)

// Parse reads a date with an optional clock and zone, or a Unix time.
func Parse(b []byte) (Stamp, bool) { return parse(b, new(int)) }

// parse is Parse. If b has a clock, it stores the position in clockAt.
func parse(b []byte, clockAt *int) (Stamp, bool) {
	for _, wrapper := range [...]string{"audit(", "/Date("} {
		if rest, ok := bytes.CutPrefix(b, []byte(wrapper)); ok {
			return (&reader{b: rest}).unix()
		}
	}
	r := reader{b: b}
	if s, ok := r.unix(); ok && r.done() {
		return s, true
	}
	r.at = 0
	d, ok := r.date()
	if !ok {
		return Stamp{}, false
	}
	var s Stamp
	if r.skipAny(" ,T_-:@]\""); !r.done() || d.year == 0 {
		*clockAt = r.at
		if s, ok = r.clock(); !ok {
			return Stamp{}, false
		}
		r.afterClock(&s, &d)
		r.skipAny(" ]\"\r")
	}
	if !r.done() {
		return Stamp{}, false
	}
	return d.at(s)
}

// FromInt reads seconds, milliseconds, microseconds or nanoseconds since 1970, or digits such as 20240501103000.
func FromInt(n int64) (Stamp, bool) { return fromNumber(n, 0) }

// FromFloat is FromInt for a number with a fraction. It rounds to microseconds, which is all that a double holds.
func FromFloat(v float64) (Stamp, bool) {
	if !(v > 0 && v < math.MaxInt64) {
		return Stamp{}, false
	}
	whole, fraction := math.Modf(v)
	s, ok := fromNumber(int64(whole), int64(fraction*1e9))
	nano := (s.Nano + 500) / 1000 * 1000
	s.Sec, s.Nano = s.Sec+int64(nano/1e9), nano%1e9
	return s, ok
}

func fromNumber(n, billionths int64) (Stamp, bool) {
	for perSecond := int64(1); perSecond <= 1e9; perSecond *= 1000 {
		if sec := n / perSecond; sec >= firstUnix && sec < lastUnix {
			nano := (n%perSecond*1e9 + billionths) / perSecond
			return Stamp{Sec: sec, Nano: int32(nano), Zoned: true}, true
		}
	}
	switch {
	case n < 1e8:
		n *= 1e6
	case n >= 1e16:
		n, billionths = n/1000, n%1000*1e6
	}
	d := packedDate(int(n / 1e6))
	s, ok := clockOf(int(n/1e4%100), int(n/100%100), int(n%100))
	if !ok || d.year < 1970 || d.year > 2199 {
		return Stamp{}, false
	}
	s.Nano = int32(billionths)
	return d.at(s)
}

// IsClock reports whether b is a time of day without a date.
func IsClock(b []byte) bool {
	r := reader{b: b}
	_, ok := r.clock()
	return ok && r.done() && bytes.IndexByte(b, ':') > 0
}

// Clock returns the seconds since midnight of the time of day that follows a date, such as " 3:04 PM".
func Clock(b []byte) (sec int64, ok bool) {
	r := reader{b: b}
	r.skipAny(" ,T-:")
	s, ok := r.clock()
	r.afterClock(&s, &date{year: leapYear})
	return s.Sec - int64(s.Offset), ok && r.done()
}

type date struct{ year, month, day int } // year is 0 if none was written

func packedDate(n int) date { return date{n / 1e4, n / 100 % 100, n % 100} }

func (d date) valid() bool {
	return d.month >= 1 && d.month <= 12 && d.day >= 1 && d.day <= datatype.DaysIn(d.year, d.month)
}

func (d date) midnight() int64 { return int64(datatype.DaysOf(d.year, d.month, d.day)) * day }

// at returns the time of day s on d.
func (d date) at(s Stamp) (Stamp, bool) {
	if d.year == 0 {
		d.year, s.NoYear = leapYear, true
	}
	if !d.valid() {
		return Stamp{}, false
	}
	s.Sec += d.midnight()
	return s, true
}

func clockOf(hour, minute, second int) (Stamp, bool) {
	return Stamp{Sec: int64(hour*3600 + minute*60 + second)}, hour < 24 && minute < 60 && second <= 60
}
