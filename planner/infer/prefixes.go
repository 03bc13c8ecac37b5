package infer

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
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
			columns = append(columns, c.values)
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

// shapeOf returns a pattern for text with the punctuation of prefix.
func shapeOf(prefix string) string {
	return prefixPart().ReplaceAllStringFunc(strings.TrimRight(prefix, " \t"), func(part string) string {
		if prefixWord().MatchString(part) {
			return `[\p{L}\w.+-]+`
		} else if part[0] == ' ' {
			return ` +`
		}
		return regexp.QuoteMeta(part)
	})
}

// withoutMessages returns the prefixes in the texts before objects, some of which go on with a message. A prefix is
// the shortest start with a common shape, or else has the usual number of words. If isSpaced, it ends with a word.
func withoutMessages(texts []cell, isSpaced bool) (prefixes []cell) {
	uses, widths := map[string]int{}, []int{}
	for _, c := range texts {
		uses[shapeOf(c.text)]++
		widths = append(widths, len(strings.Fields(c.text)))
	}
	slices.Sort(widths)
	rare := len(texts) / 10
	for _, c := range texts {
		limit := widths[rare]
		if uses[shapeOf(c.text)] > rare {
			limit = len(c.text)
		}
		for _, part := range prefixPart().FindAllStringIndex(c.text, -1) {
			start, endsWord := c.text[:part[0]], c.text[part[0]] == ' ' || c.text[part[0]] == '\t'
			isCommon := (endsWord || !isSpaced) && uses[shapeOf(start)] > rare
			if isLongest := endsWord && len(strings.Fields(start)) == limit; isCommon || isLongest {
				c.text = start
				break
			}
		}
		prefixes = append(prefixes, c)
	}
	return prefixes
}

// prefixesTable returns a table that cuts the lines of s after text with the punctuation of one of prefixes. It thus
// also finds the prefix of a line without an object.
func prefixesTable(s Sample, prefixes []cell) *Guess {
	const mostShapes = 8
	gap := ""
	if most(prefixes, func(text string) bool { return text != strings.TrimRight(text, " \t") }) {
		gap = `(?:[ \t]|$)`
	}
	prefixes = withoutMessages(prefixes, gap != "")
	var shapes []string
	for _, p := range prefixes {
		if shape := shapeOf(p.text); len(shapes) < mostShapes && !slices.Contains(shapes, shape) {
			shapes = append(shapes, shape)
		}
	}
	slices.SortStableFunc(shapes, func(a, b string) int { return len(b) - len(a) })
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
	return (g.delimited || g.pattern() != "") && propOf(g.Props, property.Payload.Key) == "json"
}

// MayGainKeys reports whether a column of g could hold objects whose keys get columns on demand.
func (g *Guess) MayGainKeys() bool {
	if g.delimited {
		detected := strings.Split(propOf(g.Table, property.Detect.Key), ",")
		hasObject := func(c cell) bool { return serde.ObjectStart([]byte(c.text)) >= 0 }
		return g.isVague() && slices.Contains(detected, property.DetectHeader) && slices.ContainsFunc(g.lastFields(), hasObject)
	}
	return g.SerDe == "lines" || g.SerDe != serde.EnvelopeName && strings.Contains(g.pattern(), `(.*)`)
}

// numbered returns the name of the field of delimited text without a header that has the index i.
func numbered(i int) string { return "column" + strconv.Itoa(i+1) }

// lastFields returns the sampled values of the last field that most records of delimited text have.
func (g *Guess) lastFields() []cell {
	last := 0
	usual, _ := strconv.Atoi(propOf(g.Table, property.UsualFields.Key))
	for last+1 < cmp.Or(usual, len(g.Columns)) && g.Columns[last+1].Name == numbered(last+1) {
		last++
	}
	return g.Columns[last].values
}

// lastTexts returns the values in s of the column that can hold objects, and the number of records.
func (g *Guess) lastTexts(s Sample) (texts []cell, records int) {
	if g.delimited {
		return g.lastFields(), g.Records
	}
	if propOf(g.Props, property.IgnoreColors.Key) != "" {
		s.Text = ansi.Strip(s.Text)
	}
	entries := entriesOf(s.Text, g.start())
	groups, _ := groupsOf(compile(cmp.Or(g.pattern(), `(.*)`)), entries)
	return groups[len(groups)-1], len(entries)
}

// addKeys adds columns for the keys of the objects in the last column of g. Unless evenIfRare, objects must be common.
func (g *Guess) addKeys(s Sample, evenIfRare bool) {
	if !g.MayGainKeys() || g.ReadsObjects() {
		return
	}
	texts, records := g.lastTexts(s)
	_, objects := objectsIn(texts)
	if !evenIfRare && !areObjects(len(objects), records) {
		return
	}
	keys := objectTable([]Sample{{Text: payloadLines(objects), Whole: true}})
	if keys == nil || g.delimited && keys.index(numbered(len(g.Columns))) == 0 { // a scan would take it for a field
		return
	}
	if time := g.eventTime(); time != nil { // a key must not take its place
		g.replaceTable(property.EventTime.Key, time.String())
	}
	if g.SerDe == "lines" {
		g.SerDe, g.fixed = regexSerDe, true
		g.set(property.Regex.Key, `(.*)`)
		g.Notes = slices.DeleteFunc(g.Notes, func(w warning.Warning) bool { return w.Text == unknownFormat })
		g.replaceTable(property.SkipBlank.Key, "true")
	}
	g.addColumnsOf(keys)
}
