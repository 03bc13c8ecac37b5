package infer

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textorder"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
)

// This file finds the strings that hold times or numbers, at any depth and in any format; see property.Order. It only
// spares other strings the work: what happens to a value is decided when a statement orders it.

// textTally summarizes the sampled strings of a column or a JSON path.
type textTally struct {
	numbers, codes, words int      // a code has digits, but is no number
	someNumbers           []cell   // the first notedValues
	someWords             []string // distinct ones, up to manyWords
	dated                 []cell   // all that may be times
}

// manyWords is the number of distinct words from which they are data, and not the states in which a number is missing.
const manyWords = 16

// isOtherText reports whether so many strings are neither times nor numbers that further ones do not matter.
func (t *textTally) isOtherText() bool {
	others := t.codes
	if len(t.someWords) == manyWords {
		others += t.words
	}
	return others > notedValues+t.numbers+len(t.dated)
}

func (t *textTally) add(text []byte) {
	if t.isOtherText() {
		return
	}
	text = text[:min(len(text), longestTime+1)]
	switch {
	case len(t.dated) > 0 && t.dated[len(t.dated)-1].text == string(text):
		t.dated = append(t.dated, t.dated[len(t.dated)-1])
	case !slices.ContainsFunc(text, func(c byte) bool { return c-'0' <= 9 }):
		t.words++
		if len(t.someWords) < manyWords && !slices.Contains(t.someWords, colbuf.String(text)) {
			t.someWords = append(t.someWords, string(text))
		}
	case isAmount(text):
		t.numbers++
		if len(t.someNumbers) < notedValues {
			t.someNumbers = append(t.someNumbers, cell{text: string(text)})
		}
	case isListOfNumbers(text):
	case hasPartsOfTime(text):
		t.dated = append(t.dated, cell{text: string(text)})
	default:
		t.codes++
	}
}

func (t *textTally) merge(o textTally) {
	t.numbers, t.codes, t.words = t.numbers+o.numbers, t.codes+o.codes, t.words+o.words
	t.dated = append(t.dated, o.dated...)
	if len(o.someNumbers) > len(t.someNumbers) {
		t.someNumbers = slices.Clip(o.someNumbers)
	}
	if len(o.someWords) > len(t.someWords) {
		t.someWords = slices.Clip(o.someWords)
	}
}

// isAmount reports whether text is a number, unlike 007 and long IDs.
func isAmount(text []byte) bool {
	digits := 0
	for digits < len(text) && text[digits]-'0' <= 9 {
		digits++
	}
	isPadded := digits > 1 && text[0] == '0'
	return !isPadded && digits <= safeDigits && textorder.IsNumber(text)
}

// isListOfNumbers reports whether text is like "0.5, 1.2" or "30 : 45", which nginx writes for several attempts.
func isListOfNumbers(text []byte) bool {
	if bytes.IndexByte(text, ' ') < 0 {
		return false
	}
	first, _, isList := bytes.Cut(text, []byte(", "))
	if !isList {
		first, _, isList = bytes.Cut(text, []byte(" : "))
	}
	return isList && textorder.IsNumber(first)
}

// hasPartsOfTime is a quick test that times pass, and most addresses, hashes and messages do not.
func hasPartsOfTime(text []byte) bool {
	const maxWords = 4 // as in Mon, 1 May 2024 10:00 PM GMT
	if text[0] == '/' || !isOtherTime(colbuf.String(text), 0) {
		return false
	}
	words, inWord := 0, false
	for _, c := range text {
		isLetter := c|0x20-'a' < 26
		if isLetter && !inWord {
			if words++; words > maxWords {
				return false
			}
		}
		inWord = isLetter
	}
	isAddress := bytes.Count(text, []byte(".")) == 3 && bytes.IndexByte(text, ' ') < 0
	return !isAddress
}

// isIDName recognizes the names of IDs, codes and versions by their last word, also if they were written like userId.
func isIDName(name string) bool {
	switch name {
	case "ids", "account", "ticket", "invoice", "order", "customer", "user":
		return true
	}
	stem := strings.TrimSuffix(name, "_str")
	switch stem[strings.LastIndexAny(stem, "_. -")+1:] {
	case "id", "zip", "plz", "phone", "tel", "fax", "fips", "ean", "isbn", "key", "sku", "no", "nr", "hash", "sha", "tag",
		"ref", "serial", "name", "ver", "release", "chapter", "section", "os", "build", "rev", "revision":
		return true
	}
	return strings.HasPrefix(name, "id_") || strings.HasSuffix(stem, "code") || strings.HasSuffix(stem, "version") ||
		endsAfterOther(stem, "id", 'a') || endsAfterOther(name, "ids", 'a') || endsAfterOther(stem, "number", '\n')
}

// endsAfterOther reports whether name ends with suffix, after a character other than excluded.
func endsAfterOther(name, suffix string, excluded byte) bool {
	before, ok := strings.CutSuffix(name, suffix)
	return ok && before != "" && before[len(before)-1] != excluded
}

// order returns the value of property.Order for the strings, or "". name is that of their column or key.
func (t textTally) order(name string) string {
	others := t.codes + len(t.dated)
	mayBeTimes := len(t.dated) > t.numbers+t.codes
	mayBeNumbers := t.numbers > 0 && others*20 <= t.numbers && (len(t.someWords) < manyWords || t.numbers > t.words)
	if !mayBeTimes && !mayBeNumbers {
		return ""
	}
	if mayBeTimes {
		return orderOfTimes(name, t.dated)
	}
	if isNamedCode := isIDName(name) && name != "bid"; isNamedCode || areVersions(name, t.someNumbers) {
		return ""
	}
	return datatype.TextOrder
}

// orderOfTimes is order for values that may be times.
func orderOfTimes(name string, values []cell) string {
	var months []time.Month // of the times without a year
	var patterned []cell
	var series logtime.Series
	var last []timeFormat
	misfits := 0
	for i, v := range values {
		text := []byte(v.text)
		s, isKnown := series.Parse(text)
		if isKnown && s.NoYear {
			months = append(months, textorder.Month(s))
		}
		if mayBeAmbiguous := bytes.IndexByte(text[:len("31.")], '.') >= 0; isKnown && !mayBeAmbiguous {
			continue
		}
		reads := func(f timeFormat) bool {
			_, _, ok := f.pattern.ParseExact(text)
			return ok
		}
		if !slices.ContainsFunc(last, reads) {
			last = formatsOf(v.text)
		}
		if last != nil {
			patterned = append(patterned, v)
		} else if misfits++; 2*misfits > min(len(values), i+manyWords) {
			return ""
		}
	}
	switch {
	case months != nil:
		return firstMonth(months).String()
	case patterned == nil:
		return datatype.TimeOrder
	}
	c, _ := timeColumn(name, patterned)
	if areAmbiguous := c.Formats == nil && c.Note != ""; areAmbiguous && !versionName().MatchString(name) {
		return datatype.TextOrder
	}
	return strings.Join(c.Formats, ",")
}

// firstMonth returns the beginning of twelve months that hold the times of a log, given those of its sample in the
// order of its lines. Unless that is January, it lies in the middle of a gap, so that the log has room on both sides.
func firstMonth(seen []time.Month) time.Month {
	const quarter, halfYear = 3, 6
	crossesNewYear := false
	for i, month := range seen[1:] {
		crossesNewYear = crossesNewYear || seen[i]-month > halfYear
	}
	slices.Sort(seen)
	first, last := seen[0], seen[len(seen)-1]
	winter := first + 12 - last
	end, gap := first, winter
	for i, month := range seen[1:] {
		length := month - seen[i]
		isRotated := winter <= quarter && length >= halfYear // its newest file comes first
		if (crossesNewYear || isRotated) && length > gap {
			end, gap = month, length
		}
	}
	if fitsCalendar := winter <= halfYear || (first > time.February && last < time.October); end == first && fitsCalendar {
		return time.January
	}
	return (end+11-(gap-1)/2)%12 + 1
}

// Bounds for the properties of a column: its keys may be data, and a metastore refuses long names.
const maxOrders, maxOrderPath = 500, 200

// declareOrders sets Column.Orders.
func (g *Guess) declareOrders() {
	for i := range g.Columns {
		c := &g.Columns[i]
		t, err := c.dataType()
		c.Orders = nil
		switch {
		case err != nil: // CREATE TABLE reports it
		case c.place != nil:
			c.addOrders(c.place, t, c.Name, "")
		case datatype.IsText(t):
			var p jsonPlace
			var text []byte
			for k := 0; k < len(c.values) && !p.texts.isOtherText(); k++ {
				text = append(text[:0], c.values[k].text...)
				p.texts.add(text)
			}
			c.addOrders(&p, t, c.Name, "")
		}
	}
}

// addOrders adds those of the values at p and below it. They have the type t, or are a part of JSON text.
func (c *Column) addOrders(p *jsonPlace, t arrow.DataType, name, path string) {
	if len(c.Orders) >= maxOrders || len(c.Name)+len(path) > maxOrderPath {
		return
	}
	texts := p.texts
	if texts.numbers+texts.words > 0 { // bare numbers among strings are strings too
		texts.numbers += p.numerals
	}
	hasPath := func(p Prop) bool { return p.Key == path }
	if !slices.ContainsFunc(c.Mostly, hasPath) && !slices.ContainsFunc(c.Orders, hasPath) && !datatype.IsMoment(t) {
		if order := texts.order(name); order != "" {
			c.Orders = append(c.Orders, Prop{path, order})
		} else if hasOnlyPlaceholders := p.kinds == jsonText && p.quoted == 0; hasOnlyPlaceholders && !isIDName(name) {
			c.Orders = append(c.Orders, Prop{path, datatype.AnyOrder})
		}
	}
	if p.item != nil {
		c.addOrders(p.item, datatype.Below(t, datatype.ItemStep), name, path)
	}
	fields := distinct(p.fields)
	m, isMap := t.(*arrow.MapType)
	keysAreNames := t.ID() == arrow.STRUCT || (p.more == nil && len(fields) <= manyKeys)
	for _, f := range fields {
		isData := isMap && strings.ContainsAny(f.key, "0123456789")
		if keysAreNames && !isData && ast.Quotable(f.name) {
			c.addOrders(&f.jsonPlace, datatype.Below(t, f.name), f.name, path+"."+f.name)
		}
	}
	if isMap { // its values have the path of the map
		values := &jsonPlace{}
		for _, f := range fields {
			values.merge(&f.jsonPlace)
		}
		values.merge(p.more)
		if isJSONText := datatype.IsText(m.ItemType()) && values.kinds != jsonText; !isJSONText {
			c.addOrders(values, m.ItemType(), name, path)
		}
	}
}
