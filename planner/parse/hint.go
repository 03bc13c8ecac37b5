package parse

import (
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
)

// hint returns advice for an unexpected token, or "". want describes the tokens that were expected.
func (p *parser) hint(want string) string {
	t, prev := p.peek(), token{}
	if p.i > 0 {
		prev = p.toks[p.i-1]
	}
	word := p.src[t.start:t.end]
	switch {
	case t.kind == kSym:
		return symbolHint(t, prev)
	case t.kind == kString && strings.Contains(want, "name"):
		return "quotes make a string; a name goes in backticks"
	case prev.is("top") && t.kind == kNumber:
		return elsewhere + "LIMIT " + word + " at the end of the query"
	case t.kind != kWord:
		return ""
	case unit(t) != "" && (isName(prev) || prev.is(")")):
		return "an interval of an expression is written INTERVAL (n) " + strings.ToUpper(unit(t))
	case t.is("on") && prev.is("distinct"):
		return "DISTINCT ON is not supported: write QUALIFY row_number() OVER (PARTITION BY … ORDER BY …) = 1"
	case t.is("similar"):
		return elsewhere + "RLIKE with a regular expression"
	case t.is("collate"):
		return "strings are ordered by their bytes"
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
	if p.d.TrinoWords && bothReserve[t.text] && reading(p.d, p.src).TrinoWords {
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
	close := prev.kind == kSym && prev.end == t.start
	switch {
	case t.text == "&&":
		return "write AND"
	case close && prev.text == t.text && (t.text == "<" || t.text == ">"):
		return elsewhere + "shiftleft(a, n) or shiftright(a, n)"
	case t.text == "->" || t.text == "->>":
		return elsewhere + "get_json_object(value, '$.key')"
	case t.text == ")" && prev.is(","):
		return "remove the extra comma"
	case t.text == "=" && prev.is("="):
		return "write = once"
	}
	return ""
}
