// Package textvalue parses single values as Hive's LazySimpleSerDe does: numbers, dates, times, booleans and escaped text. For strings
// that do not parse it finds the table property that would make them parse.
//
// Read Parser first.
package textvalue

import (
	"bytes"
	"encoding/base64"
	"math"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Parser parses values by the properties of a table.
type Parser struct {
	Null string // the text of NULL
	// NullNumber is true if the NULL marker is a number, so it must be checked for before numbers are parsed.
	NullNumber bool
	Escape     byte
	Escaped    bool          // there is an escape character
	Extended   bool          // T, F, 1 and 0 are booleans too
	Point      byte          // decimal mark of numbers with thousands separators or currency signs; 0: only Java's notation is read
	Formats    []TimePattern // of dates and times, besides Hive's notation
	LogTimes   bool          // any other notation that package logtime knows is a time too
	// If Exact is true, a string is parsed as a number, a time or a boolean only if that preserves its meaning, and a word such as n/a means a missing
	// value.
	Exact   bool
	Columns []Notation // of the columns of the table; nil: they have no notations of their own
	Counts  *colbuf.Counts

	scratch []byte
	times   javatime.Reader
}

// IsNull reports whether b is the text of NULL.
func (t *Parser) IsNull(b []byte) bool { return len(b) == len(t.Null) && string(b) == t.Null }

// Append parses b and appends the value to c, which must not be a nested column. b must not be the NULL marker. A string that does not parse becomes
// NULL and is counted as invalid. An empty string is not counted, since files often write a missing number that way.
func (t *Parser) Append(c *colbuf.Column, b []byte) {
	if c.Kind == colbuf.KindString {
		c.AppendBytes(t.Unescape(b))
		return
	}
	if t.Exact && c.Kind >= colbuf.KindBool && c.Kind <= colbuf.KindDate {
		if b = datatype.TrimBlanks(b); IsMissing(b) {
			c.AppendNull()
			return
		}
		if formats, exact := t.notation(c); exact {
			if !t.appendExact(c, b, formats) {
				c.AppendBadText(b)
			}
			return
		}
		if t.Point == ',' && c.Kind >= colbuf.KindInt8 && c.Kind <= colbuf.KindDecimal && bytes.IndexByte(b, '.') >= 0 && &t.PlainNumber(b, ',')[0] == &b[0] {
			c.AppendBadText(b) // 1.5 beside 1.234, which is more than a thousand
			return
		}
	}
	switch c.Kind {
	case colbuf.KindInt8, colbuf.KindInt16, colbuf.KindInt32, colbuf.KindInt64:
		v, ok := textscan.Int(b)
		if !ok {
			if t.Point != 0 {
				b = t.PlainNumber(b, t.Point)
				v, ok = textscan.Int(b)
			}
			if !ok {
				if v, ok = Int(b); ok {
					c.NoteFraction(b)
				}
			}
		}
		if !ok || !c.AppendInt(v) {
			c.AppendUnparsed(b)
		}
	default:
		t.appendOther(c, b)
	}
}

// Int parses a whole number, also in notations that textscan.Int does not support. As in Hive, a point alone is not a number.
func Int(b []byte) (int64, bool) {
	if len(b) == 1 {
		return 0, false
	}
	return datatype.ParseInt(b, true)
}

func (t *Parser) appendOther(c *colbuf.Column, b []byte) {
	if t.Point != 0 && (c.Kind == colbuf.KindFloat64 || c.Kind == colbuf.KindFloat32 || c.Kind == colbuf.KindDecimal) {
		b = t.PlainNumber(b, t.Point)
	}
	switch c.Kind {
	case colbuf.KindFloat64:
		if v, ok := datatype.ParseDouble(b); ok {
			if math.IsInf(v, 0) {
				c.NoteInfinite(b)
			}
			c.Float64s = append(c.Float64s, v)
			c.Added()
			return
		}
	case colbuf.KindFloat32:
		if v, ok := datatype.ParseFloat(b); ok {
			if math.IsInf(float64(v), 0) {
				c.NoteInfinite(b)
			}
			c.Float32s = append(c.Float32s, v)
			c.Added()
			return
		}
	case colbuf.KindDecimal:
		if v, ok := datatype.ParseDecimal(b, c.Precision, c.Scale); ok {
			c.AppendDecimal(v)
			return
		}
	case colbuf.KindBool:
		v, ok := datatype.ParseBool(b, t.Extended || t.Exact) // the type of the column is stated
		if !ok && t.Exact {
			v, ok = yesOrNo(b)
		}
		if ok {
			c.AppendBool(v)
			return
		}
	case colbuf.KindDate:
		if v, ok := t.date(c, b); ok {
			c.AppendInt32(v)
			return
		}
	case colbuf.KindTimestamp, colbuf.KindZoned:
		if t.appendTimestamp(c, b) {
			return
		}
	case colbuf.KindYearMonth:
		if v, ok := datatype.ParseYearMonth(b); ok {
			c.AppendInt32(v)
			return
		}
	case colbuf.KindDayTime:
		if v, ok := datatype.ParseDayTime(b); ok {
			c.AppendDecimal(v)
			return
		}
	case colbuf.KindVarchar, colbuf.KindChar:
		c.AppendText(t.Unescape(b))
		return
	case colbuf.KindBinary:
		appendBase64(c, t.Unescape(b))
		return
	}
	c.AppendUnparsed(b)
}

// yesOrNo parses y, n, yes, no, on and off as booleans. A column accepts these words only if the user has specified its type explicitly.
func yesOrNo(b []byte) (v, ok bool) {
	for i, word := range [...]string{"y", "n", "yes", "no", "on", "off"} {
		if strings.EqualFold(colbuf.String(b), word) {
			return i%2 == 0, true
		}
	}
	return false, false
}

// date parses a date by the table's patterns, or in Hive's notation.
func (t *Parser) date(c *colbuf.Column, b []byte) (int32, bool) {
	formats, _ := t.notation(c)
	for _, p := range formats {
		if sec, _, ok := p.parse(&t.times, b, t.Exact); ok {
			days, _ := datatype.SplitSecond(sec)
			return days, true
		}
	}
	if datatype.HasTextAfterDate(b) {
		c.NoteTruncated()
	}
	return lazyDate(b)
}

// lazyDate is datatype.ParseDate, but also accepts years before 1, which have a minus.
func lazyDate(b []byte) (int32, bool) {
	if v, ok := datatype.ParseDate(b); ok {
		return v, true
	}
	if len(b) == 0 || b[0] != '-' {
		return 0, false
	}
	return negativeYear(b[1:])
}

// negativeYear parses yyyy-M-d of a year before 1. There is a year 0: year -1 is two years before year 1.
func negativeYear(b []byte) (int32, bool) {
	// Leap years repeat every 400 years, so a day some cycles later has the same position in its year.
	const cycle = 400 * 25
	y, i := 0, 0
	for ; i < len(b) && i < 4 && b[i] >= '0' && b[i] <= '9'; i++ {
		y = y*10 + int(b[i]-'0')
	}
	if i == 0 || y == 0 || i == len(b) {
		return 0, false
	}
	later := cycle - y
	text := append([]byte{byte('0' + later/1000), byte('0' + later/100%10), byte('0' + later/10%10), byte('0' + later%10)}, b[i:]...)
	days, ok := datatype.ParseDate(text)
	const cycleDays = 146097 * 25
	return days - cycleDays, ok
}

// inUTC reports whether the timestamp b ends with a UTC designator, such as Z, GMT or +00:00.
func inUTC(b []byte) bool {
	for _, zone := range []string{"Z", "z", "UTC", "GMT", "+00:00", "+0000", "+00"} {
		if strings.HasSuffix(colbuf.String(b), zone) {
			return true
		}
	}
	return false
}

func (t *Parser) appendTimestamp(c *colbuf.Column, b []byte) bool {
	formats, _ := t.notation(c)
	for _, p := range formats {
		if sec, nano, ok := p.parse(&t.times, b, t.Exact); ok {
			c.AppendDecimal(datatype.TimestampOf(sec, nano))
			return true
		}
	}
	return appendISOTime(c, b) || t.Exact && t.appendExactTime(c, b, nil) || t.appendLogTime(c, b)
}

func (t *Parser) appendLogTime(c *colbuf.Column, b []byte) bool {
	if !t.LogTimes {
		return false
	}
	sec, nano, ok := logtime.Instant(b)
	if ok {
		c.AppendDecimal(datatype.TimestampOf(sec, nano))
	}
	return ok
}

// appendISOTime adds a timestamp in Hive's or ISO's notation. It returns false if b is in neither notation.
func appendISOTime(c *colbuf.Column, b []byte) bool {
	v, zoned, ok := datatype.ParseTimestampLazy(b)
	if !ok {
		return false
	}
	if zoned && c.Kind == colbuf.KindTimestamp && !inUTC(b) {
		c.NoteZoned()
	}
	c.AppendDecimal(v)
	return true
}

// appendBase64 adds the bytes that b encodes in base64, or b itself if it is not base64 by the rules of Java's basic decoder.
func appendBase64(c *colbuf.Column, b []byte) {
	enc := base64.RawStdEncoding
	if len(b)%4 == 0 && len(b) > 0 && b[len(b)-1] == '=' {
		enc = base64.StdEncoding
	}
	for _, x := range b {
		if x == '\n' || x == '\r' { // Go's decoder skips them
			c.AppendBytes(b)
			return
		}
	}
	start := len(c.Data)
	out, err := enc.AppendDecode(c.Data, b)
	if err != nil {
		c.Data = c.Data[:start]
		c.AppendBytes(b)
		return
	}
	c.Data = out
	c.EndBytes()
}

// Unescape removes escape characters from b. After an escape character, n and r mean newline and carriage return, and any other byte means itself. An
// escape character at the end is data. The result aliases either b or t.scratch.
func (t *Parser) Unescape(b []byte) []byte {
	if !t.Escaped {
		return b
	}
	i := bytes.IndexByte(b, t.Escape)
	if i < 0 {
		return b
	}
	out := append(t.scratch[:0], b[:i]...)
	for ; i < len(b); i++ {
		x := b[i]
		if x == t.Escape {
			if i+1 == len(b) {
				t.Counts.Unclosed++
				t.Counts.InValues++
			} else {
				i++
				switch x = b[i]; x {
				case 'n':
					x = '\n'
				case 'r':
					x = '\r'
				}
			}
		}
		out = append(out, x)
	}
	t.scratch = out
	return out
}

// Values parses strings, such as partition values, as if they came from a file, and returns them as an array of type t. Spaces around non-string values
// are ignored. nil and strings that do not parse become NULL.
func Values(t arrow.DataType, list []*string) arrow.Array {
	c, counts := colbuf.NewColumn(t, memory.DefaultAllocator), colbuf.Counts{}
	p := Parser{Counts: &counts}
	for _, s := range list {
		switch {
		case s == nil || datatype.IsNested(t):
			c.AppendNull()
		case c.Kind == colbuf.KindString || c.Kind == colbuf.KindVarchar || c.Kind == colbuf.KindChar || c.Kind == colbuf.KindBinary:
			p.Append(c, []byte(*s))
		default:
			p.Append(c, datatype.TrimBlanks([]byte(*s)))
		}
	}
	return c.Finish()
}
