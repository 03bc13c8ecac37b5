package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file infers the type of the remaining values in a column that is a string only because of a few words. Queries
// compute with the column by that type; see property.Mostly.

// mostlyTyped returns a column with the type that the majority of values have, or nil.
func mostlyTyped(name string, parts []part, values []cell) *Column {
	for _, fits := range []func(text string, point byte) bool{isTrueOrFalse, isWrittenNumber, isOtherTime} {
		if !mayHaveType(parts, len(values), fits) {
			continue
		}
		misfits := 0
		for _, p := range parts {
			isFit := false
			for i := 0; i < len(p.cells) && 2*misfits < len(values); i++ {
				if !repeats(p.cells, i) {
					isFit = fits(p.cells[i].text, p.point)
				}
				if !isFit {
					misfits++
				}
			}
		}
		if misfits == 0 || 2*misfits >= len(values) {
			continue
		}
		kept := slices.Clone(parts)
		for i, p := range kept {
			kept[i].cells = slices.DeleteFunc(slices.Clone(p.cells), func(v cell) bool { return !fits(v.text, p.point) })
		}
		c := typedParts(name, kept)
		if c.Type == "boolean" || isTime(c.Type) || (c.Type != "string" && areQuantities(parts, len(values))) {
			return &c
		}
	}
	return nil
}

// mayHaveType reports whether those of the n values that fit can be a majority with a type. It judges by the first of
// them, which rules out addresses and IDs.
func mayHaveType(parts []part, n int, fits func(text string, point byte) bool) bool {
	left := (n + 1) / 2
	for _, p := range parts {
		cells := p.cells[:min(len(p.cells), left)]
		if i := firstMisfit(cells, func(text string) bool { return !fits(text, p.point) }); i >= 0 {
			text := cells[i].text
			return isTrueOrFalse(text, 0) || isWrittenNumber(text, p.point) || isAnyTime(text)
		}
		left -= len(cells)
	}
	return false
}

// areQuantities reports whether the n values of a column, most of which are numbers, can be ordered as such. Codes such
// as 007 and A7 speak against that, and so do files with different decimal marks.
func areQuantities(parts []part, n int) bool {
	codes := 0
	for _, p := range parts {
		otherMark := (p.point == ',') != (parts[0].point == ',')
		for _, v := range p.cells {
			switch isNumber := isWrittenNumber(v.text, p.point); {
			case isNumber && otherMark && strings.ContainsAny(v.text, ".,"):
				return false
			case isNumber:
				if p.point != 0 && !isCounter(v.text) {
					codes-- // amounts are no codes, whatever stands among them
				}
			case wholeNumber().MatchString(v.text):
				return false
			case strings.ContainsAny(v.text, "0123456789") && !isListOfNumbers([]byte(v.text)):
				codes++
			}
		}
	}
	return codes*20 <= n
}

// firstOdd returns the first value of c that does not have the type of most.
func firstOdd(c Column) string {
	odd := len(c.mostly.values) // these are the values in their order, without the odd ones
	for i, v := range c.mostly.values {
		if v != c.values[i] {
			odd = i
			break
		}
	}
	return c.values[odd].text
}

// setMostly records that c is a string only because of values such as odd, and that the others have the type typ.
func (c *Column) setMostly(typ, odd string) {
	c.Mostly, c.Tell, c.Harmless = []Prop{{Value: typ}}, true, false
	if isPlainNumber(typ) {
		typ = "a number"
	}
	c.Note = fmt.Sprintf("unsure: is a string, since one value is %q, but is computed with and sorted as %s",
		shorten(odd), typ)
}

func isTrueOrFalse(text string, _ byte) bool {
	return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
}

func isWrittenNumber(text string, point byte) bool {
	plain := []byte(text)
	if point != 0 {
		plain = new(textvalue.Parser).PlainNumber(plain, point)
	}
	_, ok := textvalue.ScanNumber(plain)
	return ok
}

// isOtherTime reports whether text has the digits and the separators of a date. It is only a quick test; typedParts does the full check.
func isOtherTime(text string, _ byte) bool {
	if len(text) < len("1/1/24") || len(text) > longestTime {
		return false
	}
	numbers := 0
	for i := 0; i < len(text) && numbers < 2; i++ {
		if begins := text[i]-'0' <= 9 && (i == 0 || text[i-1]-'0' > 9); begins {
			numbers++
		}
	}
	return numbers == 2
}

// mostlyName returns the value of property.Mostly for a column most of whose values are those of c.
func mostlyName(c *Column) string {
	switch {
	case c.Type == "boolean" || isPlainNumber(c.Type) || isTime(c.Type):
		return c.Type
	case all(c.values, fitsDouble):
		return "double"
	}
	return "decimal"
}

func fitsDouble(number string) bool { return len(number) <= textvalue.SafeDigits }

func isPlainNumber(mostly string) bool { return mostly == "bigint" || mostly == "double" }

// AllowFractions is for a sample that is only a part of the data. A scan does not check the numbers in a string column,
// so it cannot correct the guess that all of them are integers. Where the sample has no value, any may appear.
func (g *Guess) AllowFractions() *Guess {
	for _, c := range g.Columns {
		areIDs := c.mostly != nil && !all(c.mostly.values, fitsDouble)
		for i, m := range c.Mostly {
			if m.Value == "bigint" && !areIDs {
				c.Mostly[i].Value = "double"
			}
		}
	}
	return g.AwaitValues()
}

// AwaitValues marks the strings for which the sample has no value, as other files may have values of any type.
func (g *Guess) AwaitValues() *Guess {
	for k, c := range g.Columns {
		empty := c.unseen
		if c.Type == "string" && c.Note == noValue {
			empty = []string{""}
		}
		for _, path := range empty {
			g.Columns[k].Mostly = append(g.Columns[k].Mostly, Prop{path, property.AnyType})
		}
	}
	return g
}

// mostlyProps returns the properties by which queries compute with such columns.
func (g *Guess) mostlyProps() (props []Prop) {
	for _, c := range g.Columns {
		for _, m := range c.Mostly {
			if !c.Stated && !isTime(c.Type) {
				props = append(props, Prop{property.Mostly.For(c.Name + m.Key).Key, m.Value})
			}
		}
		for _, o := range c.Orders {
			if !c.Stated {
				props = append(props, Prop{property.Order.For(c.Name + o.Key).Key, o.Value})
			}
		}
		for _, s := range c.Shapes {
			if !c.Stated {
				props = append(props, Prop{property.Shape.For(c.Name + s.Key).Key, s.Value})
			}
		}
	}
	return props
}
