package schedule

import (
	"strings"
	"unicode"
)

// HasVariables reports whether a statement contains ${run.…} variables.
func HasVariables(sql string) bool { return strings.Contains(sql, "${run.") }

// CutVariableName splits the text that follows "${run." into the variable's name, in lower case, and the rest.
func CutVariableName(text string) (name, rest string) {
	text = strings.TrimLeftFunc(text, unicode.IsSpace)
	end := strings.IndexFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune("+-|}", r) })
	if end < 0 {
		end = len(text)
	}
	return strings.ToLower(text[:end]), text[end:]
}

// ReadsRange reports whether the statement of q uses ${run.previous}, and therefore processes the whole time range
// since the previous run.
func (q *Query) ReadsRange() bool {
	for _, text := range strings.Split(q.Statement, "${run.")[1:] {
		if name, _ := CutVariableName(text); name == "previous" {
			return true
		}
	}
	return false
}
