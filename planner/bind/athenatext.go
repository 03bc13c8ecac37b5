package bind

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/compat"
)

// This file gives functions and operators on strings the types that they have in Athena's dialect.

func isChar(x expr.Expr) bool   { _, ok := x.Type().(*datatype.Char); return ok }
func isBinary(x expr.Expr) bool { return datatype.Equal(x.Type(), datatype.Binary) }

// padded returns a char value as a string with its trailing spaces, which are not stored, and other values as they are.
func (b *binder) padded(m *exprBuilder, x expr.Expr) expr.Expr {
	if !isChar(x) {
		return x
	}
	return m.Call(b.own("cast"), x, expr.String(datatype.Name(datatype.String)))
}

// textOverload binds the calls whose meaning or type depends on arguments of the types char and varbinary, and those
// that count in bigint. It returns nil for other calls.
func (b *binder) textOverload(m *exprBuilder, name string, args []expr.Expr) expr.Expr {
	if b.d.Functions == "" || len(args) == 0 {
		return nil
	}
	usual := b.usualName(name)
	isOther := func(x expr.Expr) bool { return !isBinary(x) && !expr.IsNull(x) }
	ofBytes := slices.ContainsFunc(args, isBinary) && !slices.ContainsFunc(args, isOther)
	hasBytesForm := ofBytes && (usual == "concat" && len(args) > 1 || usual == "reverse" && len(args) == 1)
	padsBytes := (usual == "lpad" || usual == "rpad") && isBinary(args[0])
	switch {
	case (hasBytesForm || padsBytes) && b.lacks(compat.BinaryResults, usual):
		return m.Call(usual, args...)
	case hasBytesForm:
		return m.Call(b.own(usual+"_bytes"), args...)
	case padsBytes:
		return m.Call(b.own(usual), args...)
	}
	if slices.Contains([]string{"length", "levenshtein", "regexp_count"}, usual) && b.level.Has(compat.BigintCounts) {
		return m.Cast(m.Call(name, args...), datatype.BigInt)
	}
	isNested := func(x expr.Expr) bool { return datatype.IsNested(x.Type()) }
	if !slices.ContainsFunc(args, isChar) || slices.ContainsFunc(args, isNested) {
		return nil
	}
	padding := func(from, to int) expr.Expr {
		all := slices.Clone(args)
		for i := from; i < to; i++ {
			all[i] = b.padded(m, all[i])
		}
		return m.Call(name, all...)
	}
	switch usual {
	case "lpad", "to_utf8", "format", "substr", "substring":
		return padding(0, len(args))
	case "lower", "upper", "reverse":
		return m.Cast(padding(0, 1), args[0].Type())
	case "trim", "ltrim", "rtrim":
		if isChar(args[0]) {
			return m.Call("rtrim", padding(1, len(args)))
		}
		return padding(1, len(args))
	case "concat":
		return m.Cast(padding(0, len(args)-1), joinedChars(args))
	}
	return nil
}

// joinedChars returns the char type that holds all of args, or string if there is none.
func joinedChars(args []expr.Expr) arrow.DataType {
	length := 0
	for _, x := range args {
		switch t := x.Type().(type) {
		case *datatype.Char:
			length += t.N
		case *datatype.Varchar:
			length += t.N
		default:
			text, known := expr.LiteralText(x)
			if !known {
				return datatype.String
			}
			length += utf8.RuneCountInString(text)
		}
	}
	if t, err := datatype.Params("char", []int{length}); err == nil {
		return t
	}
	return datatype.String
}

// plainLike binds LIKE or ILIKE without ESCAPE, where a backslash is an ordinary character. Constant patterns get the
// usual functions, which the optimizer and scans know.
func (b *binder) plainLike(m *exprBuilder, op ast.Op, x, pattern expr.Expr) expr.Expr {
	const escape = "!"
	if text, isLiteral := expr.LiteralText(pattern); isLiteral && !strings.Contains(text, `\`) {
		return m.Call(string(op), x, pattern)
	}
	if op == ast.OpLike && len(expr.Columns(pattern)) > 0 {
		return m.Call(b.own("plain_like"), x, pattern)
	}
	escaped := m.Call("replace", pattern, expr.String(escape), expr.String(escape+escape))
	return m.Call(string(op), x, escaped, expr.String(escape))
}

// castToTextAlias binds the casts to uuid, varchar(0) and char(0), which are strings in winnow. It returns nil for
// other casts.
func (p *exprContext) castToTextAlias(e *ast.Cast) (expr.Expr, error) {
	isEmpty := strings.HasSuffix(e.Type.Name, "char") && slices.Equal(e.Type.Params, []int{0})
	number := func(text string) ast.Expr { return &ast.Literal{Pos: e.Pos, Kind: ast.LitInt, Text: text} }
	switch {
	case p.b.d.Functions == "" || e.Format != nil:
	case isEmpty:
		return p.callOf("substr", e.Span(), e.X, number("1"), number("0"))
	case e.Type.UUID && e.Try:
		return p.callOf("try_cast_uuid", e.Span(), e.X)
	case e.Type.UUID:
		return p.callOf("cast_uuid", e.Span(), e.X)
	}
	return nil, nil
}
