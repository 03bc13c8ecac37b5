package parse

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
)

// HasReference reports whether sql has a ${…} other than the variables of a run.
func HasReference(sql string) bool { return strings.Count(sql, "${") > strings.Count(sql, "${run.") }

// Protect returns sql with the same meaning, in a form whose strings Substitute does not change: '${x}' becomes the
// adjacent strings '$' '{x}'. The variables of a run stay as they are.
func Protect(d dialect.Dialect, sql string) string {
	if !HasReference(sql) {
		return sql
	}
	tokens, _ := lex(d, sql, false) // Parse has reported the errors
	var b strings.Builder
	done := 0
	for i, t := range tokens {
		if t.kind != kString {
			continue
		}
		text := sql[t.start:t.end]
		quote := text[len(text)-1:]
		protected := "$" + quote + " " + quote + "{"
		if strings.EqualFold(sql[max(0, t.start-2):t.start], "u&") { // such a string cannot be continued
			protected = escapeOf(tokens[i+1:]) + "0024{"
		}
		b.WriteString(sql[done:t.start])
		b.WriteString(strings.NewReplacer("${run.", "${run.", "${", protected).Replace(text))
		done = t.end
	}
	return b.String() + sql[done:]
}

// escapeOf returns the escape character of the U&'…' that the given tokens follow.
func escapeOf(after []token) string {
	if after[0].is("uescape") {
		return after[1].text
	}
	return `\`
}
