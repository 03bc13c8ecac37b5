package datatype

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// TimeType is Trino's time(p): a time of day. Use the variable Time, and WithDigits to set the precision.
type TimeType struct {
	*arrow.Decimal128Type
	secondDigits
}

// TimeTZType is Trino's time(p) with time zone: a time of day and its offset from UTC. Use the variable TimeTZ, and WithDigits to set the precision.
type TimeTZType struct {
	*arrow.Decimal128Type
	secondDigits
}

// Time and TimeTZ have three fractional-second digits. They occur only in queries and views, never in tables.
var (
	Time   arrow.DataType = &TimeType{nanos, secondDigits{3, true}}
	TimeTZ arrow.DataType = &TimeTZType{nanos, secondDigits{3, true}}
)

func (t *TimeType) Name() string          { return t.String() }
func (t *TimeType) String() string        { return t.name("time", "") }
func (t *TimeType) Fingerprint() string   { return t.String() }
func (t *TimeTZType) Name() string        { return t.String() }
func (t *TimeTZType) String() string      { return t.name("time", withZone) }
func (t *TimeTZType) Fingerprint() string { return t.String() }

// IsTimeOfDay reports whether t is a time, with or without a zone.
func IsTimeOfDay(t arrow.DataType) bool {
	switch t.(type) {
	case *TimeType, *TimeTZType:
		return true
	}
	return false
}

// HasTimeOfDay reports whether t is or contains a time.
func HasTimeOfDay(t arrow.DataType) bool { return Contains(t, IsTimeOfDay) }

// TimeOf returns the time of day of a timestamp, or of any other number of nanoseconds since a midnight, as Time stores it.
func TimeOf(v decimal128.Num) decimal128.Num {
	sec, nano := SplitTimestamp(v)
	_, second := SplitSecond(sec)
	return TimestampOf(int64(second), nano)
}

// ZonedTimeOf returns the stored form of a time with time zone, given the local time and its offset from UTC in seconds. The upper 64 bits hold the time
// of day in UTC, so that values sort by it. The lower 64 bits hold the offset.
func ZonedTimeOf(local decimal128.Num, offset int32) decimal128.Num {
	utc := TimeOf(local.Sub(TimestampOf(int64(offset), 0)))
	return decimal128.New(int64(utc.LowBits()), uint64(offset+secondsPerDay))
}

// SplitZonedTime is the inverse of ZonedTimeOf.
func SplitZonedTime(v decimal128.Num) (local decimal128.Num, offset int32) {
	offset = int32(v.LowBits()) - secondsPerDay
	return TimeOf(ZonedTimeInUTC(v).Add(TimestampOf(int64(offset), 0))), offset
}

// ZonedTimeInUTC returns the time of day in UTC of a value of TimeTZ.
func ZonedTimeInUTC(v decimal128.Num) decimal128.Num { return decimal128.FromI64(v.HighBits()) }

// ParseTime reads H:m[:s[.f]]. zoned reports whether an offset follows.
func ParseTime(b []byte) (local decimal128.Num, offset int32, zoned, ok bool) {
	c, ok := scanClock(TrimBlanks(b))
	if zoned = ok && len(c.zone) > 0; zoned {
		var seconds int
		seconds, ok = zoneOffset(c.zone)
		offset = int32(seconds)
	}
	return TimestampOf(int64(c.second), c.nano), offset, zoned, ok
}

// appendTime appends a stored time as 01:02:03.500.
func appendTime(dst []byte, v decimal128.Num, digits int) []byte {
	sec, nano := SplitTimestamp(v)
	return appendDigits(appendThree(dst, uint32(sec)/3600, uint32(sec)/60%60, uint32(sec)%60, ':'), nano, digits)
}

// appendZonedTime appends a stored time with time zone as 01:02:03.500+09:00.
func appendZonedTime(dst []byte, v decimal128.Num, digits int) []byte {
	local, offset := SplitZonedTime(v)
	return AppendOffset(appendTime(dst, local, digits), offset)
}

// AppendOffset appends a UTC offset, given in seconds, in the form +09:00.
func AppendOffset(dst []byte, offset int32) []byte {
	sign := byte('+')
	if offset < 0 {
		sign, offset = '-', -offset
	}
	dst = appendPadded(append(dst, sign), int(offset/3600), 2)
	return appendPadded(append(dst, ':'), int(offset/60%60), 2)
}
