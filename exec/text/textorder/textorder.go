// Package textorder orders the strings of inferred tables that hold times or numbers.
//
// Times are ordered as times. Numbers, and dates whose month may be first or second, keep their order as text, which may
// be intended. The package finds out whether that differs from their order by value.
//
// Read Order first, then Reader.AppendKey and Reader.Compare.
package textorder

import (
	"bytes"
	"strings"
	"time"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Order says how the strings of a column are ordered.
type Order struct {
	keepsText  bool
	patterns   []textvalue.TimePattern // for the notations that package logtime does not know
	haveZones  bool                    // the patterns convert to UTC
	firstMonth time.Month              // where times without a year begin; 0 if that is not known
}

// Parse reads a value of the table property winnow.order.*.
func Parse(text string) (Order, error) {
	if datatype.IsPlainOrder(text) {
		return Order{keepsText: text == datatype.TextOrder}, nil
	}
	if first, err := time.Parse("January", text); err == nil {
		return Order{firstMonth: first.Month()}, nil
	}
	patterns, err := textvalue.TimePatterns(text)
	return Order{patterns: patterns, haveZones: strings.ContainsAny(text, "ZX")}, err
}

// IsYearless reports whether a value of that property is for times without a year.
func IsYearless(text string) bool {
	o, _ := Parse(text) // the functions that apply it report the error
	return o.firstMonth != 0
}

// KeepsText reports whether the strings are their own sort keys.
func (o Order) KeepsText() bool { return o.keepsText }

// Reader applies an Order to the strings of one batch, which must not change while it is in use.
type Reader struct {
	Order
	// Zone is that of the times without an offset in Compare. If it is nil, they are compared with the others in UTC.
	Zone *time.Location

	series    logtime.Series
	bound     bound // the last second operand of Compare
	buffer    []byte
	witnesses witnessList
}

func isDigit(c byte) bool { return c-'0' <= 9 }

// leadingDigits returns the number of digits with which text begins.
func leadingDigits(text []byte) (n int) {
	for n < len(text) && isDigit(text[n]) {
		n++
	}
	return n
}

func hasDigit(text []byte) bool { return bytes.ContainsAny(text, "0123456789") }

func isDecimal(text []byte) bool {
	rest := bytes.TrimPrefix(text[leadingDigits(text):], []byte("."))
	return leadingDigits(rest) == len(rest)
}

func beginsWithYear(text []byte) bool {
	return leadingDigits(text) == len("2024") && len(text) > len("2024") && text[4] != ' ' // unlike klog's 0501 10:00
}

// Time returns the time that text shows. Plain numbers are no times.
func (r *Reader) Time(text []byte) (logtime.Stamp, bool) {
	if r.keepsText || isDecimal(text) {
		return logtime.Stamp{}, false
	}
	if s, ok := r.byPattern(text); ok {
		return s, true
	}
	return r.series.Parse(text)
}

func (o Order) byPattern(text []byte) (logtime.Stamp, bool) {
	for _, p := range o.patterns {
		if sec, nano, ok := p.ParseExact(text); ok {
			return logtime.Stamp{Sec: sec, Nano: nano, Zoned: o.haveZones}, true
		}
	}
	return logtime.Stamp{}, false
}

// Month returns the month in which s was written.
func Month(s logtime.Stamp) time.Month { return time.Unix(s.Sec, 0).UTC().Month() }

// seconds returns s in UTC. If it has no year, it lies in the twelve months that begin with first.
func seconds(s logtime.Stamp, first time.Month) int64 {
	const year = 366 * 24 * 60 * 60
	if s.NoYear && Month(s) < first {
		s.Sec += year
	}
	return s.Sec - int64(s.Offset)
}

func appendTime(dst []byte, s logtime.Stamp, first time.Month) []byte {
	return datatype.AppendTimestamp(dst, datatype.TimestampOf(seconds(s, first), s.Nano))
}

// firstMonthFor returns the month in which times without a year begin. If that is not known, it is one at which their
// order as text fails too: Jul sorts before Jun, and 0101 before 1231.
func (o Order) firstMonthFor(text []byte) time.Month {
	switch {
	case o.firstMonth != 0:
		return o.firstMonth
	case isDigit(text[0]):
		return time.January
	}
	return time.July
}

// AppendKey appends the sort key of text, and observes it. The key of a time begins with a digit, so wordPrefix
// decides on which side of the times the words are.
func (r *Reader) AppendKey(dst, text []byte, wordPrefix string) []byte {
	if key, ok := appendPlainKey(dst, text); ok && !r.keepsText {
		r.witnesses.add(group{kind: dated}, text)
		return key
	}
	s, isTime := r.Time(text)
	if !isTime {
		r.Observe(text)
		if leadingDigits(text) == 0 {
			dst = append(dst, wordPrefix...)
		}
		return append(dst, text...)
	}
	r.witnesses.add(r.groupOf(s, text), text)
	return appendTime(dst, s, r.firstMonthFor(text))
}

// appendPlainKey is a fast path for the usual times, such as 2024-05-01T10:30:00.250Z, which are nearly their own keys.
func appendPlainKey(dst, text []byte) ([]byte, bool) {
	const date, clock = len(time.DateOnly), len(time.DateTime)
	if len(text) <= clock || text[4] != '-' || !hasT(text) || text[clock-3] != ':' || text[len(text)-1] != 'Z' {
		return dst, false
	}
	end := len(text) - 1
	for end > clock && (text[end-1] == '0' || text[end-1] == '.') {
		end--
	}
	dst = append(append(dst, text[:date]...), ' ')
	return append(dst, text[date+1:end]...), text[clock] != ','
}

// groupOf returns the group of text, which shows the time s.
func (o Order) groupOf(s logtime.Stamp, text []byte) group {
	if s.NoYear {
		return group{kind: yearless, rank: int(Month(s)+12-o.firstMonthFor(text)) % 12}
	}
	return group{kind: dated}
}

// MayLoseOffset reports whether text may have an offset that CAST ignores.
func MayLoseOffset(text []byte) bool {
	return len(text) > len(time.DateTime) && text[len(time.DateOnly)] == ' '
}

// AppendISO appends text, in ISO 8601 if it is a time that CAST could not read. If exactly is set, it does so too if
// CAST would ignore the offset, as it does after a space.
func (r *Reader) AppendISO(dst, text []byte, exactly bool) []byte {
	if _, isReadable := datatype.ParseTimestamp(text); isReadable && !(exactly && MayLoseOffset(text)) {
		return append(dst, text...)
	}
	s, isTime := r.Time(text)
	if !isTime || s.NoYear {
		return append(dst, text...)
	}
	dst = appendTime(dst, s, 0)
	if s.Zoned {
		dst = append(dst, 'Z')
	}
	return dst
}
