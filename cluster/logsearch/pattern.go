package logsearch

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Syntax is the language of a pattern.
type Syntax int

// The pattern syntaxes of grep. Basic and extended regular expressions also accept Java's escapes, such as \d.
const (
	Fixed    Syntax = iota // plain text
	Basic                  // POSIX basic regular expressions, with GNU's \|, \+, \?, \< and \>
	Extended               // POSIX extended regular expressions
	Perl                   // Java's syntax, with Perl's \K
)

// Pattern is a search pattern that the text of a record must match. The zero value matches every record.
type Pattern struct {
	Text       string // each of its lines is an alternative
	Syntax     Syntax
	IgnoreCase bool
	WholeWords bool
	WholeLines bool
	Invert     bool // selects the records without a match; under Table.EveryLine, those without one in their first line
}

// The numbers of bytes up to which alternatives share a regular expression, whose size is limited.
const (
	mostJoined = 32 << 10
	mostInList = javaregex.MaxWithLists - mostJoined
)

// leastInList is the size in bytes below which one DFA for all alternatives is fast enough.
const leastInList = 2 << 10

// java returns regular expressions in Java's syntax, of which one must match. It applies only Text and Syntax. The
// first of them are lists of plain texts (see javaregex.IsItem), if mayList is set and there are enough.
func (p Pattern) java(mayList bool) (all []string, lists int, err error) {
	if !utf8.ValidString(p.Text) {
		return nil, 0, diag.Errorf(diag.Syntax, "the pattern is not valid UTF-8")
	}
	lines := strings.Split(p.Text, "\n")
	var items, others []string
	for i, line := range lines {
		if lines[i], err = p.translate(line); err != nil {
			return nil, 0, err
		}
		if javaregex.IsItem(lines[i]) {
			items = append(items, lines[i])
		} else {
			others = append(others, lines[i])
		}
	}
	keepsOrder := p.Syntax == Perl && others != nil // the first alternative wins, not the longest
	isShort := len(items) < javaregex.LeastItems || len(p.Text) < leastInList
	if !mayList || keepsOrder || isShort {
		return joined(lines, mostJoined), 0, nil
	}
	all = joined(items, mostInList)
	return append(all, joined(others, mostJoined)...), len(all), nil
}

// joined returns alternations of about that many bytes at most.
func joined(alternatives []string, most int) (all []string) {
	from, size := 0, 0
	for i, re := range alternatives {
		// Back-references count the groups from the start of their expression.
		refersBack := !javaregex.IsItem(re) && backReference().MatchString(re)
		if i > 0 && (size+len(re) > most || refersBack) {
			all = append(all, strings.Join(alternatives[from:i], "|"))
			from, size = i, 0
		}
		size += len(re) + len("|")
	}
	if from < len(alternatives) {
		all = append(all, strings.Join(alternatives[from:], "|"))
	}
	return all
}

func (p Pattern) translate(line string) (re string, err error) {
	switch {
	case p.Syntax == Fixed || regexp.QuoteMeta(line) == line:
		return regexp.QuoteMeta(line), nil
	case p.Syntax == Perl:
		re, err = fromPerl(line)
	default:
		if p.IgnoreCase {
			line = strings.NewReplacer("[:upper:]", "[:alpha:]", "[:lower:]", "[:alpha:]").Replace(line)
		}
		re, err = fromPOSIX(line, p.Syntax == Basic)
	}
	if err == nil && !javaregex.IsItem(re) {
		_, err = javaregex.Compile(re, 0) // alone, so that its parentheses must be balanced
	}
	return re, err
}

// expressions is like java, but applies all of p, without negating. Unless exact is set, a match may include
// the characters next to a whole word.
func (p Pattern) expressions(mayList, exact bool) ([]string, error) {
	flags := "(?dm)" // ^ and $ match at each line of a record, and only a newline ends one
	if p.IgnoreCase {
		flags = "(?dmiu)"
	}
	all, lists, err := p.java(mayList)
	for i, re := range all {
		isList := i < lists
		switch {
		case p.WholeLines:
			all[i] = "^(?:" + re + ")" + lineEnd
		case p.WholeWords && (exact || isList):
			all[i] = words.LookBefore + "(?:" + re + ")" + words.LookAfter
		case p.WholeWords: // a DFA can run this
			all[i] = words.Before + "(?:" + re + ")" + words.After
		}
		if !isList && strings.Contains(all[i], "^") && matchesEmpty(re) { // in Java, no line starts at the end of a text
			all[i] += `|\A\z`
			if !p.Invert { // a blank line after an entry is no reason to drop it
				all[i] += `|\n\z`
			}
		}
		all[i] = flags + all[i]
	}
	return all, err
}

// matchesEmpty reports whether a regular expression is valid and matches an empty line.
func matchesEmpty(pattern string) bool {
	re, err := javaregex.Compile(pattern, 0)
	if err != nil {
		return false
	}
	found, err := re.Searcher().Match("")
	return found && err == nil
}

// foundIn returns the SQL condition that text, an expression of t, has a match.
func (p Pattern) foundIn(t *Table, text string) (string, error) {
	all, err := p.expressions(t.takesLists, false)
	for i, re := range all {
		all[i] = "regexp_like(" + text + ", " + t.quoteLong(re) + ")"
	}
	if len(all) == 1 {
		return all[0], nil
	}
	return "(" + strings.Join(all, " or ") + ")", err
}

// condition returns the SQL condition that selects the records of t that match p. It returns "" if all records match.
func (p Pattern) condition(t *Table) (string, error) {
	if p == (Pattern{}) {
		return "", nil
	}
	decided := func(text string) string {
		if p.Invert && t.EveryLine {
			return fmt.Sprintf("split_part(%s, chr(10), 1)", text)
		}
		return text
	}
	match, err := p.foundIn(t, decided(t.Text))
	if err != nil {
		return "", err
	}
	if payload := t.escapedPayload(); payload != "" && p.mayBeEscaped() {
		decoded, err := p.foundIn(t, decided(payload))
		if err != nil {
			return "", err
		}
		match = "(" + match + " or " + decoded + ")"
	} else if t.Records && p.NeedsWords() && !p.hasCompoundTerm() {
		// Older servers use word filters only for search. It would look up each part of such a term, in vain.
		match = "search(" + t.Text + ", " + t.Quote(p.wholeWords()) + ") and " + match
	}
	if p.Invert {
		return "not " + match, nil
	}
	return match, nil
}

// hasCompoundTerm reports whether p has an address or a UUID.
func (p Pattern) hasCompoundTerm() bool {
	text := strings.ReplaceAll(p.Text, `\`, "")
	return words.HasAddress(text) || words.HasUUID(text)
}

// anchor finds ^ and $, unless they are escaped or negate a class.
var anchor = lazyregexp.New(`(^|[^\\\[])[$^]`)

// NeedsLineBreaks reports whether p can miss a line that was joined with others.
func (p Pattern) NeedsLineBreaks() bool {
	return p.Invert || p.WholeLines || p.Syntax != Fixed && anchor().MatchString(p.Text)
}

// NeedsWords reports whether p selects only records that have certain words.
func (p Pattern) NeedsWords() bool { return !p.Invert && p.wholeWords() != "" }

// WordFlags returns the flags with which word filters would serve p, if it is a word or an address and lacks them.
func (p Pattern) WordFlags() string {
	isWhole := p.WholeWords || p.WholeLines
	_, notAddress := netip.ParseAddr(p.Text)
	switch {
	case p.Invert || p.Text == "" || words.HasLongID(p.Text):
	case notAddress == nil && words.HasAddress(p.Text) && (!isWhole || p.Syntax != Fixed):
		return "-wF"
	case !isWhole && words.Whole(p.Text, true, true) == "":
		return "-w"
	}
	return ""
}

// SeeksCR reports whether p mentions a carriage return, which a record does not have at its end.
func (p Pattern) SeeksCR() bool {
	escaped := p.Syntax != Fixed && strings.Contains(strings.ReplaceAll(p.Text, `\\`, ""), `\r`)
	return escaped || strings.Contains(p.Text, "\r")
}

// wholeWords returns a space-separated list of words that must occur as whole words in every matching record.
func (p Pattern) wholeWords() string {
	if strings.Contains(p.Text, "\n") {
		return ""
	}
	all, _, err := p.java(false)
	if err != nil {
		return ""
	}
	re, err := javaregex.Compile(all[0], 0)
	if err != nil {
		return ""
	}
	text := re.Literal()
	if !p.WholeWords && !p.WholeLines { // a word at either end may go on in the record
		text = words.Whole(text, true, true)
	}
	return strings.Join(words.Of(text), " ")
}
