package funcs

import (
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file has the OrderRules of the functions of times.

const (
	secondsInDay = 86400
	// monthEnd covers the days from the 28th to the 31st, which arithmetic with months may treat as one.
	monthEnd = 4 * secondsInDay
)

// cyclic returns the OrderRule of a part of a time; see Cycle.
func cyclic(first, last int32, seconds int64) OrderRule {
	cycle := &Cycle{first, last, seconds}
	return func(c Call, _ int) (Order, bool) {
		from := c.Arg(0).Type
		return Order{Cycle: cycle, NeedsISO: datatype.IsText(from)}, isDate(from) || isTimestamp(from) || datatype.IsText(from)
	}
}

// floorOrder is the OrderRule of functions that round a time on its own clock. A third argument is an origin.
func floorOrder(c Call, at int) (Order, bool) {
	return Order{OwnClock: true}, isMoment(c.Arg(at).Type) && at < 2
}

// isoTextOrder is the OrderRule of functions that turn a later date or local time into a later one in ISO 8601.
func isoTextOrder(c Call, at int) (Order, bool) {
	from := c.Arg(at).Type
	hasPattern := c.NumArgs() > 2
	return Order{WritesISO: true}, (isDate(from) || isTimestamp(from)) && !hasPattern
}

// monthsOrder returns the order of adding months. The last days of a long month all map to the last day of a short one,
// but keep their time of day.
func monthsOrder(from arrow.DataType) Order {
	return Order{ResultMargin: secondsInDay, OwnClock: true, SessionClock: isLTZ(from)}
}

// constantUnit returns the unit that the first argument names.
func constantUnit(c Call) (timeUnit, bool) {
	u, err := unitArg("", []Arg{c.Arg(0)}, 0)
	return u, err == nil
}

// dateSubOrder is the OrderRule of date_sub(d, n) and date_sub(unit, n, t).
func dateSubOrder(c Call, at int) (Order, bool) {
	o, ok := dateAddOrder(c, at)
	o.Descending = at == 1
	return o, ok
}

// dateAddOrder is the OrderRule of date_add(d, n) and date_add(unit, n, t).
func dateAddOrder(c Call, at int) (Order, bool) {
	if c.NumArgs() == 2 {
		return Order{}, true
	}
	u, known := constantUnit(c)
	switch from := c.Arg(2).Type; {
	case !known || !isMoment(from):
		return Order{}, false
	case u.withinDay():
		return Order{}, true
	case u.months == 0:
		return Order{OwnClock: true}, at == 2
	default:
		return monthsOrder(from), at == 2
	}
}

// daysBetweenOrder is the OrderRule of datediff(a, b).
func daysBetweenOrder(_ Call, at int) (Order, bool) { return Order{Descending: at == 1}, true }

func monthsBetweenOrder(_ Call, at int) (Order, bool) {
	return Order{Descending: at == 1, ArgMargin: monthEnd}, at < 2
}

// dateDiffOrder is the OrderRule of date_diff(unit, a, b), which counts days and longer units on the clock of a.
func dateDiffOrder(c Call, at int) (Order, bool) {
	u, known := constantUnit(c)
	if !known || !isMoment(c.Arg(at).Type) {
		return Order{}, false
	}
	o := Order{Descending: at == 1, OwnClock: at == 1 && !u.withinDay()}
	if u.months > 0 {
		o.ArgMargin = monthEnd
	}
	start := c.Arg(1)
	if at == 1 || u.withinDay() || !isTZ(start.Type) {
		return o, true
	}
	if start.Const != nil && start.Const.IsValid(0) {
		o.Zone = new(zoneCache).get(zonedReader(Vec{Array: start.Const})(0).Zone)
	}
	return o, o.Zone != nil
}

// zoneOrder returns the OrderRule of a function whose second argument is a zone or an offset.
func zoneOrder(o Order) OrderRule {
	return func(c Call, at int) (Order, bool) {
		o := o
		if name, named := constantText(c, 1); named {
			o.Zone = new(zoneCache).get([]byte(name))
		} else if !datatype.IsText(c.Arg(1).Type) {
			o.Zone = time.UTC // like any fixed offset, it never changes
		}
		return o, at == 0 && o.Zone != nil && isMoment(c.Type())
	}
}

// toUnixOrder is the OrderRule of functions that return the seconds since 1970 of a time or string.
func toUnixOrder(c Call, at int) (Order, bool) {
	from := c.Arg(0).Type
	o, ok := Order{NeedsISO: datatype.IsText(from), SessionClock: !datatype.IsZoned(from)}, at == 0
	if o.NeedsISO && c.NumArgs() == 2 {
		o, ok = javaPatternOrder(c, at)
	}
	o.GivesSeconds = true
	return o, ok
}

// fromUnixOrder is the OrderRule of from_unixtime, which returns a string in Hive's dialect and a timestamp with time
// zone in Athena's.
func fromUnixOrder(c Call, at int) (o Order, ok bool) {
	switch {
	case c.NumArgs() == 1:
		o, ok = Order{WritesISO: !isTZ(c.Type())}, true
	case isTZ(c.Type()):
		o, ok = zoneOrder(Order{})(c, at)
	default:
		o, ok = javaPatternOrder(c, at)
	}
	o.FourDigitYears, o.SessionClock, o.TakesSeconds, o.PerSecond = true, true, true, 1
	return o, ok
}

// toTimeOrder is the OrderRule of to_date and to_timestamp.
func toTimeOrder(c Call, at int) (Order, bool) {
	switch from := c.Arg(0).Type; {
	case isMoment(from):
		return Order{}, at == 0
	case c.NumArgs() == 2:
		return patternOrder(javatime.NewSpark)(c, at)
	case datatype.IsText(from):
		return Order{NeedsISO: true, SessionClock: true}, true
	}
	return Order{SessionClock: true, PerSecond: 1}, true
}

// patternOrder returns the OrderRule of a function that parses or formats its first argument with the pattern in its
// second.
func patternOrder(compile func(string) (*javatime.Format, error)) OrderRule {
	return func(c Call, at int) (Order, bool) {
		pattern, known := constantText(c, 1)
		f, err := compile(pattern)
		switch {
		case at != 0 || !known || err != nil:
			return Order{}, false
		case datatype.IsText(c.Arg(0).Type):
			return Order{NeedsISO: true, Pattern: f, SessionClock: true}, f.ReadsISO()
		}
		return Order{FourDigitYears: true, OwnClock: true, WritesISO: f.WritesISO()}, f.WritesSorted()
	}
}

// javaPatternOrder is patternOrder for a patternArg, whose syntax depends on a setting.
func javaPatternOrder(c Call, at int) (Order, bool) {
	o, ok := patternOrder(javatime.New)(c, at)
	if _, inBoth := patternOrder(javatime.NewSimple)(c, at); !inBoth {
		o.Unless = simpleDates
	}
	return o, ok
}

// strptimeOrder is the OrderRule of try_strptime, which may have several patterns.
func strptimeOrder(c Call, at int) (Order, bool) {
	o, ok := patternOrder(javatime.NewPercent)(c, at)
	return o, ok && c.NumArgs() == 2
}

// replaceOrder is the OrderRule of functions that replace a text. Queries remove the T and the Z of ISO times with them.
func replaceOrder(c Call, at int) (Order, bool) {
	old, _ := constantText(c, 1)
	with, known := constantText(c, 2)
	removes := c.NumArgs() == 2 || (known && with == "")
	o := Order{NeedsISO: true, KeepsISO: true, DropsZ: old == "Z" && removes}
	swapsSeparator := (old == "T" && with == " ") || (old == " " && with == "T")
	return o, at == 0 && (swapsSeparator || o.DropsZ)
}

// splitPartOrder is the OrderRule of split_part, with which queries take the date of an ISO time.
func splitPartOrder(c Call, _ int) (Order, bool) {
	separator, _ := constantText(c, 1)
	part, _ := constantNumber(c, 2)
	return Order{NeedsISO: true, KeepsISO: true}, part == 1 && (separator == "T" || separator == " ")
}
