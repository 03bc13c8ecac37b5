package bind

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

var integerTypes = map[ast.LitKind]struct {
	bits int
	t    arrow.DataType
}{
	ast.LitTinyint: {8, datatype.TinyInt}, ast.LitSmallint: {16, datatype.SmallInt},
	ast.LitInt: {32, datatype.Int}, ast.LitBigint: {64, datatype.BigInt},
}

// literal binds a constant.
func (b *binder) literal(e *ast.Literal) (expr.Expr, error) {
	s := b.env.Session
	switch e.Kind {
	case ast.LitNull:
		return expr.NewLiteral(nil, datatype.Void, e.Span())
	case ast.LitBool:
		return expr.NewLiteral(strings.EqualFold(e.Text, "true"), datatype.Bool, e.Span())
	case ast.LitString:
		return expr.NewLiteral(e.Text, datatype.String, e.Span())
	case ast.LitDouble:
		// Hive reads 1e999 as Infinity, and ParseFloat returns that together with its error.
		v, err := strconv.ParseFloat(e.Text, 64)
		if err != nil && v == 0 {
			return nil, diag.At(e.Span(), diag.Syntax, "%q is not a number", e.Text)
		}
		return expr.NewLiteral(v, datatype.Double, e.Span())
	case ast.LitDecimal:
		return b.decimal(e)
	case ast.LitDate:
		if b.hasLongYear(e) {
			return b.longYearLiteral(e)
		}
		return timeLiteral(e, datatype.Date, s)
	case ast.LitTimestamp:
		return b.timestampLiteral(e)
	case ast.LitTime:
		return b.timeOfDayLiteral(e)
	case ast.LitTimestampTZ:
		return timeLiteral(e, datatype.TimestampLTZ, s)
	}
	return integerLiteral(e)
}

// isLeastBigint reports whether e is -9223372036854775808, whose digits alone do not fit in a bigint.
func isLeastBigint(e *ast.Unary) bool {
	lit, ok := e.X.(*ast.Literal)
	return ok && e.Op == ast.OpNeg && lit.Kind == ast.LitDecimal && lit.Text == "9223372036854775808"
}

func integerLiteral(e *ast.Literal) (expr.Expr, error) {
	k := integerTypes[e.Kind]
	v, err := strconv.ParseInt(e.Text, 10, k.bits)
	if err != nil {
		return nil, diag.At(e.Span(), diag.Syntax, "%s is out of the range of %s", e.Text, datatype.Name(k.t))
	}
	var value any = v
	switch k.bits {
	case 8:
		value = int8(v)
	case 16:
		value = int16(v)
	case 32:
		value = int32(v)
	}
	return expr.NewLiteral(value, k.t, e.Span())
}

// decimalLiteral binds a decimal such as 1.50. As in Hive, trailing zeros are dropped, so its type is decimal(2,1). If exact is true, they are kept, and
// the type is decimal(3,2). Excess fractional digits are rounded, and 1E99BD is NULL.
func decimalLiteral(e *ast.Literal, exact bool) (expr.Expr, error) {
	digits, scale, ok := decimalDigits(e.Text, exact)
	if !ok {
		return nil, diag.At(e.Span(), diag.Syntax, "%q is not a number", e.Text)
	}
	if max(len(digits), scale) > datatype.MaxPrecision {
		keep := datatype.MaxPrecision - max(len(digits)-scale, 0)
		if keep >= 0 {
			v, fits := datatype.ParseDecimal([]byte(e.Text), datatype.MaxPrecision, keep)
			digits, scale, ok = decimalDigits(string(datatype.AppendDecimal(nil, v, keep)), exact)
			ok = ok && fits
		}
		if keep < 0 || !ok {
			return expr.NewLiteral(nil, datatype.Decimal(1, 0), e.Span())
		}
	}
	if digits == "" {
		digits = "0"
	}
	v, err := decimal128.FromString(digits, datatype.MaxPrecision, 0)
	if err != nil {
		return nil, diag.At(e.Span(), diag.Syntax, "%q is not a number", e.Text)
	}
	return expr.NewLiteral(v, datatype.Decimal(max(len(digits), scale, 1), scale), e.Span())
}

// decimalDigits returns the digits of the number s without its point, and the number of digits after the point. It removes trailing fractional zeros
// unless exact is true.
func decimalDigits(s string, exact bool) (digits string, scale int, ok bool) {
	exp := 0
	if i := strings.IndexAny(s, "eE"); i >= 0 {
		var err error
		if exp, err = strconv.Atoi(s[i+1:]); err != nil || exp > 100 || exp < -100 {
			return "", 0, false
		}
		s = s[:i]
	}
	whole, frac, _ := strings.Cut(s, ".")
	digits, scale = whole+frac, len(frac)-exp
	for !exact && scale > 0 && strings.HasSuffix(digits, "0") {
		digits, scale = digits[:len(digits)-1], scale-1
	}
	if scale < 0 {
		digits, scale = digits+strings.Repeat("0", -scale), 0
	}
	digits = strings.TrimLeft(digits, "0")
	if digits == "" && !exact {
		scale = 0
	}
	return digits, scale, strings.Trim(digits, "0123456789") == ""
}

// timeLiteral binds DATE '…' and similar literals. As in Hive, an invalid value is an error.
func timeLiteral(e *ast.Literal, t arrow.DataType, s *funcs.Session) (expr.Expr, error) {
	str, err := expr.NewLiteral(e.Text, datatype.String, e.Span())
	if err != nil {
		return nil, err
	}
	x, err := meaning.NewCast(str, t, e.Span())
	if err != nil {
		return nil, err
	}
	if x = expr.Fold(x, s); expr.IsNull(x) {
		return nil, diag.At(e.Span(), diag.Syntax, "%q is not a valid %s", e.Text, datatype.Name(datatype.WithoutDigits(t)))
	}
	return x, nil
}
