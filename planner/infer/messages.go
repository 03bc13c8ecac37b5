package infer

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file detects application logs. An entry has a time or a level, perhaps a thread, a logger and similar elements, and a message that can continue
// on further lines. Each element is optional in the pattern and the message takes the rest, so the pattern matches any text.

// element is a field of a log entry that precedes the message, such as the time or the level.
type element struct {
	kind byte
	rare bool // most entries do not have it
}

// entryLayout describes which elements, such as the time and the level, precede the message in the entries of a log.
type entryLayout struct {
	anchor    byte      // timeKind, or levelKind in a log without times: an entry begins at each line that has it
	before    []element // the anchor
	toLevel   []element // from the time up to the level; an entry without a level has none of them
	after     []element
	stamps    []string
	levels    string     // the pattern of the known ones
	place     levelPlace // matches the levels that are not known
	inset     bool       // an entry may begin with punctuation
	levelled  bool       // most entries have a level
	plain     bool       // only spaces and punctuation that tables do not use appear between the time and the level
	agreed    bool       // the elements are those of all entries, so another sample would show the same
	zonedNoon bool       // most times have a zone after AM or PM
	keyless   bool       // the time and the level are not values of key=value pairs
}

// plainLog is like messageLog, but accepts only text that is clearly not a delimited table, even if it resembles one.
func plainLog(s Sample) *Guess {
	if ext := strings.ToLower(path.Ext(strings.TrimSuffix(s.Path, ".gz"))); ext == ".csv" || ext == ".tsv" {
		return nil
	}
	lines := linesOf(s.Text)
	l := s.findLayout(lines)
	if l == nil || !l.plain || namesColumns().MatchString(lines[0].text) {
		return nil
	}
	if tabs := strings.Count(lines[0].text, "\t"); tabs > 0 && !slices.ContainsFunc(lines, func(l line) bool { return strings.Count(l.text, "\t") != tabs }) {
		return nil
	}
	if !l.levelled && (len(l.before) > 0 || !areSentences(someOf(unindented(lines))) || fieldsLog(s) != nil) {
		return nil
	}
	return l.guess(s, false)
}

// namesColumns matches a header line that names a time or log level column.
var namesColumns = lazyregexp.New(`(?i)^\D*\b(time|timestamp|date|ts|level|severity)\b\D*$`)

// areSentences reports whether lines look like prose rather than table rows: their word counts vary, few words are numbers, and no delimiter occurs in
// nearly all lines.
func areSentences(lines []line) bool {
	counts, words, numbers := map[int]bool{}, 0, 0
	var texts []cell
	for _, l := range lines {
		fields := strings.Fields(l.text)
		counts[len(fields)] = true
		rest := fields[min(2, len(fields)):] // after the time
		for _, f := range rest {
			if words++; f[0] <= '9' {
				numbers++
			}
		}
		texts = append(texts, cell{text: noDelimiters().ReplaceAllString(l.text, "")})
	}
	for _, delimiter := range []string{",", ";", "|", "\t"} {
		if most(texts, func(s string) bool { return strings.Contains(s, delimiter) }) {
			return false
		}
	}
	return len(counts) > 1 && numbers*2 < words
}

// noDelimiters matches punctuation that must not be counted as field delimiters: the commas in times.
var noDelimiters = lazyregexp.New(`:\d\d,\d{3}`)

// messageLog infers a table for an application log.
func messageLog(s Sample) *Guess {
	if l := s.findLayout(linesOf(s.Text)); l != nil {
		return l.guess(s, false)
	}
	return nil
}

// findLayout returns the layout of the entries among lines, or nil if they are not a log.
func (s Sample) findLayout(lines []line) *entryLayout {
	lines = unindented(lines)
	some := someOf(lines)
	var l *entryLayout
	for _, words := range []string{upperLevels, anyLevels, letterLevels} {
		found := layoutOf(s.headsOf(some, words), words)
		if found == nil && words == anyLevels {
			break
		}
		if found != nil && (found.levelled || words != letterLevels) {
			if l = found; l.levelled {
				break
			}
		}
	}
	if l == nil {
		return nil
	}
	if !l.levelled {
		l = cmp.Or(s.withMostlyUnknownLevels(some), l)
	}
	// Rare forms are among the lines that the layout does not explain.
	anchor, level := l.group(l.anchor), l.group(levelKind)
	var unanchored, levelless []line
	for i, m := range matchesOf(compile(l.pattern()), lines) {
		if line := lines[i]; m == nil || m[2*anchor] < 0 {
			unanchored = append(unanchored, line)
		} else if level == 0 || m[2*level] < 0 {
			levelless = append(levelless, line)
		}
	}
	if len(unanchored) == len(lines) { // the pattern would make one entry of all lines
		return nil
	}
	l.admit(s.headsOf(slices.Concat(someOf(unanchored), someOf(levelless)), l.levels))
	if l.levelled && len(l.toLevel) == 1 && l.levels == upperLevels { // directly after the time, no other word is mistaken for it
		l.levels = anyLevels
	}
	if l.place == barePlace && !areFew(len(levelless), len(lines)-len(unanchored)) { // many messages begin there
		l.place = levelPlace{}
	}
	return l
}

// layoutOf returns the most common entry layout among heads, the parsed beginnings of the lines. It returns nil if too few of the lines begin a log
// entry. words is the pattern that matches log levels.
func layoutOf(heads []head, words string) *entryLayout {
	l := &entryLayout{anchor: timeKind, levels: words}
	entries, before := anchored(heads, timeKind)
	if first, none := anchored(heads, levelKind); none == "" && len(first) > 2*len(entries) && words != letterLevels {
		l.anchor, entries, before = levelKind, first, ""
	}
	if len(entries) == 0 {
		return nil
	}
	l.before = elementsOf(before)
	var toLevel, after []string
	for _, h := range entries {
		_, rest, _ := strings.Cut(h.kinds, string(l.anchor))
		if to, _, ok := strings.Cut(rest, string(levelKind)); ok && (words == upperLevels || strings.Count(to, string(wordKind)) <= wordsBefore(words)) {
			toLevel = append(toLevel, to)
		}
		l.addStamp(h.stamp)
		l.inset = l.inset || h.inset
	}
	to, n := commonest(toLevel)
	if n*2 > len(entries) || len(toLevel)*2 > len(entries) && n*3 > len(toLevel) && !strings.Contains(to, string(wordKind)) {
		l.toLevel = elementsOf(to + string(levelKind))
	}
	l.levelled = l.group(levelKind) > 0
	for _, h := range entries {
		_, rest, _ := strings.Cut(h.kinds, string(l.anchor))
		if l.toLevel == nil {
			after = append(after, rest)
		} else if _, rest, ok := strings.Cut(rest, string(levelKind)); ok {
			after = append(after, rest)
		}
	}
	l.after = elementsOf(commonStart(after, 90))
	l.agreed = l.levelled && commonStart(after, 100) == commonStart(after, 50) && (n == 0 || n == len(entries))
	if !l.isLog(entries, heads) {
		return nil
	}
	if l.levelled {
		l.place = l.findLevelPlace(slices.DeleteFunc(slices.Clone(entries), func(h head) bool { return h.level == "" }))
	}
	l.zonedNoon = 2*countZonedNoons(entries) > len(entries)
	l.plain = !slices.ContainsFunc(entries, func(h head) bool { return tableMark().MatchString(inBrackets().ReplaceAllString(h.text, " ")) })
	l.keyless = !slices.ContainsFunc(entries, func(h head) bool { return strings.Contains(h.text, "=") && l.levelled }) && !strings.Contains(before, string(wordKind))
	return l
}

// wordsBefore returns how many unrecognized words may appear between the time and the log level, when the level could also be an ordinary word of the
// message. words is the pattern that matches levels.
func wordsBefore(words string) int {
	if words == anyLevels {
		return 1
	}
	return 0
}

var (
	inBrackets = lazyregexp.New(`\[[^\]]*\]|:\d\d,\d{3}`)
	tableMark  = lazyregexp.New(`[;"]|,\S|\S\|\S`)
)

// isLog reports whether enough lines begin a log entry for the other lines to be treated as continuation lines. heads holds the beginnings of all lines,
// and entries those that begin an entry.
func (l *entryLayout) isLog(entries, heads []head) bool {
	switch {
	case l.anchor == levelKind:
		return len(entries)*3 >= len(heads) && (len(entries) > 1 || entries[0].mark) && (l.levels == upperLevels || entries[0].mark)
	case l.levelled:
		return true
	case len(l.before) > 0:
		return len(entries) > 1 && len(entries)*2 > len(heads)
	case l.stamps[0] == secondsStamp:
		return len(entries)*2 > len(heads) && slices.ContainsFunc(entries, func(h head) bool { return len(h.kinds) > 1 })
	}
	return heads[0].kinds != "" && heads[0].kinds[0] == timeKind || len(entries) > 1 && len(entries)*10 >= len(heads)
}

// anchored finds the most common sequence of elements that precedes an element of the given kind in heads. It returns the heads that begin with this
// sequence and that element, and the element kinds of the sequence.
func anchored(heads []head, kind byte) (entries []head, before string) {
	var prefixes []string
	first := 0
	for _, h := range heads {
		if p, ok := h.before(kind); ok {
			if prefixes = append(prefixes, p); p == "" {
				first++
			}
		}
	}
	before, n := commonest(prefixes)
	if first*4 >= n {
		before = "" // the others are times in continuation lines
	}
	for _, h := range heads {
		if p, ok := h.before(kind); ok && p == before {
			entries = append(entries, h)
		}
	}
	return entries, before
}

// before returns the kinds of the elements that precede the first element of the given kind in h. All word-like elements are reported as wordKind,
// because the result becomes a part of the record.start pattern, which cannot use lookahead.
func (h head) before(kind byte) (kinds string, ok bool) {
	kinds, _, ok = strings.Cut(h.kinds, string(kind))
	return strings.Map(func(r rune) rune {
		if isWord(byte(r)) || r == channelKind {
			return wordKind
		}
		return r
	}, kinds), ok
}

func isWord(kind byte) bool { return kind == wordKind || kind == loggerKind || kind == numberKind }

func elementsOf(kinds string) (out []element) {
	for _, kind := range []byte(kinds) {
		out = append(out, element{kind: kind})
	}
	return out
}

// commonest returns the most frequent string in list, and its count.
func commonest(list []string) (best string, n int) {
	counts := map[string]int{}
	for _, s := range list {
		if counts[s]++; counts[s] > n {
			best, n = s, counts[s]
		}
	}
	return best, n
}

// commonStart returns the longest prefix shared by a percentage of the given lists. Each list is a string of element
// kinds. The prefix ends before an unrecognized word.
func commonStart(lists []string, percent int) string {
	const longest = 6
	best := ""
	for len(best) < longest {
		var longer []string
		for _, l := range lists {
			if len(l) > len(best) && strings.HasPrefix(l, best) {
				longer = append(longer, l[:len(best)+1])
			}
		}
		next, n := commonest(longer)
		if n == 0 || n*100 < len(lists)*percent || next[len(best)] == wordKind || next[len(best)] == levelKind || next[len(best)] == timeKind {
			break
		}
		best = next
	}
	return best
}

func (l *entryLayout) addStamp(stamp string) {
	if stamp != "" && !slices.Contains(l.stamps, stamp) {
		l.stamps = append(l.stamps, stamp)
	}
}

// admit extends the layout so that it also matches less common forms of log entries. It looks for these forms in heads.
func (l *entryLayout) admit(heads []head) {
	for _, h := range heads {
		before, ok := h.before(l.anchor)
		levelled := h.level != "" && (h.mark || h.level == strings.ToUpper(h.level))
		vague := (h.stamp == clock || h.stamp == secondsStamp) && !slices.Contains(l.stamps, h.stamp)
		unknown := strings.Count(before, string(wordKind))
		// A time of day after additional words is the rest of a damaged time.
		if !ok || l.anchor != timeKind || vague && !levelled || unknown > len(l.before)+1 || (vague || !levelled) && len(before) > len(l.before) {
			continue
		}
		l.addStamp(h.stamp)
		l.before = merged(l.before, before)
		_, rest, _ := strings.Cut(h.kinds, string(timeKind))
		to, _, ok := strings.Cut(rest, string(levelKind))
		switch last := len(l.toLevel) - 1; {
		case !ok || !levelled:
		case last >= 0 && (len(to) <= last || !strings.Contains(to, string(wordKind))):
			l.toLevel = append(merged(l.toLevel[:last:last], to), element{kind: levelKind})
		case l.group(levelKind) == 0 && len(to) == len(l.after):
			l.after = append(l.after, element{kind: levelKind})
			l.place = levelPlace{word: timedWordLevels, follower: `\]`}
			if h.level == strings.ToUpper(h.level) {
				l.levels = upperLevels
			}
		}
	}
}

// merged returns elements, extended by the elements needed to match a head with the given kinds.
func merged(elements []element, kinds string) []element {
	at := 0
	for _, kind := range []byte(kinds) {
		i := slices.IndexFunc(elements[at:], func(e element) bool { return e.kind == kind || isWord(e.kind) && isWord(kind) })
		switch {
		case i >= 0:
			if at += i; elements[at].kind != kind {
				elements[at].kind = wordKind
			}
		case len(elements) >= maxElements:
			return elements
		default:
			elements = slices.Insert(elements, at, element{kind: kind, rare: true})
		}
		at++
	}
	return elements
}

// elements returns all elements of the layout, in the order of their capture groups.
func (l *entryLayout) elements() []element {
	return slices.Concat(l.before, []element{{kind: l.anchor}}, l.toLevel, l.after)
}

// group returns the number of the capture group for kind, which is timeKind or levelKind. It returns 0 if there is no such group.
func (l *entryLayout) group(kind byte) int {
	all := l.elements()
	if i := slices.IndexFunc(all, func(e element) bool { return e.kind == kind && !e.rare }); i >= 0 {
		return i + 1
	}
	return 0
}

// of returns the regular expression that matches an element of the given kind.
func (l *entryLayout) of(kind byte) string {
	switch kind {
	case timeKind:
		pattern := timePattern(strings.Join(inOrderOfTrial(l.stamps), "|"))
		if !l.zonedNoon { // a message can begin with +1000
			pattern = strings.ReplaceAll(pattern, zone, `(?:`+offset+`|`+noon+`)?`)
		}
		return pattern
	case levelKind:
		return levelPattern(l.levels + l.otherLevels())
	}
	return elementPatterns[kind]
}

// optional returns a pattern in which each element, together with its leading separator, is optional.
func (l *entryLayout) optional(elements []element) (pattern string) {
	for _, e := range elements {
		pattern += `(?:` + between + l.of(e.kind)
		if e.kind == levelKind {
			pattern += wholeWord
		}
		if pattern += `)?`; e.rare {
			pattern += `?`
		}
	}
	return pattern
}

// start returns the regular expression for the start of an entry, up to and including the time or level that identifies an entry (l.anchor).
func (l *entryLayout) start() string {
	start := strings.ReplaceAll(l.optional(l.before), wholeWord, "")
	if start != "" || l.inset {
		start += between
	} else {
		start = ` ?`
	}
	return start + l.of(l.anchor)
}

// pattern returns the pattern of an entry.
func (l *entryLayout) pattern() string { return l.patternWith("") }

// patternWith is like pattern, but inserts the regular expression mark before the message.
func (l *entryLayout) patternWith(mark string) string {
	head := l.start()
	if last := len(l.toLevel) - 1; last >= 0 {
		head += `(?:` + l.optional(l.toLevel[:last]) + between + l.of(levelKind) + wholeWord + `)?`
	}
	head += l.optional(l.after)
	return `(?:` + head + `[ \t]*` + mark + `)?(.*)`
}

var leadingMark = lazyregexp.New(`^(?:[:|]+|[-,]+ )`)

// mark returns the pattern of the punctuation that precedes most messages. Other punctuation is part of the message.
func (l *entryLayout) mark(entries []line) string {
	groups, _ := groupsOf(compile(l.pattern()), someOf(entries))
	var marks []string
	for _, message := range groups[len(groups)-1] {
		marks = append(marks, leadingMark().FindString(message.text))
	}
	if mark, _ := commonest(marks); mark != "" {
		return `(?:` + regexp.QuoteMeta(mark) + ` *)?`
	}
	return ""
}

// withOwnStamp restricts l to the log's usual timestamp format if a few entries in other formats would turn the time column into a string. Such an entry
// is then stored entirely as its message.
func (l *entryLayout) withOwnStamp(entries []line) *entryLayout {
	if len(l.stamps) < 2 || l.anchor != timeKind {
		return l
	}
	times := func(l *entryLayout) Column {
		groups, _ := groupsOf(compile(l.pattern()), entries)
		return stampColumn("", groups[l.group(timeKind)-1])
	}
	mixed := times(l)
	if mixed.Type != "string" {
		return l
	}
	for _, stamp := range l.stamps {
		own := *l
		own.stamps = []string{stamp}
		if c := times(&own); c.Type == "timestamp" && areFew(len(mixed.values)-len(c.values), len(mixed.values)) {
			return &own
		}
	}
	return l
}

// guess returns the table for the sample s. If pairs is set, the key=value pairs in the messages become additional columns.
func (l *entryLayout) guess(s Sample, pairs bool) *Guess {
	entries := entriesOf(s.Text, l.recordStart())
	g := &Guess{What: "a log of messages", Family: "log of messages", SerDe: regexSerDe, Records: len(entries), voted: !l.agreed}
	g.setTable(property.RecordStart.Key, l.recordStart())
	if !s.plain && w3cHeader().Match(s.Text) {
		g.setTable(property.CommentPrefix.Key, "#")
	}
	l = l.withOwnStamp(entries)
	pattern := l.patternWith(l.mark(entries))
	g.set(property.Regex.Key, pattern)
	g.ignoreColours() // also without any in the sample, since some programs colour only their errors
	if len(entries) > 0 && entries[0].no > 1 {
		g.setTable(property.SkipBlank.Key, "true")
	}
	groups, _ := groupsOf(compile(pattern), entries)
	elements := l.elements()
	for i, name := range csvform.Names(l.names(groups)) {
		switch {
		case i == len(elements), elements[i].kind == levelKind, elements[i].kind == loggerKind:
			g.Columns = append(g.Columns, Column{Name: name, Type: "string", Sure: 100, values: groups[i]})
		case elements[i].kind == timeKind:
			g.Columns = append(g.Columns, despiteDamage(stampColumn(name, groups[i]), stampColumn))
		default:
			g.Columns = append(g.Columns, typed(name, groups[i]))
		}
		if i < len(elements) && elements[i].rare {
			g.Columns[i].meant = elementName(elements, i, groups[i][:min(len(groups[i]), notedValues)])
		}
	}
	g.withLogTimes(s)
	g.withRegion(entries)
	g.withZoneColumn()
	g.markCutTimes(entries)
	g.noteGuessedLevels(l)
	g.noteDoubtfulLevels(l.place, entries)
	if pairs {
		k := newKeyed(g, logfields.Dropped)
		for _, message := range groups[len(elements)] {
			if k.add(message); len(k.Names) > maxKeys {
				return g
			}
		}
		g.What += " with key=value pairs"
		g.set(property.RegexFurther.Key, property.FurtherPairs)
		g.typeColumns(k.Names, k.values)
	} else if len(elements) == 1 && l.anchor == timeKind {
		g.Notes = append(g.Notes, warning.Inferred.New("unsure: only the time of the entries has a known format"))
	}
	return g
}

// names returns a column name for each capture group of the entry pattern. groups holds the captured values.
func (l *entryLayout) names(groups [][]cell) (names []string) {
	elements := l.elements()
	for i, e := range elements {
		name := elementName(elements, i, groups[i][:min(len(groups[i]), notedValues)])
		if e.kind != timeKind && (name == "" || name == "time" || e.rare || name == "level" && e.kind != levelKind) {
			name = fmt.Sprintf("field%d", i+1)
		}
		names = append(names, name)
	}
	return append(names, "message")
}

var threadName = lazyregexp.New(`(?i)^\s*(main|.*thread.*|.*worker.*|.*exec.*|.*pool.*|.*-\d+)\s*$`)

// elementName returns a column name for elements[i], based on its kind and its values. It returns "" if they do not suggest a name.
func elementName(elements []element, i int, values []cell) string {
	switch elements[i].kind {
	case timeKind:
		return "time"
	case levelKind:
		return "level"
	case numberKind:
		return "pid"
	case loggerKind, channelKind:
		return "logger"
	case wordKind:
		return contentName(values)
	}
	threads := 0
	for _, v := range values {
		if threadName().MatchString(v.text) {
			threads++
		}
	}
	switch {
	case most(values, func(s string) bool { return wholeNumber().MatchString(strings.TrimSpace(s)) }):
		return "pid"
	case threads*2 > len(values), slices.Contains(elements[i+1:], element{kind: loggerKind}):
		return "thread"
	case !slices.Contains(elements[:i], element{kind: bracketsKind}):
		return "logger"
	}
	return ""
}
