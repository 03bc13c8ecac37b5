package textsearch

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// expansions lists the characters whose upper or lower case is not just another form of the same character, with the
// characters that it may contain.
var expansions = []struct{ from, to string }{
	{"ßẞ", "s"}, {"İı", "i\u0307"}, {"ŉ", "ʼn"}, {"ǰ", "j\u030c"},
	{"ẖ", "h\u0331"}, {"ẗ", "t\u0308"}, {"ẘ", "w\u030a"}, {"ẙ", "y\u030a"}, {"ẚ", "aʾ"},
	{"ﬀﬁﬂﬃﬄ", "fil"}, {"ﬅﬆ", "st"}, {"\u0390\u03b0", "ιυ\u0308\u0301"}, {"ևﬓﬔﬕﬖﬗ", "եւմնիվխ"},
}

// polytonic matches the Greek letters with several accents, of which too many expand to list them.
var polytonic = Literal{Text: "\xe1\xbc", Ignore: "\x00\x03"}

// CaseSpellings describes the strings that contain text after any conversions of their case: each has the usual
// literal, or else one of the rare ones. text must be valid UTF-8.
func CaseSpellings(text string) (usual Literal, rare []Literal) {
	add := func(l Literal) {
		if !slices.Contains(rare, l) {
			rare = append(rare, l)
		}
	}
	ignore := make([]byte, len(text))
	for at, r := range text {
		forms := string(r)
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			forms += string(other)
			if utf8.RuneLen(other) != utf8.RuneLen(r) {
				add(Exact(string(other)))
				continue
			}
			for i, c := range []byte(string(other)) {
				ignore[at+i] |= c ^ text[at+i]
			}
		}
		for _, e := range expansions {
			if strings.ContainsAny(e.to, forms) {
				for _, from := range e.from {
					add(Exact(string(from)))
				}
			}
		}
		if unicode.In(r, unicode.Greek, unicode.Inherited) {
			add(polytonic)
		}
	}
	return Literal{Text: text, Ignore: string(ignore)}, rare
}
