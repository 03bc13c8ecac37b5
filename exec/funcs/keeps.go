package funcs

import (
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// KeepRule returns the steps by which all strings and integers in the result of a call come from its first argument.
// It returns 0 if they can come from elsewhere. An empty string needs no origin.
type KeepRule func(Call) words.Steps

func anElement(Call) words.Steps  { return words.Selected }
func aSubstring(Call) words.Steps { return words.Cut }
func otherCase(Call) words.Steps  { return words.Cased }
func aJSONValue(Call) words.Steps { return words.Parsed }

// trimmedText is the KeepRule of trim, whose second argument may name letters.
func trimmedText(c Call) words.Steps {
	if c.NumArgs() > 1 {
		return words.Cut
	}
	return words.Selected
}

// delimitedText is the KeepRule of functions that divide a string at their second argument, which is plain text.
func delimitedText(c Call) words.Steps {
	delimiter, _ := constantText(c, 1)
	isASCII := !strings.ContainsFunc(delimiter, func(r rune) bool { return r >= utf8.RuneSelf })
	if delimiter != "" && isASCII && words.Of(delimiter) == nil {
		return words.Separated
	}
	return words.Cut
}

var selectingPath = lazyregexp.New(`^(?:lax|strict) +\$(?:\.\w+|\[\d+\])*$`)

// selectedJSON is the KeepRule of functions with a path of SQL/JSON, which can also compute values.
func selectedJSON(c Call) words.Steps {
	if path, _ := constantText(c, 1); selectingPath().MatchString(path) {
		return words.Parsed
	}
	return 0
}
