package bind

import (
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings"
)

// This file determines the types that are shown in Trino's terms: by typeof, by Trino's protocol and by Athena's API.
// They say more than the types of a plan, since each timestamp has a precision, a string literal has a length, and
// uuid is a type. Plans do without that, because it would only add casts to them.

// Header describes the result of a query to the clients of Trino and Athena.
type Header struct {
	Columns []ShownColumn
	// Digits is the number of fractional digits to send of the timestamps whose type in the plan declares none.
	Digits int
}

// ShownColumn is a column of a Header.
type ShownColumn struct {
	Name    string
	Type    arrow.DataType
	Aliased bool
}

const milliDigits, microDigits = 3, 6

// HeaderOf returns the Header of rows that no query has computed.
func HeaderOf(fields ...arrow.Field) Header {
	h := Header{Digits: milliDigits}
	for _, f := range fields {
		h.Columns = append(h.Columns, ShownColumn{Name: f.Name, Type: datatype.WithDefaultDigits(f.Type, h.Digits)})
	}
	return h
}

// ShownDigits returns the precision of the timestamps of t in a session with the given settings. t may be nil.
func ShownDigits(t *catalog.Table, values map[string]string) int {
	digits := int(settings.TimestampDigits.Get(values))
	if t != nil && tableformat.Of(t) == tableformat.Iceberg {
		return max(digits, microDigits)
	}
	return digits
}

// header describes a result whose columns have the types of computed, and the names of named.
func (b *binder) header(computed, named []logical.Field) Header {
	h := Header{Digits: b.digits}
	for i, f := range computed {
		c, isItem := b.shown[f.ID]
		if !isItem {
			c.Type = f.T
		}
		c.Name, c.Type = named[i].Name, datatype.WithDefaultDigits(datatype.WithoutMeaning(c.Type), b.digits)
		h.Columns = append(h.Columns, c)
	}
	return h
}

// shownTypeof binds typeof(x) in Athena's dialect. It returns nil if the type of x itself is shown.
func (b *binder) shownTypeof(m *exprBuilder, x expr.Expr) expr.Expr {
	name := datatype.TrinoName(datatype.WithDefaultDigits(b.narrowType(x), b.digits))
	if name == datatype.TrinoName(x.Type()) {
		return nil
	}
	return m.Call(b.own("cast"), expr.String(name), expr.String(datatype.Name(datatype.String))) // it has no length
}

// The functions of Athena's dialect whose results have a narrower type in Trino.
var (
	makeUUIDs  = []string{"uuid", "cast_uuid", "try_cast_uuid"}
	keepLength = []string{"array", "map", "map_from_arrays", "lower", "upper", "reverse"}
	makeMillis = []string{"from_unixtime", "from_iso8601_timestamp", "parse_datetime", "date_parse"}
	// keepMillis add no digits to those of their arguments. The clock has milliseconds.
	keepMillis = []string{"now", "current_timestamp", "+", "-", "date_trunc", "at_timezone", "with_timezone", "coalesce",
		"least", "greatest"}
)

// narrowType returns the type of x, with what Trino's type would say in addition.
func (b *binder) narrowType(x expr.Expr) arrow.DataType {
	if c, ok := x.(*expr.Column); ok && b.shown[c.ID].Type != nil {
		return b.shown[c.ID].Type
	}
	switch t := x.Type(); {
	case isCallOf(x, makeUUIDs):
		return datatype.UUID
	case datatype.IsMoment(t) && b.inMillis(x):
		return datatype.WithDefaultDigits(t, milliDigits)
	case datatype.Contains(t, datatype.IsText) && isWrittenOut(x):
		if lit, ok := expr.Fold(x, b.env.Session).(*expr.Literal); ok {
			return withLengths(lit.Value)
		}
	}
	return x.Type()
}

func isCallOf(x expr.Expr, names []string) bool {
	call, ok := x.(*expr.Call)
	return ok && slices.Contains(names, dialect.PlainName(call.Name))
}

// isWrittenOut reports whether the strings of x have the lengths of literals.
func isWrittenOut(x expr.Expr) bool {
	_, isLiteral := x.(*expr.Literal)
	return isLiteral || isCallOf(x, keepLength) && holdsForAll(expr.Children(x), isWrittenOut)
}

func holdsForAll(list []expr.Expr, holds func(expr.Expr) bool) bool {
	return !slices.ContainsFunc(list, func(x expr.Expr) bool { return !holds(x) })
}

// withLengths returns the type of a, with the shortest varchar that holds its strings.
func withLengths(a arrow.Array) arrow.DataType {
	switch a := a.(type) {
	case *array.Map:
		return datatype.Map(withLengths(a.Keys()), withLengths(a.Items()))
	case *array.List:
		return datatype.Array(withLengths(a.ListValues()))
	case *array.String:
		if a.NullN() < a.Len() && datatype.Equal(a.DataType(), datatype.String) {
			t := &datatype.Varchar{}
			for i := range a.Len() {
				t.N = max(t.N, utf8.RuneCountInString(a.Value(i)))
			}
			return t
		}
	}
	return a.DataType()
}

// inMillis reports whether x is known to be no timestamp or interval with parts of a millisecond.
func (b *binder) inMillis(x expr.Expr) bool {
	t := x.Type()
	if c, ok := x.(*expr.Column); ok && b.shown[c.ID].Type != nil {
		t = b.shown[c.ID].Type
	}
	if digits, declared := datatype.Digits(t); declared {
		return digits <= milliDigits
	}
	isTimestamp := datatype.IsMoment(t) && t.ID() != arrow.DATE32
	if !isTimestamp && !datatype.Equal(t, datatype.DayTime) || expr.IsNull(x) {
		return true
	}
	switch x := x.(type) {
	case *expr.Literal:
		return significantDigits(datatype.Text(x.Value, 0)) <= milliDigits
	case *expr.Call:
		return b.callInMillis(x)
	}
	return false
}

func (b *binder) callInMillis(call *expr.Call) bool {
	name := dialect.PlainName(call.Name)
	isAthenas := name != call.Name
	switch name {
	case "cast", "try_cast":
		from := call.Args[0].Type()
		if datatype.IsText(from) {
			return isAthenas && datatype.Equal(from, datatype.String) && !datatype.Equal(call.T, datatype.TimestampLTZ)
		}
		return !datatype.IsNumeric(from) && b.inMillis(call.Args[0])
	case "date_add":
		unit, _ := expr.LiteralText(call.Args[0])
		isWholeSeconds := timeUnits[unit] > 0 || monthUnits[unit] > 0
		return isWholeSeconds && holdsForAll(call.Args, b.inMillis)
	}
	return isAthenas && isCallOf(call, makeMillis) || isCallOf(call, keepMillis) && holdsForAll(call.Args, b.inMillis)
}
