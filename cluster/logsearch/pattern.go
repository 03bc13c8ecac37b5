package logsearch

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/javaregex"
	"github.com/winnowdb/winnow/exec/words"
	"github.com/winnowdb/winnow/proto/diag"
)

// Syntax is the language of a pattern.
type Syntax int

// The syntaxes of grep. Both kinds of regular expressions also have Java's escapes, such as \d.
const (
	Fixed    Syntax = iota // plain text
	Basic                  // POSIX basic regular expressions, with GNU's \|, \+, \?, \< and \>
	Extended               // POSIX extended regular expressions
)

// Pattern is a search pattern that the text of a record must match. The zero value matches every record.
type Pattern struct {
	Text       string // each of its lines is an alternative
	Syntax     Syntax
	IgnoreCase bool
	WholeWords bool
	Invert     bool
}

// notInWord matches the characters that end a word, as in the function search.
const notInWord = `[^\p{L}\p{Nd}_]`

// java returns the pattern in Java's syntax, without regard to case and words.
func (p Pattern) java() string {
	lines := strings.Split(p.Text, "\n")
	for i, line := range lines {
		if lines[i] = regexp.QuoteMeta(line); p.Syntax != Fixed {
			lines[i] = fromPOSIX(line, p.Syntax == Basic)
		}
	}
	return strings.Join(lines, "|")
}

// flags makes ^ and $ match at each line of a record, and lets only a newline end a line.
func (p Pattern) flags() string {
	if p.IgnoreCase {
		return "(?dmiu)"
	}
	return "(?dm)"
}

// Matches returns the regular expression that finds the matches themselves, or the reason why the pattern is not valid.
func (p Pattern) Matches() (*javaregex.Regexp, error) {
	if !utf8.ValidString(p.Text) {
		return nil, diag.Errorf(diag.Syntax, "the pattern is not valid UTF-8")
	}
	re, err := javaregex.Compile(p.java(), 0) // alone, so that its parentheses must be balanced
	switch {
	case err != nil:
		return re, err
	case p.WholeWords:
		return javaregex.Compile(p.flags()+`(?<![\p{L}\p{Nd}_])(?:`+p.java()+`)(?![\p{L}\p{Nd}_])`, 0)
	}
	return javaregex.Compile(p.flags()+p.java(), 0)
}

// condition returns the SQL that is true for the records of t that match; "" for all.
func (p Pattern) condition(t *Table) (string, error) {
	if p == (Pattern{}) {
		return "", nil
	}
	if _, err := p.Matches(); err != nil {
		return "", err
	}
	re := p.java()
	if p.WholeWords { // without look-around, which only the slow engine has
		re = "(?:^|" + notInWord + ")(?:" + re + ")(?:$|" + notInWord + ")"
	}
	match := "regexp_like(" + t.Text + ", " + t.Quote(p.flags()+re) + ")"
	if p.Invert {
		return "not " + match, nil
	}
	if whole := p.wholeWords(); whole != "" && t.Records { // the function search can use word filters
		match = "search(" + t.Text + ", " + t.Quote(whole) + ") and " + match
	}
	return match, nil
}

// wholeWords returns words that every matching record has as whole words, separated by spaces.
func (p Pattern) wholeWords() string {
	re, err := javaregex.Compile(p.java(), 0)
	if err != nil {
		return ""
	}
	text := re.Literal()
	if !p.WholeWords { // a word at either end may go on in the record
		text = strings.TrimFunc(text, func(r rune) bool { return len(words.Of(string(r))) > 0 })
	}
	return strings.Join(words.Of(text), " ")
}
