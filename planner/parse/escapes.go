package parse

import (
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// escape parses a JDBC or ODBC escape sequence: {d '…'}, {t '…'}, {ts '…'} or {fn f(…)}.
func (p *parser) escape() ast.Expr {
	start := p.here()
	if !p.enter() {
		return nil
	}
	defer p.leave()
	p.expect("{")
	kinds := map[string]ast.LitKind{"d": ast.LitDate, "t": ast.LitString, "ts": ast.LitTimestamp}
	word := p.next()
	kind, literal := kinds[word.text]
	var e ast.Expr
	switch {
	case literal:
		text := p.str("a value in quotes")
		e = &ast.Literal{Pos: p.from(start), Kind: kind, Text: text}
	case word.is("fn"):
		e = p.escapedCall()
	default:
		p.failAt(word.span(), diag.Syntax, "unknown JDBC escape {%s …}", p.src[word.start:word.end]).WithHint("write {d '…'}, {t '…'}, {ts '…'} or {fn f(…)}")
		return nil
	}
	p.expect("}")
	return e
}

// escapedCall parses the function call in {fn f(…)}, where f is an ODBC function name.
func (p *parser) escapedCall() ast.Expr {
	t := p.peek()
	form, known := odbcFunctions[t.text]
	if !known {
		if p.ahead(1).is("(") {
			if e, ok := p.special(t); ok {
				return e
			}
		}
		return p.nameOrCall()
	}
	p.next()
	var args []ast.Expr
	if p.accept("(") && !p.accept(")") {
		args = list(p, p.expr)
		p.expect(")")
	}
	if p.err != nil {
		return nil
	}
	if t.is("convert") && len(args) == 2 {
		return p.convert(t, args[0], args[1])
	}
	e, err := ParseExpr(form)
	if err != nil {
		p.failAt(t.span(), diag.Internal, "%s: %v", t.text, err)
		return nil
	}
	used := 0
	e = ast.RewriteExpr(e, func(e ast.Expr) ast.Expr {
		n, ok := e.(*ast.Name)
		if !ok || len(n.Parts) != 1 || len(n.Parts[0].Name) != 1 {
			return e
		}
		i := int(n.Parts[0].Name[0] - 'a')
		if used = max(used, i+1); i >= len(args) {
			return e
		}
		return timeUnit(args[i])
	})
	if used != len(args) {
		p.failAt(t.span(), diag.Type, "%s takes %d arguments, not %d", t.text, used, len(args))
	}
	return e
}

// timeUnit returns the unit for a name such as SQL_TSI_DAY as a string. It returns other expressions unchanged.
func timeUnit(e ast.Expr) ast.Expr {
	if n, ok := e.(*ast.Name); ok && len(n.Parts) == 1 {
		if unit, ok := strings.CutPrefix(n.Parts[0].Name, "sql_tsi_"); ok {
			return &ast.Literal{Pos: n.Pos, Kind: ast.LitString, Text: unit}
		}
	}
	return e
}

// convert returns a cast for {fn convert(x, SQL_INTEGER)}.
func (p *parser) convert(t token, x, to ast.Expr) ast.Expr {
	if n, ok := to.(*ast.Name); ok && len(n.Parts) == 1 {
		if name := odbcTypes[strings.TrimPrefix(n.Parts[0].Name, "sql_")]; name != "" {
			return &ast.Cast{Pos: p.from(t.start), X: x, Type: &ast.Type{Pos: n.Pos, Name: name}}
		}
	}
	p.failAt(to.Span(), diag.Type, "convert takes a type such as SQL_VARCHAR")
	return nil
}

// odbcFunctions maps the ODBC functions that have a different name or form in winnow to equivalent expressions. In these, a, b, c and d stand for the
// arguments.
var odbcFunctions = map[string]string{
	"char": "chr(a)", "insert": "concat(substr(a, 1, b - 1), d, substr(a, b + c))", "left": "substr(a, 1, b)", "right": "reverse(substr(reverse(a), 1, b))",
	"atan2": "if(b > 0, atan(a / b), if(b < 0, atan(a / b) + if(a < 0, -pi(), pi()), if(a = 0, 0.0, sign(a) * pi() / 2)))",
	"cot":   "1 / tan(a)", "log": "ln(a)", "mod": "a % b", "truncate": "trunc(a, b)",
	"curdate": "current_date", "curtime": "date_format(current_timestamp, 'HH:mm:ss')", "dayname": "date_format(a, 'EEEE')",
	"monthname": "date_format(a, 'MMMM')", "timestampadd": "date_add(a, b, c)", "timestampdiff": "date_diff(a, b, c)",
	"database": "current_database()", "ifnull": "nvl(a, b)", "user": "current_user()", "convert": "",
}

// odbcTypes maps ODBC type names, without the SQL_ prefix, to winnow's type names.
var odbcTypes = map[string]string{
	"bigint": "bigint", "binary": "binary", "bit": "boolean", "char": "string", "date": "date", "type_date": "date", "double": "double",
	"float": "double", "integer": "int", "longvarchar": "string", "real": "float", "smallint": "smallint", "timestamp": "timestamp",
	"type_timestamp": "timestamp", "tinyint": "tinyint", "varbinary": "binary", "varchar": "string", "wchar": "string", "wvarchar": "string",
	"wlongvarchar": "string", "decimal": "decimal", "numeric": "decimal",
}
