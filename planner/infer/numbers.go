package infer

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

var (
	compactDate = lazyregexp.New(`^(19|20)\d\d(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])$`)
	// writtenNumber is a number as people write it: 1.234,50 or $1,234.50 or 12.5%.
	writtenNumber = lazyregexp.New(`^-?[$€£]? ?[+-]?(0|[1-9]\d{0,2}([.,' ]?\d{3})*)([.,]\d+)? ?[%€$£]?$`)
	withUnit      = lazyregexp.New(`^[+-]?\d[\d.,]* ?[\pL°/]{1,4}$`)
	codeName      = lazyregexp.New(`(^|_)(id|ids|code|zip|zipcode|plz|postcode|account|phone|tel|fax|fips|ean|isbn)(_|$)`)
	timeName      = lazyregexp.New(`(^|_)(time|timestamp|ts|start|end|date|at|epoch)(_|$)`)
	versionName   = lazyregexp.New(`version|(^|_)(ver|release|chapter|section|code|icd\d*)(_|$)`)
)

// amountPlaces is the maximum number of decimal places of an exact amount, such as a price. Long numbers with more decimal places are more likely
// doubles that a program has printed.
const amountPlaces = 6

// numberColumn returns a column of the narrowest type that holds all values. ok is false if they are not all numbers.
func numberColumn(name string, parts []part, values []cell) (c Column, ok bool) {
	if all(values, isCounter) {
		return wholeColumn(name, values), true
	}
	var widest textvalue.Number
	widest.Whole = true
	var written []cell // with thousands separators, a decimal comma or a currency
	var parser textvalue.Parser
	var text []byte
	places, placesVary := 0, false
	longer := false    // a double would be shown with fewer digits than a value has
	areDoubles := true // that is certain without a second pass over the values
	for _, p := range parts {
		for i, v := range p.cells {
			if repeats(p.cells, i) {
				continue
			}
			text = append(text[:0], v.text...)
			plain := text
			if p.point != 0 {
				if plain = parser.PlainNumber(text, p.point); string(plain) != strings.TrimPrefix(v.text, "+") {
					written = append(written, v)
				}
			}
			n, ok := textvalue.ScanNumber(plain)
			if !ok {
				if _, isDouble := textvalue.ExactDouble(plain); !isDouble {
					return c, false
				}
			}
			hasExponent := bytes.IndexByte(plain, 'e') >= 0 || bytes.IndexByte(plain, 'E') >= 0
			areDoubles = areDoubles && ok && p.point == 0 && !hasExponent && isExactDouble(plain, n)
			if point := bytes.IndexByte(plain, '.'); point >= 0 && !hasExponent {
				placesVary = placesVary || (places != 0 && places != len(plain)-point)
				places = len(plain) - point
				longer = longer || (!placesVary && n.After <= amountPlaces && losesDigits(plain, n))
			}
			widest = textvalue.Number{Whole: widest.Whole && n.Whole && ok, Before: max(widest.Before, n.Before), After: max(widest.After, n.After)}
		}
	}
	if why := whyText(name, values, written, widest.Whole); why != "" {
		isAmount := func(v cell) bool { return v.text[0] == '(' || len(textvalue.Currency([]byte(v.text))) > 0 }
		return Column{Type: "string", Note: why, Harmless: !slices.ContainsFunc(written, isAmount)}, true
	}
	currency := ""
	for _, v := range written {
		currency = cmp.Or(currency, string(textvalue.Currency([]byte(v.text))))
	}
	for i := range parts {
		parts[i].currency = currency
	}
	areAmounts := longer && !placesVary
	if areDoubles && !widest.Whole && !areAmounts {
		return doubleColumn(values), true
	}
	c, ok = narrowestNumbers(name, parts, values, widest, areAmounts)
	if c.Type != "string" {
		c.Currency = currency
	}
	return c, ok
}

func doubleColumn(values []cell) Column { return Column{Type: "double", Note: epoch(values, 10, 1)} }

// isBelow52Bits reports whether the digits of number, which has no exponent, are certain to form an integer below 2^52,
// which is 4.5e15. Doubles are denser than those. That covers Unix times with microseconds.
func isBelow52Bits(number []byte, n textvalue.Number) bool {
	digits := n.Before + n.After
	return digits <= textvalue.SafeDigits || (digits == textvalue.SafeDigits+1 && number[0] >= '1' && number[0] <= '3')
}

// isExactDouble reports whether textvalue.ExactDouble accepts number, which has no exponent. It parses only long ones.
func isExactDouble(number []byte, n textvalue.Number) bool {
	const usualLength = 32 // n does not count trailing zeros, of which there can be too many
	if len(number) <= usualLength && isBelow52Bits(number, n) {
		return true
	}
	_, ok := textvalue.ExactDouble(number)
	return ok
}

// losesDigits reports whether a double is shown with other digits than number, which has no exponent.
func losesDigits(number []byte, n textvalue.Number) bool {
	if n.Significant <= textvalue.SafeDigits || isBelow52Bits(number, n) {
		return false
	}
	double, _ := textvalue.ExactDouble(number)
	return !textvalue.IsShortest(number, double)
}

// isCounter reports whether text is a bigint that has only digits and no leading zero.
func isCounter(text string) bool {
	const safeDigits = 18
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return text != "" && len(text) <= safeDigits && (text[0] != '0' || len(text) == 1)
}

// narrowestNumbers is like numberColumn, but considers only types up to widest. amounts is set if the values have the same number of decimal places, and
// more digits than a double can represent.
func narrowestNumbers(name string, parts []part, values []cell, widest textvalue.Number, amounts bool) (c Column, ok bool) {
	decimal := &arrow.Decimal128Type{Precision: datatype.MaxPrecision, Scale: int32(min(widest.After, datatype.MaxPrecision))}
	switch {
	case widest.Whole && firstUnread(datatype.BigInt, nil, parts) == nil:
		return wholeColumn(name, values), true
	case amounts && firstUnread(decimal, nil, parts) == nil:
		return Column{Type: datatype.Name(decimal)}, true
	case !widest.Whole && firstUnread(datatype.Double, nil, parts) == nil:
		return doubleColumn(values), true
	case firstUnread(decimal, nil, parts) == nil:
		return Column{Type: datatype.Name(decimal)}, true
	case widest.Before+widest.After > datatype.MaxPrecision:
		return Column{Type: "string", Note: "numbers of more than 38 digits are read as strings"}, true
	}
	return c, false
}

// whyText returns a note that explains why values that look like numbers should remain strings, because converting them would lose information. It
// returns "" if there is no such reason.
func whyText(name string, values, written []cell, whole bool) string {
	switch {
	case whole && all(values, func(s string) bool { return s[0] == '+' }):
		return "unsure: might be numbers, but each begins with a plus sign"
	case !whole && areVersions(name, values):
		return "unsure: might be numbers, but 1.1 and 1.10 may differ"
	case len(written) == 0:
		return ""
	case codeName().MatchString(name), slices.ContainsFunc(written, func(v cell) bool { _, err := netip.ParseAddr(v.text); return err == nil || v.text[0] == '+' && whole }):
		return "unsure: might be numbers, but they look like codes"
	}
	currency := ""
	for _, v := range written {
		sign := string(textvalue.Currency([]byte(v.text)))
		if sign != "" && currency != "" && sign != currency {
			return fmt.Sprintf("unsure: might be numbers, but they are in %s and in %s", currency, sign)
		} else if sign != "" {
			currency = sign
		}
	}
	amount := func(v cell) bool { return strings.ContainsAny(v.text, ".,") }
	if currency == "" && slices.ContainsFunc(written, func(v cell) bool { return v.text[0] == '(' }) &&
		(!slices.ContainsFunc(values, amount) || all(values, func(s string) bool { return s[0] == '(' })) {
		return "unsure: might be numbers, but parentheses need not mean a minus"
	}
	return ""
}

// areVersions reports whether values look like version numbers such as 1.9 and 1.10, in which the digits after the point are a separate number.
func areVersions(name string, values []cell) bool {
	seen, tens := map[string]bool{}, []string{}
	for _, v := range values {
		after := v.text[strings.LastIndexAny(v.text, ".,")+1:]
		if len(after) == len(v.text) {
			after = ""
		}
		if len(after) > 2 || len(after) == 2 && after[0] == '0' && !versionName().MatchString(name) {
			return false
		}
		if seen[v.text] = true; len(after) == 2 && after[1] == '0' {
			tens = append(tens, v.text)
		}
	}
	return slices.ContainsFunc(tens, func(s string) bool { return seen[s[:len(s)-1]] || versionName().MatchString(name) })
}

func wholeColumn(name string, values []cell) Column {
	longest, same := 0, true
	for _, v := range values {
		n := len(v.text)
		if mayHaveSign := n > 0 && v.text[0] < '0'; mayHaveSign {
			n = len(strings.TrimLeft(v.text, "+-"))
		}
		same = same && (longest == 0 || n == longest)
		longest = max(longest, n)
	}
	c := Column{Type: "bigint"}
	switch {
	case all(values, func(s string) bool { return s == "0" || s == "1" }):
		c.Type, c.Note = "int", "unsure: might be a boolean"
	case same && longest == len("yyyyMMdd") && all(values, compactDate().MatchString):
		c.Note = "unsure: might be dates, yyyyMMdd"
	case timeName().MatchString(name) && epoch(values, 10, 1)+epoch(values, 13, 1000) != "":
		c.Note = epoch(values, 10, 1) + epoch(values, 13, 1000)
	case same && longest > 3 && codeName().MatchString(name) || longest > 3 && name == "id":
		c.Note = "unsure: might be a code whose leading zeros matter; if so, declare it as a string"
	}
	return c
}

// epoch returns a note if values look like Unix epoch times.
func epoch(values []cell, digits, perSecond int) string {
	for _, v := range values {
		whole, _, _ := strings.Cut(v.text, ".")
		if len(whole) != digits || whole[0] != '1' {
			return ""
		}
	}
	if perSecond > 1 {
		return "unsure: might be times, in milliseconds since 1970"
	}
	return "unsure: might be times, in seconds since 1970: from_unixtime reads them"
}

// numberNote returns a note if the values of a string column look like numbers, and "" otherwise. The second argument holds the first values of the
// column.
func numberNote(parts []part, some []cell) string {
	if all(some, beginsWithLetter) { // spares most columns the patterns
		return ""
	}
	numbers := 0
	for _, v := range some {
		if _, ok := textvalue.ScanNumber([]byte(v.text)); ok {
			numbers++
		}
	}
	odd := firstUnread(datatype.Double, nil, parts)
	switch {
	case odd == nil || wholeNumber().MatchString(strings.Replace(odd.text, ".", "", 1)) && odd.text[0] == '0': // a code: the zeros are significant
		return ""
	case most(some, writtenNumber().MatchString) && writtenNumber().MatchString(odd.text):
		return "unsure: might be numbers, written with separators, a currency or a percent sign"
	case 4*numbers >= 3*len(some):
		return fmt.Sprintf("unsure: might be numbers, but one value is %q, so it sorts as a string", shorten(odd.text))
	case most(some, withUnit().MatchString):
		return "unsure: might be numbers with a unit"
	}
	return ""
}

// isLabelled reports whether s is a number with a mark that makes it text in any engine: 12ms, 80% or a phone number.
func isLabelled(s string) bool {
	isPhone := strings.HasPrefix(s, "+") && wholeNumber().MatchString(s[1:])
	return isPhone || strings.HasSuffix(s, "%") || withUnit().MatchString(s)
}

// markNote explains how a number such as 1.234 or 1,234 is parsed with the given decimal mark, and how to choose the other interpretation. It returns ""
// if number is empty.
func markNote(number string, point byte) string {
	taken, other := cmp.Or(point, '.'), ','
	if taken == ',' {
		other = '.'
	}
	switch {
	case number == "":
		return ""
	case strings.IndexByte(number, taken) >= 0:
		return fmt.Sprintf("unsure: numbers such as %s are read with decimal places; decimal_separator => '%c' in read_csv makes them thousands", number, other)
	}
	return fmt.Sprintf("unsure: numbers such as %s are read as thousands; decimal_separator => '%c' in read_csv gives them decimal places", number, other)
}
