package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file makes sure that what follows the clock of a log's times either counts or causes a warning.

var zoneAfterNoon = lazyregexp.New(`\d` + noon + `(?:` + offset + `)`)

func countZonedNoons(entries []head) (n int) {
	for _, h := range entries {
		if zoneAfterNoon().MatchString(h.text) {
			n++
		}
	}
	return n
}

var offsetAfterNoon = lazyregexp.New(`(?i)([AP]M) [+-][\d:]+$`)

// formatsWithOffset returns the formats of times that have an offset after AM or PM, or nil.
func formatsWithOffset(values []cell) (formats []string) {
	if !offsetAfterNoon().MatchString(values[0].text) {
		return nil
	}
	local := slices.Clone(values)
	for i := range local {
		local[i].text = offsetAfterNoon().ReplaceAllString(local[i].text, "$1")
	}
	for _, format := range typed("", local).Formats {
		formats = append(formats, format+" Z")
	}
	if formats == nil || !readsTimes(strings.Join(formats, ","), values) {
		return nil
	}
	return formats
}

// withZoneColumn adds the zone to the event time if the column after the time has it, as in 4:00:00 AM EST.
func (g *Guess) withZoneColumn() {
	at := g.index("time")
	if at < 0 || g.Columns[at].Type != "timestamp" || propOf(g.Table, property.EventTime.Key) != "" {
		return
	}
	if next := g.Columns[at+1]; next.Name != "message" && len(next.values) > 0 && most(next.values, isZone) {
		g.setTable(property.EventTime.Key, "time + "+next.Name)
	}
}

func isZone(word string) bool {
	const stamp = "2024-05-01 10:00:00 "
	if strings.EqualFold(word, "AM") || strings.EqualFold(word, "PM") {
		return false
	}
	word = strings.Replace(word, "-", "+", 1) // logtime does not take -03 for a zone, since a message can begin so
	return logtime.Prefix([]byte(stamp+word)) == len(stamp+word)
}

// restOfTime matches the spellings of PM and of zones that no pattern of times has.
var restOfTime = lazyregexp.New(`^\p{Zs}(?:[AP]M\b|[ap]\. ?m\.|[+-]\d\d |[ECMP][SD]T )`)

// markCutTimes marks the column time if most entries continue their time after it.
func (g *Guess) markCutTimes(entries []line) {
	at := g.index("time")
	if at < 0 || propOf(g.Table, property.EventTime.Key) != "" {
		return
	}
	var rests []cell
	for _, v := range firstValues(g.Columns[at]) {
		if i, ok := slices.BinarySearchFunc(entries, v.line, func(e line, no int) int { return e.no - no }); ok {
			_, rest, _ := strings.Cut(entries[i].text, v.text)
			rests = append(rests, cell{text: strings.TrimSpace(restOfTime().FindString(rest))})
		}
	}
	if len(rests) > 0 && most(rests, func(rest string) bool { return rest != "" }) {
		g.Columns[at].markMisread(fmt.Sprintf("lacks the end of the times, such as %q", rests[0].text))
	}
}
