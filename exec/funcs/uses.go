package funcs

import (
	"slices"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Use is what a function does with an argument that it accepts as a string, where its casts do not show that. It
// decides what the function gets for a string with a meaning, such as datatype.Mixed. TestWordsChangeNoOtherRows fails
// for a function that lacks one.
type Use uint8

// The uses of an argument.
const (
	AsCast           Use = iota // it is cast, read as text, or passed on
	AsValue                     // the result depends on its type, as a sum does
	AsTime                      // likewise, and a string is parsed as a time
	AllDigits                   // it is cast to double, but the result may need the last digits of a long ID
	Returned                    // the result has the same value
	NullTested                  // the function asks whether it is NULL
	Equated                     // it, or its parts, are tested for equality with the other arguments
	Grouped                     // it is a key, which is tested for equality with others of its kind
	Compared                    // its order against the other arguments is the result
	Minimized                   // the least one is chosen
	Maximized                   // the greatest one is chosen
	ElementsSorted              // the elements of the array are sorted, or the least is chosen
	ElementMaximized            // the greatest element is chosen
)

// Orders reports whether the result depends on the order of the values.
func (u Use) Orders() bool { return u >= Compared }

// Uses returns the Use of args[i].
type Uses func(args []Arg, i int) Use

// UsesOf returns the uses that the scalar function or aggregate called name declares. A dialect's variant of a function
// has those of the function, unless it declares its own.
func UsesOf(name string) Uses {
	for _, name := range []string{name, dialect.PlainName(name)} {
		if f := FindScalar(name); f != nil && f.Uses != nil {
			return f.Uses
		}
		if f := FindAggregate(name); f != nil && f.Uses != nil {
			return f.Uses
		}
	}
	return AsCast.Each
}

// using returns f with the given uses.
func (f Scalar) using(uses Uses) Scalar {
	f.Uses = uses
	return f
}

// Each gives all arguments the use u.
func (u Use) Each([]Arg, int) Use { return u }

func (u Use) first(_ []Arg, i int) Use         { return u.when(i == 0) }
func (u Use) last(args []Arg, i int) Use       { return u.when(i == len(args)-1) }
func (u Use) beforeLast(args []Arg, i int) Use { return u.when(i == len(args)-2) }
func (u Use) keys(_ []Arg, i int) Use          { return u.when(i%2 == 0) }

// sole applies unless there are further arguments, such as a pattern for parsing the first.
func (u Use) sole(args []Arg, _ int) Use { return u.when(len(args) == 1) }

// amongNumbers applies unless an argument is a time or an interval.
func (u Use) amongNumbers(args []Arg, _ int) Use {
	isOther := func(a Arg) bool { return !datatype.IsText(a.Type) && !datatype.IsNumeric(a.Type) }
	return u.when(!slices.ContainsFunc(args, isOther))
}

// inContainer applies unless the first argument is a string.
func (u Use) inContainer(args []Arg, _ int) Use { return u.when(datatype.IsNested(args[0].Type)) }

func (u Use) when(applies bool) Use {
	if applies {
		return u
	}
	return AsCast
}

func extremeUse(greatest bool) Use {
	if greatest {
		return Maximized
	}
	return Minimized
}

// equatedWithoutCasts is for a function to which values of different types are never equal.
func equatedWithoutCasts(args []Arg, _ int) Use {
	if slices.ContainsFunc(args, func(a Arg) bool { return datatype.IsInteger(a.Type) }) {
		return AsValue
	}
	return Equated
}
