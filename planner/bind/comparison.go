package bind

import (
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds comparisons that are valid but cannot be what the user intended. They keep Hive's meaning and get a warning.

// comparedIn returns the values that e compares, or nil if it is not a comparison.
func comparedIn(e ast.Expr) (values []ast.Expr) {
	for _, side := range sidesOf(e) {
		if row, ok := side.(*ast.Tuple); ok {
			values = append(values, row.Items...)
		} else {
			values = append(values, side)
		}
	}
	return values
}

// sidesOf returns the operands of the comparison e, except for a query. The first is compared with the others.
func sidesOf(e ast.Expr) (sides []ast.Expr) {
	switch e := e.(type) {
	case *ast.Binary:
		if slices.Contains([]ast.Op{ast.OpEq, ast.OpNe, ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe, ast.OpNullEq, ast.OpSame, ast.OpDistinct}, e.Op) {
			sides = []ast.Expr{e.L, e.R}
		}
	case *ast.Between:
		sides = []ast.Expr{e.X, e.Lo, e.Hi}
	case *ast.InList:
		sides = append([]ast.Expr{e.X}, e.List...)
	case *ast.Like:
		sides = []ast.Expr{e.X}
	case *ast.Is:
		sides = []ast.Expr{e.X}
	case *ast.InQuery:
		sides = []ast.Expr{e.X}
	case *ast.Quantified:
		sides = []ast.Expr{e.X}
	case *ast.Case:
		if e.Operand != nil {
			sides = []ast.Expr{e.Operand}
			for _, w := range e.Whens {
				sides = append(sides, w.Cond)
			}
		}
	}
	return sides
}

// checkComparison warns about suspicious operands, such as an unquoted date, if e is a comparison. The caller must call done after e has been bound.
func (p *exprContext) checkComparison(e ast.Expr) (done func()) {
	p.b.noteBlankTests(e)
	values := comparedIn(e)
	if values == nil || !p.b.ownText() {
		return func() {}
	}
	p.inferDecimals(e)
	if joinsConditions(e) {
		p.b.warn(warning.SuspiciousSQL.New("|| joins strings, not conditions: write OR").AsMistake())
	}
	isUseless := sync.OnceValue(func() bool { return p.b.comparesConstants(e, values) })
	var watched []*ast.Literal
	for _, v := range values {
		if namesDefault(v) {
			p.b.warn(warning.SuspiciousSQL.New(ast.Quote(datatype.DefaultPartition) + " is compared as a string here, " +
				"and the value of that partition is NULL: write IS NULL"))
		} else if isBareDate(v) {
			text := strings.ReplaceAll(ast.Print(v), " ", "")
			p.b.warn(warning.SuspiciousSQL.Newf("%s is a subtraction: write the date as '%[1]s'", text).AsMistake())
		}
		lit, ok := v.(*ast.Literal)
		isName := !isLevelOf(values[0], v) && p.warnQuoted(v, isUseless)
		if !isName && ok && !p.b.compared[lit] {
			p.b.compared[lit] = true
			watched = append(watched, lit)
		}
	}
	return func() {
		for _, lit := range watched {
			delete(p.b.compared, lit)
		}
	}
}

// noteBlankTests notes the empty strings in x IS NULL OR x = "", which finds the empty fields whatever the type of x.
func (b *binder) noteBlankTests(e ast.Expr) {
	or, ok := e.(*ast.Logical)
	if !ok || or.Op != ast.OpOr || !b.ownText() {
		return
	}
	for _, arg := range or.Args {
		equal, ok := arg.(*ast.Binary)
		if !ok || equal.Op != ast.OpEq {
			continue
		}
		testsNull := func(other ast.Expr) bool {
			is, ok := other.(*ast.Is)
			return ok && is.What == ast.IsNull && !is.Not && ast.Equal(is.X, equal.L)
		}
		if lit, ok := equal.R.(*ast.Literal); ok && lit.Text == "" && slices.ContainsFunc(or.Args, testsNull) {
			b.besideIsNull = append(b.besideIsNull, lit.Span())
		}
	}
}

// joinsConditions reports whether the comparison e is like MySQL's a = 1 || b = 2, which is read as (a = (1 || b)) = 2.
func joinsConditions(e ast.Expr) bool {
	outer := sidesOf(e)
	inner := sidesOf(outer[0])
	if len(outer) != 2 || len(inner) != 2 {
		return false
	}
	middle, isBinary := inner[1].(*ast.Binary)
	last, isLiteral := outer[1].(*ast.Literal)
	return isBinary && middle.Op == ast.OpConcat && isLiteral && last.Kind != ast.LitBool
}

// isBareDate reports whether e is a date without quotes, such as 2024-03-17.
func isBareDate(e ast.Expr) bool {
	digits := func(e ast.Expr, n int) bool {
		lit, ok := e.(*ast.Literal)
		return ok && lit.Kind == ast.LitInt && len(lit.Text) == n
	}
	day, ok := e.(*ast.Binary)
	if !ok || day.Op != ast.OpSub || !digits(day.R, 2) {
		return false
	}
	month, ok := day.L.(*ast.Binary)
	return ok && month.Op == ast.OpSub && digits(month.R, 2) && digits(month.L, 4)
}

// ownText reports whether the SQL text being bound is the user's own, as opposed to that of a view, row filter or mask. Warnings may quote only the
// user's own text.
func (b *binder) ownText() bool { return len(b.views) == 0 && !b.foreignText }

// watched returns x, the bound form of the literal e. If e is an operand of a comparison, watched attaches a callback to x. The callback warns if the
// comparison casts x to a type that cannot represent its value.
func (b *binder) watched(e *ast.Literal, x expr.Expr) expr.Expr {
	lit, ok := x.(*expr.Literal)
	if !ok || !b.compared[e] || expr.IsNull(lit) {
		return x
	}
	lit.OnCast = func(t arrow.DataType) {
		if !b.compared[e] {
			return
		}
		if datatype.IsNumeric(lit.Type()) && datatype.IsText(t) { // the rule for a date and a number, and for a list of strings and numbers
			b.warn(warning.SuspiciousSQL.Newf("the number %s is compared as a string: write it in quotes, "+
				"and a date as '2024-03-17'", e.Text))
			return
		}
		if datatype.Equal(lit.Type(), datatype.Bool) && datatype.Equal(t, datatype.Double) { // the rule for a string and a boolean
			b.warn(warning.SuspiciousSQL.Newf("%s is compared as a number here: "+
				"if the other side is a string such as '%[1]s', cast it to boolean", lit.Value.ValueStr(0)))
			return
		}
		if e.Kind == ast.LitString && b.castFails(lit, t) {
			b.warnUnreadable(lit, t, "it is compared as NULL")
			if b.env.Guesses != nil {
				b.env.Guesses.Incomparable(e.Text)
			}
		}
	}
	return lit
}

// wanted describes the format that a string must have to be compared with a value of type t. The description is used in a warning.
func wanted(t arrow.DataType) string {
	switch {
	case datatype.IsNumeric(t):
		return "a number"
	case datatype.Equal(t, datatype.Date):
		return "a date such as '2024-03-17'"
	case datatype.Equal(t, datatype.Timestamp), datatype.IsZoned(t):
		return "a timestamp such as '2024-03-17 21:30:00'"
	}
	return datatype.Name(t)
}
