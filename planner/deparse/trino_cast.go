package deparse

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Trino templates for the string formats that winnow's casts accept. As in Java's trim, every character up to and including the space is whitespace.
const (
	// trinoWhole extracts the integer part of a number and prefixes it with 0, so .5 becomes 0. Other strings are unchanged, and Trino does not parse
	// them as numbers.
	trinoWhole = `regexp_replace($1, '^[\x00-\x20]*([+-]?)(?=[0-9.])([0-9]*)(\.[0-9]*)?[\x00-\x20]*$$', '$$10$$2')`
	// trinoDay finds a date at the start of a string.
	trinoDay = `regexp_extract($1, '^[\x00-\x20]*([0-9]{1,4}-[0-9]{1,2}-[0-9]{1,2})(?![0-9])', 1)`
	// trinoUTF8 decodes bytes as a string, and fails if they are not valid UTF-8.
	trinoUTF8 = `IF(to_utf8(from_utf8($1)) <> $1, CAST(fail('bytes are not UTF-8') AS varchar), from_utf8($1))`
	// trinoPlain formats a timestamp without trailing zeros in its fractional seconds.
	trinoPlain = `regexp_replace(CAST($1 AS varchar), '\.?0*$$', '')`
)

// trinoCast returns the template of a cast.
func trinoCast(from, to arrow.DataType) how {
	none := how{refuse: "the engine would return different values"}
	switch {
	case datatype.Equal(from, to):
		return how{text: "$1"}
	case from.ID() == arrow.NULL:
		return how{text: "CAST($1 AS $type)"}
	case datatype.IsZoned(from) || datatype.IsZoned(to):
		return none
	case datatype.IsTimestamp(from) && (datatype.IsTimestamp(to) || datatype.IsTimeOfDay(to) || to.ID() == arrow.DATE32):
		return how{text: "CAST($1 AS $type)"}
	case datatype.IsNested(from) || datatype.IsNested(to):
		if trinoWidens(from, to) {
			return how{text: "CAST($1 AS $type)"}
		}
		return none
	case datatype.IsText(to):
		return trinoToText(from, to)
	case datatype.IsText(from):
		return trinoFromText(to)
	case trinoWidens(from, to):
		return how{text: "CAST($1 AS $type)"}
	case datatype.IsInteger(to) && datatype.IsInteger(from):
		return how{text: wrapped("$1", to)}
	case datatype.IsInteger(to) && datatype.IsFloating(from):
		return how{text: saturated(to)}
	case datatype.IsInteger(to) && datatype.IsDecimal(from):
		return how{text: "TRY_CAST(truncate($1) AS $type)"}
	case datatype.IsDecimal(to) && datatype.IsFloating(from):
		return how{text: "TRY_CAST(CAST($1 AS varchar) AS $type)"}
	case datatype.IsDecimal(to) && (datatype.IsNumeric(from) || from.ID() == arrow.BOOL):
		return how{text: "TRY_CAST($1 AS $type)"}
	case to.ID() == arrow.BOOL && datatype.IsNumeric(from):
		return how{text: "$1 <> 0"}
	case from.ID() == arrow.BOOL && datatype.IsNumeric(to), datatype.IsNumeric(from) && datatype.IsFloating(to),
		from.ID() == arrow.DATE32 && datatype.IsTimestamp(to):
		return how{text: "CAST($1 AS $type)"}
	}
	return none
}

// trinoOwnCast returns the template for a cast that was written in Athena's dialect and therefore follows Trino's rules. word is CAST or TRY_CAST.
func trinoOwnCast(word string, from, to arrow.DataType) how {
	name := strings.ReplaceAll(trinoTypeBy(to, func(t arrow.DataType) string {
		if t.ID() == arrow.NULL {
			return ""
		}
		return datatype.TrinoName(t)
	}), "$", "$$")
	value := "$1"
	switch isJSON := datatype.Equal(from, datatype.JSON); {
	case datatype.Equal(from, to):
		return how{text: "$1"}
	case name == "":
		return how{refuse: "the engine has no such type"}
	case datatype.IsText(from) && !isJSON && datatype.IsNested(to):
		if value = "json_parse($1)"; word == "TRY_CAST" {
			value = "TRY(json_parse($1))"
		}
	case !isJSON && !datatype.Equal(to, datatype.JSON) && !trinoHasCast(from, to):
		return trinoCast(from, to) // the dialect has Hive's cast for these
	}
	text := word + "(" + value + " AS " + name + ")"
	if _, padded := to.(*datatype.Char); padded {
		text = "rtrim(CAST(" + text + " AS varchar))"
	}
	return how{text: text}
}

// trinoHasCast reports whether Trino casts between two types other than JSON.
func trinoHasCast(from, to arrow.DataType) bool {
	number := func(t arrow.DataType) bool { return datatype.IsNumeric(t) || t.ID() == arrow.BOOL }
	moment := func(t arrow.DataType) bool {
		return t.ID() == arrow.DATE32 || datatype.IsTimestamp(t) || datatype.IsZoned(t) || datatype.IsTimeOfDay(t)
	}
	switch {
	case from.ID() == arrow.NULL:
		return true
	case datatype.IsNested(from) || datatype.IsNested(to):
		return from.ID() == to.ID()
	case datatype.IsText(to):
		return !datatype.Equal(from, datatype.Binary)
	case datatype.IsText(from):
		return !datatype.Equal(to, datatype.DayTime) && !datatype.Equal(to, datatype.YearMonth)
	}
	return number(from) && number(to) || moment(from) && moment(to)
}

// trinoWidens reports whether Trino's cast between the two types is lossless.
func trinoWidens(from, to arrow.DataType) bool {
	switch to := to.(type) {
	case *arrow.ListType:
		f, ok := from.(*arrow.ListType)
		return ok && trinoWidens(f.Elem(), to.Elem())
	case *arrow.MapType:
		f, ok := from.(*arrow.MapType)
		return ok && trinoWidens(f.KeyType(), to.KeyType()) && trinoWidens(f.ItemType(), to.ItemType())
	case *arrow.StructType:
		f, ok := from.(*arrow.StructType)
		if !ok || f.NumFields() != to.NumFields() {
			return false
		}
		for i, field := range f.Fields() {
			if !trinoWidens(field.Type, to.Field(i).Type) {
				return false
			}
		}
		return true
	}
	width := func(t arrow.DataType) int { return t.(arrow.FixedWidthDataType).BitWidth() }
	switch {
	case datatype.Equal(from, to), from.ID() == arrow.NULL:
		return true
	case datatype.IsText(to) && datatype.Equal(to, datatype.String):
		return datatype.IsText(from)
	case datatype.IsInteger(from) && datatype.IsInteger(to), from.ID() == arrow.FLOAT32 && to.ID() == arrow.FLOAT64:
		return width(from) <= width(to)
	case datatype.IsDecimal(to):
		t := to.(*arrow.Decimal128Type)
		if f, ok := from.(*arrow.Decimal128Type); ok {
			return f.Scale <= t.Scale && f.Precision-f.Scale <= t.Precision-t.Scale
		}
		digits := map[arrow.Type]int32{arrow.INT8: 3, arrow.INT16: 5, arrow.INT32: 10, arrow.INT64: 19}[from.ID()]
		return digits > 0 && digits <= t.Precision-t.Scale
	}
	return false
}

// wrapped truncates an integer expression of type bigint or less to the width of t, as winnow does where a value does not fit.
func wrapped(text string, t arrow.DataType) string {
	shift := strconv.Itoa(64 - t.(arrow.FixedWidthDataType).BitWidth())
	return "CAST(bitwise_right_shift_arithmetic(bitwise_left_shift(CAST(" + text + " AS bigint), " + shift + "), " + shift + ") AS " + trinoType(t) + ")"
}

// saturated returns a template that converts a floating-point value to the integer type t as Java does: out-of-range values are clamped, and NaN becomes
// 0.
func saturated(t arrow.DataType) string {
	if t.ID() == arrow.INT64 {
		return "CASE WHEN is_nan($1) THEN 0 WHEN $1 >= 9.223372036854775807E18 THEN 9223372036854775807 WHEN $1 <= -9.223372036854775808E18 THEN BIGINT '-9223372036854775808' ELSE CAST(truncate($1) AS bigint) END"
	}
	whole := "CASE WHEN is_nan($1) THEN 0 ELSE CAST(truncate(greatest(least(CAST($1 AS double), 2147483647E0), -2147483648E0)) AS integer) END"
	if t.ID() == arrow.INT32 {
		return whole
	}
	return wrapped(whole, t)
}

func trinoToText(from, to arrow.DataType) how {
	h := how{text: "CAST($1 AS varchar)"}
	switch {
	case datatype.IsText(from):
		h.text = "$1"
	case from.ID() == arrow.BOOL:
		h.text = "upper(CAST($1 AS varchar))"
	case datatype.Equal(from, datatype.Timestamp):
		h.text = trinoPlain
	case datatype.Equal(from, datatype.Binary):
		h.text = trinoUTF8
	case !datatype.IsNumeric(from) && from.ID() != arrow.DATE32:
		return how{refuse: "the engine formats the value differently"}
	}
	switch t := to.(type) {
	case *datatype.Varchar:
		h.text = "substr(" + h.text + ", 1, " + strconv.Itoa(t.N) + ")"
	case *datatype.Char:
		h.text = "rtrim(substr(" + h.text + ", 1, " + strconv.Itoa(t.N) + "))"
	}
	return h
}

func trinoFromText(to arrow.DataType) how {
	switch {
	case datatype.IsInteger(to):
		return how{text: "TRY_CAST(" + trinoWhole + " AS $type)"}
	case datatype.IsDecimal(to):
		return how{text: "TRY_CAST(trim($1) AS $type)"}
	case datatype.IsNumeric(to):
		return how{text: "TRY_CAST($1 AS $type)"}
	case to.ID() == arrow.BOOL:
		return how{text: "lower($1) NOT IN ('', 'false', 'no', 'off', '0')"}
	case to.ID() == arrow.DATE32:
		return how{text: "TRY_CAST(" + trinoDay + " AS date)"}
	case datatype.Equal(to, datatype.Timestamp):
		return how{text: trinoTimestamp}
	case datatype.Equal(to, datatype.Binary):
		return how{text: "to_utf8($1)"}
	}
	return how{refuse: "the engine parses strings differently"}
}

// trinoTimestamp is the template that makes Trino parse a timestamp string as winnow does. If a T separates the date and the time, a UTC offset is
// honoured. If a space separates them, the zone is ignored.
const trinoTimestamp = `CASE WHEN regexp_like($1, 'T.*[+-][0-9:]+[\x00-\x20]*$$') THEN TRY(CAST(at_timezone(from_iso8601_timestamp_nanos(trim($1)), 'UTC') AS timestamp(9))) ` +
	`ELSE TRY_CAST(regexp_replace($1, '^[\x00-\x20]*([0-9]{1,4}-[0-9]{1,2}-[0-9]{1,2})([ T][\x00-\x20]*([0-9]{1,2}:[0-9]{1,2}(:[0-9]{1,2}(\.[0-9]{1,9})?)?)[0-9]*[\x00-\x20]*([A-Za-z+-][A-Za-z0-9_/:+-]*)?)?[\x00-\x20]*$$', '$$1 $$3') AS timestamp(9)) END`
