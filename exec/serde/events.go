package serde

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/javaregex"
	"github.com/winnowdb/winnow/exec/logtime"
	"github.com/winnowdb/winnow/exec/textfile"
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
	refined bool              // a pattern that refines has a column that is read
	// The columns that every event may fill; -1 if the table lacks them.
	time, timeText, level, message int
	timeIsText                     bool
	lines                          []byte // buffer
}

// TimeText is the name of the column for the times that the column time cannot hold, such as those without a year.
const TimeText = "log_time"

// eventPattern is one of the formats of a log.
type eventPattern struct {
	re        *javaregex.Searcher
	columns   []int // of each group; -1: none
	takesRest bool  // the last group is a message, which may have several lines
	refines   bool  // it is also tried on the records that input.regex explains
}

func newEventPattern(re *javaregex.Searcher) eventPattern {
	return eventPattern{re: re, takesRest: strings.HasSuffix(re.String(), "(.*)")}
}

// match returns the groups of rec, or nil. explained is false if all of rec is the message.
func (p *eventPattern) match(rec []byte) (m []int, explained bool, err error) {
	if !p.takesRest {
		rec = firstLineOf(rec)
	}
	m, err = p.re.FullMatch(colbuf.String(rec))
	if errors.Is(err, javaregex.ErrTooHard) {
		return nil, false, nil
	}
	return m, m != nil && (!p.takesRest || m[len(m)-2] > 0), err
}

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
		p := newEventPattern(re.Searcher())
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
		all = append(all, p)
	}
	return all, nil
}

// hasEvents reports whether a table of RegexSerDe is decoded by events.
func (p props) hasEvents() bool {
	return p.detects(property.DetectEvents) || property.RegexOthers.Get(p) != ""
}

// These suffixes mark the format of a task that an older worker must refuse.
const (
	eventsSuffix  = " with events"  // it would ignore the properties
	entriesSuffix = " with entries" // it would lose an entry that begins exactly at a split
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
func newEvents(s *spec, r *regex, groups int) (_ Decoder, err error) {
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
		}
	}
	d.texts.LogTimes = true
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
		d.refined = d.refined || p.refines && slices.ContainsFunc(p.columns, isRead)
	}
	return d, err
}

// Decode implements Decoder.
func (d *events) Decode(rec []byte, out *colbuf.Columns) error {
	rec = d.withNewlines(rec)
	m, explained, err := d.own.match(rec)
	if err != nil {
		return err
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
	other, err := d.takeOther(rec, explained)
	if err != nil {
		return err
	}
	if m == nil && !other && d.message < 0 {
		out.AddUnread(rec)
		return nil
	}
	if !explained {
		d.search(firstLineOf(rec), !other)
		d.take(&d.own, m)
	}
	if d.lacks(d.message) {
		d.set(d.message, 0, len(rec))
	}
	d.end(text, true, out)
	return nil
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

func (d *events) takeOther(rec []byte, explained bool) (found bool, err error) {
	for i := range d.others {
		p := &d.others[i]
		if explained && (!p.refines || !d.refined) {
			continue
		}
		if m, found, err := p.match(rec); found || err != nil {
			d.take(p, m)
			return found, err
		}
	}
	return false, nil
}

// search fills the time from line, and the level too if the format of line is unknown.
func (d *events) search(line []byte, unknown bool) {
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
