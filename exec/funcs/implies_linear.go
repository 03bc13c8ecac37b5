package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Linear claims that the result is within Slack of the sum of the arguments times their Factors, all taken by their
// Measure, and is NULL if one with a factor is. It claims nothing if that sum does not fit in the result's type.
// So a range of a difference implies a range of each operand.
type Linear struct {
	Factors [3]float64
	Slack   float64
}

// Absolute claims that the result is the only argument without its sign.
type Absolute struct{}

// Measure says how the values of a type count as numbers. Times and intervals count in seconds.
type Measure struct {
	ToDouble Kernel  // nil if the type has no measure
	Limit    float64 // a magnitude up to which results fit in the type
	Step     float64 // the distance between neighbouring integers or decimals
	Rounding float64 // bounds the relative error of an operation in floating point
}

// MeasureOf returns the measure of a type.
func MeasureOf(t arrow.DataType) Measure {
	m := Measure{Limit: 1e15, Rounding: 2e-15}
	switch digits, scale := precision(t); {
	case datatype.IsInteger(t):
		m.Limit, m.Step = math.Ldexp(0.999, bitsOf(t)-1)-1, 1
	case datatype.IsDecimal(t):
		m.Limit, m.Step = 0.9*math.Pow10(digits-scale), math.Pow10(-scale)
	case t.ID() == arrow.FLOAT32:
		m.Limit, m.Rounding = 1e37, 3e-7
	case t.ID() == arrow.FLOAT64:
		m.Limit = 1e37
	case isDate(t):
		m.ToDouble = mapFixed(datatype.Double, func(day int32) float64 { return 86400 * float64(day) })
	case isTZ(t):
		m.ToDouble = zonedToFixed(datatype.Double, func(z datatype.Zoned) float64 { return z.Instant().ToFloat64(9) })
	case isMoment(t), isDayTime(t):
		m.ToDouble = mapFixed(datatype.Double, func(nanos decimal128.Num) float64 { return nanos.ToFloat64(9) })
	}
	if cast, err := CastKernel(t, datatype.Double); err == nil && datatype.IsNumeric(t) {
		m.ToDouble = cast
	}
	return m
}

// ofNumbers returns the Linear of a call that computes with numbers. An integer result is exact unless it truncates.
func ofNumbers(c Call, truncates bool, factors ...float64) Implication {
	var l Linear
	for i, factor := range factors {
		if !datatype.IsNumeric(c.Arg(i).Type) || !datatype.IsNumeric(c.Type()) {
			return nil
		}
		l.Factors[i] = factor
	}
	if truncates || !datatype.IsInteger(c.Type()) {
		l.Slack = MeasureOf(c.Type()).Step
	}
	return l
}

func linearSum(c Call) Implication { return ofNumbers(c, false, 1, 1) }

func linearNegation(Call) Implication { return Linear{Factors: [3]float64{-1}} }

func linearCast(c Call) Implication { return ofNumbers(c, !datatype.IsInteger(c.Arg(0).Type), 1) }

// linearDifference returns the ImplicationRule of a subtraction that is off by at most slack seconds for times.
func linearDifference(slack float64) ImplicationRule {
	return func(c Call) Implication {
		a, b := c.Arg(0).Type, c.Arg(1).Type
		if isDayTime(c.Type()) && datatype.IsZoned(a) == datatype.IsZoned(b) {
			return Linear{[3]float64{1, -1}, slack}
		}
		return ofNumbers(c, false, 1, -1)
	}
}

// constantFactor returns argument i if it is a constant that is far from 0 and from infinity.
func constantFactor(c Call, i int) (float64, bool) {
	n, known := constantNumber(c, i)
	return n, known && math.Abs(n) > 1e-12 && math.Abs(n) < 1e15
}

func linearProduct(c Call) Implication {
	if n, ok := constantFactor(c, 1); ok {
		return ofNumbers(c, false, n)
	}
	if n, ok := constantFactor(c, 0); ok {
		return ofNumbers(c, false, 0, n)
	}
	return nil
}

func linearQuotient(c Call) Implication {
	if n, ok := constantFactor(c, 1); ok {
		return ofNumbers(c, true, 1/n)
	}
	return nil
}

func linearRounding(c Call) Implication {
	places, known := constantNumber(c, 1)
	keepsUnits := c.NumArgs() == 1 || (known && places >= 0)
	if !keepsUnits || !datatype.IsNumeric(c.Type()) {
		return nil
	}
	return Linear{[3]float64{1}, 1}
}

// monthSeconds is the length of the average month. No number of months is half a month off that average.
const monthSeconds = 365.2425 * 86400 / 12

// linearDateDiff allows for the fraction of a unit that date_diff drops.
func linearDateDiff(c Call) Implication {
	u, known := constantUnit(c)
	if !known {
		return nil
	}
	seconds, slack := float64(u.nanos)/nanosPerSecond, 1.0
	if u.months > 0 {
		seconds, slack = float64(u.months)*monthSeconds, 1.5
	}
	if isTZ(c.Arg(1).Type) && !u.withinDay() {
		slack += 26 * 3600 / seconds // it counts by the local clock, and zones have moved across the date line
	}
	return Linear{[3]float64{0, -1 / seconds, 1 / seconds}, slack}
}
