package bind

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file warns of conversions that give NULL whatever the rows are. They keep Hive's result, but strict mode refuses
// those of times, which leave a report empty.

// conversions is the state of those checks.
type conversions struct {
	precaution precaution         // the strongest around the expression that is being bound
	operands   []*expr.Literal    // constants of the expressions that are being bound, which report their casts
	inspected  map[expr.Expr]bool // so that each call is checked once

	watchesTimes bool // a call has a watch that a fallback may end; see doubts.go
}

// precaution is how far an expression expects a conversion in it to fail.
type precaution uint8

const (
	noPrecaution   precaution = iota
	toleratesWords            // it may test for a separator or a placeholder such as 'n/a', but a misspelled time is a mistake
	hasFallback               // the result may be right, so strict mode accepts it
	onlyTries                 // there is no warning
)

// precautionOf returns the precaution that e takes for its operands. A constant condition counts, because scripts guard
// their variables with one: if('${day}' = 'all', true, day = '${day}').
func precautionOf(e ast.Expr) precaution {
	var tries, fallsBack, tolerates bool
	switch e := e.(type) {
	case *ast.Cast:
		tries, tolerates = e.Try, true
	case *ast.Is:
		fallsBack = true
	case *ast.Logical:
		fallsBack = e.Op == ast.OpOr
	case *ast.Like:
		fallsBack, tolerates = e.Quant == ast.LikeAny, e.Not
	case *ast.Binary:
		tolerates = slices.Contains([]ast.Op{ast.OpEq, ast.OpNullEq, ast.OpSame, ast.OpDistinct}, e.Op)
	case *ast.InList:
		tolerates = !e.Not
	case *ast.Unary:
		tolerates = e.Op == ast.OpNot
	case *ast.Case:
		isConstant := func(w ast.When) bool { return hasNoNames(w.Cond) }
		fallsBack = hasNoNames(e.Operand) && slices.ContainsFunc(e.Whens, isConstant)
		tolerates = true
	case *ast.Call:
		name := e.Name.Name()
		tries = name == "try" || strings.HasPrefix(name, "try_")
		isConstantIf := name == "if" && len(e.Args) > 0 && hasNoNames(e.Args[0])
		fallsBack = isConstantIf || name == "coalesce" || name == "nvl" || name == "ifnull"
		tolerates = name == "if" || name == "to_date" || name == "date"
	}
	switch {
	case tries:
		return onlyTries
	case fallsBack:
		return hasFallback
	case tolerates:
		return toleratesWords
	}
	return noPrecaution
}

func hasNoNames(e ast.Expr) bool {
	found := false
	ast.Walk(e, func(n ast.Node) bool {
		_, isName := n.(*ast.Name)
		found = found || isName
		return !found
	})
	return !found
}

// checkingConversions is watching with the checks of this file.
func (p *exprContext) checkingConversions(e ast.Expr) (expr.Expr, error) {
	b, c := p.b, &p.b.conversions
	if !b.ownText() {
		return p.watching(e)
	}
	outer, first := c.precaution, len(c.operands)
	c.precaution = max(outer, precautionOf(e))
	if b.exprDepth == 1 && hasNoNames(e) { // it hides no values of a column
		c.precaution = max(c.precaution, hasFallback)
	}
	x, err := p.watching(e)
	for _, lit := range c.operands[first:] {
		lit.OnCast = nil
	}
	c.operands = c.operands[:first]
	if err == nil {
		b.inspect(x)
		b.watchOperand(x)
	}
	c.precaution = outer
	return x, err
}

// watchOperand makes x report its casts if it is a constant. They are computed at once, so inspect cannot see them.
func (b *binder) watchOperand(x expr.Expr) {
	lit, ok := x.(*expr.Literal)
	if isOperand := b.exprDepth > 1; !ok || !isOperand || lit.OnCast != nil {
		return
	}
	lit.OnCast = func(t arrow.DataType) { b.checkConstant(lit, t) }
	b.conversions.operands = append(b.conversions.operands, lit)
}

// inspect checks the calls in x that are new.
func (b *binder) inspect(x expr.Expr) {
	if !isComputed(x) || b.conversions.inspected[x] {
		return
	}
	b.conversions.inspected[x] = true
	for _, operand := range expr.Children(x) {
		b.inspect(operand)
	}
	call, ok := x.(*expr.Call)
	switch {
	case !ok || b.conversions.precaution == onlyTries:
	case call.Name == expr.CastName && !isComputed(call.Args[0]): // see watchOperand
	case isCast(call) && call.Name == dialect.PlainName(call.Name): // Athena's fails by itself
		b.checkCast(call.Args[0], call.T)
	case funcs.IsOfTimes(call.Name):
		b.checkTimeCall(call)
		b.checkUnixConstant(call)
	default:
		b.checkTimeText(call)
	}
}

// quietConstant returns the value of x if it is constant, and otherwise nil. Unlike constant, it gives no warnings.
func (b *binder) quietConstant(x expr.Expr) *expr.Literal {
	if len(expr.Columns(x)) > 0 {
		return nil
	}
	lit, _ := b.folder.Fold(b.stop, x, b.env.Session, nil).(*expr.Literal)
	return lit
}

func (b *binder) isAlwaysNull(x expr.Expr) bool {
	lit := b.quietConstant(x)
	return lit != nil && expr.IsNull(lit)
}

// castFails reports whether the cast of lit to t turns a value into NULL.
func (b *binder) castFails(lit *expr.Literal, t arrow.DataType) bool {
	if expr.IsNull(lit) || funcs.AlwaysFits(lit.Type(), t) {
		return false
	}
	cast, err := meaning.NewCast(&expr.Literal{Value: lit.Value}, t, lit.At)
	return err == nil && b.isAlwaysNull(cast)
}

func (b *binder) checkConstant(lit *expr.Literal, t arrow.DataType) {
	if b.conversions.precaution != onlyTries && b.castFails(lit, t) {
		b.warnUnreadable(lit, t, "it is NULL")
	}
}

// partialTime matches a year, a month or an hour, which engines that keep times as text can compare.
var partialTime = lazyregexp.New(`^\d{4}(-(0\d|1[0-2])(-\d\d[T ][0-2]\d)?)?$`)

// warnUnreadable warns that lit is no value of the type t. The empty string is a usual way to write a missing time.
func (b *binder) warnUnreadable(lit *expr.Literal, t arrow.DataType, effect string) {
	if slices.Contains(b.besideIsNull, lit.Span()) {
		return
	}
	what := wanted(t)
	if datatype.IsNumeric(t) && !b.castFails(lit, datatype.Double) {
		what = datatype.Name(t)
	}
	text := datatype.Text(lit.Value, 0)
	if datatype.IsMoment(t) && partialTime().MatchString(text) {
		const earliest = "0000-01-01 00:00:00"
		effect += ": write " + ast.Quote(strings.Replace(text, "T", " ", 1)+earliest[len(text):]) + " for its start"
	}
	w := warning.SuspiciousSQL.Newf("%s cannot be read as %s, so %s", ast.Quote(text), what, effect)
	if datatype.IsMoment(t) && text != "" {
		w = b.asMistake(w, text)
	}
	b.warn(w)
}

// asMistake returns w as a warning that strict mode refuses, unless the statement may have allowed for the text that w
// is about.
func (b *binder) asMistake(w warning.Warning, text string) warning.Warning {
	needed := toleratesWords
	if spellsTime := strings.ContainsAny(text, "123456789"); spellsTime {
		needed = hasFallback
	}
	if b.conversions.precaution >= needed || b.macros > 0 {
		return w
	}
	return w.AsMistake()
}

// isCast reports whether call is a CAST of either dialect, or a function with the name of its type, such as date(x).
func isCast(call *expr.Call) bool {
	mayBeNamed := len(call.Args) == 1 && !datatype.IsNested(call.T)
	return dialect.PlainName(call.Name) == expr.CastName || (mayBeNamed && call.Name == datatype.Name(call.T))
}

// checkCast checks Hive's cast of x to t.
func (b *binder) checkCast(x expr.Expr, t arrow.DataType) {
	if funcs.AlwaysFits(x.Type(), t) {
		return
	}
	if lit := b.quietConstant(x); lit != nil {
		b.checkConstant(lit, t)
		return
	}
	if call, ok := x.(*expr.Call); ok && funcs.IsOfTimes(call.Name) && datatype.IsText(call.T) {
		b.checkFormatted(call, t)
	}
	from := beforeText(x).Type()
	timeToNumber := datatype.IsMoment(from) && datatype.IsNumeric(t)
	numberToTime := datatype.IsNumeric(from) && datatype.IsMoment(t)
	truthToValue := from.ID() == arrow.BOOL && (datatype.IsNumeric(t) || datatype.IsMoment(t))
	if datatype.IsText(x.Type()) && (timeToNumber || numberToTime || truthToValue) {
		b.warn(b.asMistake(warning.SuspiciousSQL.Newf("the text of any %s cannot be read as %s, so it is always NULL",
			datatype.Name(from), wanted(t)), sampleTime))
	}
}

// checkFormatted warns if call formats times in a way that a cast to t cannot read, such as 20240317 for a date.
func (b *binder) checkFormatted(call *expr.Call, t arrow.DataType) {
	if datatype.IsNumeric(t) {
		t = datatype.Double // other times may be in the range of t
	}
	if sample, _ := b.sampleResult(call); sample != nil && b.castFails(sample, t) {
		b.warn(warning.SuspiciousSQL.Newf("%s returns strings like %s, which cannot be read as %s, so they are NULL",
			dialect.PlainName(call.Name), ast.Quote(datatype.Text(sample.Value, 0)), wanted(t)))
	}
}

// beforeText returns the operand of x if x is a cast to string, and otherwise x.
func beforeText(x expr.Expr) expr.Expr {
	call, ok := x.(*expr.Call)
	if ok && isCast(call) && datatype.Equal(call.T, datatype.String) {
		return call.Args[0]
	}
	return x
}

// sampleTime stands for any value of a column of dates or timestamps.
const sampleTime = "2024-03-17 21:30:00"

// checkTimeCall warns if a function of times cannot use its constant strings, be they times, patterns or units.
func (b *binder) checkTimeCall(call *expr.Call) {
	if !slices.ContainsFunc(call.Args, func(x expr.Expr) bool { return datatype.IsText(x.Type()) }) {
		return
	}
	if sample, texts := b.sampleResult(call); sample != nil && expr.IsNull(sample) {
		what := strings.Join(texts, " with ")
		w := warning.SuspiciousSQL.Newf("%s cannot read %s, so it is always NULL", dialect.PlainName(call.Name), what)
		b.warn(b.asMistake(w, what))
	}
}

// sampleResult returns the value of call for sampleTime, and its constant strings in quotes. The value is nil unless all
// other arguments are constant and not NULL.
func (b *binder) sampleResult(call *expr.Call) (value *expr.Literal, texts []string) {
	m := build(call.At)
	var args []expr.Expr
	for _, arg := range call.Args {
		switch lit := b.quietConstant(arg); {
		case lit == nil && datatype.IsMoment(arg.Type()):
			args = append(args, m.Cast(expr.String(sampleTime), arg.Type()))
		case lit == nil || expr.IsNull(lit):
			return nil, nil
		default:
			args = append(args, &expr.Literal{Value: lit.Value})
			if text, ok := expr.LiteralText(lit); ok {
				texts = append(texts, ast.Quote(text))
			}
		}
	}
	sample := m.Call(call.Name, args...)
	if m.Err != nil {
		return nil, nil
	}
	return b.quietConstant(sample), texts
}
