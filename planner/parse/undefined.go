package parse

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// spaces includes those of Unicode, which come with text that is pasted from a document.
const spaces = `[\s\pZ\x{85}]*`

// reference matches what is meant as a variable, and not the text ${jndi:ldap://…} that someone looks for in a log.
var reference = lazyregexp.New(`\$\{` + spaces + `((?i:run)` + spaces + `\.[^}]*|[\pL\w.:-]+)` + spaces + `\}`)

// Undefined returns the places of the variables that are left in the strings and quoted names of a statement after
// Substitute. It passes over the ${name} of a location template, of a command, and of a group of a regular expression.
func Undefined(d dialect.Dialect, sql string) (places []diag.Span) {
	if !strings.Contains(sql, "${") {
		return nil
	}
	tokens, _ := lex(d, sql, false) // Parse has reported the errors
	groups := map[string]bool{}
	for _, match := range namedGroup().FindAllStringSubmatch(sql, -1) {
		groups[match[1]] = true
	}
	for i, t := range tokens {
		if quoted := t.kind == kString || t.kind == kQuoted; !quoted || hasOwnVariables(tokens[:i]) {
			continue
		}
		text := sql[t.start:t.end]
		for _, at := range reference().FindAllStringSubmatchIndex(text, -1) {
			if !groups[text[at[2]:at[3]]] {
				places = append(places, diag.Span{Start: t.start + at[0], End: t.start + at[1]})
			}
		}
	}
	return places
}

var namedGroup = lazyregexp.New(`\(\?P?<(\w+)>`)

// hasOwnVariables reports whether the string after the given tokens is a template, a log format or a command.
func hasOwnVariables(before []token) bool {
	n := len(before)
	if n < 2 {
		return false
	}
	if before[n-1].is("using") {
		return !before[0].is("execute")
	}
	key := lower(before[n-2].text)
	isTemplate := key == property.Template.Key || strings.HasSuffix(key, ".format")
	return before[n-1].is("=") && isTemplate
}
