package deparse

import (
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// trinoCall returns the Trino template for an operator or call whose translation depends on precisions or on whether a value can be NaN.
func trinoCall(c *expr.Call) how {
	bits := map[arrow.Type]int{arrow.INT8: 8, arrow.INT16: 16, arrow.INT32: 32}[c.T.ID()] // of an integer that winnow wraps, and Trino does not
	switch c.Name {
	case "athena:" + funcs.JSONByPath:
		return trinoJSONByPath(c)
	case funcs.JSONProblem: // it guards a DEFAULT, which the engine evaluates when it sees fit
		return how{text: "true"}
	case "athena:" + funcs.JSONUniqueObject: // the engine always refuses repeated keys
		return trinoJSONMade(c, "json_object")
	case "athena:" + funcs.JavaPattern:
		return how{text: "$1"}
	case "athena:json_object", "athena:json_array":
		return trinoJSONMade(c, strings.TrimPrefix(c.Name, "athena:"))
	case "negative", "abs", "pmod":
		if bits > 0 {
			return how{text: trinoWrapping(c)}
		}
	case "+", "-", "*", "/", "%":
		if !datatype.IsDecimal(c.T) && strings.Contains("/%", c.Name) && isDivisor(c.Args[1]) {
			return how{text: "$1 " + c.Name + " $2"}
		}
		if len(c.Args) == 2 && datatype.IsDecimal(c.T) {
			return trinoDecimal(c)
		}
		if bits > 0 && c.Name != "/" && c.Name != "%" && len(c.Args) == 2 {
			if lo, hi := bounds(c); lo < -math.Ldexp(1, bits-1) || hi >= math.Ldexp(1, bits-1) {
				return how{text: wrapped("CAST($1 AS bigint) "+c.Name+" $2", c.T)}
			}
		}
	case "athena:cast":
		return trinoOwnCast("CAST", c.Args[0].Type(), c.T)
	case "athena:try_cast":
		return trinoOwnCast("TRY_CAST", c.Args[0].Type(), c.T)
	case "interval_of_seconds", "interval_of_months":
		if n, ok := c.Args[0].(*expr.Call); !ok || n.Name != expr.CastName || !datatype.IsInteger(n.Args[0].Type()) {
			return how{refuse: "the engine truncates fractions; cast the value to bigint"}
		}
		return how{text: "CAST($1 AS double) * $2 * INTERVAL '1' " + map[string]string{"interval_of_seconds": "SECOND", "interval_of_months": "MONTH"}[c.Name]}
	case "=", "<>", "<", "<=", ">", ">=":
		if datatype.IsFloating(c.Args[0].Type()) {
			return trinoCompare(c.Name, mayBeNaN(c.Args[0]), mayBeNaN(c.Args[1]))
		}
	case "in": // looking for a constant, PrestoSQL 350 forgets the NULLs of a list that has columns too
		if len(expr.Columns(c.Args[0])) == 0 && !datatype.IsNested(c.Args[0].Type()) {
			return how{text: "contains(ARRAY[$2*], $1)"}
		}
	case "like":
		if l, ok := c.Args[1].(*expr.Literal); ok && len(c.Args) == 2 && !expr.IsNull(l) && !strings.Contains(datatype.Text(l.Value, 0), `\`) {
			return how{text: "$1 LIKE $2"}
		}
	case "date_format":
		if len(c.Args) == 2 && sameFormat(c.Args[1]) {
			return how{text: "format_datetime($time1, $2)"}
		}
	case "from_unixtime":
		if len(c.Args) == 2 && sameFormat(c.Args[1]) {
			return how{text: "format_datetime(from_unixtime(IF(abs($1) <= 100000000000000, $1), $zone), $2)"}
		}
	case "getfield":
		field := "." + strings.ReplaceAll(trinoIdentifier(datatype.Text(c.Args[1].(*expr.Literal).Value, 0)), "$", "$$")
		if c.Args[0].Type().ID() == arrow.LIST {
			return how{text: "transform($1, x -> x" + field + ")"}
		}
		return how{text: "$1" + field}
	case "map":
		for i := 0; i < len(c.Args) && len(c.Args) > 2; i += 2 {
			if _, constant := c.Args[i].(*expr.Literal); !constant {
				return how{refuse: "the engine rejects maps with duplicate keys"}
			}
		}
		return trinoMap(len(c.Args))
	case "get_json_object", "json_extract", "json_extract_scalar":
		if l, ok := c.Args[1].(*expr.Literal); ok && !expr.IsNull(l) && !jsonPath().MatchString(datatype.Text(l.Value, 0)) {
			return how{refuse: "the path must have names and numbers only, as in $.a[0].b"}
		}
	case "from_utc_timestamp", "to_utc_timestamp", "at_timezone", "with_timezone":
		if l, ok := c.Args[1].(*expr.Literal); ok && !expr.IsNull(l) && !region().MatchString(datatype.Text(l.Value, 0)) {
			return how{refuse: "the zone must be UTC or a region such as Europe/Berlin"}
		}
	case "sequence":
		if datatype.IsZoned(c.T) {
			return how{refuse: "the engine has no sequences of timestamps with time zone"}
		}
	case "named_struct":
		return how{text: "CAST(ROW(" + everySecond(len(c.Args)) + ") AS $type)"}
	case "reduce":
		if len(c.Lambdas) == 1 {
			return how{text: "reduce($1, $2, $3, x -> x)"}
		}
	case "transform", "filter":
		if len(c.Lambdas[0].Params) == 2 {
			return how{refuse: "the engine's lambdas do not receive an index"}
		}
	case "array_sort":
		if len(c.Lambdas) > 0 {
			return how{refuse: "the engine's comparators must return -1, 0 or 1"}
		}
	}
	return how{}
}

// trinoWrapping returns the template for a call of negative, abs or pmod on integers of up to 32 bits. These wrap around on overflow in winnow, but not
// in Trino.
func trinoWrapping(c *expr.Call) string {
	if c.Name == "pmod" {
		return wrapped("CAST($1 AS bigint) % nullif($2, 0) + $2", c.T) + " % nullif($2, 0)"
	}
	text := map[string]string{"negative": "-$1", "abs": "abs($1)"}[c.Name]
	if lo, _ := fitted(c.Args[0]); lo > -math.Ldexp(1, c.T.(arrow.FixedWidthDataType).BitWidth()-1) {
		return text
	}
	return "coalesce(TRY(" + text + "), $1)" // the smallest number stays as it is
}

// isDivisor reports whether e is a constant other than 0.
func isDivisor(e expr.Expr) bool {
	l, ok := e.(*expr.Literal)
	return ok && strings.Trim(datatype.Text(l.Value, 0), "0.-") != ""
}

// joda matches the patterns that mean the same in Joda-Time, which Trino uses, and in java.time.
var joda = lazyregexp.New(`^(?:yyyy|yy|M{1,4}|dd?|HH?|hh?|mm?|ss?|S{1,3}|a|E{3,4}|'[^']*'|[^A-Za-z'])+$`)

// jsonPath matches the JSON paths that select the same values in winnow and Trino.
var jsonPath = lazyregexp.New(`^\$(\.[A-Za-z_][A-Za-z0-9_]*|\[[0-9]+\])*$`)

// region matches the time zone names that both winnow and Trino know.
var region = lazyregexp.New(`^(UTC|[A-Z][A-Za-z]+/[A-Za-z_/]+)$`)

// sameFormat reports whether e is a time pattern that means the same in winnow and Trino.
func sameFormat(e expr.Expr) bool {
	l, ok := e.(*expr.Literal)
	return ok && datatype.IsText(l.Type()) && !expr.IsNull(l) && joda().MatchString(datatype.Text(l.Value, 0))
}

// everySecond returns the placeholder list "$2, $4, …" for n arguments. If the arguments alternate between names and values, it selects the values.
func everySecond(n int) string {
	var out []string
	for i := 2; i <= n; i += 2 {
		out = append(out, "$"+strconv.Itoa(i))
	}
	return strings.Join(out, ", ")
}

// trinoMap returns the template of a map built from n arguments that alternate between keys and values.
func trinoMap(n int) how {
	pairs := make([]string, n/2)
	for i := range pairs {
		pairs[i] = "ROW($" + strconv.Itoa(2*i+1) + ", $" + strconv.Itoa(2*i+2) + ")"
	}
	return how{text: "map_from_entries(filter(ARRAY[" + strings.Join(pairs, ", ") + "], x -> x[1] IS NOT NULL))"}
}

// bounds returns lower and upper bounds for an integer expression, before its values are truncated to the width of its type.
func bounds(e expr.Expr) (lo, hi float64) {
	hi = math.Ldexp(1, e.Type().(arrow.FixedWidthDataType).BitWidth()-1)
	lo, hi = -hi, hi-1
	if v, ok := expr.IntOf(e); ok {
		return float64(v), float64(v)
	}
	c, ok := e.(*expr.Call)
	if !ok {
		return lo, hi
	}
	switch c.Name {
	case "month", "quarter", "day", "weekofyear", "dayofweek", "day_of_week", "dayofyear", "hour", "minute", "second":
		return 0, 366
	case "year":
		return 0, 9999
	case expr.CastName:
		if datatype.IsInteger(c.Args[0].Type()) {
			if l, h := fitted(c.Args[0]); l >= lo && h <= hi {
				return l, h
			}
		}
	case "+", "-", "*":
		if len(c.Args) != 2 || !datatype.IsInteger(c.Args[0].Type()) || !datatype.IsInteger(c.Args[1].Type()) {
			return lo, hi
		}
		a, b := fitted(c.Args[0])
		x, y := fitted(c.Args[1])
		switch c.Name {
		case "+":
			return a + x, b + y
		case "-":
			return a - y, b - x
		}
		return min(a*x, a*y, b*x, b*y), max(a*x, a*y, b*x, b*y)
	}
	return lo, hi
}

// fitted is like bounds, but applies to the values of e after they are truncated to the width of its type.
func fitted(e expr.Expr) (lo, hi float64) {
	lo, hi = bounds(e)
	if most := math.Ldexp(1, e.Type().(arrow.FixedWidthDataType).BitWidth()-1); lo < -most || hi >= most {
		return -most, most - 1
	}
	return lo, hi
}

// mayBeNaN reports whether the floating-point expression e can be NaN. In winnow, NaN equals itself and is greater than all numbers; in Trino, neither
// is true.
func mayBeNaN(e expr.Expr) bool {
	switch e := e.(type) {
	case *expr.Literal:
		v, ok := e.Value.(*array.Float64)
		return ok && !v.IsNull(0) && math.IsNaN(v.Value(0))
	case *expr.Call:
		return e.Name != expr.CastName || datatype.IsFloating(e.Args[0].Type()) && mayBeNaN(e.Args[0]) || datatype.IsText(e.Args[0].Type())
	}
	return true
}

// trinoCompare returns the template of a comparison. left and right say which of its sides may be NaN.
func trinoCompare(op string, left, right bool) how {
	if !left && !right {
		return how{text: "$1 " + op + " $2"}
	}
	both := map[string]string{
		"=": "($1 = $2 OR is_nan($1) AND is_nan($2))", "<>": "NOT ($1 = $2 OR is_nan($1) AND is_nan($2))",
		"<": "($1 < $2 OR is_nan($2) AND NOT is_nan($1))", "<=": "($1 <= $2 OR is_nan($2))",
		">": "($1 > $2 OR is_nan($1) AND NOT is_nan($2))", ">=": "($1 >= $2 OR is_nan($1))",
	}
	opposite := map[string]string{"<": ">=", "<=": ">", ">": "<=", ">=": "<"}
	greater := left && op[0] == '>' || right && op[0] == '<' && op != "<>" // NaN makes it true
	switch {
	case left && right:
		return how{text: both[op]}
	case greater:
		return how{text: "NOT ($1 " + opposite[op] + " $2)"}
	}
	return how{text: "$1 " + op + " $2"}
}

// trinoDecimal returns the Trino template for arithmetic on decimals. If Trino computes the result at a different scale, the template rounds it to
// winnow's scale. A result of more than 38 digits is NULL, as in winnow, if the scales are equal; otherwise Trino raises an error.
func trinoDecimal(c *expr.Call) how {
	a, ok1 := c.Args[0].Type().(*arrow.Decimal128Type)
	b, ok2 := c.Args[1].Type().(*arrow.Decimal128Type)
	if !ok1 || !ok2 {
		return how{refuse: "not supported for these types"}
	}
	t := c.T.(*arrow.Decimal128Type)
	scale, digits := max(a.Scale, b.Scale), int32(0)
	text := "$1 " + c.Name + " $2"
	switch c.Name {
	case "+", "-":
		digits = max(a.Precision-a.Scale, b.Precision-b.Scale) + scale + 1
	case "*":
		if scale = a.Scale + b.Scale; scale > datatype.MaxPrecision {
			return how{refuse: "the product has more than 38 digits after the point"}
		}
		digits = a.Precision + b.Precision
	case "/":
		// The quotient has the larger scale of the operands, so the first one gets the scale of the result.
		scale = t.Scale
		text = "CAST($1 AS " + trinoType(datatype.Decimal(datatype.MaxPrecision, int(t.Scale))) + ") / nullif($2, 0)"
		digits = datatype.MaxPrecision + 1
	case "%":
		text = "$1 % nullif($2, 0)"
		digits = min(a.Precision-a.Scale, b.Precision-b.Scale) + scale
	}
	switch {
	case digits <= datatype.MaxPrecision && digits == t.Precision && scale == t.Scale:
		return how{text: text}
	case digits > datatype.MaxPrecision && scale == t.Scale:
		return how{text: "TRY_CAST(TRY(" + text + ") AS $type)"}
	case digits-scale <= t.Precision-t.Scale && scale <= t.Scale:
		return how{text: "CAST(" + text + " AS $type)"}
	}
	return how{text: "TRY_CAST(" + text + " AS $type)"}
}
