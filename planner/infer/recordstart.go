package infer

import "strings"

// This file writes the pattern by which the scans of an application log find where its entries begin.

// timedEntry matches an entry of another logger, which has only a time of day: "10:00:00.123 [main] ERROR".
const timedEntry = `\[?` + clock + `\]?(?: \[[^\]]*\])? +\[?(?:` + levels + `)\b`

// jsonEntry matches an object that has two keys of events, unlike a document that a message quotes.
const jsonEntry = `\{(?:.*"@?(?:level|severity|msg|message|time|timestamp|ts)":){2}`

// recordStart returns the pattern of record.start.
func (l *entryLayout) recordStart() string {
	start, prefix := l.startWithoutLookahead(), ""
	if l.anchor == levelKind {
		return start + `|` + timedEntry
	}
	for _, e := range l.before {
		if !e.rare && e.kind != levelKind {
			prefix += between + elementPatterns[e.kind]
		}
	}
	if prefix != "" { // a tool such as kubectl writes it before the JSON of other programs too
		return start + `|` + prefix + between + jsonEntry
	}
	return start
}

// simpleClasses approximates the classes of letters, whose hundreds of ranges would leave record.start without its DFA.
var simpleClasses = strings.NewReplacer(`\p{Lo}`, `[\x{3040}-\x{d7af}]`, `\p{Lu}`, `[A-Z\xc0-\x{24ff}]`,
	`\p{Ll}`, `[a-z\xdf-\x{24ff}]`)

func (l *entryLayout) startWithoutLookahead() string {
	if l.place.word == "" {
		return l.start()
	}
	other := `(?:[\[(<] *)?` + simpleClasses.Replace(l.place.word)
	if strings.HasPrefix(l.place.follower, ` *`) || l.anchor == levelKind {
		other += l.place.follower
	}
	return strings.Replace(l.start(), l.of(levelKind), `(?:`+levelPattern(l.levels)+`|`+other+`)`, 1)
}
