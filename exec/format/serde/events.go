package serde

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// events decodes a log in which several formats mix. A record that input.regex does not explain is read by the first
// fitting pattern of input.regex.others. Its time and its level are searched for if no pattern yields them.
type events struct {
	*regex
	own     eventPattern
	others  []eventPattern
	entries *textfile.Entries // nil if each line is a record
	// witness is a group that shows, by ending after the start of a record, that not all of the record is its message.
	// Unlike the message, it is found without reading far. It is 0 if there is none.
	witness     int
	refined     bool  // a pattern that refines has a column that is read
	inPayload   bool  // as in spec
	entryFields []int // the columns of those names that are read
	searches    bool  // false: it only reads the strays that the pattern would take for a message
	// The columns that every event may fill; -1 if the table lacks them.
	time, timeText, level, message int
	timeIsText                     bool
	lines                          []byte           // buffer
	heads                          []javaregex.Span // buffer
}

// TimeText is the name of the column for the times that the column time cannot hold, such as those without a year.
const TimeText = "log_time"

// eventPattern is one of the formats of a log.
type eventPattern struct {
	re        *javaregex.Regexp
	all       *javaregex.Extractor // of every group; built on first use
	columns   []int                // of each group; -1: none
	takesRest bool                 // the last group is a message, which may have several lines
	marks     []int                // the groups of the level and of the usual fields before it
	refines   bool                 // it is also tried on the records that input.regex explains
}

func newEventPattern(re *javaregex.Regexp) eventPattern {
	return eventPattern{re: re, takesRest: strings.HasSuffix(re.String(), "(.*)")}
}

// entryFields are the fields by which the logs of applications differ.
var entryFields = []string{"thread", "logger"}

func (p *eventPattern) findMarks(s *spec) {
	var marks []int
	for i, column := range p.columns {
		if column < 0 || column >= len(s.Columns) {
			continue
		}
		switch name := s.Columns[column].Name; {
		case slices.Contains(entryFields, name):
			marks = append(marks, i+1)
		case name == "level":
			p.marks = append(marks, i+1)
			return
		}
	}
}

// missesMark reports whether m lacks a value for one of p.marks. A pattern that ends with a message matches every log
// that writes its times alike, but only the right one knows where the level is.
func (p *eventPattern) missesMark(m []int) bool {
	return slices.ContainsFunc(p.marks, func(group int) bool { return m[2*group] < 0 })
}

// subject returns the part of rec that the pattern must match.
func (p *eventPattern) subject(rec []byte) []byte {
	if p.takesRest {
		return rec
	}
	return firstLineOf(rec)
}

// match returns the groups of rec, or nil.
func (p *eventPattern) match(rec []byte) []int {
	if p.all == nil {
		p.all = p.re.Extractor(true, func(int) bool { return true })
	}
	return p.all.Match(p.subject(rec))
}

// explains reports whether m is a match, and not all of its record is the message.
func (p *eventPattern) explains(m []int) bool { return m != nil && (!p.takesRest || m[len(m)-2] > 0) }

// otherPatterns parses input.regex.others.
func otherPatterns(s *spec) (all []eventPattern, err error) {
	wrong := func(why string) error {
		return diag.Errorf(diag.Config, "property %q: %s", property.RegexOthers.Key, why).
			WithHint("write each line like '2,0,1 PATTERN': the position of the column for each group, or 0")
	}
	for line := range strings.Lines(property.RegexOthers.Get(s.props)) {
		line, refines := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "+")
		positions, pattern, _ := strings.Cut(line, " ")
		re, err := javaregex.Compile(pattern, javaregex.DotAll)
		if err != nil {
			return nil, patternError(property.RegexOthers.Key, err, regexHint)
		}
		p := newEventPattern(re)
		p.refines = refines
		for text := range strings.SplitSeq(positions, ",") {
			n, err := strconv.Atoi(text)
			if err != nil || n < 0 || n > len(s.Columns) {
				return nil, wrong(strconv.Quote(text) + " is not the position of a column")
			}
			p.columns = append(p.columns, n-1)
		}
		if len(p.columns) != re.NumGroups() {
			return nil, wrong("the numbers of positions and groups differ")
		}
		p.findMarks(s)
		all = append(all, p)
	}
	return all, nil
}

// hasEvents reports whether a table of RegexSerDe is decoded by events.
func (p props) hasEvents() bool {
	return p.detects(property.DetectEvents) || property.RegexOthers.Get(p) != ""
}

// These suffixes mark the format of a task that an older worker must refuse. Its error quotes them.
const (
	eventsSuffix  = " with events (upgrade this worker)"  // it would ignore the properties
	entriesSuffix = " with entries (upgrade this worker)" // it would lose an entry that begins exactly at a split
)

// TaskFormat returns the name by which a task refers to the format of a table. Lookup accepts it.
func TaskFormat(name string, properties map[string]string) string {
	p := newProps(properties)
	if p.has(property.RecordStart.Key) {
		return name + entriesSuffix
	}
	if p.hasEvents() || property.RegexFurther.Get(p) == property.FurtherCEF {
		return name + eventsSuffix
	}
	return name
}

// newEvents returns the decoder around r, whose first groups are columns.
func newEvents(s *spec, need Need, r *regex, groups int) (_ Decoder, err error) {
	d := &events{regex: r, own: newEventPattern(r.re), time: -1, timeText: -1, level: -1, message: -1}
	for i := range min(groups, len(s.Columns)) {
		d.own.columns = append(d.own.columns, i)
	}
	for i, c := range s.Columns {
		switch isText := datatype.IsText(s.types[i]); {
		case c.Name == "time" && (isText || datatype.IsTimestamp(s.types[i])):
			d.time, d.timeIsText = i, isText
		case c.Name == TimeText && isText:
			d.timeText = i
		case c.Name == "level" && isText && r.place[i] >= 0:
			d.level = i
		case c.Name == "message" && isText:
			d.message = i
			d.colours.keepIn(i + 1)
		}
	}
	d.searches = s.props.hasEvents()
	d.texts.LogTimes = d.texts.LogTimes || d.searches
	d.own.findMarks(s)
	d.inPayload = s.inPayload
	if d.message >= 0 {
		d.strays = newStrays(s, need, newRegex)
	}
	if start := property.RecordStart.Get(s.props); start != "" {
		entries, err := textfile.NewEntries(start)
		if err != nil {
			return nil, err
		}
		entries.Events = true
		d.entries = &entries
	}
	d.others, err = otherPatterns(s)
	isRead := func(column int) bool { return column >= 0 && r.place[column] >= 0 }
	for _, p := range d.others {
		for i, column := range p.columns {
			if p.refines && column >= groups && s.skips(groups, column) {
				p.columns[i] = -1
			}
		}
		d.refined = d.refined || p.refines && slices.ContainsFunc(p.columns, isRead)
	}
	for i, c := range s.Columns {
		if slices.Contains(entryFields, c.Name) && isRead(i) {
			d.entryFields = append(d.entryFields, i)
		}
	}
	decisive := r.re.NumGroups()
	if decisive > 1 && d.own.takesRest && !r.needs(decisive) && r.re.EndsWithGroup() {
		d.witness, decisive = 1, 1
	}
	d.extractor = r.re.Extractor(true, func(group int) bool {
		return group == decisive || r.needs(group) || (d.inPayload && slices.Contains(d.own.marks, group))
	})
	return d, err
}

// Decode implements Decoder.
func (d *events) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	rec = d.colours.strip(d.withNewlines(rec))
	d.addEvent(rec, d.extractor.Match(d.own.subject(rec)), out)
	out.CountBadUTF8(row)
	return d.err()
}

// DecodeChunk implements ChunkDecoder.
func (d *events) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	b, spans := d.colours.stripChunk(b, d.records.of(b))
	heads, loneCR := spans, textscan.HasLoneCR(b)
	if !d.own.takesRest {
		heads = append(d.heads[:0], spans...)
		for i, s := range spans {
			heads[i].To = s.From + len(firstLineOf(b[s.From:s.To]))
		}
		d.heads = heads
	}
	d.extractor.Each(b, heads, func(i int, m []int) {
		d.colours.moveTo(i)
		rec := b[spans[i].From:spans[i].To]
		if loneCR && bytes.IndexByte(rec, '\r') >= 0 {
			rec = d.withNewlines(rec)
			m = d.own.match(rec)
		}
		d.addEvent(rec, m, out)
	})
	out.CountBadUTF8(row)
	return d.err()
}

// err returns the error of a pattern that needed too many steps.
func (d *events) err() error {
	err := cmp.Or(d.extractor.Err(), d.own.err(), d.strays.Err())
	for i := range d.others {
		err = cmp.Or(err, d.others[i].err())
	}
	return err
}

func (p *eventPattern) err() error {
	if p.all == nil {
		return nil
	}
	return p.all.Err()
}

// addEvent appends the row of rec to out. m is the result of d.extractor.
func (d *events) addEvent(rec []byte, m []int, out *colbuf.Columns) {
	witnessed := m != nil && d.witness > 0 && m[2*d.witness+1] > 0
	if m != nil && d.witness > 0 && !witnessed {
		m = d.own.match(rec)
	}
	explained := witnessed || d.own.explains(m)
	if explained && d.addedAsStray(&d.own, rec, m, out) {
		return
	}
	if explained && !d.refined && d.further == nil && d.settlesMessage(m) {
		d.addMatch(rec, m, out)
		return
	}
	d.begin(out)
	text := rec
	if k := d.further; k != nil && m != nil {
		k.set(rec, max(m[len(m)-2], 0), max(m[len(m)-1], 0), out)
		text = k.Text
	}
	if explained {
		d.take(&d.own, m)
	}
	p, groups := d.takeOther(rec, explained)
	other := p != nil
	if !explained && d.addedAsStray(p, rec, groups, out) {
		return
	}
	if m == nil && !other && d.message < 0 {
		out.AddUnread(rec)
		return
	}
	if !explained {
		d.search(firstLineOf(rec), !other)
		d.take(&d.own, m)
	}
	if d.lacks(d.message) {
		d.set(d.message, 0, len(rec))
	}
	d.add(text, d.group, out)
}

// settlesMessage reports whether m, a match of the table's own pattern, has the message, or none is read.
func (d *events) settlesMessage(m []int) bool {
	return d.message < 0 || d.place[d.message] < 0 || d.message < len(d.own.columns) && m[2*d.message+2] >= 0
}

// addedAsStray adds rec as a stray, if it is one. p explains it with the match m, or is nil.
func (d *events) addedAsStray(p *eventPattern, rec []byte, m []int, out *colbuf.Columns) bool {
	switch {
	case d.strays == nil, p != nil && !p.takesRest:
		return false
	case p == nil, d.inPayload && p.missesMark(m), rec[0] > '9' && NamesItsFields(rec):
		return d.strays.add(d.colours.written(rec), out)
	}
	isInMessage := func(column int) bool { return !slices.Contains(p.columns, column) }
	lacksLevel := d.level >= 0 && p.marks != nil && m[2*p.marks[len(p.marks)-1]] < 0
	return (lacksLevel || slices.ContainsFunc(d.entryFields, isInMessage)) &&
		d.strays.complete(d.colours.written(rec), out)
}

// withNewlines returns rec with newlines if its lines end with CR alone.
func (d *events) withNewlines(rec []byte) []byte {
	if bytes.IndexByte(rec, '\r') < 0 || bytes.IndexByte(rec, '\n') >= 0 {
		return rec
	}
	d.lines = append(d.lines[:0], rec...)
	for i, c := range d.lines {
		if c == '\r' {
			d.lines[i] = '\n'
		}
	}
	return d.lines
}

// lacks reports whether a column exists and has no value yet.
func (d *events) lacks(column int) bool { return column >= 0 && d.group[2*column+2] < 0 }

// take fills the empty columns of p from its match m, which may be nil.
func (d *events) take(p *eventPattern, m []int) {
	for i, column := range p.columns {
		if m != nil && d.lacks(column) {
			d.set(column, m[2*i+2], m[2*i+3])
		}
	}
}

// takeOther returns the other pattern that it has taken values from, or nil, and its match.
func (d *events) takeOther(rec []byte, explained bool) (*eventPattern, []int) {
	for i := range d.others {
		p := &d.others[i]
		if explained && (!p.refines || !d.refined) {
			continue
		}
		if m := p.match(rec); p.explains(m) {
			d.take(p, m)
			return p, m
		}
	}
	return nil, nil
}

// search fills the time from line, and the level too if the format of line is unknown.
func (d *events) search(line []byte, unknown bool) {
	if !d.searches {
		return
	}
	if unknown && d.entries != nil && !d.entries.Begins(line) {
		return // the banner of a file only mentions times
	}
	if unknown && d.lacks(d.level) {
		if from, to := logtime.FindLevel(line); to > 0 {
			d.set(d.level, from, to)
		}
	}
	from, to := logtime.Find(line)
	column := d.time
	if _, _, whole := logtime.Instant(line[from:to]); column < 0 || !whole && !d.timeIsText && d.timeText >= 0 {
		column = d.timeText
	}
	if to > 0 && d.lacks(column) {
		d.set(column, from, to)
	}
}
