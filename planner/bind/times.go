package bind

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file contains the binder's special handling of date and time casts and functions.

// timestampLiteral binds TIMESTAMP '…'. In Trino's dialect the string determines the type's time zone and fractional-second precision.
func (b *binder) timestampLiteral(e *ast.Literal) (expr.Expr, error) {
	b.warnOfPicoseconds(e.Text)
	if b.hasLongYear(e) {
		return b.longYearLiteral(e)
	}
	t := datatype.Timestamp
	if b.d.OwnZones {
		if _, zone, _ := datatype.ParseAnyZone([]byte(e.Text)); len(zone) > 0 {
			t = datatype.TimestampTZ
		}
		t = datatype.WithDigits(t, datatype.WrittenDigits(e.Text))
	}
	x, err := timeLiteral(e, t, b.env.Session)
	if err == nil && isSkippedTime(x, e.Text) {
		b.warn(warning.SuspiciousSQL.New("a timestamp was moved forward, because the clocks of its zone skip that time: " +
			"to choose the instant, write an offset such as +01:00"))
	}
	return x, err
}

// isSkippedTime reports whether x is a literal with a time zone whose clock differs from the text that it was made of.
func isSkippedTime(x expr.Expr, text string) bool {
	lit, ok := x.(*expr.Literal)
	if !ok || !datatype.IsTimestampTZ(x.Type()) {
		return false
	}
	written, _, _ := datatype.ParseAnyZone([]byte(text))
	return datatype.SplitZoned(lit.Value.(*array.Binary).Value(0)).Local() != written
}

// significantDigits returns the number of fractional digits in the text of a time, without trailing zeros.
func significantDigits(text string) int {
	_, fraction, _ := strings.Cut(text, ".")
	return len(strings.TrimRight(fraction[:datatype.WrittenDigits(text)], "0"))
}

// warnOfPicoseconds warns if the text of a time has more digits than a value holds.
func (b *binder) warnOfPicoseconds(text string) {
	if significantDigits(text) > datatype.StoredDigits {
		b.warn(warning.SuspiciousSQL.New("times are exact to the nanosecond: fractional digits after the ninth are dropped"))
	}
}

// timeOfDayLiteral binds TIME '…'.
func (b *binder) timeOfDayLiteral(e *ast.Literal) (expr.Expr, error) {
	b.warnOfPicoseconds(e.Text)
	t := datatype.Time
	if _, _, zoned, _ := datatype.ParseTime([]byte(e.Text)); zoned {
		t = datatype.TimeTZ
	}
	return timeLiteral(e, datatype.WithDigits(t, datatype.WrittenDigits(e.Text)), b.env.Session)
}

// beforeCast applies any intermediate conversion that x needs before it is cast to t. written is the target type as it appears in the statement.
func (b *binder) beforeCast(x expr.Expr, written *ast.Type, t arrow.DataType, at diag.Span) (expr.Expr, error) {
	if digits, _ := datatype.Digits(t); digits > datatype.StoredDigits {
		text, _ := expr.LiteralText(x)
		b.warnOfPicoseconds(text)
	}
	local := datatype.Equal(t, datatype.TimestampLTZ)
	var err error
	if datatype.IsTimeOfDay(x.Type()) && (local || datatype.IsTimestamp(t) || datatype.IsTimestampTZ(t)) {
		if x, err = todayAt(x, !datatype.IsTimestamp(t), at); err != nil {
			return nil, err
		}
	}
	if local && len(written.Params) > 0 { // the type has no digits of its own
		return meaning.NewCast(x, datatype.WithDigits(datatype.TimestampTZ, written.Params[0]), at)
	}
	return x, nil
}

// todayAt returns the timestamp that combines the current date with the time of day x. If zoned is true, it keeps the UTC offset of x. The date is part
// of the plan, so that a cached result is not reused on another day.
func todayAt(x expr.Expr, zoned bool, at diag.Span) (expr.Expr, error) {
	m := build(at)
	digits, _ := datatype.Digits(x.Type())
	clock := datatype.WithDigits(datatype.Time, digits)
	sinceMidnight := m.Call("-", m.Cast(x, clock), m.Cast(expr.String("00:00"), clock))
	sum := m.Cast(m.Call("+", m.Call("current_date"), sinceMidnight), datatype.WithDigits(datatype.Timestamp, digits))
	if zoned && datatype.IsZoned(x.Type()) {
		sum = m.Call(dialect.Athena.Functions+"with_timezone", sum, m.Call(dialect.Athena.Functions+"timezone", x))
	}
	return sum, m.Err
}

// timeParts are the internal names of the functions that extract parts of dates and times.
var timeParts = []string{
	"year", "quarter", "month", "weekofyear", "day", "day_of_week", "dayofyear", "year_of_week", "hour", "minute", "second", "millisecond",
}

// widePart casts x to bigint if x extracts a part of a date or time in Trino's dialect, so that year(t) * 100000000 does not overflow.
func (b *binder) widePart(x expr.Expr) (expr.Expr, error) {
	if call, ok := x.(*expr.Call); ok && b.d.Functions != "" && slices.Contains(timeParts, call.Name) {
		return meaning.NewCast(x, datatype.BigInt, x.Span())
	}
	return x, nil
}
