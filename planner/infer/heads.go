package infer

import (
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/text/javaregex"
)

// This file splits the beginning of a log line into elements.

// The kinds of elements that can appear at the start of a log line, before the message.
const (
	timeKind     = 't'
	levelKind    = 'l'
	bracketsKind = 'b'
	parensKind   = 'p'
	numberKind   = 'n'
	loggerKind   = 'w' // the name of a class, or a word before a colon or a dash
	channelKind  = 'c' // the word before the level in local.ERROR:
	wordKind     = 'x' // anything else
)

// levels are the known words by which the place of a log's level is found. Others can stand there too; see levelPlace.
const levels = `INFO|DEBUG|WARN|WARNING|ERROR|TRACE|FATAL|FINE|FINER|FINEST|CONFIG|VERBOSE|INFORMATION|NOTICE|ERR|SEVERE|CRITICAL|CRIT|ALERT|EMERG|` +
	`EMERGENCY|PANIC|INF|DBG|WRN|TRC|FTL|VRB|PNC|TRAC|DEBU|ERRO|FATA|PANI|TRCE|DBUG|DPANIC`

// Patterns for log levels, ordered from the least to the most likely to match an ordinary part of a message.
const (
	upperLevels  = levels
	anyLevels    = `(?i:` + levels + `)`
	letterLevels = `[VDIWEF]`
)

// between is the pattern for the separator between the leading elements of a log line.
const between = `[ \t|:,]*(?:-+ +)*`

// elementPatterns maps each kind of leading element of a log line, except times and levels, to a pattern with one capture group.
var elementPatterns = map[byte]string{
	bracketsKind: `\[ *([^\[\]\n]*(?:\[[^\[\]\n]*\][^\[\]\n]*)*)\]`,
	parensKind:   `\(([^)\n]*)\)`,
	numberKind:   `(\d+)(?![^\s|:\]]|:\d)`,
	loggerKind:   `([\w.$/@-]+(?:::[a-z_]\w*)*(?: *\[\d+\])?(?= +- | *[:|]\s|:[A-Za-z])|[A-Za-z]\w*(?:\.[\w$]+){2,}\b):?`,
	channelKind:  `([\w-]+)\.(?=[A-Z]{4,}:)`,
	wordKind:     `([^\s|:]+(?::\d[^\s|:]*)*)[ \t|:]`,
}

func timePattern(stamp string) string { return `[\[(<]?(` + stamp + `)[\])>]?` }

func levelPattern(words string) string { return `(?:[\[(<] *)?(` + words + `)\b(?: *[\])>])?:?` }

// wholeWord is appended to the pattern of a log level, so that a word such as error.log is not taken for a level.
const wholeWord = `(?<![.=])(?![.=-]\w)`

// head describes the beginning of a log line: the elements, such as the time and the level, that precede the message.
type head struct {
	kinds string // of its elements
	stamp string // the one of stamps that its time has
	level string
	text  string // up to the end of its time and its level
	inset bool   // punctuation precedes the first element
	mark  bool   // a bracket or a colon follows the level
	// closing is the punctuation after the level, such as "]" or ": ".
	closing string
}

// maxElements is the maximum number of elements in a head.
const maxElements = 12

// elementOrder lists the kinds of elementPatterns in the order in which they are tried.
const elementOrder = string(bracketsKind) + string(parensKind) + string(numberKind) + string(channelKind) + string(loggerKind) + string(wordKind)

// headPatterns returns the lazily compiled patterns that match one leading element of a log line, such as a time or a level, at the start of a string.
var headPatterns = sync.OnceValue(func() map[string]func() *javaregex.Regexp {
	var others []string
	for _, kind := range []byte(elementOrder) {
		others = append(others, elementPatterns[kind])
	}
	all := map[string]func() *javaregex.Regexp{
		"time":  compileOnce(`^` + between + `[\[(<]?(?:(` + strings.Join(stamps, ")|(") + `))[\])>]?`),
		"other": compileOnce(`^` + between + `(?:` + strings.Join(others, "|") + `)`),
	}
	for _, words := range []string{upperLevels, upperWords, letterLevels} {
		all[words] = compileOnce(`^` + between + levelPattern(words) + wholeWord)
	}
	const dotNetError = `fail(?=: )` // a log of errors has no other level
	all[anyLevels] = compileOnce(`^` + between + levelPattern(anyLevels+`|`+dotNetError) + wholeWord)
	return all
})

// headsOf parses the leading elements of each line. words is the pattern that matches log levels.
func (s Sample) headsOf(lines []line, words string) []head {
	if len(lines) == 0 {
		return nil
	}
	p := headPatterns()
	time, level, other := p["time"]().Searcher(), p[words]().Searcher(), p["other"]().Searcher()
	heads := make([]head, len(lines))
	for i, l := range lines {
		const longest = 400
		text, h := l.text[:min(len(l.text), longest)], &heads[i]
		h.inset = strings.HasPrefix(text, "- ") || strings.IndexAny(text, "|:,") == 0
		for rest := text; len(h.kinds) < maxElements; {
			var value string
			group, _, n := firstElement(time, rest)
			stamp := stamps[group]
			if !s.plain && h.stamp == "" {
				stamp, n = longerStamp(rest, stamp, n)
			}
			if n > 0 && h.stamp == "" && (len(h.kinds) < 2 || stamp != secondsStamp) {
				h.kinds, h.stamp, h.text = h.kinds+string(timeKind), stamp, text[:len(text)-len(rest)+n]
			} else if _, value, n = firstElement(level, rest); n > 0 && h.level == "" {
				h.kinds, h.level, h.text = h.kinds+string(levelKind), value, text[:len(text)-len(rest)+n]
				h.mark = !strings.HasSuffix(rest[:n], value)
				_, after, _ := strings.Cut(rest, value)
				h.closing = strings.TrimLeft(closingMark().FindString(after), " ")
			} else if group, _, n = firstElement(other, rest); n > 0 {
				h.kinds += elementOrder[group : group+1]
			} else {
				break
			}
			rest = rest[n:]
		}
	}
	return heads
}

// firstElement searches text with s. It returns the index and the text of the first capture group that matched, and the length of the match. The length
// is 0 if there is no match.
func firstElement(s *javaregex.Searcher, text string) (group int, value string, n int) {
	m, err := s.FindDirectly(text)
	for i := 2; err == nil && i < len(m); i += 2 {
		if m[i] >= 0 {
			return i/2 - 1, text[m[i]:m[i+1]], m[1]
		}
	}
	return 0, "", 0
}
