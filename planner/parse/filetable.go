package parse

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// fileFunction returns the name of the file-reading function whose call begins at the next token, or "".
func (p *parser) fileFunction() string {
	t := p.peek()
	switch {
	case t.kind != kWord && t.kind != kQuoted || !p.ahead(1).is("("):
		return ""
	case ast.ListsFiles(t.text) && p.ahead(2).kind == kString,
		slices.Contains(readers, t.text):
		return t.text
	}
	return readerSynonyms[t.text]
}

// atPath reports whether a path in quotes or a file-reading function begins at the next token.
func (p *parser) atPath() bool {
	return p.peek().kind == kString && !isDoubleQuoted(p.peek()) || p.fileFunction() != ""
}

// tableOrPath parses the name of a table, a path in quotes, or a file-reading function with its options.
func (p *parser) tableOrPath() *ast.Table {
	if !p.atPath() {
		return &ast.Table{Name: p.tableName()}
	}
	at, function := ast.Pos(p.peek().span()), p.fileFunction()
	if function == "" {
		return &ast.Table{Name: plainName(at, ast.FilePath), Path: p.path()}
	}
	p.i += 2
	if p.at("[") || p.at("array") {
		p.failAt(p.peek().span(), diag.Unsupported, "%s takes one path, not a list", function).WithHint("name a folder, or a pattern such as 'logs/*.gz'")
	}
	t := &ast.Table{Name: plainName(at, function), Path: p.path()}
	for !ast.ListsFiles(function) && p.accept(",") {
		t.Options = append(t.Options, p.fileOption())
	}
	p.expect(")")
	return t
}

// path parses a path in quotes.
func (p *parser) path() string {
	at := p.peek().span()
	path := p.str("a path in quotes")
	if path == "" && p.err == nil {
		p.failAt(at, diag.Syntax, "the path cannot be empty")
	}
	return path
}

// fileOption parses name => value, also with = or := between them.
func (p *parser) fileOption() ast.FileOption {
	first := p.peek()
	o := ast.FileOption{Name: first.text}
	if first.kind != kWord && first.kind != kQuoted {
		p.unexpected("an option such as header => true")
		return o
	}
	p.next()
	if !p.accept("=", ">") && !p.accept(":", "=") && !p.accept("=") {
		p.unexpected(`"=>" and the value of the option`)
	}
	switch {
	case p.accept("{"):
		o.Kind, o.Values = ast.OptionMap, slices.Concat(list(p, func() []string {
			key := p.optionWord()
			p.expect(":")
			return []string{key, p.optionWord()}
		})...)
		p.expect("}")
	case p.at("map", "("):
		p.next()
		o.Kind, o.Values = ast.OptionMap, p.optionPairs()
	case p.atOptionList():
		o.Kind, o.Values = ast.OptionList, p.optionList()
	default:
		o.Kind, o.Values = ast.OptionText, []string{p.optionValue()}
	}
	o.Pos = p.from(first.start)
	return o
}

// optionValue parses a quoted string, a number, true or false, and returns it as a string.
func (p *parser) optionValue() string {
	switch t := p.peek(); {
	case t.kind == kNumber || t.is("true") || t.is("false"):
		return p.next().text
	case t.is("-") && p.ahead(1).kind == kNumber:
		return p.next().text + p.next().text
	}
	return p.str("a string in quotes, a number, true or false")
}

// optionWord parses an item of a list or map, which needs no quotes if it is one word.
func (p *parser) optionWord() string {
	if t := p.peek(); t.kind == kWord || t.kind == kQuoted {
		return p.next().text
	}
	return p.str("a string in quotes")
}

func (p *parser) atOptionList() bool { return p.at("[") || p.at("array", "[") || p.at("array", "(") }

// optionList parses ['a', 'b'], array['a', 'b'] or array('a', 'b').
func (p *parser) optionList() []string {
	if p.accept("array") && p.at("(") {
		return parens(p, p.optionWord)
	}
	p.expect("[")
	items := list(p, p.optionWord)
	p.expect("]")
	return items
}

// optionPairs parses the arguments of map, which are alternating keys and values as in Hive, or two arrays as in Trino. It returns alternating keys and
// values.
func (p *parser) optionPairs() (pairs []string) {
	start := p.here()
	p.expect("(")
	paired := false
	if p.atOptionList() {
		keys := p.optionList()
		p.expect(",")
		values := p.optionList()
		paired = len(keys) == len(values)
		for i := range min(len(keys), len(values)) {
			pairs = append(pairs, keys[i], values[i])
		}
	} else {
		pairs = list(p, p.optionWord)
		paired = len(pairs)%2 == 0
	}
	if p.expect(")"); !paired && p.err == nil {
		p.failAt(diag.Span(p.from(start)), diag.Syntax, "map needs a value for each key")
	}
	return pairs
}

// ParseColumns reads names with their types, such as zip string, `unit price` decimal(10,2). It returns alternating names and types, with the types as
// written.
func ParseColumns(s string) ([]string, error) {
	return whole(dialect.Hive, s, func(p *parser) []string {
		return slices.Concat(list(p, func() []string {
			name := p.optionWord()
			start := p.here()
			p.typ()
			return []string{name, strings.TrimSpace(p.text(start))}
		})...)
	})
}
