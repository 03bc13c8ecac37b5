package javatime

import (
	"bytes"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/timezone"
)

// parsed holds the fields that were read from a string.
type parsed struct {
	parsedZone
	vals     [fieldCount]int64
	has      uint32 // bit f: vals[f] was read
	easy     bool   // the pattern is one with %, of Joda-Time or of SQL
	lastWins bool   // a field may be read twice with different values
	digits   clockDigits
}

// parsedZone is the offset or the time zone that a string names.
type parsedZone struct {
	offset       int // seconds east of UTC, if hasOffset
	hasOffset    bool
	zone         *time.Location // or nil
	abbreviation string         // the name of zone in the text, or ""
}

func (p *parsed) is(f field) bool { return p.has&(1<<f) != 0 }

// set sets field f to v. It returns false if the field already has a different value.
func (p *parsed) set(f field, v int64) bool {
	if p.is(f) && !p.lastWins {
		return p.vals[f] == v
	}
	p.vals[f], p.has = v, p.has|1<<f
	return true
}

// parseItems parses text according to items, stores the fields in p, and returns the remaining text.
func (f *Format) parseItems(items []item, text []byte, p *parsed) (rest []byte, ok bool) {
	for i := 0; i < len(items); i++ {
		it := &items[i]
		if it.kind == literal && len(it.text) == 1 && len(text) > 0 && text[0] == it.text[0] {
			text = text[1:]
			continue
		}
		if it.kind == number && it.reserved == 0 { // most numbers are a few digits without a sign
			v, n := leadingNumber(text, min(it.most, 9))
			usual := n == it.least || n > it.least && it.signs == noSign
			if usual && n < 9 && p.set(it.field, v) {
				switch it.field {
				case minute:
					p.digits.minute = digitRun{len(text), n}
				case second:
					p.digits.second = digitRun{len(text), n}
				}
				text = text[n:]
				continue
			}
		}
		if len(text) > 0 && text[0] == ' ' && f.mayBePadded(items[:i+1]) {
			text = bytes.TrimLeft(text, " ")
			short := *it
			short.least = 1
			if text, ok = short.parse(text, p, &f.zones); !ok {
				return nil, false
			}
			continue
		}
		if it.kind == optional {
			before := *p
			if rest, ok := f.parseItems(items[i+1:i+1+it.end], text, p); ok {
				text = rest
			} else {
				*p = before
			}
			i += it.end
			continue
		}
		if text, ok = it.parse(text, p, &f.zones); !ok {
			return nil, false
		}
	}
	return text, true
}

// mayBePadded reports whether further spaces may precede the last of items, as they precede syslog's day in "Mar  3".
// A number of fixed width must follow a name, because pruning relies on the order of texts that have only such numbers.
func (f *Format) mayBePadded(items []item) bool {
	n := len(items)
	if isOfAthenaOrTable := f.easy == jodaYear || f.year > 0; isOfAthenaOrTable || n < 3 {
		return false
	}
	before, gap, it := &items[n-3], &items[n-2], &items[n-1]
	followsSpace := gap.kind == literal && strings.HasSuffix(gap.text, " ")
	return it.kind == number && followsSpace && (it.least == 1 || it.least == 2 && before.kind == name)
}

// AcceptsPadding reports whether a number of the pattern may be padded with spaces.
func (f *Format) AcceptsPadding() bool {
	for i := range f.items {
		if f.mayBePadded(f.items[:i+1]) {
			return true
		}
	}
	return false
}

// leadingNumber returns the value and the number of the digits, at most most, that text begins with.
func leadingNumber(text []byte, most int) (v int64, n int) {
	for _, b := range text[:min(most, len(text))] {
		if !isDigit(b) {
			break
		}
		v = v*10 + int64(b-'0')
		n++
	}
	return v, n
}

// parse parses the item at the start of text, stores its value in p, and returns the remaining text.
func (it *item) parse(text []byte, p *parsed, zones *zoneCache) (rest []byte, ok bool) {
	switch it.kind {
	case literal:
		return text[min(len(it.text), len(text)):], hasPrefixFold(text, it.text)
	case number, reduced:
		v, n, ok := it.parseNumber(text, p.easy)
		if !ok {
			return nil, false
		}
		if it.kind == reduced && n == 2 && v >= 0 {
			if v += 2000; it.firstYear > 0 {
				v = it.firstYear + (v%100-it.firstYear%100+100)%100
			} else if p.easy && v >= 2070 {
				v -= 100
			}
		}
		return text[n:], p.set(it.field, v)
	case fraction:
		return it.parseFraction(text, p)
	case name:
		if p.easy || it.anyWidth {
			v, n, ok := matchAnyName(it.field, text)
			return text[n:], ok && p.set(it.field, v)
		}
		v, n, ok := matchName(it.field, it.width, text)
		return text[n:], ok && p.set(it.field, v)
	case word:
		rest = bytes.TrimLeftFunc(text, func(r rune) bool { return r <= 'z' && isLetter(byte(r)) })
		return rest, len(rest) < len(text)
	case separators:
		rest = bytes.TrimLeft(text, sqlSeparators)
		return rest, len(rest) < len(text)
	case lastDigits, nearYear:
		return it.parseSQLYear(text, p)
	case writeOnly:
		return nil, false
	case anyZone:
		if rest, ok := p.parseAnyOffset(text, !it.packed); ok || it.letter != 'z' {
			return rest, ok
		}
	case offset:
		seconds, n, ok := parseOffset(text, it.text, it.zero)
		if p.easy {
			if seconds, n, ok = timezone.ScanOffset(text); !ok && hasPrefixFold(text, "Z") {
				n, ok = 1, true
			}
		}
		if !ok || seconds > 18*3600 || seconds < -18*3600 || p.hasOffset && p.offset != seconds {
			return nil, false
		}
		p.offset, p.hasOffset = seconds, true
		return text[n:], true
	case gmtOffset:
		seconds, n, ok := parseGMT(text)
		if !ok || p.hasOffset && p.offset != seconds {
			return nil, false
		}
		p.offset, p.hasOffset = seconds, true
		return text[n:], true
	}
	if it.kind != zoneID {
		if zone, abbreviation, n, ok := zones.matchName(text); ok {
			p.zone, p.abbreviation = zone, abbreviation
			return text[n:], true
		}
	}
	zone, n, ok := zones.matchID(text)
	if !ok {
		return nil, false
	}
	p.zone = zone
	return text[n:], true
}

// parseNumber parses the item's number at the start of text, and returns its value and its length in bytes. If easy is true, the item's minimum number
// of digits is not enforced, and one digit is enough.
func (it *item) parseNumber(text []byte, easy bool) (v int64, n int, ok bool) {
	start, negative, positive, least := 0, false, false, it.least
	if easy {
		least = 1
	}
	if len(text) > 0 && (text[0] == '-' || text[0] == '+') {
		negative, positive = text[0] == '-', text[0] == '+'
		if it.signs == noSign || positive && it.signs == normal {
			return 0, 0, false
		}
		start = 1
	}
	digits := 0
	for digits < it.most+it.reserved && start+digits < len(text) && isDigit(text[start+digits]) {
		digits++
	}
	if it.reserved > 0 {
		digits = max(least, digits-it.reserved)
	}
	if digits < least || start+digits > len(text) || digits > 18 {
		return 0, 0, false
	}
	for _, b := range text[start : start+digits] {
		if !isDigit(b) {
			return 0, 0, false
		}
		v = v*10 + int64(b-'0')
	}
	switch {
	case negative && v == 0 && it.signs != always:
		return 0, 0, false
	case negative:
		v = -v
	case it.signs == exceedsPad && positive == (digits <= it.least):
		return 0, 0, false // + is wanted exactly if there are more digits than the least
	}
	return v, start + digits, true
}

func isDigit(b byte) bool { return b >= '0' && b <= '9' }

func (it *item) parseFraction(text []byte, p *parsed) (rest []byte, ok bool) {
	least, most := it.least, it.most
	if p.easy {
		if least = 1; !it.packed {
			most = 9
		}
	}
	v, n := leadingNumber(text, min(most, 9))
	if n < least {
		return nil, false
	}
	p.digits.fraction = digitRun{len(text), n}
	return text[n:], p.set(nanoOfSecond, v*pow10(9-n))
}

// parseOffset reads an offset of the given form; see appendOffset.
func parseOffset(text []byte, form, zero string) (seconds, n int, ok bool) {
	if len(text) == 0 || text[0] != '+' && text[0] != '-' {
		if hasPrefixFold(text, zero) {
			return 0, len(zero), true
		}
		return 0, 0, false
	}
	colon := len(form) > 3 && form[3] == ':'
	n = 1
	part := func(separated, needed bool) (v int, ok bool) {
		at := n
		if separated && colon {
			if at >= len(text) || text[at] != ':' {
				return 0, !needed
			}
			at++
		}
		if at+2 > len(text) || !isDigit(text[at]) || !isDigit(text[at+1]) {
			return 0, !needed
		}
		v = int(text[at]-'0')*10 + int(text[at+1]-'0')
		if v > 59 {
			return 0, !needed
		}
		n = at + 2
		return v, true
	}
	h, ok1 := part(false, true)
	m, ok2 := part(true, form != "+HHmm")
	s, ok3 := 0, true
	if len(form) >= len("+HHMMss") {
		s, ok3 = part(true, false)
	}
	if !ok1 || !ok2 || !ok3 {
		return 0, 0, false
	}
	seconds = h*3600 + m*60 + s
	if text[0] == '-' {
		seconds = -seconds
	}
	return seconds, n, true
}

// parseGMT reads GMT, GMT+8, GMT+8:30 or GMT+08:30.
func parseGMT(text []byte) (seconds, n int, ok bool) {
	if !hasPrefixFold(text, "GMT") {
		return 0, 0, false
	}
	n = 3
	if n >= len(text) || text[n] != '+' && text[n] != '-' {
		return 0, n, true
	}
	seconds, k, ok := timezone.ScanOffset(text[n:])
	return seconds, n + k, ok
}

// instant converts a local time to seconds since 1970-01-01 UTC. It uses the parsed offset or time zone if there is one, and the zone argument
// otherwise.
func (p *parsedZone) instant(local int64, zone *time.Location) int64 {
	switch {
	case p.hasOffset:
		return local - int64(p.offset)
	case p.zone != nil:
		if p.abbreviation != "" { // it tells which of two equal local times is meant
			late := toUTCLate(local, p.zone)
			if name, _ := time.Unix(late, 0).In(p.zone).Zone(); name == p.abbreviation {
				return late
			}
		}
		return ToUTC(local, p.zone)
	}
	return ToUTC(local, zone)
}

// resolve combines the parsed fields into a local time, following DateTimeFormatter's SMART resolver style. A day beyond the end of its month becomes
// the last day of the month, 24:00 is the next midnight, and all fields must be consistent.
func (p *parsed) resolve() (local int64, nano int32, ok bool) {
	if !p.inLimits() {
		return 0, 0, false
	}
	days, ok := p.date()
	if !ok {
		return 0, 0, false
	}
	c := newClock(int64(days)*86400, 0)
	for f := quarter; f <= alignedDay; f++ {
		if p.is(f) && f != dayOfMonth && c.value(f) != p.vals[f] {
			return 0, 0, false
		}
	}
	sec, nano, ok := p.time()
	if !ok {
		return 0, 0, false
	}
	local = int64(days)*86400 + sec
	return local, nano, local >= datatype.MinSecond && local <= datatype.MaxSecond
}

// inLimits reports whether all fields that were read have possible values.
func (p *parsed) inLimits() bool {
	for rest := p.has; rest != 0; rest &= rest - 1 {
		if f := bits.TrailingZeros32(rest); p.vals[f] < limits[f][0] || p.vals[f] > limits[f][1] {
			return false
		}
	}
	return true
}

// date returns the date that the parsed fields specify, in days since 1970-01-01.
func (p *parsed) date() (days int32, ok bool) {
	if p.is(yearOfEra) {
		y := p.vals[yearOfEra]
		if p.is(era) && p.vals[era] == 0 {
			y = 1 - y
		}
		if !p.set(year, y) {
			return 0, false
		}
	}
	if p.is(year) && (p.vals[year] < -9999 || p.vals[year] > 99999) || p.is(weekYear) && (p.vals[weekYear] < 1 || p.vals[weekYear] > 9999) {
		return 0, false
	}
	y := int(p.vals[year])
	switch {
	case p.is(isoWeekYear) && p.is(isoWeek) && p.vals[isoWeekYear] > 0 && p.vals[isoWeekYear] < 10000:
		d := int64(1)
		if p.is(dayOfWeek) {
			d = p.vals[dayOfWeek]
		}
		jan4 := datatype.DaysOf(int(p.vals[isoWeekYear]), 1, 4)
		return jan4 - int32(isoDay(jan4)) + 7*int32(p.vals[isoWeek]-1) + int32(d), true
	case p.is(year) && p.is(month) && p.is(dayOfMonth):
		m := int(p.vals[month])
		return datatype.DaysOf(y, m, min(int(p.vals[dayOfMonth]), datatype.DaysIn(y, m))), true
	case p.is(year) && p.is(dayOfYear):
		if p.vals[dayOfYear] == 366 && !datatype.IsLeap(y) {
			return 0, false
		}
		return datatype.DaysOf(y, 1, int(p.vals[dayOfYear])), true
	case p.is(weekYear) && p.is(week) && (p.is(dayOfWeek) || p.is(localDayOfWeek)):
		d := p.vals[localDayOfWeek]
		if !p.is(localDayOfWeek) {
			d = p.vals[dayOfWeek]%7 + 1
		}
		jan1 := datatype.DaysOf(int(p.vals[weekYear]), 1, 1)
		return jan1 - int32(sundayDay(jan1)) + 7*int32(p.vals[week]-1) + int32(d), true
	}
	return 0, false
}

// time returns the time of day in seconds (86400 for 24:00) and nanoseconds. The result is midnight if the parsed fields do not include the hour, or if
// they have a gap, such as seconds without minutes.
func (p *parsed) time() (sec int64, nano int32, ok bool) {
	if p.is(clockHour) && !p.set(hour, p.vals[clockHour]%24) || p.is(clockHour12) && !p.set(hour12, p.vals[clockHour12]%12) {
		return 0, 0, false
	}
	if p.is(ampm) && p.is(hour12) && !p.set(hour, p.vals[ampm]*12+p.vals[hour12]) {
		return 0, 0, false
	}
	switch {
	case p.is(nanoOfDay):
		return p.vals[nanoOfDay] / 1e9, int32(p.vals[nanoOfDay] % 1e9), true
	case p.is(milliOfDay):
		return p.vals[milliOfDay] / 1000, int32(p.vals[milliOfDay]%1000) * 1e6, true
	case !p.is(hour), !p.is(minute) && (p.is(second) || p.is(nanoOfSecond)), !p.is(second) && p.is(nanoOfSecond):
		return 0, 0, true
	}
	sec = p.vals[hour]*3600 + p.vals[minute]*60 + p.vals[second]
	nano = int32(p.vals[nanoOfSecond])
	if p.vals[hour] == 24 && (sec > 86400 || nano > 0) {
		return 0, 0, false
	}
	for _, f := range []field{ampm, hour12} {
		c := clock{second: int(sec % 86400)}
		if p.is(f) && c.timeValue(f) != p.vals[f] {
			return 0, 0, false
		}
	}
	return sec, nano, true
}

// HasShortYear reports whether the pattern reads a year from two digits.
func (f *Format) HasShortYear() bool {
	return slices.ContainsFunc(f.items, func(it item) bool {
		return it.kind == reduced || (f.simple && it.field == yearOfEra && it.least == 2)
	})
}

// HasZone reports whether the pattern reads an offset or a time zone.
func (f *Format) HasZone() bool {
	return slices.ContainsFunc(f.items, func(it item) bool { return offset <= it.kind && it.kind <= anyZone })
}
