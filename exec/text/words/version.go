package words

import (
	"unicode"

	"golang.org/x/text/unicode/rangetable"
)

// UnicodeVersion decides which characters are in words. It does not follow the version of Go, because shared indexes
// store words, and every archive would have to be analyzed again.
const UnicodeVersion = "15.0.0"

// Characters has the characters of UnicodeVersion. Later ones separate words.
var Characters = rangetable.Assigned(UnicodeVersion)

func isKnown(r rune) bool {
	const firstAddition = 0x800 // saves the lookup for Latin, Greek, Cyrillic, Hebrew and Arabic
	return r < firstAddition || unicode.Is(Characters, r)
}

// hasLaterCase reports whether r or its other case is later than UnicodeVersion, as the capital of ɤ is. A change of
// case can then split a word or join two.
func hasLaterCase(r rune) bool {
	other := unicode.SimpleFold(r)
	return other != r && (!isKnown(r) || !isKnown(other))
}
