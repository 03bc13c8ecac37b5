package parse

import "github.com/winnowdb/winnow/proto/diag"

// kind is the type of a token.
type kind uint8

const (
	kEOF      kind = iota
	kWord          // a keyword or a bare name; text is lower case
	kQuoted        // `name`; text is the decoded name, lower case
	kString        // '…' or "…"; text is decoded
	kNumber        // 12, 1.5, 1e3, 12L, 1.5BD; text is as written
	kHex           // 0x1F, good only after a character set name
	kBytes         // x'6162'; text is the digits
	kSym           // an operator or a bracket; text is its one spelling
	kHint          // /*+ … */; text is the content between the delimiters
	kRaw           // a whole statement that is not made of tokens: SET, ADD JAR, dfs, …
	kVariable      // ${run.…} outside quotes: only a scheduled query has a value for it
	kBad           // not a token of Hive; the last one, and lexer.err says why
)

// token is one token of a statement; start and end are byte offsets into the text.
type token struct {
	kind       kind
	double     bool // a string in double quotes
	escapes    bool // a string in which a backslash escapes the next character
	free       bool // a word that Hive reserves, and the dialect of its statement does not
	start, end int
	text       string
}

func (t token) span() diag.Span { return diag.Span{Start: t.start, End: t.end} }

// is reports whether t is the keyword or the symbol s.
func (t token) is(s string) bool {
	return (t.kind == kWord || t.kind == kSym) && t.text == s
}
