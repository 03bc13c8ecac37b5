package parse

import (
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// maxSubstitutions limits the number of rounds in which Substitute expands variables whose values contain other variables. It corresponds to Hive's
// hive.variable.substitute.depth.
const maxSubstitutions = 40

// Substitute replaces ${name} and ${space:name} in sql by the results of lookup. space is hivevar, hiveconf, env, system or metaconf, in lower case, or
// "". Unknown variables stay unchanged. Values can contain variables. Substitute fails with error Limit after 40 rounds, or if the text becomes longer
// than Parse accepts. As in Hive, variables are also replaced in quotes and comments.
func Substitute(sql string, lookup func(space, name string) (value string, ok bool)) (string, error) {
	for range maxSubstitutions {
		next, changed := substitute(sql, lookup)
		if !changed {
			return sql, nil
		}
		if len(next) > maxText {
			return "", diag.Errorf(diag.Limit, "the SQL text has more than %d bytes once its variables are replaced", maxText)
		}
		sql = next
	}
	if _, changed := substitute(sql, lookup); changed {
		return "", diag.Errorf(diag.Limit, "variables are nested more than %d deep", maxSubstitutions).
			WithHint("a variable cannot contain itself")
	}
	return sql, nil
}

// Missing returns an error that points at the first variable reference left unsubstituted in sql. It returns nil if there is none.
func Missing(sql string) error {
	left := ""
	substitute(sql, func(_, name string) (string, bool) {
		if left == "" {
			left = name
		}
		return "", false
	})
	if left == "" {
		return nil
	}
	end := strings.Index(sql, left+"}") + len(left) + 1
	return diag.At(diag.Span{Start: strings.LastIndex(sql[:end], "${"), End: end}, diag.Unknown, "the variable %s has no value", left).
		WithHint("write set hivevar:%s=…; before the statement, or use a run variable such as ${run.date}", left)
}

// substitute replaces each variable of sql once.
func substitute(sql string, lookup func(space, name string) (string, bool)) (string, bool) {
	var b strings.Builder
	done := 0
	for i := 0; ; {
		open := strings.Index(sql[i:], "${")
		if open < 0 {
			break
		}
		open += i
		n := strings.IndexAny(sql[open+2:], "}$ \t\r\n\u0001")
		if n < 0 || sql[open+2+n] != '}' {
			i = open + 2
			continue
		}
		end := open + 2 + n + 1
		space, name := variable(sql[open+2 : end-1])
		if value, ok := lookup(space, name); ok {
			b.WriteString(sql[done:open])
			b.WriteString(value)
			done = end
			if b.Len() > maxText {
				break // Substitute refuses it
			}
		}
		i = end
	}
	if done == 0 {
		return sql, false
	}
	b.WriteString(sql[done:])
	return b.String(), true
}

// variable splits a variable reference into its namespace and name.
func variable(s string) (space, name string) {
	if space, name, ok := strings.Cut(s, ":"); ok {
		switch space = lower(space); space {
		case "hivevar", "hiveconf", "env", "system", "metaconf":
			return space, name
		}
	}
	return "", s
}
