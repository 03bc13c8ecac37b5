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

// The pattern syntaxes of grep. Basic and extended regular expressions also accept Java's escapes, such as \d.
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

// notInWord matches a character that ends a word, as defined by the SQL function search.
const notInWord = `[^\p{L}\p{Nd}_]`

// java returns the pattern in Java's regular expression syntax. It does not apply IgnoreCase or WholeWords.
func (p Pattern) java() string {
	lines := strings.Split(p.Text, "\n")
	for i, line := range lines {
		if lines[i] = regexp.QuoteMeta(line); p.Syntax != Fixed {
			lines[i] = fromPOSIX(line, p.Syntax == Basic)
		}
	}
	return strings.Join(lines, "|")
}

// flags returns the inline flags of the regular expression. They make ^ and $ match at each line of a record, make newline the only line terminator, and
// apply IgnoreCase.
func (p Pattern) flags() string {
	if p.IgnoreCase {
		return "(?dmiu)"
	}
	return "(?dm)"
}

// Matches returns a regular expression that locates the matching text within a record. It returns an error if the pattern is not valid.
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

// condition returns the SQL condition that selects the records of t that match p. It returns "" if all records match.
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
	in := func(text string) string { return "regexp_like(" + text + ", " + t.Quote(p.flags()+re) + ")" }
	match, payload := in(t.Text), t.escapedPayload()
	decodes := payload != "" && p.mayBeEscaped()
	if decodes {
		match = "(" + match + " or " + in(payload) + ")"
	}
	if p.Invert {
		return "not " + match, nil
	}
	if whole := p.wholeWords(); whole != "" && t.Records && !decodes { // the function search can use word filters
		match = "search(" + t.Text + ", " + t.Quote(whole) + ") and " + match
	}
	return match, nil
}

// wholeWords returns a space-separated list of words that must occur as whole words in every matching record.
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
