package funcs

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file recognizes Unix times that are in another unit than their function takes.

// UnixUnit is the number of units in a second.
type UnixUnit float64

// UnixUnitOf returns the unit in which a call of f reads its first argument, or 0 if that is no Unix time.
func UnixUnitOf(f *Scalar, c Call) UnixUnit {
	from := c.Arg(0).Type
	if isOfTimes := IsOfTimes(f.Name) || isMoment(c.Type()); !isOfTimes || !datatype.IsNumeric(from) {
		return 0
	}
	if f.Traits.Order != nil {
		if o, _ := f.Traits.Order(c, 0); o.PerSecond > 0 { // the unit holds even if the order does not
			return UnixUnit(o.PerSecond)
		}
	}
	shiftsZone := IsOfTimes(f.Name) && isTimestamp(c.Type()) && c.NumArgs() == 2 && datatype.IsText(c.Arg(1).Type)
	switch {
	case !shiftsZone:
		return 0
	case datatype.IsInteger(from): // see bindZoneShift
		return 1000
	}
	return 1
}

// Correction returns the factor that turns number i into a time of our days, or 1 if it may be right as it is. It
// returns 0 for the usual marks of a missing time, which show no unit.
func (u UnixUnit) Correction(numbers arrow.Array, i int) float64 {
	const year1979, year2001, year2039, year2100 = 3e8, 1e9, 2.2e9, 4.1e9
	n, _ := numberAt(numbers, i)
	if n == 0 || n == -1 {
		return 0
	}
	seconds := n / float64(u)
	for _, factor := range [...]float64{1e3, 1e6, 1e9} {
		if year1979 <= seconds/factor && seconds/factor < year2100 {
			return 1 / factor
		}
		mayBeDuration := factor > 1e3 && n < year2001
		if year2001 <= seconds*factor && seconds*factor < year2039 && !mayBeDuration {
			return factor
		}
	}
	return 1
}

// Advice returns the advice for a call whose number i needs a Correction.
func (u UnixUnit) Advice(call string, numbers arrow.Array, i int) string {
	unit := map[UnixUnit]string{1: "seconds", 1e3: "milliseconds", 1e9: "nanoseconds"}[u]
	n, _ := numberAt(numbers, i)
	factor, when, verb := u.Correction(numbers, i), "in January 1970", "multiply"
	if factor < 1 {
		factor, when, verb = 1/factor, "after the year 9999", "divide"
	}
	return fmt.Sprintf("%s takes %s, so %.0f is %s: %s the number by %.0f", call, unit, n, when, verb, factor)
}
