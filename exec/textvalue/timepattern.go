package textvalue

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/javatime"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TimePattern is one pattern of the property timestamp.formats. It is either a Java date and time pattern, or the name of a notation that writes a time
// as a single number. The variable counts lists those names.
type TimePattern struct {
	count string // one of counts; "": parts are used
	parts []timePart
}

// counts are the names of patterns for times written as a number: milliseconds or seconds since 1970, and the day numbers of spreadsheets.
var counts = []string{millisCount, secondsCount, excelCount}

const (
	millisCount  = "millis"
	secondsCount = "seconds"
	excelCount   = "excel"
)

// IsCount reports whether times are written as a number, such as seconds since 1970.
func (p TimePattern) IsCount() bool { return p.count != "" }

// timePart is one element of a TimePattern: a run of one pattern letter, such as yyyy, or literal text.
type timePart struct {
	letter byte // 0: text
	width  int
	text   string
	fixed  bool // digits follow without a separator, so this part has exactly width digits
}

// TimePatterns parses the property timestamp.formats, a comma-separated list. A comma within quotes does not separate.
func TimePatterns(list string) ([]TimePattern, error) {
	var out []TimePattern
	for _, text := range splitPatterns(list) {
		p, err := NewTimePattern(text)
		if err != nil {
			return nil, err
		}
		out = append(out, p)
	}
	return out, nil
}

func splitPatterns(list string) (out []string) {
	quoted, start := false, 0
	for i := 0; i < len(list); i++ {
		switch list[i] {
		case '\'':
			quoted = !quoted
		case ',':
			if !quoted {
				out = append(out, list[start:i])
				start = i + 1
			}
		}
	}
	if start < len(list) {
		out = append(out, list[start:])
	}
	return out
}

// NewTimePattern parses one pattern.
func NewTimePattern(text string) (TimePattern, error) {
	if name := strings.ToLower(strings.TrimSpace(text)); slices.Contains(counts, name) {
		return TimePattern{count: name}, nil
	}
	var p TimePattern
	for _, t := range javatime.Tokens(text) {
		if t.Letter != 0 && strings.IndexByte("yuMdHhkKmsSaZzXxE", t.Letter) < 0 {
			return p, diag.Errorf(diag.Config, "property %q: %q is not a valid pattern letter in %q", property.TimestampFormats.Key, string(t.Letter), text).
				WithHint("put literal text in single quotes")
		}
		p.parts = append(p.parts, timePart{letter: t.Letter, width: t.Count, text: t.Text})
	}
	for i := range len(p.parts) - 1 {
		p.parts[i].fixed = p.parts[i+1].letter != 0 && numeric(p.parts[i+1])
	}
	return p, nil
}

func numeric(p timePart) bool {
	return strings.IndexByte("yudHhkKmsS", p.letter) >= 0 || (p.letter == 'M' && p.width < 3)
}

// timeFields holds the fields of a time while it is parsed.
type timeFields struct {
	year, month, day, hour, minute, second int
	nano                                   int32
	pm, half                               bool // half: the hour is of a 12-hour clock
	offset                                 int  // of the time zone, in seconds east of Greenwich
	exact                                  bool
	shortYear, shortDay                    bool // a year has two digits; a day or a month has fewer than its pattern
}

// Parse parses b and returns the seconds since 1970 and the nanoseconds after them.
func (p TimePattern) Parse(b []byte) (sec int64, nano int32, ok bool) { return p.parse(b, false) }

// ParseExact is Parse, but a year, a minute and a second must have as many digits as the pattern says, and no digit of a fraction is dropped.
func (p TimePattern) ParseExact(b []byte) (sec int64, nano int32, ok bool) { return p.parse(b, true) }

func (p TimePattern) parse(b []byte, exact bool) (sec int64, nano int32, ok bool) {
	switch p.count {
	case millisCount:
		return parseCount(b, 1000)
	case secondsCount:
		return parseCount(b, 1)
	case excelCount:
		return parseExcel(b)
	}
	m := timeFields{year: 1970, month: 1, day: 1, exact: exact}
	for i := range p.parts {
		part, ok := &p.parts[i], false
		if len(part.text) == 1 && part.letter == 0 && len(b) > 0 && b[0] == part.text[0] { // saves a call
			b = b[1:]
			continue
		}
		if part.letter == 0 {
			if b, ok = cutPrefix(b, part.text); !ok {
				return 0, 0, false
			}
			continue
		}
		if b, ok = m.field(part, b); !ok {
			return 0, 0, false
		}
	}
	return m.value(len(b) == 0)
}

// parseCount parses a time given as a number of units since 1970. The number may have decimal places. The last argument is the number of units per
// second.
func parseCount(b []byte, second int64) (sec int64, nano int32, ok bool) {
	whole, frac := b, []byte(nil)
	if i := bytes.IndexByte(b, '.'); i >= 0 {
		whole, frac = b[:i], b[i+1:]
	}
	v, ok := lazyInt64(whole)
	if !ok {
		return 0, 0, false
	}
	if sec, v = v/second, v%second; v < 0 {
		sec, v = sec-1, v+second
	}
	unit := int64(1e9) / second
	nanos := v * unit
	for _, c := range frac {
		if c < '0' || c > '9' {
			return 0, 0, false
		}
		unit /= 10
		nanos += int64(c-'0') * unit
	}
	return sec, int32(nanos), sec >= datatype.MinSecond && sec <= datatype.MaxSecond
}

// parseExcel parses a spreadsheet's day number, whose fraction is the time of day.
func parseExcel(b []byte) (sec int64, nano int32, ok bool) {
	const (
		epoch    = 25569   // 1970-01-01
		mostDays = 2958465 // 9999-12-31
		day      = 24 * 60 * 60 * 1000
	)
	v, ok := datatype.ParseDouble(b)
	if !ok || !(v >= 61 && v < mostDays+1) { // spreadsheets count a 29 February 1900, so earlier days are ambiguous
		return 0, 0, false
	}
	ms := int64(math.Round((v - epoch) * day))
	if sec, ms = ms/1000, ms%1000; ms < 0 {
		sec, ms = sec-1, ms+1000
	}
	return sec, int32(ms * 1e6), true
}

func lazyInt64(b []byte) (int64, bool) {
	if len(b) == 0 || bytes.IndexByte(b, '.') >= 0 {
		return 0, false
	}
	return datatype.ParseInt(b, true)
}

func (m *timeFields) value(ended bool) (sec int64, nano int32, ok bool) {
	if m.exact && (m.half && m.hour > 12 || m.shortYear && m.shortDay) { // 1.2.10 is a version
		return 0, 0, false
	}
	if m.half {
		m.hour %= 12
		if m.pm {
			m.hour += 12
		}
	}
	if !ended || m.year < 1 || m.year > 9999 || m.month < 1 || m.month > 12 || m.day < 1 ||
		m.day > datatype.DaysIn(m.year, m.month) || m.hour > 23 || m.minute > 59 || m.second > 59 {
		return 0, 0, false
	}
	sec = int64(datatype.DaysOf(m.year, m.month, m.day))*86400 + int64(m.hour*3600+m.minute*60+m.second-m.offset)
	if m.exact {
		return sec, m.nano, true
	}
	// The library that Hive uses for patterns knows only milliseconds, so further digits are dropped.
	const millisecond = 1_000_000
	return sec, m.nano / millisecond * millisecond, true
}

func cutPrefix(b []byte, text string) ([]byte, bool) {
	if len(b) < len(text) || string(b[:len(text)]) != text {
		return b, false
	}
	return b[len(text):], true
}

// field parses one field and returns the text after it.
func (m *timeFields) field(p *timePart, b []byte) ([]byte, bool) {
	switch p.letter {
	case 'M':
		if p.width >= 3 {
			return m.monthName(b)
		}
	case 'E':
		return skipLetters(b)
	case 'a':
		if len(b) < 2 || (b[1]|0x20) != 'm' {
			return b, false
		}
		m.pm = b[0]|0x20 == 'p'
		return b[2:], m.pm || b[0]|0x20 == 'a'
	case 'Z', 'X', 'x', 'z':
		return m.zone(b)
	}
	most := 9
	if p.fixed || p.letter == 'S' {
		most = p.width
	}
	if p.letter == 'S' && !p.fixed {
		most = 9
	}
	v, n := 0, 0
	for n < len(b) && n < most && b[n] >= '0' && b[n] <= '9' {
		v = v*10 + int(b[n]-'0')
		n++
	}
	if n == 0 || m.exact && !m.fits(p, n) {
		return b, false
	}
	m.set(p, v, n)
	return b[n:], true
}

// fits reports whether a field has the digits that ParseExact requires.
func (m *timeFields) fits(p *timePart, digits int) bool {
	switch p.letter {
	case 'y', 'u':
		if m.shortYear = p.width == 2; m.shortYear {
			return digits == 2
		}
		return digits == 4
	case 'S':
		return true
	case 'm', 's':
		return digits == 2 || digits == p.width
	case 'd', 'M':
		m.shortDay = m.shortDay || digits < p.width
	}
	return digits <= 2
}

func (m *timeFields) set(p *timePart, v, digits int) {
	switch p.letter {
	case 'y', 'u':
		if m.year = v; p.width == 2 && digits == 2 {
			if m.year += 2000; v >= 70 {
				m.year -= 100
			}
		}
	case 'M':
		m.month = v
	case 'd':
		m.day = v
	case 'H':
		m.hour = v
	case 'k':
		m.hour = v % 24
	case 'h', 'K':
		m.hour, m.half = v, true
	case 'm':
		m.minute = v
	case 's':
		m.second = v
	case 'S':
		for ; digits < 9; digits++ {
			v *= 10
		}
		m.nano = int32(v)
	}
}

func skipLetters(b []byte) ([]byte, bool) {
	n := 0
	for n < len(b) && (b[n]|0x20) >= 'a' && (b[n]|0x20) <= 'z' {
		n++
	}
	return b[n:], n > 0
}

func (m *timeFields) monthName(b []byte) ([]byte, bool) {
	rest, ok := skipLetters(b)
	name := colbuf.String(b[:len(b)-len(rest)])
	if !ok || len(name) < 3 {
		return b, false
	}
	for i, full := range []string{"january", "february", "march", "april", "may", "june", "july", "august", "september",
		"october", "november", "december"} {
		if strings.EqualFold(name, full) || strings.EqualFold(name, full[:3]) {
			m.month = i + 1
			return rest, true
		}
	}
	return b, false
}

// zone parses UTC, GMT, Z, or an offset as ±hh[[:]mm].
func (m *timeFields) zone(b []byte) ([]byte, bool) {
	for _, name := range []string{"UTC", "GMT", "Z"} {
		if rest, ok := cutPrefix(b, name); ok {
			return rest, true
		}
	}
	if len(b) < 3 || (b[0] != '+' && b[0] != '-') {
		return b, false
	}
	digits := func(i int) (int, bool) {
		if i+2 > len(b) || b[i]-'0' > 9 || b[i+1]-'0' > 9 {
			return 0, false
		}
		return int(b[i]-'0')*10 + int(b[i+1]-'0'), true
	}
	h, ok := digits(1)
	n, min := 3, 0
	if ok {
		at := 3
		if at < len(b) && b[at] == ':' {
			at++
		}
		if v, has := digits(at); has {
			min, n = v, at+2
		}
	}
	if m.offset = h*3600 + min*60; b[0] == '-' {
		m.offset = -m.offset
	}
	return b[n:], ok && h <= 18 && min <= 59
}
