package textvalue

import (
	"bytes"
	"math"
	"strconv"
	"unicode"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file reads values for Parser.Exact. A string is accepted only if the parsed value, when written back, has the same meaning.

// Notation says how the values of one column are written.
type Notation struct {
	Formats  []TimePattern // take the place of Parser.Formats; nil: none do
	Currency string        // the only one that exact numbers can have
	Stated   bool          // the user has chosen the type, so Parser.Exact does not refuse values
}

// notation returns the time patterns for column c, and whether its values must be parsed without loss of information.
func (t *Parser) notation(c *colbuf.Column) (formats []TimePattern, exact bool) {
	if c.Number == 0 || c.Number > len(t.Columns) {
		return t.Formats, t.Exact
	}
	n := &t.Columns[c.Number-1]
	if formats = n.Formats; formats == nil {
		formats = t.Formats
	}
	return formats, t.Exact && !n.Stated
}

// IsExact reports whether the values of c must be parsed exactly, without a change of meaning.
func (t *Parser) IsExact(c *colbuf.Column) bool {
	_, exact := t.notation(c)
	return exact
}

// HasFormats reports whether any time patterns are configured for column c.
func (t *Parser) HasFormats(c *colbuf.Column) bool {
	formats, _ := t.notation(c)
	return len(formats) > 0
}

// IsMissing reports whether b, a trimmed string, is a word that people write for a missing value.
func IsMissing(b []byte) bool {
	var lower [8]byte
	if len(b) > len(lower) || len(b) > 0 && b[0]-'0' <= 9 {
		return false
	}
	for i, c := range b {
		if lower[i] = c; c >= 'A' && c <= 'Z' {
			lower[i] |= 0x20
		}
	}
	switch string(lower[:len(b)]) {
	case "", "-", "--", "n/a", "na", "#n/a", "<na>", "null", "(null)", "none", "nil", `\n`, "nan", "nat", "?", ".", "missing", "unknown":
		return true
	}
	return false
}

// appendExact parses b and appends it to c, a column of numbers, times or booleans. It returns false and appends nothing if the conversion would lose
// information.
func (t *Parser) appendExact(c *colbuf.Column, b []byte, formats []TimePattern) bool {
	switch c.Kind {
	case colbuf.KindBool:
		v, ok := datatype.ParseBool(b, t.Extended)
		if ok {
			c.AppendBool(v)
		}
		return ok
	case colbuf.KindDate:
		sec, nano, ok := t.exactPattern(b, formats)
		days, rest := datatype.SplitSecond(sec)
		if ok = ok && nano == 0 && rest == 0; !ok {
			days, ok = exactDate(b)
		}
		if ok {
			c.AppendInt32(days)
		}
		return ok
	case colbuf.KindTimestamp, colbuf.KindZoned:
		return t.appendExactTime(c, b, formats) || t.appendLogTime(c, b)
	}
	if t.Point != 0 && (b[0] != '+' || len(bytes.Trim(b[1:], "0123456789")) > 0) { // a telephone number must keep its plus to be refused
		plain := t.PlainNumber(b, t.Point)
		if t.Point == ',' && &plain[0] == &b[0] && bytes.IndexByte(b, '.') >= 0 {
			return false // the point is neither a decimal mark nor before thousands
		}
		if &plain[0] != &b[0] && !t.hasOwnCurrency(c, b) {
			return false
		}
		b = plain
	}
	return appendExactNumber(c, b)
}

// hasOwnCurrency reports whether the number b has no currency, or the currency of its column.
func (t *Parser) hasOwnCurrency(c *colbuf.Column, b []byte) bool {
	sign := Currency(b)
	return len(sign) == 0 || c.Number > 0 && c.Number <= len(t.Columns) && string(sign) == t.Columns[c.Number-1].Currency
}

// Currency returns the currency symbol or code in b, a number in a notation that PlainNumber accepts.
func Currency(b []byte) []byte {
	sign := bytes.TrimFunc(b, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.Is(unicode.Sc, r) })
	if len(sign) == 1 && sign[0]|0x20 == 'e' { // of an exponent
		return nil
	}
	return sign
}

func appendExactNumber(c *colbuf.Column, b []byte) bool {
	switch c.Kind {
	case colbuf.KindFloat64:
		v, ok := ExactDouble(b)
		if ok {
			c.Float64s = append(c.Float64s, v)
			c.Added()
		}
		return ok
	case colbuf.KindFloat32:
		v, ok := ExactDouble(b)
		var text [32]byte
		shortest := strconv.AppendFloat(text[:0], float64(float32(v)), 'e', -1, 32)
		if back, err := strconv.ParseFloat(colbuf.String(shortest), 64); !ok || err != nil || back != v {
			return false
		}
		c.Float32s = append(c.Float32s, float32(v))
		c.Added()
		return true
	case colbuf.KindDecimal:
		v, ok := ExactDecimal(b, c.Precision, c.Scale)
		if ok {
			c.AppendDecimal(v)
		}
		return ok
	}
	v, ok := ExactInt(b)
	return ok && c.AppendInt(v)
}

// Number describes the text of a number.
type Number struct {
	Whole       bool // there is neither a point nor an exponent
	Before      int  // digits of the value before the point
	After       int  // digits of the value after the point, without zeros at the end
	Significant int  // digits from the first to the last that is not zero
}

// phoneDigits is the minimum number of digits after a plus sign that counts as a telephone number.
const phoneDigits = 7

// ScanNumber analyses the digits of the number b. ok is false if b is not a number, or if it is more likely an identifier, such as 007, 038.9,
// +4930123456 or 2310009E13.
func ScanNumber(b []byte) (n Number, ok bool) {
	plus := len(b) > 0 && b[0] == '+'
	if plus || len(b) > 0 && b[0] == '-' {
		b = b[1:]
	}
	whole := b[:leadingDigits(b)]
	rest := b[len(whole):]
	n.Whole = len(rest) == 0
	hasPoint := !n.Whole && rest[0] == '.'
	var fraction []byte
	if hasPoint {
		fraction = rest[1 : 1+leadingDigits(rest[1:])]
		rest = rest[1+len(fraction):]
	}
	before, digits := len(whole), len(whole)+len(fraction)
	isPadded, isPhone := before > 1 && b[0] == '0', plus && n.Whole && digits >= phoneDigits
	if digits == 0 || isPadded || isPhone {
		return n, false
	}
	if len(rest) > 0 {
		if rest[0]|0x20 != 'e' || len(rest) > len("e+123") {
			return n, false
		}
		exponent, err := strconv.Atoi(colbuf.String(rest[1:]))
		if err != nil || (!hasPoint && digits > 1 && rest[1]-'0' <= 9) {
			return n, false
		}
		before += exponent
	}
	if first, end := significantDigits(whole, fraction); first < end {
		n.Before, n.After, n.Significant = max(0, before-first), max(0, end-before), end-first
	}
	return n, true
}

func leadingDigits(b []byte) (n int) {
	for n < len(b) && b[n]-'0' <= 9 {
		n++
	}
	return n
}

// significantDigits returns the range of a number's digits that remains without the zeros at both ends.
func significantDigits(whole, fraction []byte) (first, end int) {
	isZero := func(i int) bool {
		if i < len(whole) {
			return whole[i] == '0'
		}
		return fraction[i-len(whole)] == '0'
	}
	end = len(whole) + len(fraction)
	for first < end && isZero(first) {
		first++
	}
	for first < end && isZero(end-1) {
		end--
	}
	return first, end
}

// ExactInt parses an integer, but rejects strings that are more likely codes, such as 007.
func ExactInt(b []byte) (int64, bool) {
	if len(b) > 0 && b[0]-'1' <= 8 {
		return textscan.Int(b)
	}
	if n, ok := ScanNumber(b); !ok || !n.Whole {
		return 0, false
	}
	return datatype.ParseInt(b, true)
}

// A double preserves any SafeDigits decimal digits, and programs print at most printedDigits digits to identify a double.
const SafeDigits, printedDigits = 15, 17

// ExactDouble parses b as a double. It returns false if a double would not preserve the digits of b.
func ExactDouble(b []byte) (float64, bool) {
	if n, ok := textscan.FixedPointOf(b); ok && !hasLeadingZero(b) {
		if v := n.Double(); keepsDigits(v, n) {
			return v, true
		}
	}
	n, ok := ScanNumber(b)
	if !ok {
		return infinity(b)
	}
	const longestDouble = 1100 // as in datatype.ParseDouble, whose other checks ScanNumber has made
	v, err := strconv.ParseFloat(colbuf.String(b), 64)
	switch {
	case err != nil, len(b) > longestDouble, v == 0 && n.Significant > 0:
		return 0, false
	case n.Significant <= SafeDigits && (!n.Whole || n.Before <= SafeDigits), n.Significant <= printedDigits && bytes.ContainsAny(b, "eE"):
		return v, true
	}
	// The digits must be those of the double, as they are if a program has printed it with more digits than it needs.
	digits := n.Significant
	if n.Whole {
		digits = n.Before
	}
	var text [64]byte
	return v, sameDigits(b, strconv.AppendFloat(text[:0], v, 'e', digits-1, 64), n.Significant) || !n.Whole && IsShortest(b, v)
}

// IsShortest reports whether the number b has the same digits as the shortest representation of v.
func IsShortest(b []byte, v float64) bool {
	var text [32]byte
	n, _ := ScanNumber(b)
	return sameDigits(b, strconv.AppendFloat(text[:0], v, 'e', -1, 64), n.Significant)
}

// keepsDigits reports whether n equals v, its nearest double, rounded to the places of n. The test is faster than
// formatting v, and returns false if it cannot decide.
func keepsDigits(v float64, n textscan.FixedPoint) bool {
	const exactPowers = 22                     // of ten, in a double
	const safeLimit, printedLimit = 1e15, 1e17 // ten to SafeDigits and to printedDigits
	for n.Digits >= safeLimit && n.Places > 0 && n.Digits%10 == 0 {
		n.Digits, n.Places = n.Digits/10, n.Places-1
	}
	if n.Digits < safeLimit {
		return true
	}
	if n.Digits >= printedLimit || n.Places == 0 || n.Places > exactPowers {
		return false
	}
	digits := int64(n.Digits)
	high := float64(digits)
	return math.Abs(math.FMA(math.Abs(v), math.Pow10(n.Places), -high)-float64(digits-int64(high))) < 0.5
}

func hasLeadingZero(b []byte) bool {
	if b[0] == '-' {
		b = b[1:]
	}
	return len(b) > 1 && b[0] == '0' && b[1] != '.'
}

func infinity(b []byte) (float64, bool) {
	sign := 1
	if len(b) > 0 && (b[0] == '-' || b[0] == '+') {
		if b[0] == '-' {
			sign = -1
		}
		b = b[1:]
	}
	return math.Inf(sign), bytes.EqualFold(b, []byte("inf")) || bytes.EqualFold(b, []byte("infinity"))
}

// sameDigits reports whether the numbers a and b have the same significant digits. a has n of them.
func sameDigits(a, b []byte, n int) bool {
	if m, _ := ScanNumber(b); m.Significant != n {
		return false
	}
	a, b = bytes.TrimLeft(a, "+-0."), bytes.TrimLeft(b, "+-0.")
	for ; n > 0; n-- {
		a, b = bytes.TrimPrefix(a, []byte(".")), bytes.TrimPrefix(b, []byte("."))
		if a[0] != b[0] {
			return false
		}
		a, b = a[1:], b[1:]
	}
	return true
}

// ExactDecimal parses b as a decimal with the given precision and scale. It returns false if the value would have to be rounded.
func ExactDecimal(b []byte, precision, scale int) (decimal128.Num, bool) {
	if n, ok := ScanNumber(b); !ok || n.After > scale {
		return decimal128.Num{}, false
	}
	return datatype.ParseDecimal(b, precision, scale)
}

func (t *Parser) exactPattern(b []byte, formats []TimePattern) (sec int64, nano int32, ok bool) {
	for _, p := range formats {
		if sec, nano, ok = p.parse(&t.times, b, true); ok {
			break
		}
	}
	return sec, nano, ok
}

// exactDate parses a date in the form yyyy-MM-dd. A one-digit month or day is accepted only in the years 1900 to 2099; with other years, such a string
// is more likely an identifier.
func exactDate(b []byte) (int32, bool) {
	if days, ok := textscan.Date(b); ok {
		return days, true
	}
	if len(b) < len("yyyy-M-d") || len(b) >= len("yyyy-MM-dd") || b[4] != '-' || b[len(b)-1]-'0' > 9 || bytes.Count(b, []byte("-")) != 2 ||
		string(b[:2]) != "19" && string(b[:2]) != "20" || len(bytes.Trim(b, "0123456789-")) > 0 {
		return 0, false
	}
	return datatype.ParseDate(b)
}

func (t *Parser) appendExactTime(c *colbuf.Column, b []byte, formats []TimePattern) bool {
	if sec, nano, ok := t.exactPattern(b, formats); ok {
		c.AppendDecimal(datatype.TimestampOf(sec, nano))
		return true
	}
	if len(b) > len("yyyy-MM-dd") && b[4] == '-' {
		return appendISOTime(c, b)
	}
	days, ok := exactDate(b)
	if ok {
		c.AppendDecimal(datatype.TimestampOf(int64(days)*24*60*60, 0))
	}
	return ok
}
