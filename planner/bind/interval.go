package bind

import (
	"cmp"
	"math/big"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// monthUnits maps interval units to their length in months, and timeUnits maps them to their length in seconds.
var (
	monthUnits = map[string]int64{"year": 12, "quarter": 3, "month": 1}
	timeUnits  = map[string]int64{"week": 7 * 86400, "day": 86400, "hour": 3600, "minute": 60, "second": 1}
)

// interval binds INTERVAL value unit [TO unit].
func (p *exprContext) interval(e *ast.Interval) (expr.Expr, error) {
	if e.Unit == "" {
		parts, err := intervalParts(e)
		if err != nil {
			return nil, err
		}
		if len(parts) > 1 {
			return nil, diag.At(e.Span(), diag.Type, "an interval with both months and days or times can only be added to a time or subtracted from it").
				WithHint("write t + INTERVAL '1 month 2 days'")
		}
		return parts[0], nil
	}
	if unsigned := withoutMinus(e); unsigned != nil {
		x, err := p.callOf("negative", e.Span(), unsigned)
		if err != nil {
			return nil, err
		}
		return p.b.fold(x), nil
	}
	x, err := p.expr(e.Value)
	if err != nil {
		return nil, err
	}
	x = p.b.fold(x)
	lit, ok := x.(*expr.Literal)
	if !ok {
		return computedInterval(x, e)
	}
	if expr.IsNull(lit) {
		if lit.OnCast != nil && e.To == "" { // a parameter
			lit.OnCast(datatype.BigInt)
		}
		if _, months := monthUnits[e.Unit]; months {
			return expr.NewLiteral(nil, datatype.YearMonth, e.Span())
		}
		return expr.NewLiteral(nil, datatype.DayTime, e.Span())
	}
	str, err := meaning.NewCast(lit, datatype.String, e.Span())
	if err != nil {
		return nil, err
	}
	s, ok := str.(*expr.Literal)
	if !ok || expr.IsNull(s) {
		return nil, diag.At(e.Value.Span(), diag.Type, "an interval takes a number or string, not %s", datatype.Name(lit.Type()))
	}
	out, ok := intervalOf(s.Value.(*array.String).Value(0), e.Unit, e.To, p.b.d.TrinoForms, e.Span())
	if !ok {
		unit := e.Unit
		if e.To != "" {
			unit += " to " + e.To
		}
		return nil, diag.At(e.Value.Span(), diag.Syntax, "%s is not an interval of %s", expr.Print(lit), unit)
	}
	return out, nil
}

// withoutMinus returns e without the sign if it is like INTERVAL -'4:30' HOUR TO MINUTE, and otherwise nil. That sign
// applies to the interval, because the string is no number.
func withoutMinus(e *ast.Interval) *ast.Interval {
	minus, ok := e.Value.(*ast.Unary)
	if !ok || minus.Op != ast.OpNeg {
		return nil
	}
	lit, ok := minus.X.(*ast.Literal)
	if isString := ok && lit.Kind == ast.LitString; !isString && e.To == "" {
		return nil
	}
	return &ast.Interval{Pos: e.Pos, Value: minus.X, Unit: e.Unit, To: e.To}
}

// computedInterval binds an interval whose value x is not constant. The result is NULL for rows in which x is not valid for the unit.
func computedInterval(x expr.Expr, e *ast.Interval) (expr.Expr, error) {
	if !datatype.IsNumeric(x.Type()) && !datatype.IsText(x.Type()) {
		return nil, diag.At(e.Value.Span(), diag.Type, "an interval takes a number or string, not %s", datatype.Name(x.Type()))
	}
	m := build(e.Span())
	var out expr.Expr
	switch {
	case e.To == "" && monthUnits[e.Unit] > 0:
		out = m.Call("interval_of_months", x, expr.Int(int32(monthUnits[e.Unit])))
	case e.To == "":
		out = m.Call("interval_of_seconds", x, expr.Int(int32(timeUnits[e.Unit])))
	case e.Unit == "year" && e.To == "month":
		out = m.Cast(m.Cast(x, datatype.String), datatype.YearMonth)
	case e.Unit == "day" && e.To == "second":
		out = m.Cast(m.Cast(x, datatype.String), datatype.DayTime)
	default:
		return nil, diag.At(e.Span(), diag.Unsupported, "an interval of %s to %s must be a constant", e.Unit, e.To).
			WithHint("write INTERVAL (x) DAY TO SECOND with a string such as '0 01:30:00', or add intervals of one unit")
	}
	return out, m.Err
}

// shift binds x + e or x - e, where e is an interval whose string includes the units, such as '1 month 2 days'. The months are applied first.
func (b *binder) shift(x expr.Expr, op ast.Op, e *ast.Interval, at diag.Span) (expr.Expr, error) {
	parts, err := intervalParts(e)
	for i := 0; i < len(parts) && err == nil; i++ {
		x, err = b.operator(op, x, parts[i], at)
	}
	return x, err
}

// intervalPart matches the first part of a string such as '2 days 3 hours' or '1 day 02:30:00'. Group 1 captures the sign. Groups 2 to 4 capture the
// hours, minutes and seconds of the form hh:mm:ss. Groups 5 and 6 capture a number and its unit.
var intervalPart = lazyregexp.New(`^([+-]?)\s*(?:(\d+):(\d\d)(?::(\d\d(?:\.\d+)?))?|(\d+(?:\.\d*)?|\.\d+)\s*([a-z]+))[\s,]*`)

// shortUnits maps abbreviations to the full names of units. partsOfSecond maps each sub-second unit to the number of such units in a second.
var (
	shortUnits = map[string]string{
		"y": "year", "yr": "year", "mon": "month", "w": "week", "d": "day", "h": "hour", "hr": "hour", "m": "minute", "min": "minute",
		"s": "second", "sec": "second", "ms": "millisecond", "msec": "millisecond", "us": "microsecond", "usec": "microsecond", "ns": "nanosecond",
	}
	partsOfSecond = map[string]int64{"millisecond": 1e3, "microsecond": 1e6, "nanosecond": 1e9}
)

// intervalParts parses an interval whose string includes the units, such as '1 month 2 days'. It returns up to two literals: the year-month part, if
// any, followed by the day-time part, if any.
func intervalParts(e *ast.Interval) ([]expr.Expr, error) {
	text := e.Value.(*ast.Literal).Text
	wrong := diag.At(e.Value.Span(), diag.Syntax, "%s is not an interval", ast.Quote(text)).
		WithHint("write numbers with units, such as '1 day 2 hours'; years and months must add up to whole months")
	totals := map[bool]*big.Rat{} // true: months, false: seconds
	for s := strings.ToLower(strings.TrimSpace(text)); s != ""; {
		g := intervalPart().FindStringSubmatch(s)
		if g == nil {
			return nil, wrong
		}
		s = s[len(g[0]):]
		amounts := map[string]string{"hour": g[2], "minute": g[3], "second": cmp.Or(g[4], "0")}
		if g[6] != "" {
			singular := strings.TrimSuffix(g[6], "s")
			amounts = map[string]string{cmp.Or(shortUnits[g[6]], shortUnits[singular], singular): g[5]}
		}
		for unit, amount := range amounts {
			v, ok := new(big.Rat).SetString(g[1] + amount)
			per := cmp.Or(monthUnits[unit], timeUnits[unit], min(partsOfSecond[unit], 1))
			if !ok || per == 0 {
				return nil, wrong
			}
			months := monthUnits[unit] > 0
			totals[months] = v.Add(v.Mul(v, big.NewRat(per, cmp.Or(partsOfSecond[unit], 1))), cmp.Or(totals[months], new(big.Rat)))
		}
	}
	var parts []expr.Expr
	for _, months := range []bool{true, false} {
		if totals[months] == nil {
			continue
		}
		part, ok := intervalLiteral(totals[months], months, e.Span())
		if !ok {
			return nil, wrong
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// signedPart matches a minus sign before one number of an interval. Only the whole can have a sign.
var signedPart = lazyregexp.New(`(^|\D)-\d`)

// intervalOf parses s as an interval. For a single unit, the third argument is empty and s holds one number. For a range such as DAY TO SECOND, the
// third argument is the last unit and s holds one number for each unit in the range. If partial is set, the last ones may be missing.
func intervalOf(s, unit, to string, partial bool, at diag.Span) (expr.Expr, bool) {
	s = strings.TrimSpace(s)
	s, negative := strings.CutPrefix(s, "-")
	s = strings.TrimPrefix(s, "+")
	if signedPart().MatchString(s) {
		return nil, false
	}
	units := []string{unit}
	if to != "" {
		order := []string{"year", "month"}
		if _, ok := timeUnits[unit]; ok {
			order = []string{"day", "hour", "minute", "second"}
		}
		from, end := slices.Index(order, unit), slices.Index(order, to)
		if from < 0 || end <= from {
			return nil, false
		}
		units = order[from : end+1]
	}
	numbers := strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(" :-", r) })
	if partial && len(numbers) > 0 {
		units = units[:min(len(units), len(numbers))]
	}
	if len(numbers) != len(units) {
		return nil, false
	}
	_, months := monthUnits[unit]
	total := new(big.Rat)
	for i, n := range numbers {
		v, ok := new(big.Rat).SetString(n)
		if !ok || strings.ContainsAny(n, "/eExX_+-") {
			return nil, false
		}
		per, known := timeUnits[units[i]]
		if months {
			per, known = monthUnits[units[i]]
		}
		if !known {
			return nil, false
		}
		total.Add(total, v.Mul(v, new(big.Rat).SetInt64(per)))
	}
	if negative {
		total.Neg(total)
	}
	return intervalLiteral(total, months, at)
}

// intervalLiteral returns an interval literal of length total, which is in months if months is true and otherwise in seconds. It returns false if the
// length cannot be represented.
func intervalLiteral(total *big.Rat, months bool, at diag.Span) (expr.Expr, bool) {
	if months {
		n := total.Num().Int64()
		if !total.IsInt() || !total.Num().IsInt64() || n != int64(int32(n)) {
			return nil, false
		}
		lit, err := expr.NewLiteral(arrow.MonthInterval(n), datatype.YearMonth, at)
		return lit, err == nil
	}
	nanos := new(big.Int).Quo(total.Mul(total, big.NewRat(1e9, 1)).Num(), total.Denom())
	if nanos.BitLen() > 120 {
		return nil, false
	}
	lit, err := expr.NewLiteral(decimal128.FromBigInt(nanos), datatype.DayTime, at)
	return lit, err == nil
}

// withUnit resolves a select item such as d + n * 1 month, whose last word is either a time unit or an alias without AS. As in Hive, the word is a unit
// if e ends in a constant that is added to a date, time or string, or is compared with an interval. In that case withUnit returns e with the constant
// converted to an interval. Otherwise it returns e unchanged.
func (p *exprContext) withUnit(e ast.Expr, unit string) ast.Expr {
	counts := false
	// meets records the type of left, which is added to the rest of the item or compared with it. Errors can be ignored here, because they recur when e
	// is bound.
	meets := func(left ast.Expr, added bool) {
		if x, err := p.expr(left); err == nil {
			t := x.Type()
			counts = counts || datatype.Equal(t, datatype.DayTime) || t.ID() == arrow.INTERVAL_MONTHS ||
				added && (datatype.IsText(t) || datatype.Equal(t, datatype.Date) || datatype.IsTimestamp(t) || datatype.IsZoned(t) || datatype.IsTimeOfDay(t))
		}
	}
	var last func(e ast.Expr) *ast.Literal
	last = func(e ast.Expr) (lit *ast.Literal) {
		switch e := e.(type) {
		case *ast.Literal:
			return e
		case *ast.Unary:
			return last(e.X)
		case *ast.Logical:
			return last(e.Args[len(e.Args)-1])
		case *ast.Between:
			if lit = last(e.Hi); lit != nil {
				meets(e.X, false)
			}
		case *ast.Binary:
			added := e.Op == ast.OpAdd || e.Op == ast.OpSub
			if lit = last(e.R); lit != nil && (added || comparedIn(e) != nil) {
				meets(e.L, added)
			}
		}
		return lit
	}
	lit := last(e)
	if !counts || !slices.Contains([]ast.LitKind{ast.LitInt, ast.LitBigint, ast.LitDecimal, ast.LitString}, lit.Kind) {
		return e
	}
	return ast.RewriteExpr(e, func(e ast.Expr) ast.Expr {
		if l, ok := e.(*ast.Literal); ok && l.Pos == lit.Pos {
			return &ast.Interval{Pos: l.Pos, Value: l, Unit: unit}
		}
		return e
	})
}
