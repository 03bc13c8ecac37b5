package csvform

import (
	"testing"

	"github.com/winnowdb/winnow/exec/text/textvalue"
)

func TestPlainNotationAgreesWithTheFullTest(t *testing.T) {
	var extend func(text string)
	extend = func(text string) {
		if got, ok := plainNotation(text); ok && got != anyNotation(new(textvalue.Parser), text) {
			t.Fatalf("%q: %+v", text, got)
		}
		for _, c := range "-01.,e" {
			if len(text) < 7 {
				extend(text + string(c))
			}
		}
	}
	extend("")
}
