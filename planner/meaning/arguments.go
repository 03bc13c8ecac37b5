package meaning

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// Signature returns the types to which a function casts the given arguments, or an error if it refuses them.
type Signature func([]funcs.Arg) ([]arrow.DataType, error)

// Arguments returns args in the forms in which a function needs them. The caller binds the function to them, and passes
// the call to Result.
func Arguments(args []expr.Expr, uses funcs.Uses, casts Signature) ([]expr.Expr, error) {
	var b builder
	args = b.arguments(args, uses, casts)
	return args, b.err
}

func (b *builder) arguments(args []expr.Expr, uses funcs.Uses, casts Signature) []expr.Expr {
	if !slices.ContainsFunc(args, Has) {
		return args
	}
	asText, given := args, expr.Args(args)
	use := func(i int) funcs.Use { return uses(given, i) }
	args = slices.Clone(args)
	if haveOneUse := len(args) > 1 && use(0) == use(1); haveOneUse {
		b.sharesName = true
		args = b.amongThemselves(args, use(0))
	}
	for i, x := range args {
		args[i] = b.alone(x, use(i))
	}
	args = b.accepted(b.computedTimes(args, casts), casts)
	types, err := casts(expr.Args(args))
	if err != nil {
		return asText // if the function refuses these too, binding the call reports it
	}
	return b.converted(args, types, use)
}

// converted returns args for a function that casts them to types.
func (b *builder) converted(args []expr.Expr, types []arrow.DataType, use func(i int) funcs.Use) []expr.Expr {
	target := func(i int) arrow.DataType {
		if i < len(types) && types[i] != nil {
			return types[i]
		}
		return args[i].Type()
	}
	// An array or map of both host names and numbers holds plain strings.
	var diluted []arrow.DataType
	for i, x := range args {
		isTextColumn := datatype.IsText(x.Type()) && !HasMixed(x) && len(expr.Columns(x)) > 0
		if m := asMixed(target(i)); m != nil && !m.Canonical && isTextColumn && use(i) == funcs.AsCast {
			diluted = append(diluted, m)
		}
	}
	for i, x := range args {
		if t := target(i); slices.Contains(diluted, t) {
			args[i] = b.convert(x, datatype.String)
		} else {
			args[i] = b.argument(x, t, use(i))
		}
	}
	return args
}

// amongThemselves prepares the arguments of a function that compares them with each other.
func (b *builder) amongThemselves(args []expr.Expr, use funcs.Use) []expr.Expr {
	switch use {
	case funcs.Equated:
		return b.compared(args, use, AllowWords) // no word equals a value
	case funcs.Compared:
		return b.compared(args, use, WarnOfWords)
	case funcs.Minimized, funcs.Maximized:
		if areUntyped(args) {
			return args
		}
		args = b.likeOthers(args)
		texts := b.compared(args, funcs.Compared, WarnOfWords)
		if hasWord := !slices.ContainsFunc(texts, isTyped) && slices.ContainsFunc(args, HasMixed); hasWord {
			return texts
		}
	}
	return args
}

// alone prepares an argument before the function has chosen its casts.
func (b *builder) alone(x expr.Expr, use funcs.Use) expr.Expr {
	m := asMixed(x.Type())
	switch {
	case use == funcs.AsTime && isOrdered(x):
		return b.parsable(x, WarnOfWords)
	case m == nil, m.Open:
		return x
	case use == funcs.AllDigits && orderType(m) == datatype.MixedDecimal:
		return b.comparable(x, WarnOfWords)
	case use == funcs.NullTested:
		return b.present(x)
	case use == funcs.AsValue, use == funcs.Minimized, use == funcs.Maximized, use == funcs.AsTime:
		return b.values(x)
	}
	return x
}

// accepted replaces mixed strings by their values if the function refuses strings, but as few as possible. It also
// does so for times that would be cast, since the type of the result depends on theirs.
func (b *builder) accepted(args []expr.Expr, casts Signature) []expr.Expr {
	accepts := func(args []expr.Expr) bool {
		_, err := casts(expr.Args(args))
		return err == nil
	}
	types, err := casts(expr.Args(args))
	values := slices.Clone(args)
	for i, x := range args {
		m := asMixed(x.Type())
		isCast := i < len(types) && types[i] != nil && !datatype.IsText(types[i])
		if castsTime := isCast && m != nil && datatype.IsMoment(m.Value); castsTime || err != nil {
			values[i] = b.values(x)
		}
	}
	if err != nil && !accepts(values) { // a sample cannot tell that all numbers are integers
		values = logical.MapList(args, b.integers)
	}
	if err != nil && !accepts(values) {
		values = logical.MapList(args, func(x expr.Expr) expr.Expr { return b.values(b.like(x, datatype.Bool)) })
	}
	if slices.Equal(values, args) || !accepts(values) {
		return args
	}
	for i, value := range values {
		if err == nil || value == args[i] {
			continue
		}
		values[i] = args[i]
		if !accepts(values) {
			values[i] = value
		}
	}
	return values
}

// argument returns x for a function that casts it to t.
func (b *builder) argument(x expr.Expr, t arrow.DataType, use funcs.Use) expr.Expr {
	if !datatype.HasMeaning(t) {
		return b.operand(x, t, WarnOfWords)
	}
	if use == funcs.Equated || use == funcs.Grouped {
		t = CanonicalType(t)
	}
	x = b.convert(x, t)
	if use == funcs.Equated {
		return b.mapMixed(x, func(x expr.Expr, _ *datatype.Mixed) expr.Expr { return b.present(x) })
	}
	if !use.Orders() {
		return x
	}
	if needsKey := isUntyped(x) || (HasMixed(x) && isNested(x)) || datatype.Contains(t, isTimeText); !needsKey {
		return b.checked(x, use)
	}
	switch use {
	case funcs.Compared:
		if !datatype.Contains(t, datatype.IsUntyped) {
			x = b.comparable(x, WarnOfWords)
		}
		return b.sortKey(x, false)
	case funcs.Minimized, funcs.Maximized:
		return b.keyed(x, use == funcs.Maximized)
	case funcs.ElementsSorted, funcs.ElementMaximized:
		descending := use == funcs.ElementMaximized
		return b.mapParts(x, func(element expr.Expr, _ int) expr.Expr { return b.keyed(element, descending) })
	}
	return x
}
