package infer

import (
	"bytes"
	"strconv"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file reads a single entry of an application's log among lines of other formats. One line is too little to infer
// a layout from, so a fixed pattern has the usual places of the fields.

// entryColumns have the positions from 2 on. The first column is the whole entry.
const entryColumns = "time timestamp, level string, thread string, pid bigint, logger string, message string, " +
	serde.TimeText + " string"

// entryHead returns the pattern of an entry up to its level, and the positions of the columns for its groups.
func entryHead() (pattern, positions string) {
	stamp := timePattern(strings.Join(stamps, "|"))
	fields := mayFollow(bracketsKind, numberKind, loggerKind, channelKind, wordKind)
	timed := stamp + `(?:` + between + `(?=\[?` + anyLevels + `\b)|` + fields + between + `(?=\[?(?:` + levels + `)\b))`
	marked := `(?=(?:` + levels + `)\b|\[` + anyLevels + `\])`
	return `(?:` + timed + `|` + marked + `)` + levelPattern(anyLevels) + wholeWord, "0,4,5,6,6,0,3"
}

func mayFollow(kinds ...byte) (pattern string) {
	for _, kind := range kinds {
		pattern += `(?:` + between + elementPatterns[kind] + `)?`
	}
	return pattern
}

var entryPattern = sync.OnceValue(func() *javaregex.Regexp {
	head, _ := entryHead()
	return compile(head + `.*`)
})

// The definitions of such entries, without and with key=value pairs in their messages.
var anyEntry, anyEntryWithPairs = entryDefinition(""), entryDefinition(property.FurtherPairs)

func entryDefinition(further string) func() *serde.Inferred {
	return sync.OnceValue(func() *serde.Inferred {
		head, positions := entryHead()
		process := `(?: +(\d+) ---(?: \[[^\]]*\](?= \[))?)?` // of Spring Boot, with the name of the application
		rest := process + mayFollow(bracketsKind, loggerKind) + `[ \t]*(?:[-:|] +)?(.*)`
		g := &Guess{What: "a log of messages", SerDe: regexSerDe, Columns: []Column{{Type: "string"}}}
		for _, c := range columnsOf(entryColumns) {
			g.Columns = append(g.Columns, Column{Name: c.Name, Type: c.Type})
		}
		g.set(property.Regex.Key, `(.*)`) // only the other patterns can have several groups for a column
		g.set(property.RegexOthers.Key, positions+",5,4,6,7 "+head+rest)
		if further != "" {
			g.What += " with key=value pairs"
			g.set(property.RegexFurther.Key, further)
		}
		return g.inferred()
	})
}

// entryOf returns the definition for an entry that entryPattern matches.
func entryOf(text []byte) *serde.Inferred {
	first, _, _ := bytes.Cut(text, []byte("\n"))
	head, _, isKeyed := bytes.Cut(first, []byte("="))
	if isKeyed && serde.ArePairs(first[bytes.LastIndexAny(head, " \t")+1:]) {
		return anyEntryWithPairs()
	}
	return anyEntry()
}

// entriesTable returns the columns of in, a result of entryOf, for which the lines have values.
func entriesTable(in *serde.Inferred, lines []line) *Guess {
	positions, pattern, _ := strings.Cut(in.Props[property.RegexOthers.Key], " ")
	groups, _ := groupsOf(compile(pattern), lines)
	values := map[string][]cell{"2": groups[0]}
	for i, position := range strings.Split(positions, ",") {
		values[position] = append(values[position], groups[i]...)
	}
	g := &Guess{SerDe: regexSerDe, Records: len(lines)}
	for i, c := range in.Columns {
		if cells := values[strconv.Itoa(i+1)]; len(cells) > 0 {
			g.Columns = append(g.Columns, Column{Name: c.Name, Type: datatype.Name(c.Type), Sure: 100, values: cells})
		}
	}
	if in == anyEntryWithPairs() {
		g.further(groups[len(groups)-1], logfields.Dropped)
	}
	return g
}

// AreEntries reports whether s begins with such an entry, although its lines may also pass for delimited fields.
func AreEntries(s Sample) bool {
	l := firstLine(ansi.Strip(s.Text))
	return beginsEvent(l) && matches(entryPattern().Searcher(), l.text)
}
