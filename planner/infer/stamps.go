package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Building blocks of the timestamp patterns.
const (
	fraction = `(?:\.\d+|,\d{3,9}|:\d{3}\b)?`
	clock    = `\d\d?:\d\d:\d\d` + fraction
	noon     = ` ?(?:[AP]M|[ap]m)\b`
	offset   = `Z| ?[+-]\d\d:?\d\d\b|[+-]\d\d\b| (?:UTC|GMT)(?:[+-]\d[\d:]*)?\b`
	zone     = `(?:` + noon + `)?(?:` + offset + `)?`
	month    = `(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*`
	weekday  = `(?:[MTWFS][a-z]{2},? )?`
)

// stamps are the patterns of timestamps in log entries. If two can start the same way, the longer one comes first.
var stamps = []string{
	`\d{4}[-/.]\d\d?[-/.]\d\d?(?:[T_-]| +| - )` + clock + zone,
	`\d{4}-\d\d-\d\d-\d\d\.\d\d\.\d\d(?:\.\d+)?`,
	`\d{4}[-/.]\d\d[-/.]\d\d[T ]\d\d:\d\d`,
	weekday + `(?:\d\d?[/ -]` + month + `[/ -]\d\d(?:\d\d)?|\d{4}[ -]` + month + `[ -]\d\d?)[: ]` + clock + zone,
	weekday + month + ` +\d\d?(?:,? \d{4})? ` + clock + zone + `(?:(?: [A-Z]{3,4})? (?:19|20)\d\d\b)?`,
	`\d\d?[-/.]\d\d?[-/.]\d\d(?:\d\d)?(?:,? +|[-:])` + clock + zone,
	`\d{6}(?:\d\d)?(?:[T.-]| +)(?:\d\d?:\d\d?:\d\d?|\d{6})` + fraction + `Z?`,
	`\d\d[-/.]\d\d ` + clock,
	clock,
	`\d\d?:\d\d[AP]M\b`,
	secondsStamp,
}

// secondsStamp is a time in seconds or milliseconds since 1970.
const secondsStamp = `1\d{9}(?:\.\d{3,9}|\d{3})?\b`

// stampFormats lists timestamp formats that occur only in logs.
var stampFormats = []string{
	"yyyy-MM-dd HH:mm:ss:SSS", "yyyy-MM-dd_HH:mm:ss", "yyyy-MM-dd_HH:mm:ss.SSS", "yyyy-MM-dd-HH:mm:ss", "yyyy-MM-dd-HH.mm.ss.SSS", "yyyy/MM/dd - HH:mm:ss",
	"yyyy/MM/dd-HH:mm:ss.SSS", "yyyy.MM.dd HH:mm:ss.SSS", "yyyyMMdd-HH:mm:ss", "yyyyMMdd-HH:mm:ss.SSS", "yyyyMMdd HHmmss", "yyyyMMdd-HHmmss",
	"yyyyMMdd.HHmmss','SSS",
}

// shortDay matches a date of three two-digit numbers, any of which may be the year.
var shortDay = lazyregexp.New(`^\d\d([-/.]?)\d\d[-/.]?\d\d \d\d(:?)\d\d:?\d\d([.,]?)`)

// stampColumn infers the column for values, which are the timestamps of log entries.
func stampColumn(name string, values []cell) Column {
	if len(values) > 0 && shortDay().MatchString(values[0].text) {
		return shortDayColumn(name, values)
	}
	c := typed(name, values)
	if c.Type == "string" && len(values) > 0 {
		if i := slices.IndexFunc(stampFormats, func(f string) bool { return readsTimes(f, values) }); i >= 0 {
			return Column{Name: name, Type: "timestamp", Formats: []string{stampFormats[i]}, Sure: 100, values: values}
		}
		if formats := formatsWithOffset(values); formats != nil {
			return Column{Name: name, Type: "timestamp", Formats: formats, Sure: 100, values: values}
		}
	}
	return c
}

// shortDayColumn infers the column for times with a two-digit year, such as 24/05/16 10:00:00. Its type is timestamp if exactly one order of year, month
// and day parses all values.
func shortDayColumn(name string, values []cell) Column {
	m := shortDay().FindStringSubmatch(values[0].text)
	time := " HH" + m[2] + "mm" + m[2] + "ss"
	if m[3] != "" {
		time += "'" + m[3] + "'SSS"
	}
	var fit []string
	for _, order := range []string{"yy MM dd", "dd MM yy", "MM dd yy"} {
		if f := strings.ReplaceAll(order, " ", m[1]) + time; readsTimes(f, values) {
			fit = append(fit, f)
		}
	}
	c := Column{Name: name, Type: "string", Sure: 100, values: values}
	if len(fit) == 1 || len(fit) > 1 && m[1] == "" && m[2] != "" && fit[0][0] == 'y' { // without separators, it is MySQL's form
		c.Type, c.Formats = "timestamp", fit[:1]
	} else if len(fit) > 1 {
		c.Note, c.Tell = fmt.Sprintf("unsure: times whose year may be first or last: a timestamp by 'timestamp.formats'='%s'", strings.Join(fit, "' or '")), true
	}
	return c
}

// readsTimes reports whether all values parse as timestamps with formats, a value of the timestamp.formats property.
func readsTimes(formats string, values []cell) bool {
	return all(values, timeReader(formats).reads)
}

// timeReader returns a reader that parses timestamps with formats, a value of the timestamp.formats property.
func timeReader(formats string) *reader {
	patterns, err := textvalue.TimePatterns(formats)
	if err != nil {
		panic(err) // patterns of this package
	}
	return newReader(datatype.Timestamp, patterns)
}

// areFew reports whether the non-matching log entries are few enough to be treated as corrupt. The arguments are the number of non-matching entries and
// the total number of entries.
func areFew(odd, all int) bool { return odd*10 <= all || odd == 1 && all > 3 }

// despiteDamage changes the type of c, the time column of a log, from string to timestamp if only a few of its values are not timestamps. The scan reads
// those values as NULL and warns about them. typeOf is the function that inferred c.
func despiteDamage(c Column, typeOf func(name string, values []cell) Column) Column {
	const pieces, longest = 8, 32
	n := len(c.values)
	if c.Type != "string" {
		return c
	}
	for i := range min(pieces, n) {
		at := i * n / min(pieces, n)
		times := typeOf(c.Name, c.values[at:at+min(longest, max(1, n/pieces))])
		if times.Type != "timestamp" {
			continue
		}
		r := timeReader(strings.Join(times.Formats, ","))
		var odd []cell
		for _, v := range c.values {
			if !r.reads(v.text) {
				odd = append(odd, v)
			}
		}
		if len(odd) > 0 && areFew(len(odd), n) {
			times.Sure, times.damaged, times.values = (n-len(odd))*100/n, true, c.values
			times.Note, times.Tell = joinNotes(fmt.Sprintf("is NULL where it is damaged, as in %q", shorten(odd[0].text)), times.Note), true
			return times
		}
	}
	return c
}
