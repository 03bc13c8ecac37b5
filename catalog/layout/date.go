package layout

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// date holds a year, month, day and hour. A part that is not known is -1.
type date [parts]int

var noDate = date{-1, -1, -1, -1}

// depth returns the number of leading parts that are known.
func (d date) depth() (n int) {
	for n < parts && d[n] >= 0 {
		n++
	}
	return n
}

// start returns the time at which the first n parts of d begin.
func (d date) start(n int) time.Time {
	full := date{month: 1, day: 1}
	copy(full[:], d[:n])
	return time.Date(full[year], time.Month(full[month]), full[day], full[hour], 0, 0, 0, time.UTC)
}

func dateOf(t time.Time) date { return date{t.Year(), int(t.Month()), t.Day(), t.Hour()} }

// valid reports whether the leading parts of d are in the calendar. Writers use 1970 for "not known".
func (d date) valid() bool {
	n := d.depth()
	normal := dateOf(d.start(n))
	copy(normal[n:], d[n:])
	return n == 0 || (normal == d && d[year] > 1970)
}

// refines reports whether d has all the known parts of outer.
func (d date) refines(outer date) bool {
	for part, v := range outer {
		if v >= 0 && d[part] != v {
			return false
		}
	}
	return true
}

func (d date) period() Period {
	n := d.depth()
	if n == 0 {
		return Period{}
	}
	from := d.start(n)
	d[n-1]++
	return Period{from, d.start(n)}
}

// Stamp is a date in a name that begins with the year, so that the names with the same start sort by time.
type Stamp struct {
	// Ends holds the offsets in the name at which the year, month, day and hour end, as far as the date has them.
	Ends []int
	date date
}

var stampPattern = lazyregexp.New(`(?:^|\D)((?:19|20)\d\d)[-_.]?(\d\d)(?:[-_.]?(\d\d)(?:[-_.T ]?(\d\d))?)?`)

// FindStamp returns the first date in a name. Its Ends are nil if there is none.
func FindStamp(name string) Stamp {
	if mayHaveYear := strings.Contains(name, "20") || strings.Contains(name, "19"); !mayHaveYear {
		return Stamp{date: noDate}
	}
	for _, groups := range stampPattern().FindAllStringSubmatchIndex(name, -1) {
		s := Stamp{date: noDate}
		for part := 0; part < parts && groups[2*part+2] >= 0; part++ {
			from, to := groups[2*part+2], groups[2*part+3]
			next := s.date
			next[part], _ = strconv.Atoi(name[from:to])                              // the group has only digits
			inID := part == day && name[groups[3]:groups[4]] != name[groups[5]:from] // such as 2020-1111 in a GUID
			if !next.valid() || inID || (part == hour && !endsHour(name[to:])) {
				break
			}
			s.date, s.Ends = next, append(s.Ends, to)
		}
		if n := len(s.Ends); n == parts || (n > month && leadingDigits(name[s.Ends[n-1]:]) == 0) {
			return s
		}
	}
	return Stamp{date: noDate}
}

// endsHour reports whether two digits before rest can be an hour, and not the start of an ID.
func endsHour(rest string) bool {
	n := leadingDigits(rest)
	inHex := n < len(rest) && 'a' <= rest[n]|0x20 && rest[n]|0x20 <= 'f'
	return !inHex && (n == 0 || n == len("mm") || n == len("mmss") || n == len("mmssSSS"))
}

func leadingDigits(text string) (n int) {
	for n < len(text) && '0' <= text[n] && text[n] <= '9' {
		n++
	}
	return n
}

// Period returns the period that s names.
func (s Stamp) Period() Period { return s.date.period() }

// With returns name, in which s was found, up to the end of its date, with t in place of that date.
func (s Stamp) With(name string, t time.Time) string {
	d := dateOf(t)
	return s.replace(name, func(part int) string { return fmt.Sprintf("%02d", d[part]) })
}

func (s Stamp) replace(name string, text func(part int) string) (out string) {
	at := 0
	for part, end := range s.Ends {
		out += name[at:end-len(partNames[part])] + text(part)
		at = end
	}
	return out
}
