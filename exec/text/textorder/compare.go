package textorder

import (
	"bytes"
	"cmp"
	"time"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/text/logtime"
)

// Verdict says how far the result of a comparison can be trusted.
type Verdict uint8

// The verdicts.
const (
	Right        Verdict = iota
	Doubtful             // the values may have another order
	Shifted              // the bound has no offset, and the clock on which the time is written would give another result
	NoTime               // a word is neither before nor after a full timestamp
	Incomparable         // a time without a year meets a date or a clock
)

// bound is the second operand of a comparison.
type bound struct {
	text   []byte
	time   logtime.Stamp // at which the period begins that text names
	isTime bool
	isDate bool // it is a time, and not also a number such as 2024
	value  measure
	key    []byte // the sort key of a date
}

// completions turn the beginning of a time into a whole one.
var completions = []string{"", ":00", " 00:00", "-01", "-01-01", " 1 00:00"}

func (r *Reader) setBound(text []byte) {
	b := &r.bound
	b.text, b.value = text, measureOf(text)
	b.time, b.isTime = r.byPattern(text)
	for i := 0; i < len(completions) && !b.isTime; i++ {
		r.buffer = append(append(r.buffer[:0], text...), completions[i]...)
		b.time, b.isTime = logtime.Parse(r.buffer)
	}
	if r.Zone != nil && !b.time.NoYear {
		b.time = onClock(b.time, r.Zone)
	}
	b.key = appendTime(b.key[:0], b.time, 0)
	b.isDate = b.isTime && b.value.kind != number && !b.time.NoYear
	if b.isDate && b.value.kind == unreadable {
		at := float64(seconds(b.time, 0))
		b.value = measure{group: group{kind: ambiguousDate}, readings: [2]float64{at, at}}
	}
}

// onClock returns s as it is written in zone, with the offset.
func onClock(s logtime.Stamp, zone *time.Location) logtime.Stamp {
	instant := seconds(s, 0)
	if !s.Zoned {
		instant = javatime.ToUTC(s.Sec, zone)
	}
	_, offset := time.Unix(instant, 0).In(zone).Zone()
	return logtime.Stamp{Sec: instant + int64(offset), Nano: s.Nano, Offset: int32(offset), Zoned: true}
}

// Compare returns the sign of x - y, where x has the order of r and y is any string. equalIsGreater says with which
// sign the caller's operator counts equality, as >= and < do with the positive one.
func (r *Reader) Compare(x, y []byte, equalIsGreater bool) (int, Verdict) {
	if !r.keepsText && isOwnPrefix(x, y) {
		// "2024-05" is the beginning of a time like "2024-05-01 10:30:00+02:00", so the texts decide.
		return bytes.Compare(x, y), Right
	}
	b := &r.bound
	if !bytes.Equal(y, b.text) {
		r.setBound(y)
	}
	if key, isPlain := appendPlainKey(r.buffer[:0], x); isPlain && b.isDate {
		// "2024-05-01T10:30:00Z" is nearly its own sort key, so it need not be parsed.
		r.buffer = key
		return bytes.Compare(key, b.key), Right
	}
	s, isTime := r.Time(x)
	if !isTime && b.isDate && isDecimal(x) {
		// "1714559400" is a Unix time if it meets a date such as "2024-05-01".
		s, isTime = logtime.Parse(x)
	}
	areAlike := isTime && b.isTime && s.NoYear == b.time.NoYear
	boundLacksZone := areAlike && r.Zone == nil && !b.time.Zoned
	switch {
	case areAlike && r.Zone != nil && !s.Zoned:
		// "2024-05-01 10:30:00" has no offset, so it is in the zone of a bound that counts from now.
		s.Offset = b.time.Offset
		return r.compareTimes(s, b.time)
	case boundLacksZone && hasT(x) && hasT(y):
		// "2024-05-01T10:00:00" is the beginning of a time like "2024-05-01T10:30:00+02:00", so it means that clock.
		s.Offset = b.time.Offset
		return r.compareTimes(s, b.time)
	case boundLacksZone && s.Offset != 0 && !s.NoYear:
		// "2024-05-01 10:30:00+02:00" is before "2024-05-01 09:00:00" in UTC, but after it on its own clock.
		sign, verdict := r.compareTimes(s, b.time)
		s.Offset = 0
		if asWritten, _ := r.compareTimes(s, b.time); !agree(sign, asWritten, equalIsGreater) {
			verdict = Shifted
		}
		return sign, verdict
	case areAlike:
		// "2024-05-01 10:30:00+02:00" and "1 May 2024 08:30:00 GMT" are the same instant.
		return r.compareTimes(s, b.time)
	case isTime && s.NoYear && (b.isTime || logtime.IsClock(y)):
		// "Mar 3 10:00" has no year, so it is neither before nor after "2024-03-03" or "10:00".
		return 0, Incomparable
	case b.isDate && logtime.IsClock(x):
		// "10:00" has no day, so it is neither before nor after "2024-03-03".
		return 0, Incomparable
	case b.isTimestamp() && !r.keepsText && !hasDigit(x):
		// "never" is no time, so it is neither before nor after "2024-03-03 10:00:00".
		return 0, NoTime
	}
	return bytes.Compare(x, y), b.judgeText(x, isTime, equalIsGreater)
}

// isTimestamp reports whether b has a date and a clock with seconds.
func (b *bound) isTimestamp() bool { return b.isDate && len(b.text) >= len(time.DateTime) }

// judgeText returns the verdict on a comparison of x with b as text. isTime says that x is a time.
func (b *bound) judgeText(x []byte, isTime, equalIsGreater bool) Verdict {
	y, value := b.text, measureOf(x)
	differs := func(m, n float64) bool { return !agree(cmp.Compare(m, n), bytes.Compare(x, y), equalIsGreater) }
	areAligned := value.kind == number && value.group == b.value.group && value.rank > 0 && len(x) == len(y)
	switch {
	case !areAligned && value.mayBe(differs, b.value):
		// "9" is after "10" as text, but not by value. Numbers of one width, such as "09" and "10", need no test.
		return Doubtful
	case beginsWithYear(x) && beginsWithYear(y):
		// "9999-99-99" is no date, but it has its intended place after "2024-03-03".
		return Right
	case isTime && hasDigit(y):
		// The time "3 Mar 2024" meets a bound in an unknown notation, such as "week 9".
		return Doubtful
	case b.isDate && hasDigit(x) && value.kind == unreadable:
		// A value in an unknown notation, such as "week 9", meets the date "2024-03-03".
		return Doubtful
	}
	return Right
}

// agree reports whether an operator has the same result for two signs. equalIsGreater is as for Reader.Compare.
func agree(a, b int, equalIsGreater bool) bool {
	if equalIsGreater {
		return (a >= 0) == (b >= 0)
	}
	return (a > 0) == (b > 0)
}

func hasT(text []byte) bool { return len(text) > len(time.DateOnly) && text[len(time.DateOnly)] == 'T' }

// isOwnPrefix reports whether x begins with a year, and y is spelled like x but ends before the seconds.
func isOwnPrefix(x, y []byte) bool {
	if len(y) >= len(time.DateTime) || !beginsWithYear(x) || isDecimal(x) {
		return false
	}
	for i, c := range y {
		if isAlike := i < len(x) && (c == x[i] || (isDigit(c) && isDigit(x[i]))); !isAlike {
			return false
		}
	}
	return true
}

func (r *Reader) compareTimes(x, y logtime.Stamp) (int, Verdict) {
	from := func(first time.Month) int {
		return cmp.Or(cmp.Compare(seconds(x, first), seconds(y, first)), cmp.Compare(x.Nano, y.Nano))
	}
	if !x.NoYear {
		return from(0), Right
	}
	nearest := from((Month(y)+5)%12 + 1) // x is within half a year of y
	if r.firstMonth == 0 {
		return nearest, Right
	}
	sign := from(r.firstMonth)
	if areNeighbours := (Month(x)-Month(y)+13)%12 <= 2; areNeighbours && sign != nearest {
		return sign, Doubtful
	}
	return sign, Right
}
