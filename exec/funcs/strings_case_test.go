package funcs

import (
	"testing"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
)

func TestSimpleCase(t *testing.T) {
	lower, upper := cases.Lower(language.Und), cases.Upper(language.Und)
	for r := rune(0x80); r < 0x20000; r++ {
		if s := "a" + string(r); hasSimpleCase(r) && (lower.String(s) != "a"+string(unicode.ToLower(r)) || upper.String(s) != "A"+string(unicode.ToUpper(r))) {
			t.Errorf("%U has no simple case", r)
		}
	}
}
