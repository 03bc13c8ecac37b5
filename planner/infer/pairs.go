package infer

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// maxKeys is the maximum number of distinct keys in a log of key=value pairs.
const maxKeys = 500

// keyed collects the values of the fields whose names appear in the log entries.
type keyed struct {
	*logfields.Splitter
	values [][]cell // of each of Names
	total  int      // about how many entries are added; 0: unknown
	line   []byte   // buffer
}

// newKeyed returns a collector for named fields, which become additional columns after the existing columns of g.
func newKeyed(g *Guess, style logfields.Style) *keyed {
	taken := make([]string, len(g.Columns))
	for i, c := range g.Columns {
		taken[i] = c.Name
	}
	k := &keyed{Splitter: logfields.NewSplitter(style, nil, taken)}
	k.Grow = true
	return k
}

func (k *keyed) add(c cell) {
	k.line = append(k.line[:0], c.text...)
	k.Split(k.line, 0, len(k.line))
	k.values = append(k.values, make([][]cell, len(k.Names)-len(k.values))...)
	text := c.text
	if len(k.Text) > len(text) {
		text = string(k.Text)
	}
	for i := range k.Names {
		if from := k.Spans[2*i]; from >= 0 {
			k.values[i] = withCell(k.values[i], cell{text[from:k.Spans[2*i+1]], c.line}, k.total)
		}
	}
}

// arePairs reports whether lines are a log of key=value pairs. That is the case if nine in ten lines consist mainly of pairs, or if more than half begin
// with a pair and contain at least one more.
func arePairs(lines []line) bool {
	k := newKeyed(&Guess{}, logfields.Dropped)
	lines = someOf(unindented(lines))
	good, pure := 0, 0
	for _, l := range lines {
		if k.add(cell{l.text, l.no}); k.Pairs > 1 && k.Paired*2 > len(l.text) {
			good++
		}
		if first, _, _ := strings.Cut(l.text, "="); k.Pairs > 1 && !strings.ContainsAny(first, " \t,;|") {
			pure++
		}
	}
	return len(k.Names) > 1 && (good*10 >= len(lines)*9 || pure*2 > len(lines))
}

// pairs infers a table for lines of key=value pairs, as in logfmt. Text that is not part of a pair goes into a separate column.
func pairs(s Sample) *Guess {
	lines := linesOf(s.Text)
	if !arePairs(lines) {
		return nil
	}
	if slices.ContainsFunc(lines, mayHaveHead) {
		if l := s.findLayout(lines); l != nil && l.keyless { // a time or a level precedes the pairs
			return l.guess(s, true)
		}
	}
	return pairsTable(s, lines)
}

// pairsTable returns the table for the lines of s, which are pairs, or nil if they have too many keys.
func pairsTable(s Sample, lines []line) *Guess {
	g := &Guess{What: "key=value pairs", Family: "log of pairs", Log: "logfmt", Records: len(lines)}
	if start := startOfPairs(lines); start != "" && !s.plain {
		g.setTable(property.RecordStart.Key, start)
		lines = entriesOf(s.Text, start)
		g.Records, g.Enriched = len(lines), true
	}
	k := newKeyed(g, logfields.Joined)
	k.total = len(lines)
	for _, l := range lines {
		if k.add(cell{l.text, l.no}); len(k.Names) > maxKeys {
			return nil
		}
	}
	g.skipBlankLines(s.Text)
	g.typeColumns(k.Names, k.values)
	if i := slices.IndexFunc(k.Names, func(name string) bool { return name == "time" || name == "ts" || name == "timestamp" }); i >= 0 {
		g.Columns[i] = despiteDamage(g.Columns[i], typed)
	}
	return g
}

// mayHaveHead reports whether a line may begin with anything but a pair.
func mayHaveHead(l line) bool {
	key, _, isPair := strings.Cut(l.text, "=")
	isWord := strings.Trim(key, "abcdefghijklmnopqrstuvwxyz_") == ""
	return !isPair || !isWord || strings.Contains("|"+levels+"|", "|"+strings.ToUpper(key)+"|")
}

const firstKey = `[\w.@-]+=`

var beginsWithKey = lazyregexp.New(`^` + firstKey)

// startOfPairs returns the pattern of record.start if some lines do not begin with a key, and all of those continue a
// quoted value. Otherwise it returns "".
func startOfPairs(lines []line) (start string) {
	quotes := 0
	for _, l := range lines {
		switch {
		case beginsWithKey().MatchString(l.text):
			quotes = 0
		case quotes%2 == 0 || beginsEvent(l):
			return ""
		default:
			start = firstKey
		}
		quotes += strings.Count(l.text, `"`) - strings.Count(l.text, `\"`)
	}
	return start
}
