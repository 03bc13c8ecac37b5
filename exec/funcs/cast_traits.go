package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// CastTraits returns the traits of the kernels of CastKernel.
func CastTraits() Traits {
	return Traits{
		NeverFails: always, Trivial: isTrivialCast, Nulls: NullIfFirst, Cost: TextCost, Order: castOrder,
		IgnoresZone: func(c Call) bool { return isLTZ(c.Type()) }, Implies: linearCast,
	}
}

func isTrivialCast(c Call) bool {
	from, to := c.Arg(0).Type, c.Type()
	return (datatype.IsDecimal(from) && datatype.IsDecimal(to)) || (datatype.IsInteger(from) && datatype.IsNumeric(to))
}

// castsAllValues holds for the casts that cannot fail in Athena's dialect.
func castsAllValues(c Call) bool {
	from, to := c.Arg(0).Type, c.Type()
	toDouble := datatype.IsNumeric(from) && to.ID() == arrow.FLOAT64
	toText := datatype.IsInteger(from) && datatype.Equal(to, datatype.String)
	return toDouble || toText || datatype.Equal(from, to)
}

// castOrder is the OrderRule of functions that convert their first argument as CAST does.
func castOrder(c Call, at int) (Order, bool) {
	from, to := c.Arg(0).Type, c.Type()
	zoned, toString := datatype.IsZoned, datatype.Equal(to, datatype.String)
	switch {
	case at != 0:
	case datatype.Equal(from, to), datatype.IsText(from) && toString:
		return Order{KeepsISO: true}, true
	case datatype.IsNumeric(from) && datatype.IsNumeric(to):
		widens := datatype.IsInteger(from) && datatype.IsInteger(to) && bitsOf(from) <= bitsOf(to)
		if widens || datatype.Equal(to, datatype.Double) {
			return Order{}, true
		}
		return Order{Within: fitting(to, 1, 0)}, true
	case datatype.IsNumeric(from) && isTimestamp(to):
		return Order{}, true
	case datatype.IsText(from) && isMoment(to):
		return Order{NeedsISO: true, SessionClock: zoned(to)}, true
	case isMoment(from) && isMoment(to):
		return Order{SessionClock: !isTZ(from) && (zoned(from) || zoned(to)), OwnClock: !zoned(to)}, true
	case isMoment(from) && !zoned(from) && toString:
		return Order{WritesISO: true}, true
	}
	return Order{}, false
}
