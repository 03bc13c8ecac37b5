package deparse

import (
	_ "embed"
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/wordset"
)

//go:embed spark.tsv
var sparkTable string

var sparkFunctions = sync.OnceValue(func() functions { return readFunctions(sparkTable) })

// Spark returns the target for Spark 3.4 and later. The Spark session must have ANSI mode off and use UTC, in which every wall-clock time is
// unambiguous. Package connectors/remote/hive configures it that way.
func Spark() *Target {
	return &Target{dialect: dialect{
		title:      "Spark",
		functions:  sparkFunctions,
		name:       sparkIdentifier,
		typeName:   sparkType,
		column:     sparkColumn,
		answer:     sparkAnswer,
		literal:    sparkLiteral,
		cast:       sparkCast,
		call:       sparkCall,
		offset:     sparkOffset,
		inIsFalse:  true,
		limitFirst: true,
		groupingID: "grouping_id",
		lateral:    "LATERAL ",
		plainOver:  true,
	}}
}

// sparkReserved are the words that must be quoted to be usable as names under every Spark setting.
var sparkReserved = wordset.New(`all and anti any array as between both case cast check collate column constraint create cross cube current_date
	current_time current_timestamp current_user distinct else end escape except exists extract false fetch filter for foreign from full grant group
	grouping having in inner intersect interval into is join lateral leading left like map minus natural not null offset on only or order outer
	overlaps primary references right rollup select semi session_user set some struct table then time to trailing true union unique unknown user
	using values when where window with within`)

func sparkIdentifier(name string) string {
	if plainName().MatchString(name) && !sparkReserved.Has(name) {
		return name
	}
	return ast.HiveName(name)
}

func sparkType(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.ListType:
		return within("array<%s>", sparkType(t.Elem()))
	case *arrow.MapType:
		return within("map<%s, %s>", sparkType(t.KeyType()), sparkType(t.ItemType()))
	case *arrow.StructType:
		fields := make([]string, t.NumFields())
		for i, f := range t.Fields() {
			if fields[i] = sparkType(f.Type); fields[i] == "" || datatype.HasUnion(t) {
				return ""
			}
			fields[i] = sparkIdentifier(f.Name) + ": " + fields[i]
		}
		return "struct<" + strings.Join(fields, ", ") + ">"
	}
	switch {
	case datatype.IsText(t):
		return "string" // also varchar(n) and char(n), whose values the expressions cut
	case datatype.Equal(t, datatype.DayTime):
		return "interval day to second"
	case t.ID() == arrow.INTERVAL_MONTHS:
		return "interval year to month"
	case datatype.IsNumeric(t), t.ID() == arrow.BOOL, t.ID() == arrow.DATE32, datatype.IsTimestamp(t), datatype.Equal(t, datatype.Binary):
		return datatype.Name(datatype.WithoutDigits(t))
	}
	return ""
}

// sparkColumn trims the trailing spaces that Spark adds to char(n) values.
func sparkColumn(t arrow.DataType) string {
	if _, ok := t.(*datatype.Char); ok {
		return "rtrim($1)"
	}
	if sparkType(t) == "" {
		return ""
	}
	return "$1"
}

// sparkAnswer returns the template for a result column of type t. Arrays, maps and structs are converted to JSON, because Spark's own rendering does not
// escape quotes inside strings.
func sparkAnswer(t arrow.DataType) string {
	if datatype.IsNested(t) {
		return "to_json($1, map('timestampFormat', 'yyyy-MM-dd HH:mm:ss.SSSSSS'))"
	}
	return "$1"
}

func sparkLiteral(a arrow.Array, i int) string {
	if a.IsNull(i) {
		return "NULL"
	}
	t, text := a.DataType(), datatype.Text(a, i)
	cast := "CAST('" + text + "' AS " + sparkType(t) + ")"
	switch {
	case datatype.IsNested(t):
		return sparkNested(a, i)
	case datatype.IsText(t):
		if s, ok := a.(*array.String); ok {
			text = s.Value(i) // char without its padding
		}
		return sparkText(text)
	case datatype.Equal(t, datatype.Binary):
		return "X'" + hex.EncodeToString(a.(*array.Binary).Value(i)) + "'"
	case t.ID() == arrow.BOOL:
		return strings.ToUpper(text)
	case datatype.IsInteger(t):
		if text == "-2147483648" || text == "-9223372036854775808" { // the number without its sign is of a wider type
			return cast
		}
		return text + map[arrow.Type]string{arrow.INT8: "Y", arrow.INT16: "S", arrow.INT64: "L"}[t.ID()]
	case t.ID() == arrow.FLOAT64:
		if v := a.(*array.Float64).Value(i); !math.IsNaN(v) && !math.IsInf(v, 0) {
			return strings.NewReplacer("E+00", "", "E+0", "E", "E+", "E", "E-0", "E-").Replace(strconv.FormatFloat(v, 'E', -1, 64)) + "D"
		}
		return cast
	case datatype.IsDecimal(t):
		if d := t.(*arrow.Decimal128Type); sparkDigits(text) == [2]int32{d.Precision, d.Scale} {
			return text
		}
		return cast
	case t.ID() == arrow.FLOAT32:
		return cast
	case t.ID() == arrow.DATE32 && len(text) == len("2024-01-02"):
		return "DATE '" + text + "'"
	case datatype.IsTimestamp(t):
		if _, fraction, _ := strings.Cut(text, "."); len(fraction) <= 6 {
			return "TIMESTAMP '" + text + "'"
		}
	case datatype.Equal(t, datatype.DayTime):
		if whole, ok := strings.CutSuffix(text, "000"); ok {
			return "INTERVAL '" + whole + "' DAY TO SECOND"
		}
	case t.ID() == arrow.INTERVAL_MONTHS:
		return "INTERVAL '" + text + "' YEAR TO MONTH"
	}
	return ""
}

// sparkDigits returns the precision and scale that Spark gives a number with a decimal point.
func sparkDigits(text string) [2]int32 {
	whole, fraction, point := strings.Cut(strings.TrimPrefix(text, "-"), ".")
	if !point {
		return [2]int32{}
	}
	digits := len(strings.TrimLeft(whole+fraction, "0"))
	return [2]int32{int32(max(digits, len(fraction), 1)), int32(len(fraction))}
}

func sparkNested(a arrow.Array, i int) string {
	var parts []string
	add := func(values arrow.Array, from, to int64) bool {
		for k := from; k < to; k++ {
			text := sparkLiteral(values, int(k))
			if text == "" {
				return false
			}
			parts = append(parts, text)
		}
		return true
	}
	whole, call := true, ""
	switch a := a.(type) {
	case *array.Map:
		from, to := a.ValueOffsets(i)
		for k := from; k < to; k++ {
			whole = whole && add(a.Keys(), k, k+1) && add(a.Items(), k, k+1)
		}
		call = "map"
	case *array.List:
		from, to := a.ValueOffsets(i)
		whole, call = add(a.ListValues(), from, to), "array"
	case *array.Struct:
		for k := range a.NumField() {
			whole = whole && add(a.Field(k), int64(i), int64(i)+1)
		}
		call = "struct"
	}
	if !whole || call == "" || sparkType(a.DataType()) == "" {
		return ""
	}
	return "CAST(" + call + "(" + strings.Join(parts, ", ") + ") AS " + sparkType(a.DataType()) + ")"
}

// sparkText writes a string literal, escaping quotes and control characters by code point.
func sparkText(text string) string {
	var b strings.Builder
	b.WriteByte('\'')
	for _, r := range text {
		switch {
		case r < ' ' || r == '\'':
			fmt.Fprintf(&b, `\u%04x`, r)
		case r == '\\':
			b.WriteString(`\\`)
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('\'')
	return b.String()
}
