package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// intWidth returns the number of decimal digits of an integer type, which Hive uses as its precision; 0 for other types.
func intWidth(t arrow.DataType) int {
	switch t.ID() {
	case arrow.INT8:
		return 3
	case arrow.INT16:
		return 5
	case arrow.INT32:
		return 10
	case arrow.INT64:
		return 19
	}
	return 0
}

// precision returns the precision and scale of a decimal or integer type. Integers have scale 0.
func precision(t arrow.DataType) (p, s int) {
	if d, ok := t.(*arrow.Decimal128Type); ok {
		return int(d.Precision), int(d.Scale)
	}
	return intWidth(t), 0
}

// commonDecimal returns a decimal type for the values of both types, each an integer or decimal. If 38 digits are not enough, the result has fewer
// decimal places.
func commonDecimal(a, b arrow.DataType) arrow.DataType {
	p1, s1 := precision(a)
	p2, s2 := precision(b)
	whole := max(p1-s1, p2-s2)
	s := min(max(s1, s2), datatype.MaxPrecision-whole)
	return datatype.Decimal(whole+s, s)
}

// commonNumber returns the common type of two numeric types. For two integers, it is the wider type. If one type is decimal and neither is
// floating-point, it is a decimal. Hive treats float as wider than decimal, so 1.0 - x is a float if x is a float. For a float and an integer, the
// result is the type passed as intFloat.
func commonNumber(a, b, intFloat arrow.DataType) arrow.DataType {
	fa, fb := datatype.IsFloating(a), datatype.IsFloating(b)
	switch {
	case fa && fb:
		if a.ID() == arrow.FLOAT32 && b.ID() == arrow.FLOAT32 {
			return datatype.Float
		}
		return datatype.Double
	case fa || fb:
		switch {
		case a.ID() == arrow.FLOAT64 || b.ID() == arrow.FLOAT64:
			return datatype.Double
		case datatype.IsDecimal(a) || datatype.IsDecimal(b):
			return datatype.Float
		}
		return intFloat
	case datatype.IsDecimal(a) || datatype.IsDecimal(b):
		return commonDecimal(a, b)
	case intWidth(a) >= intWidth(b):
		return a
	}
	return b
}

func isVoid(t arrow.DataType) bool { return t.ID() == arrow.NULL }

func isTimestamp(t arrow.DataType) bool { _, ok := t.(*datatype.TimestampType); return ok }

func isLTZ(t arrow.DataType) bool { _, ok := t.(*datatype.TimestampLTZType); return ok }

func isDayTime(t arrow.DataType) bool { _, ok := t.(*datatype.DayTimeType); return ok }

func isYearMonth(t arrow.DataType) bool { return t.ID() == arrow.INTERVAL_MONTHS }

func isInterval(t arrow.DataType) bool { return isDayTime(t) || isYearMonth(t) }

func isDate(t arrow.DataType) bool { return t.ID() == arrow.DATE32 }

func noCommon(a, b arrow.DataType) *diag.Error {
	return diag.Errorf(diag.Type, "%s and %s have no common type", datatype.Name(a), datatype.Name(b)).WithHint("use CAST to specify which is meant")
}

// CommonArith returns the type in which two operands are added, subtracted, multiplied or divided. Two integers use the wider type, strings use double,
// and an exact number combined with a float or double uses that floating-point type.
func CommonArith(a, b arrow.DataType) (arrow.DataType, error) {
	if isVoid(a) {
		a, b = b, a
	}
	if datatype.IsText(a) {
		a = datatype.Double
	}
	if datatype.IsText(b) {
		b = datatype.Double
	}
	switch {
	case isVoid(b) && (isVoid(a) || datatype.IsNumeric(a)):
		return a, nil
	case datatype.IsNumeric(a) && datatype.IsNumeric(b):
		return commonNumber(a, b, datatype.Float), nil
	}
	return nil, noCommon(a, b)
}

// CommonCompare returns the type to which two values are cast for comparison. A string and a number or boolean are compared as double. A string and a
// date or timestamp are compared as that date or timestamp type. A date and a timestamp are compared as timestamp, and a date and a number as string.
// Arrays and structs are compared element by element. The error is a *diag.Error with code Type.
func CommonCompare(a, b arrow.DataType) (arrow.DataType, error) {
	if isVoid(a) {
		a = b
	} else if isVoid(b) {
		b = a
	}
	if isTZ(a) && (isMoment(b) || datatype.IsText(b)) || isTZ(b) && (isMoment(a) || datatype.IsText(a)) {
		return datatype.TimestampLTZ, nil // whatever the clocks show
	}
	if datatype.IsTimeOfDay(a) && datatype.IsTimeOfDay(b) && (isTimeTZ(a) || isTimeTZ(b)) {
		return datatype.TimestampLTZ, nil // see castTime
	}
	if datatype.Equal(a, b) {
		return datatype.WithMeanings(a, a, b), nil
	}
	if t := oneWay(a, b, compareTo); t != nil {
		return datatype.WithMeanings(t, a, b), nil
	}
	if t, err := commonNested(a, b, CommonCompare); t != nil || err != nil {
		return t, err
	}
	return nil, noCommon(a, b).WithHint("they cannot be compared; use CAST to specify what is meant")
}

// oneWay returns f(a, b) or, if that is nil, f(b, a).
func oneWay(a, b arrow.DataType, f func(a, b arrow.DataType) arrow.DataType) arrow.DataType {
	if t := f(a, b); t != nil {
		return t
	}
	return f(b, a)
}

// compareTo applies the rules of CommonCompare for one order of the operands.
func compareTo(a, b arrow.DataType) arrow.DataType {
	text := datatype.IsText(b)
	switch {
	case datatype.IsText(a) && text:
		return datatype.String
	case datatype.IsNumeric(a) && datatype.IsNumeric(b):
		return commonNumber(a, b, datatype.Double)
	case datatype.IsNumeric(a) && text, a.ID() == arrow.BOOL && (text || datatype.IsNumeric(b)):
		return datatype.Double
	case isDate(a) && datatype.IsNumeric(b):
		return datatype.String
	case (isDate(a) || isTimestamp(a) || isLTZ(a) || isInterval(a) || a.ID() == arrow.BINARY) && text:
		return datatype.WithoutDigits(a)
	case isTime(a) && text:
		return datatype.WithDigits(a, max(digitsOr(a), datatype.StoredDigits))
	case isTime(a) && isTime(b):
		return commonTime(a, b)
	case isTimestamp(a) && isTimestamp(b):
		return WithRoomFor(a, b)
	case isTimestamp(a) && isDate(b), isLTZ(a) && (isDate(b) || isTimestamp(b)):
		return a
	}
	return nil
}

// CommonBranch returns the common type of values from several sources: branches of CASE, IF and COALESCE, elements of array(), inputs of UNION. A string
// combined with any other type except boolean gives a string. The error is a *diag.Error with code Type.
func CommonBranch(types ...arrow.DataType) (arrow.DataType, error) {
	if len(types) == 0 {
		return datatype.Void, nil
	}
	common := types[0]
	for _, t := range types[1:] {
		var err error
		if common, err = commonBranch(common, t); err != nil {
			return nil, err
		}
	}
	return common, nil
}

func commonBranch(a, b arrow.DataType) (arrow.DataType, error) {
	if datatype.Equal(a, b) {
		return datatype.WithMeanings(a, a, b), nil
	}
	if t := oneWay(a, b, branchTo); t != nil {
		return datatype.WithMeanings(t, a, b), nil
	}
	if t, err := commonNested(a, b, commonBranch); t != nil || err != nil {
		return t, err
	}
	return nil, noCommon(a, b)
}

// branchTo applies the rules of commonBranch for one order of the operands.
func branchTo(a, b arrow.DataType) arrow.DataType {
	timed := isMoment(b)
	switch {
	case isVoid(b):
		return a
	case datatype.IsText(a) && datatype.IsText(b):
		return commonText(a, b)
	case datatype.IsNumeric(a) && datatype.IsNumeric(b):
		return commonNumber(a, b, datatype.Float)
	case datatype.IsText(a) && (datatype.IsNumeric(b) || timed), datatype.IsNumeric(a) && timed:
		return datatype.String
	case datatype.IsText(a) && datatype.IsTimeOfDay(b):
		return datatype.String
	case datatype.IsTimeOfDay(a) && datatype.IsTimeOfDay(b):
		return commonTime(a, b)
	case isTimestamp(a) && (isDate(b) || isTimestamp(b)), isLTZ(a) && (isDate(b) || isTimestamp(b)), isTZ(a) && timed:
		return WithRoomFor(a, b)
	}
	return nil
}

// commonText returns the type with the greater length if a and b are both varchar or both char. Otherwise it returns string.
func commonText(a, b arrow.DataType) arrow.DataType {
	switch a := a.(type) {
	case *datatype.Varchar:
		if b, ok := b.(*datatype.Varchar); ok {
			return &datatype.Varchar{N: max(a.N, b.N)}
		}
	case *datatype.Char:
		if b, ok := b.(*datatype.Char); ok {
			return &datatype.Char{N: max(a.N, b.N)}
		}
	}
	return datatype.String
}

// commonNested returns the common type of two nested types, by applying common to their element, key, value or field types. It returns nil if the types
// have different shapes. Struct fields are matched by position and keep their names from a.
func commonNested(a, b arrow.DataType, common func(a, b arrow.DataType) (arrow.DataType, error)) (arrow.DataType, error) {
	switch a := a.(type) {
	case *arrow.MapType:
		if b, ok := b.(*arrow.MapType); ok {
			k, err := common(a.KeyType(), b.KeyType())
			if err != nil {
				return nil, err
			}
			v, err := common(a.ItemType(), b.ItemType())
			if err != nil {
				return nil, err
			}
			return datatype.Map(k, v), nil
		}
	case *arrow.ListType:
		if b, ok := b.(*arrow.ListType); ok {
			e, err := common(a.Elem(), b.Elem())
			if err != nil {
				return nil, err
			}
			return datatype.Array(e), nil
		}
	case *arrow.StructType:
		if b, ok := b.(*arrow.StructType); ok && !datatype.HasUnion(a) && !datatype.HasUnion(b) && len(a.Fields()) == len(b.Fields()) {
			fields := make([]arrow.Field, len(a.Fields()))
			for i, f := range a.Fields() {
				t, err := common(f.Type, b.Field(i).Type)
				if err != nil {
					return nil, err
				}
				fields[i] = arrow.Field{Name: f.Name, Type: t}
			}
			return datatype.Struct(fields...), nil
		}
	}
	return nil, nil
}

// CanImplicit reports whether values of the first type can be converted to the second without an explicit CAST, as happens for function arguments, CASE
// branches and INSERT.
func CanImplicit(from, to arrow.DataType) bool {
	switch {
	case isVoid(from) || datatype.Equal(from, to):
		return true
	case datatype.IsText(to):
		return !datatype.IsNested(from) && from.ID() != arrow.BOOL && from.ID() != arrow.BINARY
	case datatype.IsInteger(from):
		return intWidth(from) <= intWidth(to) || datatype.IsFloating(to) || datatype.IsDecimal(to)
	case from.ID() == arrow.FLOAT32:
		return datatype.IsFloating(to) || datatype.IsDecimal(to)
	case from.ID() == arrow.FLOAT64, datatype.IsText(from):
		return to.ID() == arrow.FLOAT64 || datatype.IsDecimal(to)
	case datatype.IsDecimal(from):
		return datatype.IsDecimal(to)
	case isDate(from) || isTimestamp(from):
		return isTimestamp(to) && isTimestamp(from)
	case datatype.IsTimeOfDay(from):
		return datatype.IsTimeOfDay(to)
	case isTZ(from):
		return isTZ(to)
	case datatype.IsNested(from):
		return nestedImplicit(from, to)
	}
	return false
}

func nestedImplicit(from, to arrow.DataType) bool {
	if from.ID() != to.ID() {
		return false
	}
	ok := true
	_, err := commonNested(from, to, func(f, t arrow.DataType) (arrow.DataType, error) {
		ok = ok && CanImplicit(f, t)
		return t, nil
	})
	return ok && err == nil
}

// adjusted returns decimal(p,s). If p exceeds 38, it reduces the scale, but not below six, like Hive's HiveDecimalUtils.adjustPrecScale.
func adjusted(p, s int) arrow.DataType {
	if p <= datatype.MaxPrecision {
		return datatype.Decimal(p, s)
	}
	whole := p - s
	return datatype.Decimal(datatype.MaxPrecision, max(datatype.MaxPrecision-whole, min(s, 6)))
}

// DecimalResult returns the type of a op b for decimals, by the rules of Hive. op is one of + - * / %. Integers count as decimals.
func DecimalResult(op string, a, b arrow.DataType) arrow.DataType {
	p1, s1 := precision(a)
	p2, s2 := precision(b)
	s := max(s1, s2)
	switch op {
	case "*":
		return adjusted(p1+p2+1, s1+s2)
	case "/":
		s = max(6, s1+p2+1)
		return adjusted(p1-s1+s2+s, s)
	case "%":
		return adjusted(min(p1-s1, p2-s2)+s, s)
	}
	return adjusted(max(p1-s1, p2-s2)+s+1, s)
}

// asDecimal returns the decimal type that argument a has in decimal arithmetic. As in Hive, the precision of a constant integer is its number of digits:
// 1.5+1 is decimal(3,1).
func asDecimal(a Arg) arrow.DataType {
	if datatype.IsDecimal(a.Type) {
		return a.Type
	}
	if isVoid(a.Type) {
		return datatype.Decimal(1, 0)
	}
	digits := intWidth(a.Type)
	if a.Const != nil && !a.Const.IsNull(0) {
		digits = len(a.Const.ValueStr(0))
		if a.Const.ValueStr(0)[0] == '-' {
			digits--
		}
	}
	return datatype.Decimal(digits, 0)
}

// int64At returns value i of an integer array.
func int64At(a arrow.Array, i int) int64 {
	switch a := a.(type) {
	case *array.Int8:
		return int64(a.Value(i))
	case *array.Int16:
		return int64(a.Value(i))
	case *array.Int32:
		return int64(a.Value(i))
	case *array.Int64:
		return a.Value(i)
	}
	return 0
}
