package eventtime

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Sample describes the sampled records of a table.
type Sample struct {
	Records int
	// Values returns some values of a field as they are written, and the number of records that have one.
	Values func(Field) (texts []string, count int)
}

// Declaration returns the value of the property that gives t the event time that the sample shows. It returns "" if t
// has that time without the property.
func (s Sample) Declaration(t *catalog.Table) string {
	all := candidates(t)
	found, usual := s.choose(t, all), byDefault(t, all)
	if found != nil && usual != nil { // further sources apply only to records that the sample lacks
		usual.Sources = usual.Sources[:min(len(usual.Sources), len(found.Sources))]
	}
	if found.String() == usual.String() {
		return ""
	}
	return found.String()
}

func (s Sample) choose(t *catalog.Table, all []candidate) *Time {
	var sources []Source
	covered := 0
	for _, c := range all {
		fillsGap := 2*covered < s.Records && c.rank < dateOnly || covered < s.Records && c.isUsual()
		if covered > 0 && !fillsGap || c.rank == mentioned && all[0].isUsual() {
			continue
		}
		count, ok := s.times(c)
		if !ok {
			continue
		}
		// A key that few records have beside the usual one must not decide their time: another sample may lack it.
		at := len(sources)
		if overlaps := covered+count > s.Records; overlaps && 2*covered < count && c.isUsual() {
			at = 0
		}
		sources, covered = slices.Insert(sources, at, c.Source), covered+count
	}
	if sources == nil {
		return s.embedded(t)
	}
	return timeOf(t, sources...)
}

// times reports whether the values of c are times, and estimates how many records have one.
func (s Sample) times(c candidate) (count int, ok bool) {
	texts, count := s.Values(c.Source[0])
	if c.isCertain() {
		return count, true
	}
	if len(c.Source) > 1 && !c.isSecondsAndNanos() {
		day := "2000-01-01" // a column of dates may have any notation
		if !isDate(c.Source[0].Type) {
			if len(texts) == 0 {
				return 0, false
			}
			day = texts[0]
		}
		var clocks []string
		clocks, count = s.Values(c.Source[1])
		texts = nil
		for _, clock := range clocks {
			if c.needsSample() && !beginsWithClock().MatchString(clock) {
				return 0, false
			}
			texts = append(texts, day+" "+clock)
		}
	}
	if len(texts) == 0 {
		return 0, !c.needsSample()
	}
	good := 0
	for _, text := range texts {
		if c.reads(text) {
			good++
		}
	}
	if c.needsSample() {
		return count, 10*good >= 9*len(texts)
	}
	return count * good / len(texts), 4*good > len(texts)
}

var beginsWithClock = lazyregexp.New(`^\d\d?:\d\d`)

// reads reports whether text is a time. Any number may look like one, so the name of c must support it.
func (c candidate) reads(text string) bool {
	number, err := strconv.ParseFloat(text, 64)
	stamp, ok := logtime.Parse([]byte(text))
	if datatype.IsFloating(c.Source[0].Type) {
		stamp, ok = logtime.FromFloat(number)
	}
	if !ok || err != nil {
		return ok
	}
	year, name := time.Unix(stamp.Sec, 0).UTC().Year(), c.Source[0].Column
	isUnnamed := strings.TrimRight(name, "0123456789") != name
	if c.needsSample() {
		return year >= 2001 && year < 2050 && (c.rank != leading || isUnnamed && stamp.Zoned)
	}
	return year >= 1990
}

// embeddedTimes finds times in text that has not been split into fields: those of auditd, CEF and LEEF, and one at
// the start.
var embeddedTimes = []func() *regexp.Regexp{
	lazyregexp.New(`audit\((\d+\.\d+):`),
	lazyregexp.New(`\b(?:rt|devTime)=(\d{10,13}|\w{3} \d\d (?:\d{4} )?[\d:.]{8,}(?: [A-Z]{3,4}\b(?:[+-][\d:]+)?)?)`),
	lazyregexp.New(`^\[?(\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d| UTC| GMT)?)`),
}

// embedded returns the time that most values of a string column contain, or nil.
func (s Sample) embedded(t *catalog.Table) *Time {
	for _, c := range t.Columns {
		if !datatype.IsText(c.Type) {
			continue
		}
		f := Field{Column: c.Name, Type: c.Type}
		texts, _ := s.Values(f)
		if !slices.ContainsFunc(texts, func(text string) bool { return strings.ContainsAny(text, "0123456789") }) {
			continue // without compiling the patterns
		}
		for _, re := range embeddedTimes {
			if others := slices.DeleteFunc(slices.Clone(texts), re().MatchString); 10*len(others) < len(texts) {
				return &Time{Sources: []Source{{f}}, Regex: re().String()}
			}
		}
	}
	return nil
}
