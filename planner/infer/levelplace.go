package infer

import (
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file lets a log have levels of any name, such as SUCCESS or FEHLER. The known levels show where the log has its
// level and how it writes it. Any word that is written in the same way at that place is a level too.

// Patterns for the words of each case. A name such as ValueError has none of them, nor has a short tag such as DB.
const (
	upperWord = `(?:\p{Lu}{4,}|\p{Lo}{2,})` // with the scripts that have no case
	lowerWord = `\p{Ll}{2,}`
	titleWord = `\p{Lu}\p{Ll}+`
)

// wordLevels are the levels of .NET, winston and sbt that are also ordinary words. They need punctuation after them.
const wordLevels = `fail|http|silly|success|SUCCESS`

// timedWordLevels adds the words that count only after a time, since they can also begin a line within a message.
const timedWordLevels = `(?i:` + wordLevels + `|note|status)`

// upperWords matches the known levels and all other words that could be levels in upper case.
const upperWords = upperLevels + `|` + upperWord

// closingMark matches the punctuation after a level.
var closingMark = lazyregexp.New(`^ *(?:[\])>|\t]|: ?|- )`)

// elementStarts match how an element begins. Unlike elementPatterns, they need no lookahead, which record.start lacks.
var elementStarts = map[byte]string{
	bracketsKind: `\[`,
	parensKind:   `\(`,
	numberKind:   `\d+\s`,
	loggerKind:   `[A-Za-z_][\w.$/@-]*(?:\.\w|\[\d|:| +- )`,
}

// levelPlace matches the levels of a log that are not known words. The zero value matches none.
type levelPlace struct {
	word string
	// follower is what must come after the word, so that it cannot be the first word of a message.
	follower string
	// except matches the words with which messages often begin.
	except string
	// isGuess says that no further field shows that the word is a level, so it could also be a tag such as [AUTH].
	isGuess bool
	// doubtful matches the lines of a log without times that may begin with a level, but are taken for continuations.
	doubtful string
}

// barePlace is for a level that only spaces separate from the message.
var barePlace = levelPlace{word: upperWord, follower: ` `, isGuess: true,
	except: httpMethods + `|HTTPS?|JSON|SELECT|INSERT|UPDATE`}

// withMostlyUnknownLevels returns the layout of a log in which the known levels are a minority, as INFO is beside
// WARNUNG and FEHLER. It returns nil if they are rare, since the words may then be kinds of events, such as LOGIN.
func (s Sample) withMostlyUnknownLevels(lines []line) *entryLayout {
	heads, known := s.headsOf(lines, upperWords), 0
	for _, h := range heads {
		if slices.Contains(strings.Split(levels, "|"), h.level) {
			known++
		}
	}
	l := layoutOf(heads, upperLevels)
	if l == nil || l.anchor != timeKind || !l.levelled {
		return nil
	}
	if 4*known < len(heads) {
		return nil
	}
	return l
}

// findLevelPlace returns the place that the known levels of the entries show. Each entry must have one.
func (l *entryLayout) findLevelPlace(entries []head) levelPlace {
	var closings, cases []string
	for _, h := range entries {
		closings = append(closings, h.closing)
		if c := caseOf(h.level); !slices.Contains(cases, c) {
			cases = append(cases, c)
		}
	}
	slices.Sort(cases)
	word := `(?:` + strings.Join(cases, "|") + `)`
	closing, _ := commonest(closings)
	mark, next := ` *`+regexp.QuoteMeta(closing), l.startAfterLevel()
	switch {
	case l.levels == letterLevels:
		return levelPlace{}
	case closing == "" && !slices.Contains(cases, upperWord):
		// "10:00:00 info paid": the first word of any message looks like the level.
		return levelPlace{}
	case closing == "" && next != "":
		// "10:00:00 INFO [main] paid", or "INFO[0007] paid".
		return levelPlace{word: upperWord, follower: between + next}
	case closing == "" && l.anchor == timeKind:
		// "10:00:00 INFO paid".
		return barePlace
	case closing == "":
		// "INFO paid": a line of a message can begin with SELECT.
		return levelPlace{}
	case l.anchor == timeKind && slices.Contains(cases, upperWord):
		// "10:00:00 [INFO] paid".
		return levelPlace{word: `(?:` + upperWord + `|` + timedWordLevels + `)`, follower: mark, isGuess: next == ""}
	case next != "":
		// "INFO:shop.orders:paid", or "10:00:00 info: Shop.Orders[0]".
		return levelPlace{word: word, follower: mark + between + next}
	case l.anchor == timeKind:
		// "10:00:00 [info] paid": a message can begin with a tag such as [cache].
		return levelPlace{word: timedWordLevels, follower: mark}
	case closing == "]" && slices.Contains(cases, upperWord):
		// "[INFO] paid".
		return levelPlace{word: upperWord, follower: mark, isGuess: true}
	default:
		// "INFO: paid": a line of a message can begin with DETAIL: or HINT:.
		return levelPlace{word: `(?:` + wordLevels + `)`, follower: mark, doubtful: `[\[(<]?` + word + mark}
	}
}

func caseOf(word string) string {
	switch word {
	case strings.ToUpper(word):
		return upperWord
	case strings.ToLower(word):
		return lowerWord
	}
	return titleWord
}

// startAfterLevel returns the pattern for the start of the element that follows the level, or "" if there is none.
func (l *entryLayout) startAfterLevel() string {
	if all, at := l.elements(), l.group(levelKind); at < len(all) {
		return elementStarts[all[at].kind]
	}
	return ""
}

// otherLevels returns the alternative that is added to the pattern of the known levels.
func (l *entryLayout) otherLevels() string {
	p := l.place
	if p.word == "" {
		return ""
	}
	pattern := p.word + `(?=` + p.follower + `)`
	if p.except != "" {
		pattern = `(?!(?:` + p.except + `)\b)` + pattern
	}
	if l.anchor == timeKind { // in "[CACHE] ERROR", the known word is the level
		pattern += `(?![\])>]?` + between + `\[?(?:` + levels + `)\b)`
	}
	return `|` + pattern
}

var listedLevel = lazyregexp.New(`^(?:` + anyLevels + `|` + timedWordLevels + `)$`)

// noteGuessedLevels warns if a word that may be a tag has left a message, or has begun an entry in a log without times.
func (g *Guess) noteGuessedLevels(l *entryLayout) {
	if !l.place.isGuess {
		return
	}
	values := g.Columns[l.group(levelKind)-1].values
	words := map[string]bool{}
	for _, v := range values {
		if !words[v.text] && !listedLevel().MatchString(v.text) {
			note := warning.Unsure.Newf("unsure: %q is taken for a level, so it is not a part of a message", v.text)
			if l.anchor == timeKind {
				note = note.OfColumn("message")
			}
			g.Notes = append(g.Notes, note)
			return
		}
		words[v.text] = true
	}
}

// noteDoubtfulLevels warns if a line within one of the entries may be an entry of its own.
func (g *Guess) noteDoubtfulLevels(p levelPlace, entries []line) {
	if p.doubtful == "" {
		return
	}
	doubtful := regexp.MustCompile(`\n(` + p.doubtful + `.*)`)
	for _, e := range entries {
		if m := doubtful.FindStringSubmatch(e.text); m != nil {
			g.Notes = append(g.Notes, warning.Unsure.Newf("unsure: lines such as %q continue the entry before them; "+
				"if they begin with a level, create a table and add the word to its record.start", shorten(m[1])))
			return
		}
	}
}
