package infer

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// timeFormat is a non-ISO time format: a date, optionally followed by a time of day.
type timeFormat struct {
	day     string // the pattern of the day
	twin    string // day with the day and the month swapped; "" if a string cannot be parsed both ways
	text    string // the whole pattern, in the letters of timestamp.formats
	pattern textvalue.TimePattern
	colon   bool // text has one
}

func newTimeFormat(day, twin, text string) timeFormat {
	p, err := textvalue.NewTimePattern(text)
	if err != nil {
		panic(err) // a pattern of this package
	}
	return timeFormat{day, twin, text, p, strings.Contains(text, ":")}
}

// timeFamily holds the formats that add a time of day to one format. Few are ever needed, so they are made on demand.
type timeFamily struct {
	separators uint8 // the result of separatorsOf for the base format
	isNamed    bool  // the base format begins with the name of a month or a weekday
	base       func() timeFormat
	formats    func() []timeFormat
}

// separatorsOf returns a bit for each separator of times that occurs in text. A time has all those of its pattern.
func separatorsOf(text string) (set uint8) {
	for i, c := range []byte("-/.,: ") {
		if strings.IndexByte(text, c) >= 0 {
			set |= 1 << i
		}
	}
	return set
}

func beginsWithLetter(text string) bool { return text != "" && text[0]|0x20-'a' < 26 }

// mayRead reports whether text begins with a time in the base format.
func (f timeFamily) mayRead(text []byte) bool {
	for end := range len(text) + 1 {
		if end < len(text) && strings.IndexByte(" ,T", text[end]) < 0 {
			continue
		}
		if _, _, ok := f.base().pattern.ParseExact(text[:end]); ok {
			return true
		}
	}
	return false
}

// timeFamilies returns all formats that are tried.
var timeFamilies = sync.OnceValue(func() (all []timeFamily) {
	add := func(day, twin, text string, clocks ...string) {
		base := sync.OnceValue(func() timeFormat { return newTimeFormat(day, twin, text) })
		isNamed := strings.HasPrefix(text, "MMM") || strings.HasPrefix(text, "EEE")
		all = append(all, timeFamily{separatorsOf(text), isNamed, base, sync.OnceValue(func() []timeFormat {
			formats := []timeFormat{base()}
			for _, clock := range clocks {
				formats = append(formats, newTimeFormat(day, twin, text+clock))
			}
			return formats
		})})
	}
	var clocks []string
	for _, before := range []string{" ", "',' ", "'T'"} {
		for _, clock := range []string{"HH:mm", "HH:mm:ss", "HH:mm:ss.SSS", "HH:mm:ss','SSS"} {
			clocks = append(clocks, before+clock, before+clock+" Z", before+clock+"Z")
		}
		clocks = append(clocks, before+"h:mm a", before+"h:mm:ss a", before+"h:mm:ss.SSS a", before+"h:mma", before+"h:mm:ss a Z")
	}
	addDay := func(day, twin string) { add(day, twin, day, clocks...) }
	for _, day := range []string{"yyyy-MM-dd", "yyyy/MM/dd", "d MMM yyyy", "d-MMM-yyyy", "d/MMM/yyyy", "d-MMM-yy", "d MMM yy", "ddMMMyyyy", "yyyy-MMM-dd",
		"MMM d yyyy", "MMM d',' yyyy", "MMM-d-yyyy", "EEE',' d MMM yyyy", "EEE',' MMM d',' yyyy", "EEE MMM d yyyy", "EEE d MMM yyyy"} {
		addDay(day, "")
	}
	for _, day := range []string{"d/M/yyyy", "d/M/yy", "d-M-yyyy", "dd-MM-yy", "d.M.yyyy", "dd.MM.yy"} {
		twin := strings.NewReplacer("d", "M", "M", "d").Replace(day)
		addDay(day, twin)
		addDay(twin, day)
	}
	for _, clock := range []string{"-HH:mm:ss", "-HH:mm:ss.SSS", ":HH:mm:ss", ":HH:mm:ss Z"} { // Suricata, NetScaler
		add("d/M/yyyy", "M/d/yyyy", "d/M/yyyy"+clock)
		add("M/d/yyyy", "d/M/yyyy", "M/d/yyyy"+clock)
	}
	for _, text := range []string{"dd/MMM/yyyy:HH:mm:ss Z", "dd/MMM/yyyy:HH:mm:ss.SSS", "dd/MMM/yyyy:HH:mm:ss", "EEE MMM d HH:mm:ss yyyy", "EEE MMM  d HH:mm:ss yyyy",
		"EEE MMM d HH:mm:ss.SSS yyyy", "EEE MMM d HH:mm:ss Z yyyy", "EEE MMM d HH:mm:ss yyyy Z", "yyyy.MM.dd HH:mm:ss", "yyyy.MM.dd HH:mm", "yyMMdd HH:mm:ss",
		"yyyyMMdd HH:mm:ss", "yyyyMMdd HH:mm:ss.SSS", "yyyyMMdd'T'HHmmss'Z'", "yyyyMMdd'T'HHmmss"} {
		add(text, "", text)
	}
	return all
})

// longestTime is the maximum length in bytes of a time in any of the formats.
const longestTime = 64

// formatsOf returns the formats that can parse text, one for each date notation.
func formatsOf(text string) (found []timeFormat) {
	b, colon := []byte(text), strings.Contains(text, ":")
	if len(b) > longestTime || !strings.ContainsAny(text, "0123456789") {
		return nil
	}
	var tried []timeFormat
	separators, isNamed := separatorsOf(text), beginsWithLetter(text)
	for _, family := range timeFamilies() {
		isPlausible := family.separators&^separators == 0 && (family.isNamed || !isNamed)
		if isPlausible && family.mayRead(b) {
			tried = append(tried, family.formats()...)
		}
	}
	for _, f := range tried {
		if f.colon != colon {
			continue
		}
		if _, _, ok := f.pattern.ParseExact(b); ok && (len(found) == 0 || found[0].twin == f.day) {
			if found = append(found, f); f.twin == "" || len(found) == 2 {
				break
			}
		}
	}
	return found
}

// isAnyTime reports whether text is a time in ISO 8601 or in one of the formats.
func isAnyTime(text string) bool {
	return newReader(datatype.Timestamp, nil).reads(text) || len(formatsOf(text)) > 0
}

// timeColumn infers a date or timestamp column, including its formats, from values. ok is false if the values are not all times. The order of day and
// month must be evident from at least one value.
func timeColumn(name string, values []cell) (c Column, ok bool) {
	var chosen, either []timeFormat // either: pairs of formats that read the values of undecided
	var undecided []cell
	r := newReader(datatype.Timestamp, nil)
	choose := func(f timeFormat) {
		chosen, r.parser.Formats = append(chosen, f), append(r.parser.Formats, f.pattern)
	}
	for i, v := range values {
		if repeats(values, i) || r.reads(v.text) || readsBothWays(either, v.text) {
			continue
		}
		switch found := formatsOf(v.text); len(found) {
		case 0:
			note := timeNote(values, v)
			return Column{Type: "string", Note: note, Sure: 100}, note != ""
		case 1:
			choose(found[0])
		default:
			either, undecided = append(either, found...), append(undecided, v)
		}
	}
	shown := func(day string) bool {
		return slices.ContainsFunc(chosen, func(f timeFormat) bool { return f.day == day })
	}
	for i := range undecided {
		pair := either[2*i : 2*i+2]
		at := slices.IndexFunc(pair, func(f timeFormat) bool { return shown(f.day) })
		if at < 0 {
			return Column{Type: "string", Note: fmt.Sprintf("unsure: dates whose month may be first or second: the option %s_format, or the property timestamp.formats, can be '%s' or '%s'",
				timeType(pair), pair[1].text, pair[0].text)}, true
		}
		if !slices.ContainsFunc(chosen, func(f timeFormat) bool { return f.text == pair[at].text }) {
			choose(pair[at])
		}
	}
	return checkedTimes(name, values, chosen, r.parser.Formats), true
}

// readsBothWays reports whether text parses with both the day-first and the month-first variant of a format. pairs lists the two variants of each format
// consecutively.
func readsBothWays(pairs []timeFormat, text string) bool {
	for i := 0; i < len(pairs); i += 2 {
		_, _, one := pairs[i].pattern.ParseExact([]byte(text))
		if _, _, other := pairs[i+1].pattern.ParseExact([]byte(text)); one && other {
			return true
		}
	}
	return false
}

// checkedTimes returns the column for values, all of which parse with one of formats. The column's type is string if the formats contradict each other,
// for example in the order of day and month.
func checkedTimes(name string, values []cell, formats []timeFormat, patterns []textvalue.TimePattern) Column {
	c := Column{Type: "timestamp"}
	for _, f := range formats {
		switch {
		case slices.ContainsFunc(formats, func(other timeFormat) bool { return other.day == f.twin }):
			return Column{Type: "string", Note: "unsure: dates of which some have the month first and some the day"}
		case f.text == "MM.dd.yy", f.twin != "" && versionName().MatchString(name) && !timeName().MatchString(name) && strings.HasSuffix(f.text, ".yy"):
			return Column{Type: "string"}
		case strings.Count(f.day, "y") == 2:
			c.Note, c.Tell = fmt.Sprintf("unsure: read as %s, with years from 1970 to 2069", f.day), true
		}
		c.Formats = append(c.Formats, f.text)
	}
	if timeType(formats) == "date" && firstUnread(datatype.Date, patterns, []part{{cells: values}}) == nil {
		c.Type = "date"
	}
	return c
}

func timeType(formats []timeFormat) string {
	if slices.ContainsFunc(formats, func(f timeFormat) bool { return strings.ContainsAny(f.text, "Hh") }) {
		return "timestamp"
	}
	return "date"
}

// timeNote returns a note if most values of a column are times, and "" otherwise. The second argument is a value that is not a time.
func timeNote(values []cell, odd cell) string {
	const looked = 8
	some, times := values[:min(len(values), looked)], 0
	r := newReader(datatype.Timestamp, nil)
	for i, v := range some {
		if r.reads(v.text) || len(formatsOf(v.text)) > 0 {
			times++
		} else if i > times {
			return ""
		}
	}
	if 4*times < 3*len(some) {
		return ""
	}
	return fmt.Sprintf("unsure: might be times, but one value is %q", shorten(odd.text))
}
