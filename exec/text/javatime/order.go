package javatime

import (
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// These match the outlines of patterns.
var (
	sortedOutline = lazyregexp.New(`^[^a-z]*y[^a-z]*(m[^a-z]*(d[^a-z]*(h[^a-z]*(i[^a-z]*(s[^a-z]*(f[^a-z]*)?)?)?)?)?)?$`)
	writtenISO    = lazyregexp.New(`^y-(m|01)-(d|01)([ T](h|00):(i|00):(s|00))?$`)
	readISO       = lazyregexp.New(`^y-m-d([ T]h:i:s(o?\.f|\.0+)?(Z|\+[0:]+)?|[ T]h:i:s(\.f)?z)?$`)
)

var outlineLetters = map[field]string{
	year: "y", yearOfEra: "y", month: "m", dayOfMonth: "d", hour: "h", minute: "i", second: "s",
}

// outline returns the pattern in one notation for all syntaxes. Literal text has no lower case. y, m, d, h, i and s are
// the fields from year to second with their full width, f is a fraction, z an offset, o the start of an optional part,
// and x anything else.
func (f *Format) outline() string {
	var b strings.Builder
	for _, it := range f.items {
		letter, width := outlineLetters[it.field], 2
		if letter == "y" {
			width = 4
		}
		isNumber := it.kind == number || it.kind == lastDigits
		switch {
		case it.kind == literal, it.kind == separators:
			b.WriteString(strings.Map(outlineLiteral, it.text))
		case isNumber && letter != "" && it.least == width:
			b.WriteString(letter)
		case it.kind == fraction && !it.trimmed:
			b.WriteByte('f')
		case it.kind == offset && !f.simple: // SimpleDateFormat may drop its minutes
			b.WriteByte('z')
		case it.kind == optional:
			b.WriteByte('o')
		default:
			b.WriteByte('x')
		}
	}
	return b.String()
}

func outlineLiteral(r rune) rune {
	if 'a' <= r && r <= 'z' {
		return 'X'
	}
	return r
}

// WritesSorted reports whether the texts of local times with years of four digits sort as the times do.
func (f *Format) WritesSorted() bool { return sortedOutline().MatchString(f.outline()) }

// WritesISO reports whether its texts are dates or local times in ISO 8601.
func (f *Format) WritesISO() bool { return writtenISO().MatchString(f.outline()) }

// ReadsISO reports whether it reads a layout of ISO 8601, and gives each field the meaning that it has there.
func (f *Format) ReadsISO() bool { return readISO().MatchString(f.outline()) }
