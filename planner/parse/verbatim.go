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
	tokens, _ := lex(d, sql, false) // Parse has reported the errors
	var b strings.Builder
	done := 0
	for _, t := range tokens {
		if t.kind != kString {
			continue
		}
		text := sql[t.start:t.end]
		opening, closing := text[:strings.IndexAny(text, `'"`)+1], text[len(text)-1:] // it can open with U&'
		b.WriteString(sql[done:t.start])
		b.WriteString(strings.NewReplacer("${run.", "${run.", "${", "$"+closing+" "+opening+"{").Replace(text))
		done = t.end
	}
	return b.String() + sql[done:]
}
