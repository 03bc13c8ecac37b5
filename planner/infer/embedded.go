package infer

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file is the last resort for a log whose lines have times that its table has missed or cut into pieces.

// isVague reports whether the columns of g follow only from punctuation.
func (g *Guess) isVague() bool {
	isFields := g.SerDe == regexSerDe && g.start() == "" && g.Family != prefixedFamily
	return g.SerDe == "lines" || isFields || g.delimited && g.Columns[0].Name == "column1"
}

// withEmbeddedTimes returns g, or a table for s that has the times which g lacks.
func withEmbeddedTimes(g *Guess, s Sample) *Guess {
	if g.Log == "logfmt" {
		g.timeAmongPairs()
		return g
	}
	if g.delimited && g.Records <= 1 && !g.isVague() && beginsEvent(firstLine(s.Text)) { // it was taken for a header
		return cmp.Or(messageLog(s), g)
	}
	if !g.isVague() && (g.SerDe != regexSerDe || g.index("time") < 0) {
		return g
	}
	if g.delimited && g.cutsHeads() {
		if l := messageLog(s); l != nil && l.index("level") >= 0 && slices.ContainsFunc(l.Columns, holdsTimes) {
			return l
		}
		return cmp.Or(timedLines(s), g)
	}
	if slices.ContainsFunc(g.Columns, holdsTimes) {
		return g
	}
	if g.delimited && g.cutsMessages() {
		if l := messageLog(s); l != nil && slices.ContainsFunc(l.Columns, holdsTimes) {
			return l
		}
	}
	if g.delimited && !g.spaced {
		for _, c := range g.Columns {
			if shapes, n := shapesIn(c.values[:min(len(c.values), notedValues)]); n*2 > min(g.Records, notedValues) {
				g.setTable(property.EventTime.Key, c.Name+"; regex=("+shapes+")")
				return g
			}
		}
	}
	if g.SerDe != "lines" && !g.cutsTimes(s) {
		return g
	}
	if l := messageLog(s); l != nil && slices.ContainsFunc(l.Columns, holdsTimes) {
		return l
	}
	if l := timedLines(s); l != nil {
		return l
	}
	return g
}

// cutsHeads reports whether the second field of g holds a level among other text, as it does if the comma in a time
// was taken for a delimiter.
func (g *Guess) cutsHeads() bool {
	return len(g.Columns) > 1 && len(g.Columns[1].values) > 0 && most(g.Columns[1].values, func(text string) bool {
		from, _ := logtime.FindLevel([]byte(text))
		return from > 0 && text[0] >= '0' && text[0] <= '9'
	})
}

// cutsMessages reports whether g only splits log lines in two, at punctuation that they happen to share.
func (g *Guess) cutsMessages() bool {
	begins := func(text string) bool { return beginsEvent(line{text: text}) }
	return len(g.Columns) == 2 && most(g.Columns[0].values, begins)
}

// cutsTimes reports whether most records of g have a time of which a column holds only a part.
func (g *Guess) cutsTimes(s Sample) bool {
	lines := linesOf(s.Text)
	if g.isVague() {
		return most(cellsOf(someOf(lines)), func(text string) bool { return foundTime(line{text: text}) != "" })
	}
	times, cut := g.Columns[g.index("time")].values, 0
	times = times[:min(len(times), notedValues)]
	for _, v := range times {
		at, ok := slices.BinarySearchFunc(lines, v.line, func(l line, no int) int { return l.no - no })
		if ok && strings.Contains(foundTime(lines[at]), v.text) {
			cut++
		}
	}
	return cut*2 > len(times)
}

func firstLine(text []byte) line {
	first, _, _ := bytes.Cut(text, []byte("\n"))
	return line{string(first), 1}
}

func cellsOf(lines []line) (cells []cell) {
	for _, l := range lines {
		cells = append(cells, cell{l.text, l.no})
	}
	return cells
}

func holdsTimes(c Column) bool {
	some := c.values[:min(len(c.values), notedValues)]
	return isTime(c.Type) || len(some) > 0 && most(some, func(text string) bool {
		_, ok := logtime.Parse([]byte(text))
		return ok && (c.Name == "time" || len(text) >= len("1714557600"))
	})
}

// shapesIn returns a pattern for the times within values, and the number of values that have one.
func shapesIn(values []cell) (pattern string, n int) {
	var shapes []string
	for _, v := range values {
		if stamp := foundTime(line{text: v.text}); stamp != "" {
			n++
			if shape := stampShape(stamp); !slices.Contains(shapes, shape) {
				shapes = append(shapes, shape)
			}
		}
	}
	return strings.Join(inOrderOfTrial(shapes), "|"), n
}

// timeAmongPairs gives the lines of other formats in a log of key=value pairs their times.
func (g *Guess) timeAmongPairs() {
	at := g.index(logfields.Unnamed)
	if at < 0 {
		return
	}
	shapes, n := shapesIn(g.Columns[at].values)
	sources := logfields.Unnamed
	if own := slices.IndexFunc(g.Columns, holdsTimes); own >= 0 {
		c := g.Columns[own]
		if c.Type != "timestamp" || len(c.values) == g.Records {
			return
		}
		sources = c.Name + ", " + sources
	}
	if n > 0 {
		g.setTable(property.EventTime.Key, sources+"; regex=("+shapes+")")
	}
}

// timedLines returns a table that cuts each line at its time, or nil if few lines have one.
func timedLines(s Sample) *Guess {
	lines, lead := linesOf(s.Text), `.*?`
	if lines = someOf(lines); len(lines) > 0 && lines[0].text[0] != ' ' { // else the first field is padded
		lines, lead = unindented(lines), `(?: ?\S.*?)?`
	}
	timed, _ := divide(lines, func(l line) bool { return foundTime(l) != "" })
	if len(timed) == 0 || len(timed)*4 < len(lines) {
		return nil
	}
	shapes, _ := shapesIn(cellsOf(timed))
	const prefix = `[^\n]{0,160}?`
	pattern := `(?:(` + prefix + `)[ \[(<]*(` + shapes + `)[\])>]?` + between + `)?(.*)`
	g := &Guess{What: "a log of messages", Family: "log of messages", SerDe: regexSerDe}
	g.set(property.Regex.Key, pattern)
	if label := paragraphLabel(linesOf(s.Text)); label != "" {
		g.setTable(property.RecordStart.Key, regexp.QuoteMeta(label))
	} else if timed[0] == lines[0] {
		g.setTable(property.RecordStart.Key, lead+`(?:`+shapes+`)`)
	}
	g.skipBlankLines(s.Text)
	entries := entriesOf(s.Text, g.start())
	groups, _ := groupsOf(compile(pattern), entries)
	for i, name := range []string{"prefix", "time", "message"} {
		g.Columns = append(g.Columns, Column{Name: name, Type: "string", Sure: 100, values: groups[i]})
	}
	if levelled, _ := divide(timed, hasLevel); len(levelled)*2 > len(timed) {
		at := g.place(Column{Name: "level", Type: "string", Sure: 100})
		g.set(property.RegexOthers.Key, fmt.Sprintf(`+%d,0 %s\b(%s)\b(.*)`, at+1, prefix, anyLevels))
	}
	g.Records = len(entries)
	g.Notes = append(g.Notes, warning.Inferred.New("unsure: only the time of the entries has a known format"))
	g.withLogTimes(s)
	g.detectEvents()
	return g
}

// paragraphLabel returns the words before the first time, such as "Start-Date: ", if they begin each paragraph of
// lines and no other line. Each paragraph is then one event, whatever other times it has.
func paragraphLabel(lines []line) string {
	from, _ := logtime.Find([]byte(lines[0].text))
	label, paragraphs, odd := lines[0].text[:from], 0, 0
	for i, l := range lines {
		first := i == 0 || l.no > lines[i-1].no+1
		if first != strings.HasPrefix(l.text, label) {
			odd++ // parts of a sample may begin anywhere
		} else if first {
			paragraphs++
		}
	}
	regular := paragraphs > 1 && paragraphs*2 <= len(lines) && areFew(odd, paragraphs)
	if !regular || !strings.HasSuffix(strings.TrimSpace(label), ":") {
		return ""
	}
	return label
}

var regionAfterClock = lazyregexp.New(`^[^\n]{0,30}:\d\d (?:[AP]M )?([A-Z]\w+/[\w/-]+)`)

// withRegion declares the zone of a log whose entries name it after the time, as in 10:00:00 Europe/Berlin.
func (g *Guess) withRegion(entries []line) {
	var names []string
	some := someOf(entries)
	for _, e := range some {
		if m := regionAfterClock().FindStringSubmatch(e.text); m != nil {
			names = append(names, m[1])
		}
	}
	if name, n := commonest(names); n*2 > len(some) && g.index("time") >= 0 {
		if _, err := javatime.LoadZone(name); err == nil {
			g.setTable(property.EventTime.Key, "time; zone="+name)
		}
	}
}
