package textvalue

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TimePattern is one pattern of the property timestamp.formats. It is either a Java date and time pattern, or the name of a notation that writes a time
// as a single number. The variable counts lists those names.
type TimePattern struct {
	count          string // one of counts; "": the formats are used
	lenient, exact *javatime.Format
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
	lenient, err := javatime.NewTable(text, false)
	if err != nil {
		return TimePattern{}, diag.Errorf(diag.Config, "property %q: %w in %q", property.TimestampFormats.Key, err, text).
			WithHint("put literal text in single quotes")
	}
	exact, err := javatime.NewTable(text, true)
	return TimePattern{lenient: lenient, exact: exact}, err
}

// Parse parses b and returns the seconds since 1970 and the nanoseconds after them.
func (p TimePattern) Parse(b []byte) (sec int64, nano int32, ok bool) {
	return p.parse(new(javatime.Reader), b, false)
}

// ParseExact is Parse, but a year, a minute and a second must have as many digits as the pattern says, and no digit of a fraction is dropped.
func (p TimePattern) ParseExact(b []byte) (sec int64, nano int32, ok bool) {
	return p.parse(new(javatime.Reader), b, true)
}

func (p TimePattern) parse(r *javatime.Reader, b []byte, exact bool) (sec int64, nano int32, ok bool) {
	switch p.count {
	case millisCount:
		return parseCount(b, 1000)
	case secondsCount:
		return parseCount(b, 1)
	case excelCount:
		return parseExcel(b)
	}
	if exact {
		return r.Parse(p.exact, b, time.UTC)
	}
	// The library that Hive uses for patterns knows only milliseconds, so further digits are dropped.
	const millisecond = 1_000_000
	sec, nano, ok = r.Parse(p.lenient, b, time.UTC)
	return sec, nano / millisecond * millisecond, ok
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
