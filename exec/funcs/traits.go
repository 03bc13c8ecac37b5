package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Traits are what the optimizer and the evaluator may assume about a scalar function. The zero value claims nothing,
// so a missing trait only costs speed. They belong to the entry and not to Bound, so that a function that wraps the
// Bind of another inherits no claims. The tests of package calltest check them on random values.
type Traits struct {
	// NeverFails claims that no row makes the call fail. Exceeded limits do not count, nor do the errors of lambdas and
	// those that all rows have, as for an invalid constant pattern.
	NeverFails Claim
	// Trivial claims that the call neither fails nor warns, and costs less than selecting the rows that need it.
	Trivial Claim
	// OnlyCompares claims that the call treats equal values alike, and that no error or warning can reveal them.
	OnlyCompares Claim
	Nulls        NullRule
	Cost         Cost
	// Order says how the result follows argument at if all others are constant. Conditions on the call then prune.
	// Functions of times must have one, which may be unordered.
	Order OrderRule
	// Implies says what the result reveals about the arguments. Joins on the call then look up their matches.
	Implies ImplicationRule
	// Keeps says what the result preserves of the first argument. Word filters then serve conditions on the call.
	Keeps KeepRule
	// IgnoresZone claims that only the instant of a timestamp with time zone matters.
	IgnoresZone Claim
	ResultZone  ZoneRule
	// Converts is set if the function is a way to write CAST, so that a string that it cannot read causes no warning.
	Converts bool
}

// Call is a bound call, as its traits see it. The arguments have been cast.
type Call interface {
	Type() arrow.DataType
	NumArgs() int
	Arg(i int) Arg
	// ReadsRow reports whether argument i depends on a column.
	ReadsRow(i int) bool
}

// Claim selects the calls of a function for which a trait holds. nil selects none.
type Claim func(Call) bool

// Holds reports whether the claim is made for c.
func (claim Claim) Holds(c Call) bool { return claim != nil && claim(c) }

// NullRule says what a NULL argument does to the result. 0 means that it is not known.
type NullRule uint8

// The rules for NULL.
const (
	NullIfAny   NullRule = iota + 1 // the result is NULL if any argument is
	NullIfFirst                     // the result is NULL if the first argument is
	FalseIfNull                     // the result is false if the only argument is NULL
)

// ZoneRule says where the zone of a resulting timestamp with time zone comes from. 0 means that it is not known.
type ZoneRule uint8

// The rules for zones.
const (
	ZoneByLaterArgs ZoneRule = iota + 1 // the session and the arguments after the first determine it
	ZoneOfLastArg
)

// Cost is a rough estimate in nanoseconds per row, for calls that take or return strings or nested values. It only
// chooses between strategies with the same result. 0 means ParseCost.
type Cost int

// The classes of costs.
const (
	CheapCost   = 2   // arithmetic, a comparison
	TimeCost    = 8   // a part of a time
	TextCost    = 20  // one pass over a short text
	ParseCost   = 60  // parsing or formatting a string
	PatternCost = 200 // a regular expression, a lambda
)

// with returns f with the given traits.
func (f Scalar) with(t Traits) Scalar {
	f.Traits = t
	return f
}

func always(Call) bool { return true }

// withConstants holds if only the first argument differs between rows.
func withConstants(c Call) bool {
	for i := 1; i < c.NumArgs(); i++ {
		if c.ReadsRow(i) {
			return false
		}
	}
	return c.NumArgs() > 0
}

func returnsFloat(c Call) bool { return datatype.IsFloating(c.Type()) }

// constantText returns argument i if it is a constant string.
func constantText(c Call, i int) (string, bool) {
	if i >= c.NumArgs() {
		return "", false
	}
	return constText([]Arg{c.Arg(i)}, 0)
}

// constantNumber returns argument i if it is a constant number.
func constantNumber(c Call, i int) (float64, bool) {
	if i >= c.NumArgs() || c.Arg(i).Const == nil || !datatype.IsNumeric(c.Arg(i).Type) {
		return 0, false
	}
	return numberAt(c.Arg(i).Const, 0)
}

// AggTraits are what the optimizer may assume about an aggregate. The zero value claims nothing.
type AggTraits struct {
	// IgnoresOrder claims that the order of the rows changes the result at most by rounding.
	IgnoresOrder bool
	// MergedBy names the aggregate that computes the result from the results for parts of the rows.
	MergedBy string
	// Counts is set if the result without rows is 0, although that of MergedBy is NULL.
	Counts bool
	// Extreme is set if the result is the least or the largest value of the only argument.
	Extreme Extreme
}

// MergesInAnyOrder reports whether the aggregate only adds or selects values, whatever their order. Its result is then
// repeatable, except that sums of floating-point numbers round.
func (t AggTraits) MergesInAnyOrder() bool { return t.IgnoresOrder && t.MergedBy != "" }

// Extreme is an end of the order of values. 0 is neither.
type Extreme uint8

// The extremes.
const (
	Least Extreme = iota + 1
	Largest
)

// AggregateTraits returns the traits of the aggregate called name.
func AggregateTraits(name string) AggTraits {
	if f := FindAggregate(name); f != nil {
		return f.Traits
	}
	return AggTraits{}
}
