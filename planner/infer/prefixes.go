package infer

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file infers tables for lines that have a JSON object after a prefix; see serde.ReadsObjects. A table that has
// the objects in its last column keeps its columns, and gains the keys on demand. One that cuts them is replaced.

const prefixedFamily = "lines with a prefix"

// longestPrefix is the length of the longest text before an object that counts as a prefix.
const longestPrefix = 256

// objectsIn returns the whole JSON objects in texts, and the text before each.
func objectsIn(texts []cell) (prefixes, objects []cell) {
	var w serde.JSONWalker
	for _, c := range texts {
		text := []byte(c.text)
		if from := serde.ObjectStart(text); from >= 0 {
			if object := w.LeadingObject(text[from:]); object != nil {
				prefixes = append(prefixes, cell{c.text[:from], c.line})
				objects = append(objects, cell{string(object), c.line})
			}
		}
	}
	return prefixes, objects
}

// hasPrefix reports whether a line has a short text before an object, which is not in quotes or an item of an array.
func hasPrefix(text string) bool {
	from := serde.ObjectStart([]byte(text[:min(len(text), longestPrefix)]))
	return from > 0 && strings.Trim(text[:from], " [,") != "" && !strings.ContainsAny(text[from-1:from], `"'`)
}

// withWholeObjects returns g, or another table for samples if g cuts the objects that follow a prefix.
func withWholeObjects(g *Guess, samples []Sample, o Options) *Guess {
	isGuessedForm := g.delimited || g.isVague() || g.isLayout()
	if !isGuessedForm || isTabular(samples, o) {
		return g
	}
	var first []line
	for _, s := range samples {
		first = append(first, firstLines(ansi.Strip(s.beginning().Text))...)
	}
	prefixes, objects := objectsIn(slices.DeleteFunc(cellsOf(first), func(c cell) bool { return !hasPrefix(c.text) }))
	if !areObjects(len(prefixes), len(first)) || g.keepsObjects(first, objects) || g.namesObjects(prefixes) {
		return g
	}
	s := joined(samples)
	s.Text = ansi.Strip(s.Text)
	var whole *Guess
	if beginsEvent(line{text: prefixes[0].text}) {
		whole = messageLog(s)
	}
	if whole == nil || !slices.ContainsFunc(whole.Columns, holdsTimes) || !whole.keepsObjects(first, objects) {
		whole = prefixesTable(s, prefixes)
	}
	whole.Enriched = true
	whole.addKeys(s, true)
	return whole.finish(o)
}

// keepsObjects reports whether one column of g has most of the objects of lines uncut.
func (g *Guess) keepsObjects(lines []line, objects []cell) bool {
	isWhole := map[string]bool{}
	for _, o := range objects {
		isWhole[o.text] = true
	}
	columns := [][]cell{cellsOf(lines)}
	if pattern := g.pattern(); pattern != "" {
		columns, _ = groupsOf(compile(pattern), lines)
	} else if g.delimited {
		columns = nil
		for _, c := range g.Columns {
			columns = append(columns, c.values[:min(len(c.values), len(lines))])
		}
	}
	return slices.ContainsFunc(columns, func(values []cell) bool {
		_, found := objectsIn(values)
		return 2*countCells(found, func(text string) bool { return isWhole[text] }) > len(objects)
	})
}

// namesObjects reports whether g has a header, and the objects begin one of its fields. Their quotes are missing then.
func (g *Guess) namesObjects(prefixes []cell) bool {
	delimiter := cmp.Or(propOf(g.Props, property.FieldDelimiter.Key), propOf(g.Props, "separatorChar"))
	beginsField := func(prefix string) bool { return delimiter != " " && strings.HasSuffix(prefix, delimiter) }
	return g.delimited && !g.isVague() && most(prefixes, beginsField)
}

// pattern returns the regular expression of g, or "".
func (g *Guess) pattern() string {
	_, implied := g.serDe()
	return cmp.Or(propOf(g.Props, property.Regex.Key), propOf(implied, property.Regex.Key))
}

var (
	prefixPart  = lazyregexp.New(`[\pL\w.+-]+| +|.`)
	prefixWord  = lazyregexp.New(`^[\pL\w.+-]`)
	prefixEpoch = lazyregexp.New(`\b(1\d{9}\.\d+)\b`)
)

// prefixesTable returns a table that cuts the lines of s after text with the punctuation of one of prefixes. It thus
// also finds the prefix of a line without an object.
func prefixesTable(s Sample, prefixes []cell) *Guess {
	const mostShapes = 8
	var shapes []string
	for _, p := range prefixes {
		shape := prefixPart().ReplaceAllStringFunc(strings.TrimRight(p.text, " \t"), func(part string) string {
			if prefixWord().MatchString(part) {
				return `[\p{L}\w.+-]+`
			} else if part[0] == ' ' {
				return ` +`
			}
			return regexp.QuoteMeta(part)
		})
		if len(shapes) < mostShapes && !slices.Contains(shapes, shape) {
			shapes = append(shapes, shape)
		}
	}
	slices.SortStableFunc(shapes, func(a, b string) int { return len(b) - len(a) })
	gap := ""
	if first := prefixes[0].text; first != strings.TrimRight(first, " \t") {
		gap = `(?:[ \t]|$)`
	}
	g := &Guess{What: prefixedFamily, Family: prefixedFamily, SerDe: regexSerDe}
	g.Records = len(linesOf(s.Text))
	g.Columns = []Column{{Name: "prefix", Type: "string", Sure: 100}, {Name: "message", Type: "string", Sure: 100}}
	g.set(property.Regex.Key, `(?:(`+strings.Join(shapes, "|")+`)`+gap+`)?(.*)`)
	g.setTable(property.SkipBlank.Key, "true")
	if times, n := shapesIn(prefixes); 2*n > len(prefixes) {
		g.setTable(property.EventTime.Key, "prefix; regex=("+times+")")
	} else if most(prefixes, prefixEpoch().MatchString) {
		g.setTable(property.EventTime.Key, "prefix; regex="+prefixEpoch().String())
	}
	return g
}

// ReadsObjects reports whether g has columns for the keys of objects after a prefix.
func (g *Guess) ReadsObjects() bool {
	return g.pattern() != "" && propOf(g.Props, property.Payload.Key) == "json"
}

// MayGainKeys reports whether a column of g could hold objects whose keys get columns on demand.
func (g *Guess) MayGainKeys() bool { return g.keysPattern() != "" }

// keysPattern returns a pattern that has a group for each of the first columns of g, the last of which takes the rest
// of the record. It returns "" if no pattern reads the records as g does.
func (g *Guess) keysPattern() string {
	hasOtherLines := propOf(g.Table, property.Header.Key)+propOf(g.Table, property.Footer.Key)+
		propOf(g.Table, property.CommentPrefix.Key) != ""
	switch isUnquoted := g.delimited && g.SerDe == ""; {
	case g.SerDe == "lines":
		return `(.*)`
	case isUnquoted && g.isVague() && !hasOtherLines:
		delimiter := regexp.QuoteMeta(propOf(g.Props, property.FieldDelimiter.Key))
		fieldAndRest, n := `(?:\\N|([^`+delimiter+`]*))(?:`+delimiter, len(g.Columns)-1
		return strings.Repeat(fieldAndRest, n) + `(?:\\N|(.*))` + strings.Repeat(`)?`, n)
	case g.SerDe != serde.EnvelopeName && strings.Contains(g.pattern(), `(.*)`):
		return g.pattern()
	}
	return ""
}

// addKeys adds columns for the keys of the objects in the last column of g. Unless evenIfRare, objects must be common.
func (g *Guess) addKeys(s Sample, evenIfRare bool) {
	pattern := g.keysPattern()
	if pattern == "" || g.ReadsObjects() {
		return
	}
	if propOf(g.Props, property.IgnoreColors.Key) != "" {
		s.Text = ansi.Strip(s.Text)
	}
	entries := entriesOf(s.Text, g.start())
	groups, _ := groupsOf(compile(pattern), entries)
	_, objects := objectsIn(groups[len(groups)-1])
	if !evenIfRare && !areObjects(len(objects), len(entries)) {
		return
	}
	keys := objectTable([]Sample{{Text: payloadLines(objects), Whole: true}})
	if keys == nil {
		return
	}
	if time := g.eventTime(); time != nil { // a key must not take its place
		g.replaceTable(property.EventTime.Key, time.String())
	}
	if g.pattern() == "" {
		g.Props = slices.DeleteFunc(g.Props, func(p Prop) bool { return p.Key == property.FieldDelimiter.Key })
		g.SerDe, g.delimited, g.fixed = regexSerDe, false, true
		g.set(property.Regex.Key, pattern)
		g.detect = slices.DeleteFunc(g.detect, func(what string) bool { return what != property.DetectEncoding })
		g.replaceTable(property.Detect.Key, strings.Join(g.detect, ","))
		g.replaceTable(property.SkipBlank.Key, "true")
	}
	g.addColumnsOf(keys)
}
