package parse

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
)

// hiveClauses has the beginnings of the clauses that take Hive's strings under standard quoting too, in any statement.
// Standard SQL has none of them, delimiters need escapes, and the definition of a table means the same in every
// session. A ' stands for a string.
var hiveClauses = map[string][]string{
	"comment": {"'"}, "location": {"'"}, "managedlocation": {"'"}, "like": {"file '"},
	"terminated": {"by '"}, "escaped": {"by '"}, "null": {"defined as '"},
	"serde": {"'"}, "inputformat": {"'"}, "outputformat": {"'"}, "stored": {"by '", "as log '"},
	"tblproperties": {"( '", "if exists ( '"}, "serdeproperties": {"( '"}, "dbproperties": {"( '"},
	"properties": {"( ' ="},
}

// hiveClauseEnd returns the end of the clause of hiveClauses at s[i]. It returns i if there is none, or if d does not
// have standard quoting.
func hiveClauseEnd(d dialect.Dialect, s string, i int) int {
	if inWord := i > 0 && isWord(s[i-1]); inWord || !d.DoubledQuotes {
		return i
	}
	after := wordEnd(s, i)
	for _, form := range hiveClauses[lower(s[i:after])] {
		end, ok := matchForm(form, s, after)
		if !ok {
			continue
		}
		isList := strings.Contains(form, "(")
		for isList && end < len(s) && s[end] != ')' && s[end] != ';' {
			end = pass(dialect.Hive, s, end)
		}
		return end
	}
	return i
}

// matchForm reports whether the tokens of form follow at s[i], and where they end.
func matchForm(form, s string, i int) (end int, ok bool) {
	for want := range strings.FieldsSeq(form) {
		start := skipComments(s, i)
		if want == "'" {
			i = hiveStringsEnd(s, start)
			ok = i > start
		} else {
			i = min(max(wordEnd(s, start), start+1), len(s))
			ok = strings.EqualFold(s[start:i], want)
		}
		if !ok {
			return 0, false
		}
	}
	return i, true
}

// hiveStringsEnd returns the end of the adjacent strings at s[i], or i if there are none.
func hiveStringsEnd(s string, i int) int {
	for next := i; next < len(s) && (s[next] == '\'' || s[next] == '"'); next = skipComments(s, i) {
		i = pass(dialect.Hive, s, next)
	}
	return i
}
