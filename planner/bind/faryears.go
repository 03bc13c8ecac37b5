package bind

import (
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// longYear matches the start of a date whose year has a sign or more than four digits.
var longYear = lazyregexp.New(`^\s*([+-]\d{4,}|\d{5,})-`)

const (
	// maxYear is the last year whose microseconds since 1970 fit in 64 bits, as in Trino and Arrow.
	maxYear = 290_000
	// The calendar repeats after cycleYears, which are cycleDays.
	cycleYears = 400
	cycleDays  = 146_097
)

// hasLongYear reports whether the date or timestamp e is for longYearLiteral.
func (b *binder) hasLongYear(e *ast.Literal) bool {
	return b.d.OwnZones && longYear().MatchString(e.Text)
}

// longYearLiteral binds a date or timestamp whose year can be outside 1 to 9999. It parses the text with a year that has
// the same calendar.
func (b *binder) longYearLiteral(e *ast.Literal) (expr.Expr, error) {
	match := longYear().FindStringSubmatch(e.Text)
	year, err := strconv.Atoi(match[1])
	near := 5*cycleYears + year%cycleYears
	local, name, ok := datatype.ParseAnyZone([]byte(strconv.Itoa(near) + "-" + e.Text[len(match[0]):]))
	if err != nil || !ok || year > maxYear || year < -maxYear {
		return nil, diag.At(e.Span(), diag.Syntax, "%q is not a valid date or timestamp", e.Text)
	}
	sec, nano := datatype.SplitTimestamp(local)
	sec += int64((year-near)/cycleYears) * cycleDays * timeUnits["day"]
	if e.Kind == ast.LitDate {
		day, _ := datatype.SplitSecond(sec)
		return expr.NewLiteral(arrow.Date32(day), datatype.Date, e.Span())
	}
	t := datatype.WithDigits(datatype.Timestamp, datatype.WrittenDigits(e.Text))
	x, err := expr.NewLiteral(datatype.TimestampOf(sec, nano), t, e.Span())
	if err != nil {
		return nil, err
	}
	if len(name) == 0 {
		return x, nil
	}
	return meaning.NewCall(b.own("with_timezone"), []expr.Expr{x, expr.String(string(name))}, e.Span())
}
