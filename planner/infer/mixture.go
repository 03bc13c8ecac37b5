package infer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file infers the table for a stream in which several formats mix. Each line counts for the format that explains
// it. The format with most lines gives the table its pattern, and the others add theirs and their columns.

// strand is one of the formats of a stream.
type strand struct {
	*Guess
	log   *Log // nil for the layout of an application log
	re    *javaregex.Regexp
	lines []line
}

// strandOf returns the strand for a table that is a log, or nil.
func strandOf(g *Guess) *strand {
	if l := g.log; l != nil {
		re := l.usual()
		if l.head != "" {
			re = l.lenient()
		}
		return &strand{Guess: g, log: l, re: re}
	}
	if g.SerDe == regexSerDe && g.start() != "" {
		return &strand{Guess: g, re: compile(propOf(g.Props, property.Regex.Key))}
	}
	return nil
}

func propOf(props []Prop, key string) string {
	if i := slices.IndexFunc(props, func(p Prop) bool { return p.Key == key }); i >= 0 {
		return props[i].Value
	}
	return ""
}

func (g *Guess) start() string { return propOf(g.Table, property.RecordStart.Key) }

func (t *strand) hasMessage() bool { return t.log == nil || t.log.head != "" }

func (t *strand) isRefinement() bool { return t.log != nil && t.log.Names == nil }

// explain divides lines into those in which t finds more than a message, and the others.
func (t *strand) explain(lines []line) (yes, no []line) {
	if slices.Equal(lines, t.matched) {
		return t.matched, nil
	}
	yes = make([]line, 0, len(lines))
	for i, m := range matchesOf(t.re, lines) {
		if m != nil && (!t.hasMessage() || m[len(m)-2] > 0) {
			yes = append(yes, lines[i])
		} else {
			no = append(no, lines[i])
		}
	}
	return yes, no
}

// LineFormats identifies the formats that are common in a log.
type LineFormats []string

// Overlap reports whether two logs share a format. They then belong to one table, whatever the shares of the formats.
func (a LineFormats) Overlap(b LineFormats) bool {
	return slices.ContainsFunc(a, func(format string) bool { return slices.Contains(b, format) })
}

// LineFormats returns the formats of g, or nil if no pattern reads its lines.
func (g *Guess) LineFormats() LineFormats {
	switch {
	case g.formats != nil:
		return g.formats
	case g.log != nil:
		return LineFormats{g.Log}
	case g.SerDe == regexSerDe && g.start() != "":
		return LineFormats{g.start()}
	}
	return nil
}

// mixture is the lines of a sample, sorted by format.
type mixture struct {
	strands []*strand
	unknown []line
}

// withOtherFormats returns the table in which every event of s is a row. g is the table for a single format.
func withOtherFormats(g *Guess, s Sample) *Guess {
	if s.plain {
		return g
	}
	g = mixed(withEmbeddedTimes(g, s), s)
	if g.SerDe == regexSerDe && g.start() != "" && g.index("level") < 0 {
		g.addSearchedFields(entriesOf(s.Text, g.start()))
	}
	return g
}

// mixed extends or replaces g if s has lines of other formats.
func mixed(g *Guess, s Sample) *Guess {
	first := strandOf(g)
	if first == nil && !g.isVague() {
		return g
	}
	if g.Log == "mysql_slow" {
		return slowQueries(g, s)
	}
	if g.Log == "mysql_general" {
		return generalQueries(g)
	}
	all := linesOf(s.Text)
	lines := unindented(all)
	if some := someOf(lines); first == nil && len(sortLines(nil, some, s).unknown)*4 >= len(some)*3 {
		return g
	}
	m := sortLines(first, lines, s)
	if first != nil && first.log == nil && m.supersedes(first) {
		m = sortLines(nil, lines, s)
	}
	m.addLayout(s)
	m.strands = slices.DeleteFunc(m.strands, func(t *strand) bool { return len(t.lines) == 0 })
	slices.SortStableFunc(m.strands, func(a, b *strand) int { return b.weight() - a.weight() })
	switch {
	case len(m.strands) == 0 || m.strands[0].isRefinement():
		return g
	case len(m.strands) > 1, m.strands[0] != first, slices.ContainsFunc(m.unknown, first.isForeign):
		return m.table(s, all)
	case g.start() != "": // the sample may have missed the other formats
		g.detectEvents()
	}
	return g
}

func (t *strand) weight() int {
	if t.isRefinement() {
		return 0
	}
	return len(t.lines)
}

// isForeign reports whether a line that t does not explain is another event, and not a damaged line of t.
func (t *strand) isForeign(l line) bool {
	stamp := foundTime(l)
	if t.hasMessage() {
		return beginsEvent(l) || t.start() == "" && stamp != ""
	}
	return beginsEvent(l) && (hasLevel(l) || stampShape(stamp) != stampShape(foundTime(t.lines[0])))
}

func beginsEvent(l line) bool { return logtime.BeginsEvent([]byte(l.text)) }

func hasLevel(l line) bool {
	_, to := logtime.FindLevel([]byte(l.text))
	return to > 0
}

func foundTime(l line) string {
	from, to := logtime.Find([]byte(l.text))
	return l.text[from:to]
}

func (g *Guess) detectEvents() {
	if g.Enriched = true; !slices.Contains(g.detect, property.DetectEvents) {
		g.detect = append(g.detect, property.DetectEvents)
	}
}

// sortLines gives each line to first, which may be nil, or else to a known format. A line whose message has the fields
// of a known format counts for both.
func sortLines(first *strand, lines []line, s Sample) *mixture {
	m := &mixture{unknown: lines}
	var messages []line
	if first != nil {
		m.strands = append(m.strands, first)
		first.lines, m.unknown = first.explain(lines)
		if first.hasMessage() && hasFieldMarks(s.Text) {
			messages, _ = divide(first.lines, mayHaveFields)
		}
	}
	for _, l := range slices.Concat(s.formats(), allRefinements()) {
		repeated := l.Names != nil && l.pattern == forwarded.pattern // among the refinements
		mayMatch := l.Names != nil && l.mayMatch(m.unknown) || l.mayMatch(messages)
		if l.pattern == "" || l.sign != nil || repeated || !mayMatch {
			continue
		}
		t, usual := &strand{log: &l, re: l.usual()}, l.usual().Searcher()
		isUnlike := l.unlikeTest()
		fits := func(e line) bool { return matches(usual, e.text) && !isUnlike(e) }
		unknown := m.unknown
		if !t.isRefinement() {
			t.lines, unknown = divide(unknown, fits)
		}
		if l.head == "" {
			var refined []line
			refined, messages = divide(messages, fits)
			t.lines = append(t.lines, refined...)
		}
		if t.Guess = l.table(t.lines); t.Guess != nil {
			m.strands, m.unknown = append(m.strands, t), unknown
		}
	}
	return m
}

var fieldMarks = []string{"HTTP/", "CEF:", "haproxy["}

// mayHaveFields spares most messages the patterns of access logs.
func mayHaveFields(l line) bool {
	return slices.ContainsFunc(fieldMarks, func(mark string) bool { return strings.Contains(l.text, mark) })
}

func divide(lines []line, wanted func(line) bool) (yes, no []line) {
	for _, l := range lines {
		if wanted(l) {
			yes = append(yes, l)
		} else {
			no = append(no, l)
		}
	}
	return yes, no
}

// supersedes reports whether most lines of an inferred layout are in a known format.
func (m *mixture) supersedes(layout *strand) bool {
	n := 0
	for _, t := range m.strands[1:] {
		if !t.isRefinement() {
			shared, _ := layout.explain(t.lines)
			n += len(shared)
		}
	}
	return n*2 > len(layout.lines)
}

// addLayout adds the application log among the lines of unknown format, unless m has one.
func (m *mixture) addLayout(s Sample) {
	if slices.ContainsFunc(m.strands, func(t *strand) bool { return t.log == nil }) {
		return
	}
	s.Text = nil
	for _, l := range m.unknown {
		if beginsEvent(l) && l.text[0] != '{' {
			s.Text = append(append(s.Text, l.text...), '\n')
		}
	}
	if l := s.findLayout(linesOf(s.Text)); l != nil && l.levelled && l.anchor == timeKind && l.keyless {
		t := strandOf(l.guess(s, false))
		t.lines, m.unknown = t.explain(m.unknown)
		m.strands = append(m.strands, t)
	}
}

// table returns the table of the first strand, extended for the others. all holds every line of s.
func (m *mixture) table(s Sample, all []line) *Guess {
	main, start := m.strands[0], m.start(all)
	g := main.Guess
	g.detectEvents()
	g.misfits, g.formats = nil, g.LineFormats()
	g.Table = slices.DeleteFunc(g.Table, func(p Prop) bool {
		return p.Key == property.RecordStart.Key || p.Key == property.SkipBlank.Key
	})
	g.skipBlankLines(s.Text)
	unknown := m.unknown
	if start != "" {
		g.setTable(property.RecordStart.Key, start)
		unknown, _ = divide(unknown, beginsEvent)
	}
	searched := slices.Clone(unknown)
	var patterns []string
	for _, t := range m.strands[1:] {
		refined, own := main.explain(t.lines)
		searched = append(searched, own...)
		if !areFew(len(own), len(all)) {
			g.formats = append(g.formats, t.LineFormats()...)
		}
		patterns = append(patterns, g.adopt(t, len(refined) > 0))
		g.What += " with lines of " + t.What
	}
	if own := propOf(g.Props, property.RegexOthers.Key); own != "" {
		patterns = append(patterns, own)
		g.Props = slices.DeleteFunc(g.Props, func(p Prop) bool { return p.Key == property.RegexOthers.Key })
	}
	if patterns != nil {
		g.set(property.RegexOthers.Key, strings.Join(patterns, "\n"))
	}
	g.Records = len(main.lines) + len(searched)
	g.addSearched(searched, unknown)
	g.place(Column{Name: "message", Type: "string", Sure: 100})
	formatOf := forScans{}.OfLines()
	unknown, _ = divide(unknown, func(l line) bool {
		in := formatOf([]byte(l.text))
		return in == nil || in.Layout
	})
	if len(unknown) > 0 && !main.hasMessage() {
		g.Notes = append(g.Notes, warning.Unsure.Newf("unsure: %d sampled lines are in no known format, such as %q: "+
			"their text is in the column message", len(unknown), shorten(unknown[0].text)))
	}
	return g
}

// start returns the pattern of record.start. It returns "" if each line should be a row, because most lines without a
// time follow a format that has no continuation lines.
func (m *mixture) start(all []line) string {
	var starts []string
	continues := map[int]bool{} // by the number of a line that begins an event
	for _, t := range slices.Backward(m.strands) {
		for _, l := range t.lines {
			continues[l.no] = t.start() != ""
		}
		switch {
		case t.start() != "":
			starts = append(starts, t.start())
		case !t.isRefinement() && slices.ContainsFunc(t.lines, func(l line) bool { return !beginsEvent(l) }):
			// Only the start of a line is examined, and its quoted fields may be long.
			pattern, _, _ := strings.Cut(t.log.head+t.log.pattern, ` "`)
			pattern, _, _ = strings.Cut(pattern, ` (?:"`)
			if _, err := javaregex.Compile(pattern, 0); err != nil {
				pattern = t.log.head + t.log.pattern
			}
			starts = append(starts, pattern)
		}
	}
	balance, open := 0, m.strands[0].start() != ""
	for _, l := range all {
		if multiline, known := continues[l.no]; known || beginsEvent(l) {
			open = multiline || !known
		} else if open {
			balance++
		} else {
			balance--
		}
	}
	multiline := slices.ContainsFunc(m.strands, func(t *strand) bool { return t.start() != "" })
	if !multiline || balance < 0 || balance == 0 && m.strands[0].start() == "" {
		return ""
	}
	slices.Reverse(starts)
	return strings.Join(starts, "|")
}

// adopt adds the columns of t to g, and returns its line of input.regex.others.
func (g *Guess) adopt(t *strand, refines bool) string {
	positions := slices.Repeat([]string{"0"}, t.re.NumGroups())
	columns := t.Columns[:min(len(t.Columns), len(positions))]
	if t.log != nil {
		columns = columns[:len(t.log.Columns)]
	}
	for i, c := range columns {
		// The scan finds a time, with its zone, unless only the sample shows the order of its day and month.
		if c.Name != "time" || c.Type == "timestamp" && foundTime(t.lines[0]) == "" {
			positions[i] = strconv.Itoa(g.place(c) + 1)
		}
	}
	if refines {
		positions[0] = "+" + positions[0]
	}
	return strings.Join(positions, ",") + " " + t.re.String()
}

func (g *Guess) index(name string) int {
	return slices.IndexFunc(g.Columns, func(c Column) bool { return c.Name == name })
}

// place returns the index of a column that has the name of c and can hold its values. It adds one if necessary.
func (g *Guess) place(c Column) int {
	for n, name := 2, c.Name; ; n++ {
		i := g.index(c.Name)
		if i < 0 {
			g.Columns = append(g.Columns, c)
			return len(g.Columns) - 1
		}
		switch have := &g.Columns[i]; {
		case have.Type == c.Type:
			have.Formats = slices.Concat(have.Formats, c.Formats)
			return i
		case have.Type == "string", have.Type == "bigint" && c.Type == "int":
			return i
		}
		c.Name = fmt.Sprintf("%s_%d", name, n)
	}
}

// addSearched adds the columns for what a scan searches for: the times of lines, and the levels of unknown lines.
func (g *Guess) addSearched(lines, unknown []line) {
	for _, l := range lines {
		stamp, at := foundTime(l), g.index("time")
		switch {
		case stamp == "":
		case at < 0 && isInstant(stamp):
			g.place(Column{Name: "time", Type: "timestamp", Sure: 100})
		case at < 0 && g.index(serde.TimeText) < 0:
			g.place(Column{Name: "time", Type: "string", Sure: 100})
		case at < 0, g.Columns[at].Type == "string", g.Columns[at].Type == "timestamp" && isInstant(stamp):
		default:
			g.place(Column{Name: serde.TimeText, Type: "string", Sure: 100})
		}
	}
	if slices.ContainsFunc(unknown, hasLevel) {
		g.place(Column{Name: "level", Type: "string", Sure: 100})
	}
	g.timeFrom("accept_date time " + serde.TimeText)
}

// timeFrom declares that an event has the time of the first of the named columns with a value, if g has several.
func (g *Guess) timeFrom(names string) {
	have := slices.DeleteFunc(strings.Fields(names), func(name string) bool { return g.index(name) < 0 })
	if at := slices.Index(have, "time"); at >= 0 && g.Log == "postgres" && (len(have) > 1 || g.formats != nil) {
		have = slices.Insert(have, at, "time + zone")
	}
	if len(have) > 1 && propOf(g.Table, property.EventTime.Key) == "" {
		g.setTable(property.EventTime.Key, strings.Join(have, ", "))
	}
}

// slowQueries completes the table of MySQL's slow query log. MariaDB and older servers write a line with the time only
// when the second has changed, but each entry sets the timestamp of its session.
func slowQueries(g *Guess, s Sample) *Guess {
	g.detectEvents()
	if g.Columns[0].Type == "timestamp" { // the order of 240501 is not in doubt here
		g.Columns[0].Note, g.Columns[0].Tell = "", false
	}
	times := g.Columns[0].values
	if len(times) >= strings.Count(string(s.Text), "# User@Host: ") && strings.Contains(times[0].text, "T") {
		return g
	}
	at := g.place(Column{Name: "timestamp", Type: "timestamp", Sure: 100})
	g.set(property.RegexOthers.Key, fmt.Sprintf(`+%d,0 .*?\nSET \S*?timestamp=([\d.]+);(.*)`, at+1))
	g.timeFrom("timestamp time")
	return g
}

// generalQueries completes the table of MySQL's general query log.
func generalQueries(g *Guess) *Guess {
	g.Enriched = true
	if times, threads := g.Columns[0].values, g.Columns[1].values; len(times) < len(threads) {
		g.Notes = append(g.Notes, warning.Unsure.New("unsure: the server wrote the time only once a second; "+
			"in the other entries it is NULL, so a filter on the time misses them"))
	}
	return g
}
