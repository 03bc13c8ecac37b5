// Package numformat formats numbers for readers: as text in emails, and as the number formats of spreadsheet cells. It parses the "formats" property,
// and chooses a format for the columns that the property does not name. It never changes a stored value.
//
// Read Format first.
package numformat

import (
	"math"
	"math/big"
	"strings"
)

// Kind is the way in which a Format shows a number.
type Kind uint8

// The kinds of formats.
const (
	Number  Kind = iota // 1,234.5
	Plain               // 1234, for years, IDs and codes
	Percent             // 0.125 is 12.5%
	Bytes               // 1234 is 1.2 kB
)

// Format says how the numbers of a column are shown.
type Format struct {
	Kind   Kind
	Digits int // after the point, or Auto
}

// Auto is the value of Format.Digits that lets Choose pick the number of digits.
const Auto = -1

// maxDigits is the maximum number of digits shown after the decimal point.
const maxDigits = 20

// Parse parses a list such as "error_rate: percent, p95: 0.0" into formats by lower-case column name.
func Parse(text string) (map[string]Format, bool) {
	formats := map[string]Format{}
	for item := range strings.SplitSeq(strings.ToLower(text), ",") {
		colon := strings.LastIndexByte(item, ':')
		if colon < 0 {
			return nil, false
		}
		name := strings.TrimSpace(item[:colon])
		f, ok := parseOne(strings.TrimSpace(item[colon+1:]))
		if _, twice := formats[name]; !ok || twice || name == "" {
			return nil, false
		}
		formats[name] = f
	}
	return formats, true
}

func parseOne(text string) (Format, bool) {
	switch text {
	case "plain":
		return Format{Plain, Auto}, true
	case "percent":
		return Format{Percent, Auto}, true
	case "bytes":
		return Format{Bytes, 1}, true
	}
	f := Format{}
	text, percent := strings.CutSuffix(text, "%")
	if percent {
		f.Kind = Percent
	}
	f.Digits = max(0, len(text)-len("0."))
	return f, f.Digits <= maxDigits && text == "0"+fraction(f.Digits)
}

// String returns f as Parse reads it.
func (f Format) String() string {
	switch {
	case f.Kind == Plain:
		return "plain"
	case f.Kind == Bytes:
		return "bytes"
	case f.Kind == Percent && f.Digits == Auto:
		return "percent"
	case f.Kind == Percent:
		return f.Code()
	}
	return "0" + fraction(f.Digits)
}

func fraction(digits int) string {
	if digits <= 0 {
		return ""
	}
	return "." + strings.Repeat("0", digits)
}

// Code returns f as a number format of Excel, LibreOffice and Google Sheets.
func (f Format) Code() string {
	switch f.Kind {
	case Plain:
		return "0" + fraction(f.Digits)
	case Percent:
		return "0" + fraction(f.Digits) + "%"
	case Bytes: // a format can have two conditions; each comma at the end divides by 1,000
		return `[<1000000]#,##0.0," kB";[<1000000000]0.0,," MB";#,##0.0,,," GB"`
	}
	return "#,##0" + fraction(f.Digits)
}

// Replaceable reports whether the "formats" property may replace code, the number format of a spreadsheet cell. It may if the cell has no format, or one
// of the plain digit-and-separator formats that winnow chooses. Any other format was chosen by a person and is preserved.
func Replaceable(code string) bool {
	whole, digits, _ := strings.Cut(code, ".")
	return code == "" || code == "General" || code == "0" || whole == "#,##0" && strings.Trim(digits, "0") == ""
}

// tooLong is the magnitude at or above which a number is no longer written out in full.
const tooLong = 1e40

// Text formats a number that is given in decimal digits, with or without an exponent. It rounds halves away from zero, as spreadsheets do. Other
// strings, such as NaN, are returned unchanged.
func (f Format) Text(number string) string {
	v, ok := new(big.Rat).SetString(number)
	if !ok {
		return number
	}
	size, _ := v.Float64()
	if size = math.Abs(size); size >= tooLong {
		return number
	}
	digits, unit := max(0, f.Digits), ""
	switch f.Kind {
	case Percent:
		v, unit = v.Mul(v, big.NewRat(100, 1)), "%"
	case Bytes:
		units := []string{" B", " kB", " MB", " GB", " TB", " PB"}
		for digits = 0; size >= 999.95 && len(units) > 1; digits = f.Digits {
			v, size, units = v.Quo(v, big.NewRat(1000, 1)), size/1000, units[1:]
		}
		unit = units[0]
	}
	text, negative := strings.CutPrefix(v.FloatString(digits), "-")
	if f.Kind != Plain {
		for i := len(text) - len(fraction(digits)) - 3; i > 0; i -= 3 {
			text = text[:i] + "," + text[i:]
		}
	}
	if negative && strings.Trim(text, "0.") != "" {
		text = "-" + text
	}
	return text + unit
}

// Length returns an upper bound on the number of characters that a spreadsheet needs for v in this format. It does not allocate.
func (f Format) Length(v float64) int {
	size, others := math.Abs(v), len("-.")+f.Digits
	switch f.Kind {
	case Percent:
		size, others = size*100, others+len("%")
	case Bytes:
		size, others = max(999, size/1e9), others+len(" GB")
	}
	digits := 1 + int(math.Log10(min(size, math.MaxFloat64)+1))
	return digits + (digits-1)/3 + others
}
