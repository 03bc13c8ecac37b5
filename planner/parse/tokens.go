package parse

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// Token is a word, a number, a symbol, a string or a quoted name.
type Token struct {
	Text   string // as it was written, but a string is decoded, and a quoted name is decoded and in lower case
	Quoted bool   // it is a string or a quoted name
}

// Tokens returns the tokens of sql without its comments. It is for statements of other engines, which Parse may refuse.
func Tokens(d dialect.Dialect, sql string) ([]Token, error) {
	all, err := lex(d, sql, false)
	if err != nil {
		return nil, err
	}
	var out []Token
	for i := 0; all[i].kind != kEOF; i++ {
		switch t := all[i]; {
		case d.Literals && beginsUnicodeText(t, all[i+1], all[min(i+2, len(all)-1)]):
			i += 2
			text, ok := unescapeUnicode(all[i].text, `\`)
			if !ok {
				return nil, diag.At(all[i].span(), diag.Syntax, `\ is not followed by a valid Unicode code point`)
			}
			out = append(out, Token{text, true})
		case t.kind == kString || t.kind == kQuoted:
			out = append(out, Token{t.text, true})
		default:
			out = append(out, Token{Text: sql[t.start:t.end]})
		}
	}
	return out, nil
}

// Requote returns sql with each quoted name in the form that quote gives it. The names keep their case. With
// standard quoting in the Hive dialect, the strings get Hive's form.
func Requote(d dialect.Dialect, sql string, quote func(name string) string) (string, error) {
	all, err := lex(d, sql, false)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	done := 0
	for _, t := range all {
		if t.kind == kQuoted {
			mark := sql[t.start : t.start+1]
			out.WriteString(sql[done:t.start] + quote(strings.ReplaceAll(sql[t.start+1:t.end-1], mark+mark, mark)))
			done = t.end
		} else if t.kind == kString && d.DoubledQuotes && !t.double { // which can be an alias, as in location "l"
			out.WriteString(sql[done:t.start] + ast.Quote(t.text))
			done = t.end
		}
	}
	return out.String() + sql[done:], nil
}

// StandardStrings returns sql with its strings in the form of standard SQL.
func StandardStrings(d dialect.Dialect, sql string) (string, error) {
	all, err := lex(d, sql, false)
	if err != nil {
		return "", err
	}
	var out strings.Builder
	done := 0
	for _, t := range all {
		if t.kind == kString {
			out.WriteString(sql[done:t.start] + ast.StandardText(t.text))
			done = t.end
		}
	}
	return out.String() + sql[done:], nil
}
