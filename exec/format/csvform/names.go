package csvform

import (
	"fmt"
	"strings"
	"unicode"
)

// longestName is the maximum length of a name in bytes, not counting the number appended to a repeated name.
const longestName = 120

// Names makes column names from a header. Empty and repeated names get a number.
func Names(header []string) []string {
	out, seen := make([]string, len(header)), map[string]int{} // with the last number that was tried after a name
	for i, h := range header {
		name := Name(h)
		if name == "" {
			name = Unnamed(i)
		}
		for base := name; seen[name] > 0; {
			seen[base]++
			name = fmt.Sprintf("%s_%d", base, seen[base])
		}
		seen[name] = 1
		out[i] = name
	}
	return out
}

// Unnamed returns the default name of field i (zero-based), which is used if no header names the field.
func Unnamed(i int) string { return fmt.Sprintf("column%d", i+1) }

// Name returns s in lower case, with an underscore for each run of characters that are not letters or digits. It truncates a long name.
func Name(s string) string {
	var b strings.Builder
	gap := false
	for _, r := range s {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) {
			gap = b.Len() > 0
			continue
		}
		if b.Len() >= longestName {
			break
		}
		if gap {
			b.WriteByte('_')
			gap = false
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
