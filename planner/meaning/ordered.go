package meaning

import (
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/textorder"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file has the forms of datatype.Ordered. The values decide while the statement runs; see package textorder.

var (
	beginsWithYear = lazyregexp.New(`^(19|20)\d\d-`)
	reference      = lazyregexp.New(`^\pL[^(]*$`) // unlike a call or _c0
)

func asOrdered(t arrow.DataType) *datatype.Ordered {
	o, _ := t.(*datatype.Ordered)
	return o
}

func isOrdered(x expr.Expr) bool { return asOrdered(x.Type()) != nil }

func isTimeText(t arrow.DataType) bool {
	o := asOrdered(t)
	return o != nil && o.Order != datatype.TextOrder
}

// isTime reports whether x is known to hold whole times. The time of a log may also be a number.
func isTime(x expr.Expr) bool {
	o := asOrdered(x.Type())
	return isTimeText(x.Type()) && !o.OfLog && o.Order != datatype.AnyOrder && !textorder.IsYearless(o.Order)
}

func isLogTime(x expr.Expr) bool { return isOrdered(x) && asOrdered(x.Type()).OfLog }

// named returns the type of x with the name by which the statement calls x, so that the cast in a warning can be pasted.
func (b *builder) named(x expr.Expr) *datatype.Ordered {
	o := *asOrdered(x.Type())
	name := expr.Written(x)
	switch function, isKeyed := strings.CutSuffix(name, "."+original); {
	case b.sharesName, b.inLambda:
	case isKeyed && (function == "min" || function == "max"):
		o.Column = function + "(" + o.Column + ")"
	case !strings.Contains(name, original) && reference().MatchString(name):
		o.Column = name
	}
	return &o
}

// orderKey returns the key that sorts x as the strings of o. Words get a prefix; see afterTimes.
func (b *builder) orderKey(x expr.Expr, o *datatype.Ordered, wordPrefix string) expr.Expr {
	return b.call(funcs.OrderKey, b.plain(x), expr.String(o.Order), expr.String(o.Column),
		expr.String(strconv.FormatBool(!b.onlyArranges)), expr.String(wordPrefix))
}

// afterTimes returns the prefix with which the words among the strings of o follow all times.
func afterTimes(o *datatype.Ordered, descending bool) string {
	switch {
	case o.HasDefaults:
		return ""
	case descending:
		return "!"
	}
	return "~"
}

// AreOrderedTexts reports whether args are strings that NewCall compares by their order, two at a time.
func AreOrderedTexts(args []expr.Expr) bool {
	isOther := func(x expr.Expr) bool { return isTyped(x) || (HasMixed(x) && !isUntyped(x)) }
	return slices.ContainsFunc(args, isOrdered) && !slices.ContainsFunc(args, isOther)
}

// BesideDates returns the operands of a test of order, which has three if it is BETWEEN. The strings that mayBeTimes
// selects count as times if they meet a date, although no sample has shown any.
func BesideDates(operator string, args []expr.Expr, mayBeTimes func(expr.Expr) bool) ([]expr.Expr, error) {
	var b builder
	if slices.ContainsFunc(args, isDate) {
		args = logical.MapList(args, func(x expr.Expr) expr.Expr {
			if isPlain := x.Type() == datatype.String; isUntyped(x) || (isPlain && mayBeTimes(x)) {
				return b.labelled(x, &datatype.Ordered{Column: expr.Written(x), Order: datatype.TimeOrder})
			}
			return x
		})
		for i := 1; i < len(args); i++ {
			own := operator
			if isLowerBound := len(args) == 3 && i == 1; isLowerBound {
				own = mirrored(operator)
			}
			args[0], args[i] = b.offsetChecked(args[0], own, args[i]), b.offsetChecked(args[i], mirrored(own), args[0])
		}
	}
	return args, b.err
}

// mirrored returns the operator for swapped operands.
func mirrored(operator string) string {
	return strings.NewReplacer("<", ">", ">", "<").Replace(operator)
}

// offsetChecked returns x, with advice on its offset if it is a time as text and bound is a fixed timestamp.
func (b *builder) offsetChecked(x expr.Expr, operator string, bound expr.Expr) expr.Expr {
	isFixed := len(expr.Columns(bound)) == 0 && !eventtime.UsesNow(bound)
	if !isTimeText(x.Type()) || !datatype.IsTimestamp(bound.Type()) || !isFixed {
		return x
	}
	o := b.named(x)
	return b.labelled(b.call(funcs.OffsetCheck, b.plain(x), b.cast(bound, datatype.String), expr.String(o.Order),
		expr.String(o.Column), expr.String(operator)), x.Type())
}

// against returns the two operands for an operator such as <. A plain string may be only the beginning of a time, so it
// has no key of its own.
func (b *builder) against(operator string, args []expr.Expr) []expr.Expr {
	at := slices.IndexFunc(args, isOrdered)
	x, other, o := args[at], args[1-at], b.named(args[at])
	joinsNumbers := !isTimeText(o) && len(expr.Columns(other)) > 0
	if isOrdered(other) || joinsNumbers { // a join can look up keys
		return args
	}
	if at == 1 {
		operator = mirrored(operator)
	}
	args = []expr.Expr{expr.Int(0), expr.Int(0)}
	args[at] = b.call(funcs.OrderAgainst, b.plain(x), b.plain(other), expr.String(o.Order), expr.String(o.Column),
		expr.String(operator), expr.String(strconv.FormatBool(eventtime.IsOnSessionClock(other))))
	if o.HasDefaults {
		asText := b.call("compare_parts", b.call("array", b.plain(x)), b.call("array", b.plain(other)))
		args[at] = b.call("coalesce", args[at], asText)
	}
	return args
}

// comparedKeys returns the keys of strings for which AreOrderedTexts holds.
func (b *builder) comparedKeys(args []expr.Expr) []expr.Expr {
	first := asOrdered(args[slices.IndexFunc(args, isOrdered)].Type())
	return logical.MapList(args, func(x expr.Expr) expr.Expr {
		o := *first // with one name and one first month, all are checked against each other
		if own := asOrdered(x.Type()); own != nil && !textorder.IsYearless(own.Order) {
			o.Order = own.Order
		}
		return b.orderKey(x, &o, "")
	})
}

// inISO returns x in a notation that CAST reads. If exactly is set, CAST also applies the offset.
func (b *builder) inISO(x expr.Expr, exactly bool) expr.Expr {
	if !isTimeText(x.Type()) {
		return x
	}
	return b.call(funcs.ISOTime, x, expr.String(asOrdered(x.Type()).Order), expr.String(strconv.FormatBool(exactly)))
}

// parsable returns x for a cast to a time, or for a function that parses it like one.
func (b *builder) parsable(x expr.Expr, rule WordRule) expr.Expr {
	if isLogTime(x) && rule == WarnOfWords {
		return b.call(funcs.ParsableTime, b.inISO(x, false))
	}
	return b.inISO(x, false)
}

// computedTimes returns args with timestamps in the place of times as text, if the function refuses strings, or would
// read two times as numbers to subtract them.
func (b *builder) computedTimes(args []expr.Expr, casts Signature) []expr.Expr {
	if !slices.ContainsFunc(args, isTime) {
		return args
	}
	types, err := casts(expr.Args(args))
	takesNumbers := len(args) == 2 && isTime(args[0]) && isTime(args[1]) && slices.Contains(types, datatype.Double)
	if err == nil && !takesNumbers {
		return args
	}
	times := logical.MapList(args, func(x expr.Expr) expr.Expr {
		if !isTime(x) {
			return x
		}
		m := &datatype.Mixed{Value: datatype.Timestamp, Column: asOrdered(x.Type()).Column}
		return b.parse(b.inISO(x, true), m, m.Value, WarnOfWords)
	})
	if _, err := casts(expr.Args(times)); err != nil {
		return args
	}
	return times
}

// besideTimes returns the operands of a comparison with a date or a timestamp. A log's time such as "May  1 10:00:08"
// would select all rows or none, so it is an error.
func (b *builder) besideTimes(args []expr.Expr, use funcs.Use) []expr.Expr {
	isNumber := func(x expr.Expr) bool { return datatype.IsNumeric(x.Type()) }
	lacksYear := func(x expr.Expr) bool { return isLogTime(x) && textorder.IsYearless(asOrdered(x.Type()).Order) }
	meetsUnixTime := slices.ContainsFunc(args, isNumber) && slices.ContainsFunc(args, lacksYear)
	if !slices.ContainsFunc(args, isDate) && !meetsUnixTime {
		return args
	}
	hasClock := func(x expr.Expr) bool { return !isOrdered(x) && x.Type().ID() != arrow.DATE32 }
	return logical.MapList(args, func(x expr.Expr) expr.Expr {
		read := x
		if use == funcs.Compared {
			read = b.inISO(x, slices.ContainsFunc(args, hasClock))
		}
		if isLogTime(x) {
			return b.call(funcs.SortableTime, read)
		}
		return read
	})
}

// forTimeFunction returns the arguments of a function. One that reads only the clock can do without the year that
// syslog lacks, and the functions of Unix times take an instant, so that no offset is lost.
func (b *builder) forTimeFunction(function string, args []expr.Expr) []expr.Expr {
	if len(args) != 1 || !isTimeText(args[0].Type()) {
		return args
	}
	switch name := dialect.PlainName(function); {
	case !isTime(args[0]):
	case strings.HasSuffix(name, "unix_timestamp"):
		return []expr.Expr{b.cast(b.inISO(args[0], false), datatype.TimestampLTZ)}
	case name == "to_unixtime":
		return []expr.Expr{b.cast(b.inISO(args[0], false), datatype.WithDigits(datatype.TimestampTZ, 9))}
	case name == "to_epoch_milli":
		return []expr.Expr{b.inISO(args[0], true)}
	}
	if !isLogTime(args[0]) || !slices.Contains([]string{"hour", "minute", "second"}, dialect.PlainName(function)) {
		return args
	}
	const monthAndDay = `^[A-Z][a-z]{2} +\d\d? (\d\d:)`
	dated := b.call("regexp_replace", args[0], expr.String(monthAndDay), expr.String("1970-01-01 $1"))
	return []expr.Expr{b.labelled(dated, args[0].Type())}
}

func isDate(x expr.Expr) bool {
	if m := asMixed(x.Type()); m != nil {
		return datatype.IsMoment(m.Value)
	}
	text, _ := expr.LiteralText(x)
	return datatype.IsMoment(x.Type()) || beginsWithYear().MatchString(text)
}

// Matched returns the operand x of LIKE or RLIKE.
func Matched(x expr.Expr, patterns []expr.Expr) (expr.Expr, error) {
	seeksYear := func(pattern expr.Expr) bool {
		text, _ := expr.LiteralText(pattern)
		return beginsWithYear().MatchString(strings.TrimLeft(text, "^%"))
	}
	var b builder
	if isLogTime(x) && slices.ContainsFunc(patterns, seeksYear) {
		x = b.call(funcs.SortableTime, x)
	}
	return x, b.err
}
