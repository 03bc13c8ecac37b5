package parse

import (
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
)

// raw reads the statements of Hive's shell, which are raw text up to the end of the statement.
func (p *parser) raw() ast.Statement {
	t := p.next()
	pos := ast.Pos(t.span())
	text := semicolons(p.d, t.text)
	if text[0] == '!' {
		p.failAt(t.span(), diag.Unsupported, "!command works in the shell only")
		return nil
	}
	n := wordEnd(text, 0)
	word, rest := lower(text[:n]), strings.TrimFunc(text[n:], unicode.IsSpace)
	switch word {
	case "set":
		return p.set(pos, rest)
	case "reset":
		rest = strings.TrimPrefix(rest[skipComments(rest, 0):], "-d")
		rest = rest[skipComments(rest, 0):]
		p.refuseNextStatement(pos, rest)
		return &ast.Reset{Pos: pos, Key: beforeComment(rest)}
	case "source":
		if rest = unquote(rest); rest == "" {
			p.failAt(t.span(), diag.Syntax, "SOURCE requires a file")
		}
		return &ast.Source{Pos: pos, Path: rest}
	case "dfs":
		return &ast.Dfs{Pos: pos, Args: fields(rest)}
	}
	words := fields(rest)
	r := &ast.Resource{Pos: pos, Verb: word}
	if len(words) > 0 {
		r.Kind, r.Paths = resourceKind(lower(words[0])), words[1:]
	}
	if len(r.Paths) == 0 {
		r.Paths = nil
		if word != "list" {
			p.failAt(t.span(), diag.Syntax, "%s %s requires a path", strings.ToUpper(word), strings.ToUpper(r.Kind))
		}
	}
	return r
}

// set parses the part after SET.
func (p *parser) set(pos ast.Pos, rest string) ast.Statement {
	key, next := setKey(rest, 0)
	if key == "-v" && next == len(rest) {
		return &ast.Set{Pos: pos, All: true}
	}
	s := &ast.Set{Pos: pos, Key: key}
	if space, name, ok := strings.Cut(key, ":"); ok && isNamespace(space) {
		s.Space, s.Key = lower(space), strings.TrimSpace(name)
	}
	value, given := strings.CutPrefix(rest[next:], "=")
	switch {
	case s.Key == "" && (given || s.Space != ""):
		p.failAt(pos.Span(), diag.Syntax, "SET requires a key before the =").WithHint("write SET key=value")
	case given:
		d := settings.Find(s.Key)
		if s.Space != "hivevar" && (d != nil || settings.Own(s.Key) || settings.Unheeded(s.Key) != "") { // a variable may hold a statement
			p.refuseNextStatement(pos, value)
		}
		if s.Space != "hivevar" && d != nil && d.Wanted != "" { // a value of a type has no comment in it
			value = beforeComment(value[skipComments(value, 0):])
		}
		value = strings.TrimSpace(value)
		s.Value = &value
	case value != "":
		if !p.refuseNextStatement(pos, rest[skipComments(rest, 0):]) {
			value, _, _ = strings.Cut(beforeComment(value), "\n")
			p.failAt(pos.Span(), diag.Syntax, "SET requires = between the key and the value").WithHint("write SET %s=%s", key, redact.Setting(key, value))
		}
	}
	return s
}

// setKey reads the key of a SET statement, including its namespace, starting at s[i]. next is the offset of the text that follows the key and any
// comments after it.
func setKey(s string, i int) (key string, next int) {
	start := skipComments(s, i)
	end := start
	if n := wordEnd(s, start); strings.HasPrefix(s[n:], ":") && isNamespace(s[start:n]) {
		end = skipBlanks(s, n+1)
	}
	for end < len(s) && s[end] != '=' && s[end] != ';' && (isDashed(s[end:]) || skipComments(s, end) == end) {
		end++
	}
	return strings.TrimSpace(s[start:end]), skipComments(s, end)
}

// isDashed reports whether s begins with a -- that is part of a SET key rather than the start of a comment. Some bucket names contain --.
func isDashed(s string) bool { return strings.HasPrefix(s, "--") && wordEnd(s, 2) > 2 }

// isNamespace reports whether word is a namespace, such as hivevar, that can precede a colon in the key of a SET statement.
func isNamespace(word string) bool {
	switch lower(word) {
	case "hivevar", "hiveconf", "system", "env", "metaconf":
		return true
	}
	return false
}

// refuseNextStatement detects a missing semicolon after SET or RESET. text is the remaining text of that statement. If a line of text other than the
// first begins like a new statement, refuseNextStatement records an error and returns true.
func (p *parser) refuseNextStatement(pos ast.Pos, text string) bool {
	for i := 0; i < len(text); {
		i = passText(p.d, text, i)
		if text[i-1] != '\n' {
			continue
		}
		if i = skipComments(text, i); beginsStatement(text[i:]) {
			p.failAt(pos.Span(), diag.Syntax, "a semicolon is missing before %s", strings.ToUpper(text[i:wordEnd(text, i)])).
				WithHint("SET and RESET end at a semicolon, not at the end of the line")
			return true
		}
	}
	return false
}

// beforeComment returns s without the comments at its end, and without surrounding whitespace.
func beforeComment(s string) string {
	for i := range len(s) {
		if (s[i] == '-' || s[i] == '/') && onlyComments(s[i:]) {
			return strings.TrimSpace(s[:i])
		}
	}
	return strings.TrimSpace(s)
}

// unquote removes one pair of quotes from s.
func unquote(s string) string {
	if len(s) >= 2 && (s[0] == '\'' || s[0] == '"') && s[len(s)-1] == s[0] {
		return s[1 : len(s)-1]
	}
	return s
}

// fields splits s at whitespace outside of quotes, and removes the quotes.
func fields(s string) []string {
	var out []string
	for i := skipBlanks(s, 0); i < len(s); i = skipBlanks(s, i) {
		var b strings.Builder
		for i < len(s) && skipBlanks(s, i) == i {
			if s[i] == '\'' || s[i] == '"' {
				if end := strings.IndexByte(s[i+1:], s[i]); end >= 0 {
					b.WriteString(s[i+1 : i+1+end])
					i += end + 2
					continue
				}
			}
			b.WriteByte(s[i])
			i++
		}
		out = append(out, b.String())
	}
	return out
}
