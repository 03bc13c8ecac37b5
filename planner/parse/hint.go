package parse

import (
	"cmp"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/habit"
	"github.com/winnowdb/winnow/proto/diag"
)

// hint returns advice for an unexpected token, or "". want describes the tokens that were expected.
func (p *parser) hint(want string) string {
	t, prev := p.peek(), token{}
	if p.i > 0 {
		prev = p.toks[p.i-1]
	}
	switch {
	case t.kind == kSym:
		return symbolHint(t, prev)
	case t.kind == kString && strings.Contains(want, "name"):
		return "quotes make a string; a name goes in backticks"
	case t.kind != kWord:
		return ""
	case unit(t) != "" && (isName(prev) || prev.is(")")):
		return "an interval of an expression is written INTERVAL (n) " + strings.ToUpper(unit(t))
	case t.is("recursive"):
		return "a WITH may not name itself in Hive"
	case !isName(t):
		return p.reservedHint(t, prev, want)
	}
	return ""
}

// reservedHint is like hint, but for a reserved word.
func (p *parser) reservedHint(t, prev token, want string) string {
	quoted := ast.HiveName(t.text)
	if p.d.TrinoWords && bothReserve.Has(t.text) && reading(p.d, p.src).TrinoWords {
		quoted = ast.StandardName(t.text)
	}
	switch {
	case want == endOfStatement && (t.is("select") || t.is("insert") || t.is("create")):
		return "put a ; between two statements"
	case want == endOfStatement && t.is("from"):
		return "put FROM before WHERE, GROUP BY and ORDER BY"
	case prev.is(","):
		return "if a clause begins here, remove the comma before it; to use the word as a name, write " + quoted
	case strings.Contains(want, "name") || strings.Contains(want, "expression") || strings.Contains(want, "alias"):
		return t.text + " is a reserved word; as a name write " + quoted
	}
	return ""
}

func symbolHint(t, prev token) string {
	switch {
	case t.text == ")" && prev.is(","):
		return "remove the extra comma"
	case t.text == "=" && prev.is("="):
		return "write = once"
	}
	return ""
}

// elsewhere begins the hints for syntax that is reported as unsupported.
const elsewhere = "in Hive write "

// failure returns the error of p, with winnow's spelling if the text has the syntax of another engine.
func (p *parser) failure() error {
	if p.err.Kind != diag.Syntax {
		return p.err
	}
	hint := habit.SyntaxHint(p.src, min(p.err.Span.Start, len(p.src)))
	if strings.HasPrefix(hint, elsewhere) {
		p.err.Kind = diag.Unsupported
	}
	p.err.Hint = cmp.Or(hint, p.err.Hint)
	return p.err
}

// suggestAthena names the Athena dialect in an error without a hint, if the statements are valid there.
func (p *parser) suggestAthena() {
	if p.err.Hint != "" || p.err.Kind == diag.Limit || p.d.IsAthena() {
		return
	}
	if _, err := Parse(dialect.Athena, p.src); err == nil {
		p.err.Hint = "the Athena dialect has this syntax: SET winnow.dialect=athena"
	}
}
