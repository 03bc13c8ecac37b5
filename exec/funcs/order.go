package funcs

import (
	"math"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// OrderRule returns how the result of a call follows argument at, whose other arguments are constant. It returns false
// if the call does not keep the order. date_order.go has the rules for times.
type OrderRule func(c Call, at int) (Order, bool)

// Order lets package bounds compute the bounds of a call from those of its argument. The zero value claims that a larger
// argument never has a smaller result, that NULL gives NULL, and that the call has a value between any two arguments for
// which it has one. The fields qualify that.
type Order struct {
	Descending bool
	// Cycle is set if the result is a part of a time that starts again, such as the month.
	Cycle *Cycle

	// Within reports whether a bound is in the range in which the order holds. If it is nil, every bound is.
	Within func(bound arrow.Array, i int) bool
	// FourDigitYears restricts the order to such times.
	FourDigitYears bool
	// Unless reports whether the settings of a statement void the order. It may be nil.
	Unless func(*Ctx) bool
	// ArgMargin and ResultMargin are the seconds within which timestamps may be out of order.
	ArgMargin, ResultMargin int64

	// These name the clocks that the call uses. The order does not hold while they are changed.
	SessionClock bool
	OwnClock     bool           // that of the argument, if it is a timestamp with time zone
	Zone         *time.Location // a resulting timestamp with time zone does not keep the zone of the argument

	TakesSeconds, GivesSeconds bool // the argument, or the result, is in seconds since 1970
	// PerSecond is the number of units in a second if the argument is a time counted from 1970, and 0 otherwise.
	PerSecond float64

	// NeedsISO restricts the order to strings that are times in ISO 8601. Unless Pattern is set, the call takes all or
	// none of the strings of one layout, whatever their fractions and the spellings of their offsets.
	NeedsISO bool
	// Pattern is set if the call only takes the strings that match it.
	Pattern   *javatime.Format
	KeepsISO  bool // the result is an ISO time if the argument is
	DropsZ    bool // the result lacks the offset if that is spelled Z
	WritesISO bool // the result is an ISO time
}

// Cycle describes an INT that ascends with the time, and then starts again.
type Cycle struct {
	First, Last int32
	Seconds     int64 // the least time between the end of a value and its next occurrence
}

// unordered is the OrderRule of functions that keep no order.
func unordered(Call, int) (Order, bool) { return Order{}, false }

// ascending is the OrderRule of functions that keep the order of their first argument.
func ascending(_ Call, at int) (Order, bool) { return Order{}, at == 0 }

// orderedAs is like ascending, with qualifications.
func orderedAs(o Order) OrderRule {
	return func(_ Call, at int) (Order, bool) { return o, at == 0 }
}

// fitting returns an Order.Within for the numbers x for which x*factor+summand is safely in the range of a type.
func fitting(to arrow.DataType, factor, summand float64) func(arrow.Array, int) bool {
	limit := float64(math.MaxFloat32)
	if datatype.IsInteger(to) {
		limit = math.Ldexp(1-1e-9, bitsOf(to)-1) - 1
	}
	return func(a arrow.Array, i int) bool {
		x, ok := numberAt(a, i)
		return ok && math.Abs(x*factor+summand) < limit
	}
}

func bitsOf(t arrow.DataType) int { return t.(arrow.FixedWidthDataType).BitWidth() }

// linearOrder returns the order of a call that computes about x*factor+summand of its argument at.
func linearOrder(c Call, at int, factor, summand float64) (Order, bool) {
	ofNumbers := datatype.IsNumeric(c.Arg(at).Type) && datatype.IsNumeric(c.Type())
	return Order{Descending: factor < 0, Within: fitting(c.Type(), factor, summand)}, ofNumbers && factor != 0
}

func roundingOrder(c Call, at int) (Order, bool) {
	o, ok := linearOrder(c, at, 1, 0)
	return o, ok && c.NumArgs() == 1
}

func negativeOrder(c Call, at int) (Order, bool) { return linearOrder(c, at, -1, 0) }

func sumOrder(c Call, at int) (Order, bool) { return signedOrder(c, at, [2]float64{1, 1}) }

func differenceOrder(c Call, at int) (Order, bool) { return signedOrder(c, at, [2]float64{1, -1}) }

// signedOrder returns the order of a sum whose operands have the given signs.
func signedOrder(c Call, at int, signs [2]float64) (Order, bool) {
	from, other := c.Arg(at).Type, c.Arg(1-at).Type
	switch {
	case isMoment(from) && isYearMonth(other):
		return monthsOrder(from), true
	case isMoment(from) && isMoment(other):
		return Order{Descending: signs[at] < 0, ArgMargin: 1}, true // see hiveSecond
	case isMoment(from):
		return Order{}, signs[at] > 0
	}
	n, known := constantNumber(c, 1-at)
	o, ok := linearOrder(c, at, signs[at], signs[1-at]*n)
	return o, ok && known
}

func productOrder(c Call, at int) (Order, bool) {
	n, known := constantNumber(c, 1-at)
	o, ok := linearOrder(c, at, n, 0)
	return o, ok && known
}

func quotientOrder(c Call, at int) (Order, bool) {
	n, known := constantNumber(c, 1)
	o, ok := linearOrder(c, at, 1/n, 0)
	return o, ok && known && n != 0
}

// prefixOrder returns the OrderRule of substr(s, start, n). The starts from leastStart to 1 mean the first character.
func prefixOrder(leastStart float64) OrderRule {
	return func(c Call, _ int) (Order, bool) {
		start, known := constantNumber(c, 1)
		length, _ := constantNumber(c, 2)
		n := int(min(length, maxCell))
		isPrefix := known && leastStart <= start && start <= 1 && n > 0
		o := Order{Within: asciiHead(n), KeepsISO: n == len(time.DateOnly) || n == len(time.DateTime)}
		return o, isPrefix && datatype.IsText(c.Arg(0).Type)
	}
}

// asciiHead returns a function that reports whether a string begins with more than n ASCII characters or is entirely ASCII. Truncating such a string
// after n characters never splits a character, even if the bound itself was truncated.
func asciiHead(n int) func(arrow.Array, int) bool {
	return func(a arrow.Array, i int) bool {
		text := a.(*array.String).Value(i)
		for k := 0; k < len(text) && k <= n; k++ {
			if text[k] >= utf8.RuneSelf {
				return false
			}
		}
		return true
	}
}
