package bounds

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/exec/text/words"
)

func TestRegexpPatterns(t *testing.T) {
	for re, want := range map[string]string{
		`(?dmiu)a\.b|c\|d\$`:                     "[[{a.b 0 0}] [{c|d$ 0 0}]]",
		words.Before + "(?:a|b.c)" + words.After: "[[{a 1 1}] [{b 1 0} {c 0 1}]]",
		words.Before + `(?:a\S*)`:                "[[{a 1 0} { 0 0}]]",
		`\b(a|b)\b`:                              "[[{a 1 1}] [{b 1 1}]]",
		`a\b.\bc\\b`:                             `[[{a 0 1} { 1 0} { 0 1} {c\b 1 0}]]`,
		`^a|b$`:                                  "[[{a 1 0}] [{b 0 1}]]",
		`^(?:a)\r?$`:                             "[[{a 1 1}]]",
		`(?:(?i)a)|b(?s:.*)c|`:                   "[[{a 0 0}] [{b 0 0} {c 0 0}] [{ 0 0}]]",
	} {
		if got := fmt.Sprint(regexpPatterns(re, words.Open, words.Open)); got != want {
			t.Errorf("%s: got %s, want %s", re, got, want)
		}
	}
	for _, re := range []string{
		`ab?`, `a\.*`, `a{0}`, `(a)?`, `(a|b)(c|d)`, `(?!a)`, `(?x)a b`, `[a|b]`, `\Qa|b\E`, `^?a`, `a|\x41`, `(a\)`, `a\`,
		`\b?a`, `a\b*`, `\Ba`,
	} {
		if got := regexpPatterns(re, words.Open, words.Open); got != nil {
			t.Errorf("%s: got %v, want nothing", re, got)
		}
	}
}
