package deparse

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// sparkDates lists the functions that parse string arguments as dates, and sparkTimes those that parse them as timestamps. Each map value is the number
// of leading arguments that are parsed.
var (
	sparkDates = map[string]int{
		"year": 1, "month": 1, "quarter": 1, "day": 1, "weekofyear": 1, "dayofweek": 1, "day_of_week": 1, "year_of_week": 1, "dayofyear": 1,
		"date_add": 1, "date_sub": 1, "datediff": 2, "add_months": 1, "last_day": 1, "last_day_of_month": 1, "next_day": 1, "trunc": 1,
	}
	sparkTimes = map[string]int{"date_format": 1, "unix_timestamp": 1, "to_unix_timestamp": 1, "months_between": 2, "from_utc_timestamp": 1, "to_utc_timestamp": 1}
)

// sparkPattern matches the time format patterns that have no zone field and give the same output in Spark as in Java.
var sparkPattern = lazyregexp.New(`^(?:yyyy|yy|MMMM|MMM|MM|M|dd|d|HH|H|hh|h|mm|m|ss|s|SSS|a|EEEE|EEE|[^A-Za-z'\[\]{}#]|'[^']*')*$`)

// sparkInts lists, by function, the zero-based positions of arguments that are int in Spark but bigint in winnow.
var sparkInts = map[string][]int{
	"substr": {1, 2}, "lpad": {1}, "rpad": {1}, "repeat": {1}, "space": {0}, "index": {1}, "element_at": {1}, "date_add": {1}, "date_sub": {1},
	"add_months": {1}, "conv": {1, 2}, "elt": {0}, "slice": {1, 2}, "trim_array": {1}, "factorial": {0}, "shiftleft": {1}, "shiftright": {1}, "shiftrightunsigned": {1},
}

// isInt reports whether an integer is a constant or has at most 32 bits.
func isInt(e expr.Expr) bool {
	c, ok := e.(*expr.Call)
	if ok && c.Name == expr.CastName && datatype.IsInteger(c.Args[0].Type()) {
		return isInt(c.Args[0])
	}
	_, constant := e.(*expr.Literal)
	return constant || e.Type().ID() != arrow.INT64
}

// unfit returns the reason why the arguments of c prevent its translation for Spark and Hive, or "" if they do not.
func unfit(c *expr.Call) string {
	if (c.Name == "date_format" || c.Name == "from_unixtime") && len(c.Args) == 2 {
		if l, ok := c.Args[1].(*expr.Literal); ok && !expr.IsNull(l) && !sparkPattern().MatchString(datatype.Text(l.Value, 0)) {
			return "the engine may interpret the pattern differently"
		}
	}
	ints := sparkInts[c.Name]
	if c.T.ID() == arrow.DATE32 && (c.Name == "+" || c.Name == "-") { // of a date and a number of days
		ints = []int{0, 1}
	}
	for _, i := range ints {
		if i < len(c.Args) && datatype.IsInteger(c.Args[i].Type()) && !isInt(c.Args[i]) {
			return "the engine does not accept a bigint for this argument"
		}
	}
	return ""
}

// mapOf returns the template for c, a call of the map function. It returns the zero value unless all keys are constants.
func mapOf(c *expr.Call) how {
	for i := 0; i < len(c.Args); i += 2 {
		if !fits("constant", c.Args[i]) {
			return how{}
		}
	}
	return how{text: "same"}
}

// fieldOf returns the template of a call of getfield. name quotes the name of the field.
func fieldOf(c *expr.Call, name func(string) string) how {
	l, ok := c.Args[1].(*expr.Literal)
	if !ok || expr.IsNull(l) {
		return how{}
	}
	return how{text: "$1." + strings.ReplaceAll(name(datatype.Text(l.Value, 0)), "$", "$$")}
}

// sparkCall returns the Spark template for a call whose translation depends on decimal precisions, on constant arguments, or on strings that are parsed
// as times.
func sparkCall(c *expr.Call) how {
	if why := unfit(c); why != "" {
		return how{refuse: why}
	}
	switch c.Name {
	case "+", "-", "*", "/", "%":
		if len(c.Args) == 2 && datatype.IsDecimal(c.T) {
			return sparkDecimal(c)
		}
	case "named_struct":
		return how{text: "CAST(struct(" + everySecond(len(c.Args)) + ") AS $type)"}
	case "map":
		return mapOf(c)
	case "getfield":
		return fieldOf(c, sparkIdentifier)
	}
	if n := sparkDates[c.Name]; n > 0 {
		return sparkReads(c, n, datatype.Date)
	}
	if n := sparkTimes[c.Name]; n > 0 {
		return sparkReads(c, n, datatype.Timestamp)
	}
	return how{}
}

// sparkReads returns the template of a call whose first n arguments may be strings that are parsed as type t.
func sparkReads(c *expr.Call, n int, t arrow.DataType) how {
	args := append([]expr.Expr{}, c.Args...)
	for i := range min(n, len(args)) {
		if datatype.IsText(args[i].Type()) {
			args[i] = expr.Null(t)
		}
	}
	h := sparkFunctions().find("scalar", c.Name, args)
	if h.text == "same" {
		numbers := make([]string, len(args))
		for i := range args {
			numbers[i] = "$" + strconv.Itoa(i+1)
		}
		h.text = c.Name + "(" + strings.Join(numbers, ", ") + ")"
	}
	for i, a := range c.Args {
		if args[i] != a {
			number := "$" + strconv.Itoa(i+1)
			h.text = strings.ReplaceAll(h.text, number, strings.NewReplacer("$$", "$$", "$1", number).Replace(sparkFromText(t).text))
		}
	}
	return h
}

// sparkDecimal returns the Spark template for arithmetic on decimals. If Spark's result type differs from winnow's but holds all the digits, the
// template casts the result to winnow's type.
func sparkDecimal(c *expr.Call) how {
	a, ok1 := c.Args[0].Type().(*arrow.Decimal128Type)
	b, ok2 := c.Args[1].Type().(*arrow.Decimal128Type)
	if !ok1 || !ok2 {
		return how{refuse: "not supported for these types"}
	}
	var precision, scale int32
	whole := max(a.Precision-a.Scale, b.Precision-b.Scale)
	switch c.Name {
	case "+", "-":
		scale = max(a.Scale, b.Scale)
		precision = whole + scale + 1
	case "*":
		precision, scale = a.Precision+b.Precision+1, a.Scale+b.Scale
	case "/":
		scale = max(6, a.Scale+b.Precision+1)
		precision = a.Precision - a.Scale + b.Scale + scale
	case "%":
		scale = max(a.Scale, b.Scale)
		precision = min(a.Precision-a.Scale, b.Precision-b.Scale) + scale
	}
	if over := precision - datatype.MaxPrecision; over > 0 { // fractional digits are dropped first, down to 6
		precision, scale = datatype.MaxPrecision, max(scale-over, min(scale, 6))
	}
	t, text := c.T.(*arrow.Decimal128Type), "$1 "+c.Name+" $2"
	switch {
	case precision == t.Precision && scale == t.Scale:
		return how{text: text}
	case scale >= t.Scale && c.Name != "/":
		return how{text: "CAST(" + text + " AS $type)"}
	}
	return how{refuse: "the engine's result has a different precision"}
}
