package infer

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file recognises envelopes and infers the columns for their fields. payloads.go adds those of the payload.

// wrapping describes the table of an envelope.
type wrapping struct {
	*envelope.Format
	what    string
	columns string  // of events in JSON; "": they are inferred
	outline outline // every line with the prefix fits it
	// sign reports whether lines that have the prefix are really in this envelope.
	sign func(lines []line, groups [][]cell) bool
}

// wrappings returns the envelopes in the order in which they are tried.
func wrappings() []wrapping {
	const attributes = "map<string,string>"
	timed := outline{begins: "0000-00-00T"}
	return []wrapping{
		{Format: envelope.Docker, what: "Docker's log of a container"},
		{Format: envelope.Azure, what: "events of Azure Monitor"},
		{Format: envelope.CloudWatch, what: "events of CloudWatch Logs", columns: "timestamp timestamp, " +
			"owner string, loggroup string, logstream string, id string, " +
			"extractedfields " + attributes + ", message string"},
		{Format: envelope.OTLP, what: "events of OpenTelemetry", columns: "time timestamp, observedtime timestamp, " +
			"severitytext string, severitynumber int, eventname string, traceid string, spanid string, flags bigint, " +
			"resource " + attributes + ", scope struct<name:string,version:string,attributes:" + attributes + ">, " +
			"attributes " + attributes + ", body string"},
		{Format: envelope.CRI, what: "a container's log", sign: beginWithTimes, outline: outline{has: " std"}},
		{Format: envelope.TimedCompose, what: "the output of docker compose logs", sign: areTimedServices},
		{Format: envelope.Compose, what: "the output of docker compose logs", sign: areServices},
		{Format: envelope.AWSTail, what: "the output of aws logs tail", sign: areStreams, outline: timed},
		{Format: envelope.Timed, what: "events that follow a time", sign: wrapLog, outline: timed},
	}
}

// unwrapped returns the table for samples whose events are in an envelope, or nil.
func unwrapped(samples []Sample, o Options) *Guess {
	onlyCRI := strings.EqualFold(o.Log, envelope.CRI.Name)
	if stated := o.Format != "" && o.Format != FormatLog || o.Log != "" && !onlyCRI; stated {
		return nil
	}
	var inJSON []*envelope.Format
	for _, s := range samples {
		inJSON = append(inJSON, envelope.OfJSON(s.Text))
	}
	for _, w := range wrappings() {
		var g *Guess
		var payloads []Sample
		joinsParts := w.HasParts() // which changes no column
		switch {
		case o.Plain && !joinsParts:
		case onlyCRI && w.Format != envelope.CRI:
		case w.Prefix != "" && w.hasPrefixes(samples):
			g, payloads = w.prefixTable(samples)
		case w.Prefix == "" && w.isAmong(inJSON, samples):
			g, payloads = w.jsonTable(samples)
		}
		if g == nil {
			continue
		}
		g.What, g.SerDe, g.Enriched = w.what, serde.EnvelopeName, !o.Plain
		g.Family = "in " + w.Name
		if w.Format == envelope.TimedCompose {
			g.Family = "in " + envelope.Compose.Name
		}
		g.Props = slices.Insert(g.Props, 0, Prop{property.Envelope.Key, w.Name})
		g.setTable(property.SkipBlank.Key, "true")
		if g.Enriched && !o.onlyEnvelope {
			g.addPayload(w.Format, payloads, o)
		}
		return g.withColoursOf(samples).finish(o)
	}
	return nil
}

// PrefixOf returns the name of the envelope whose prefix the lines of s have, or "".
func PrefixOf(s Sample) string {
	for _, w := range wrappings() {
		if w.Prefix != "" && w.hasPrefixes([]Sample{s}) {
			return w.Name
		}
	}
	return ""
}

// WholeLines returns the table for the lines of s with their prefixes.
func WholeLines(s Sample, o Options) *Guess {
	samples, _ := clean([]Sample{s}, o.Encoding)
	if len(samples) == 0 {
		return lines(nil)
	}
	return judge(samples, o)
}

// RewritingEnvelope returns the envelope of a file that begins with text if it has parts or batches, and else nil.
func RewritingEnvelope(text []byte) *envelope.Format {
	if PrefixOf(Sample{Text: text}) == envelope.CRI.Name {
		return envelope.CRI
	}
	return envelope.OfJSON(text)
}

// isAmong reports whether samples of JSON are read with w. found has the envelope of each sample.
func (w wrapping) isAmong(found []*envelope.Format, samples []Sample) bool {
	if !slices.Contains(found, w.Format) {
		return false
	}
	for i, s := range samples {
		// Azure writes the same events without batches too.
		if found[i] != w.Format && !(w.Format == envelope.Azure && mayBeJSON(s)) && !w.isSlight(s) {
			return false
		}
	}
	return true
}

// isSlight reports whether s has too little to show its envelope: only empty batches, or one unfinished line.
func (w wrapping) isSlight(s Sample) bool {
	if w.HasParts() {
		return bytes.HasPrefix(s.Text, []byte(`{"log":`)) && bytes.Count(s.Text, []byte("\n")) <= 1
	}
	return mayBeJSON(s) && len(w.Events(s.Text)) == 0
}

// firstLines returns the lines by which a prefix is recognised.
func firstLines(text []byte) []line {
	const most = 200
	end, n := 0, 0
	for l := range bytes.Lines(text) {
		if end, n = end+len(l), n+1; n == most {
			break
		}
	}
	return unindented(linesOf(text[:end]))
}

var prefixPatterns = sync.OnceValue(func() map[*envelope.Format]func() *javaregex.Regexp {
	all := map[*envelope.Format]func() *javaregex.Regexp{}
	for _, w := range wrappings() {
		if w.Prefix != "" {
			all[w.Format] = compileOnce(w.Prefix + `(.*)`)
		}
	}
	return all
})

// hasPrefixes reports whether at least half of the first lines of each file have the prefix of w.
func (w wrapping) hasPrefixes(samples []Sample) bool {
	re := prefixPatterns()[w.Format]
	var all []line
	for _, s := range samples {
		lines := firstLines(s.Text)
		if 2*w.countPlausible(lines) < len(lines) {
			return false
		}
		all = append(all, lines...)
		if _, others := groupsOf(re(), lines); len(lines) == 0 || 2*len(others) > len(lines) {
			return false
		}
	}
	if w.Format == envelope.Timed && !slices.ContainsFunc(samples, isNoExport) {
		return true
	}
	groups, _ := groupsOf(re(), all)
	return w.sign(all, groups)
}

// countPlausible returns an upper bound on the lines with the prefix of w, without the cost of compiling its pattern.
func (w wrapping) countPlausible(lines []line) (n int) {
	needsBar := w.Format == envelope.Compose || w.Format == envelope.TimedCompose // an outline cannot express that
	for _, l := range lines {
		if w.outline.fits(l) && (!needsBar || strings.Contains(l.text, "|")) {
			n++
		}
	}
	return n
}

// isNoExport reports whether s lacks the name or the times of a file that CloudWatch Logs has exported.
func isNoExport(s Sample) bool {
	return !exportName().MatchString(s.Path) || !exportTime().Match(s.Text)
}

var (
	exportName = lazyregexp.New(`/0\d{5}(?:\.gz)?$`)
	exportTime = lazyregexp.New(`^` + isoStamp + `\.\d{3}Z `)
	anyTime    = lazyregexp.New(`^` + isoStamp)
	dockerTime = lazyregexp.New(`\.\d{9}Z$`)
	tailTime   = lazyregexp.New(`:\d\d(?:\.\d{3}000)?\+00:00$`)
	replica    = lazyregexp.New(`[a-z0-9][-_]\d+$`)
	streamName = lazyregexp.New(`^\w[^"=]*[^:"=]$`)
	levelWord  = lazyregexp.New(`^` + anyLevels + `$`)
	lambdaLine = lazyregexp.New(`^(?:START|END|REPORT) RequestId: `)
)

func countCells(cells []cell, is func(string) bool) (n int) {
	for _, c := range cells {
		if is(c.text) {
			n++
		}
	}
	return n
}

func allCells(cells []cell, is func(string) bool) bool { return countCells(cells, is) == len(cells) }

func beginWithTimes(_ []line, groups [][]cell) bool {
	return 2*countCells(groups[0], anyTime().MatchString) > len(groups[0])
}

func areTimedServices(lines []line, groups [][]cell) bool {
	return allCells(groups[1], dockerTime().MatchString) && areServices(lines, groups)
}

// areServices tells the names of containers from the first column of a table with bars, and from levels.
func areServices(lines []line, groups [][]cell) bool {
	names, texts := groups[0], groups[len(groups)-1]
	if strings.HasPrefix(lines[0].text, "Attaching to ") {
		return true
	}
	hasBar := func(text string) bool { return strings.Contains(text, "|") }
	hasWords := func(text string) bool { return strings.Contains(strings.TrimSpace(text), " ") || isObject(text) }
	areFields := allCells(texts, hasBar) || 2*countCells(texts, hasWords) <= len(texts)
	if areFields || countCells(names, levelWord().MatchString) > 0 {
		return false
	}
	isFirst := func(name string) bool { return name == names[0].text }
	if mayBeHeader := !replica().MatchString(names[0].text) && countCells(names, isFirst) == 1; mayBeHeader {
		return false
	}
	isTimed := len(groups) > 2
	return countCells(names, replica().MatchString) > 0 || isTimed || wrapLog(lines, groups)
}

// areStreams tells the names of log streams from the second word of other logs.
func areStreams(lines []line, groups [][]cell) bool {
	names := groups[1]
	areNames := allCells(names, streamName().MatchString) && countCells(names, levelWord().MatchString) == 0
	if !areNames || !allCells(groups[0], tailTime().MatchString) || countCells(names, anyTime().MatchString) > 0 {
		return false
	}
	isPath := func(name string) bool { return strings.Count(name, "/") >= 2 }
	return allCells(names, isPath) || wrapLog(lines, groups)
}

// wrapLog reports whether the text after a prefix is a log of its own. Otherwise the prefix is a part of the entry.
func wrapLog(_ []line, groups [][]cell) bool {
	texts := groups[len(groups)-1]
	if areObjects(countCells(texts, isObject), len(texts)) || countCells(texts, lambdaLine().MatchString) > 0 {
		return true
	}
	s := Sample{Text: payloadLines(texts), Whole: true}
	if len(s.Text) == 0 {
		return false
	}
	hasLevel := func(c Column) bool { return c.Name == "level" }
	if 2*countCells(texts, anyTime().MatchString) > len(texts) {
		g := textPayload(s)
		return g != nil && (g.Log != "" || slices.ContainsFunc(g.Columns, hasLevel))
	}
	return flowRecords(s) != nil || knownLog(s) != nil
}

// mapParts returns copies of samples in which convert has replaced each part by whole lines.
func mapParts(samples []Sample, convert func(part []byte, isStart bool) []byte) []Sample {
	out := slices.Clone(samples)
	for i, s := range samples {
		out[i].Text, out[i].More, out[i].Whole = convert(s.Text, true), nil, true
		for _, part := range s.More {
			out[i].More = append(out[i].More, convert(part, false))
		}
	}
	return out
}

// prefixTable returns the table of the fields in a prefix, and the samples of the payloads.
func (w wrapping) prefixTable(samples []Sample) (*Guess, []Sample) {
	g, start := &Guess{}, ""
	if w.Format == envelope.Timed || w.Format == envelope.AWSTail { // CloudWatch keeps the line breaks of an event
		start = envelope.Time + " "
		g.setTable(property.RecordStart.Key, start)
	}
	re, fields := compile(w.Pattern()), make([][]cell, len(w.Fields))
	payloads := mapParts(samples, func(part []byte, _ bool) []byte {
		events := entriesOf(w.Events(part), start)
		groups, _ := groupsOf(re, events)
		for i := range fields {
			fields[i] = append(fields[i], groups[i]...)
		}
		g.Records += len(events)
		return payloadLines(groups[len(fields)])
	})
	for i, name := range append(slices.Clip(w.Fields), w.Payload) {
		c := Column{Name: name, Type: "string", Sure: 100}
		if name == "time" {
			c = despiteDamage(typed(name, fields[i]), typed)
		}
		g.Columns = append(g.Columns, c)
	}
	return g, payloads
}

const emptyDockerEvent = `{"log":"\n","stream":"stdout","time":"2000-01-01T00:00:00Z"}` + "\n"

// jsonTable is like prefixTable for events that are JSON objects. The table is nil if the samples do not show it.
func (w wrapping) jsonTable(samples []Sample) (*Guess, []Sample) {
	g, hasLongEvents := &Guess{}, false
	events := mapParts(samples, func(part []byte, isStart bool) []byte {
		if !isStart { // it may be from the middle of a batch
			part = objectLines(part)
		}
		lines := objectLines(w.Events(part))
		n := bytes.Count(lines, []byte("\n"))
		g.Records += n
		hasLongEvents = hasLongEvents || len(part)/(n+1) > longEvent
		return lines
	})
	for _, c := range columnsOf(w.columns) {
		g.Columns = append(g.Columns, Column{Name: c.Name, Type: c.Type, Sure: 100})
	}
	if w.columns == "" {
		g = objectTable(events)
		if areAllDamaged := g == nil && w.Format == envelope.Docker; areAllDamaged {
			// A scan that has met an intact log reads this one like it, and rows must not depend on that.
			g = objectTable([]Sample{{Text: []byte(emptyDockerEvent), Whole: true}})
		}
		if g == nil && w.Format == envelope.Azure {
			g = objectTable(cutRecords(samples))
		}
		if g == nil {
			return nil, nil
		}
	}
	if hasLongEvents && w.HasBatches() {
		g.setTable(property.MaxLine.Key, strconv.Itoa(envelope.MaxBatch))
	}
	if w.Format == envelope.CloudWatch {
		g.addBatchFields(objectTable(events))
	}
	if g.nested = true; w.Payload == "" {
		return g, nil
	}
	return g, mapParts(events, func(part []byte, _ bool) []byte { return payloadLines(valuesOf(w.Payload, part)) })
}

// longEvent is the average length in bytes from which some events may exceed the default of property.MaxLine.
const longEvent = 1 << 20

// cutRecords returns a sample of one line for each sample that ends within the first record of its batch.
func cutRecords(samples []Sample) (cut []Sample) {
	for _, s := range samples {
		if record := envelope.CutRecord(s.Text); record != nil {
			cut = append(cut, Sample{Path: s.Path, Text: bytes.ReplaceAll(record, []byte("\n"), []byte(" "))})
		}
	}
	return cut
}

// addBatchFields adds the columns of found that g lacks, before the payload. found may be nil.
func (g *Guess) addBatchFields(found *Guess) {
	if found == nil {
		return
	}
	for _, c := range found.Columns {
		if g.find(c.Name) == nil {
			g.Columns = slices.Insert(g.Columns, len(g.Columns)-1, c)
		}
	}
}

// valuesOf returns the strings and objects that JSON lines have under a key.
func valuesOf(key string, text []byte) (values []cell) {
	var w serde.JSONWalker
	for rec := range bytes.Lines(text) {
		w.Reset(rec)
		w.Members(func(name []byte) bool {
			if string(name) != key {
				return w.Skip()
			}
			if first, from := w.Peek(), w.Offset(); first == '"' {
				value, _ := w.Text() // objectLines has checked it
				values = append(values, cell{text: string(value)})
			} else if first == '{' && w.Skip() {
				values = append(values, cell{text: string(rec[from:w.Offset()])})
			}
			return false
		})
	}
	return values
}
