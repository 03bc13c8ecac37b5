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
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/wordset"
)

//go:embed trino.tsv
var trinoTable string

var trinoFunctions = sync.OnceValue(func() functions { return readFunctions(trinoTable) })

// Trino returns the target for Trino, and for PrestoSQL from version 350 on.
func Trino() *Target {
	return &Target{dialect: dialect{
		title:      "Trino",
		trinoRegex: true,
		functions:  trinoFunctions,
		name:       trinoIdentifier,
		typeName:   trinoType,
		column:     trinoColumn,
		literal:    trinoLiteral,
		cast:       trinoCast,
		call:       trinoCall,
		offset:     trinoOffset,
		virtual: map[logical.ColumnSource]virtualColumn{
			logical.FileName: {`"$path"`, "regexp_replace($1, '^file:/+', '/')"}, logical.FileSize: {`"$file_size"`, "$1"},
		},
		setsOfNoRows: true,
		groupingID:   "GROUPING",
	}}
}

// Athena returns the target for Athena, whose engine is Trino.
func Athena() *Target {
	t := Trino()
	t.title = "Athena"
	t.dialect.answer = athenaAnswer
	return t
}

// athenaAnswer returns the template for a result column of type t. Nested values are converted to JSON, because Athena's own rendering has neither
// quotes nor escapes.
func athenaAnswer(t arrow.DataType) string {
	if datatype.IsNested(t) {
		return "json_format(CAST($1 AS json))"
	}
	return "$1"
}

var plainName = lazyregexp.New(`^[a-z_][a-z0-9_]*$`)

// trinoReserved are the words that must be quoted to be used as names.
var trinoReserved = wordset.New(`alter and as between by case cast constraint create cross cube current_catalog current_date current_path current_role
	current_schema current_time current_timestamp current_user deallocate delete describe distinct drop else end escape except execute exists
	extract false for from full group grouping having in inner insert intersect into is join json_array json_exists json_object json_query
	json_table json_value left like listagg localtime localtimestamp natural normalize not null on or order outer prepare recursive right rollup
	select skip table then trim true uescape union unnest using values when where with`)

func trinoIdentifier(name string) string {
	if plainName().MatchString(name) && !trinoReserved.Has(name) {
		return name
	}
	return ast.StandardName(name)
}

func trinoType(t arrow.DataType) string { return trinoTypeBy(t, trinoSimpleType) }

// trinoTypeBy returns Trino's name for t, or "" if Trino has no such type. It calls simple to name non-nested types.
func trinoTypeBy(t arrow.DataType, simple func(arrow.DataType) string) string {
	if datatype.HasUnion(t) || datatype.CheckMapKeys(t) != nil { // results have no readable form for nested keys
		return ""
	}
	return datatype.TrinoNameFunc(t, simple, trinoIdentifier)
}

// trinoSimpleType returns the name of the Trino type that can hold all values of the non-nested type t.
func trinoSimpleType(t arrow.DataType) string {
	switch _, declared := datatype.Digits(t); {
	case datatype.IsText(t):
		return "varchar" // also varchar(n) and char(n), whose values the expressions cut
	case declared:
		return datatype.Name(t)
	case datatype.IsTimestamp(t):
		return "timestamp(9)"
	case datatype.IsZoned(t):
		return "timestamp(9) with time zone"
	case strings.Contains(datatype.Name(t), "ipaddress"):
		return "ipaddress"
	}
	return datatype.TrinoName(t)
}

// trinoColumn trims the trailing spaces that Trino adds to char(n) values.
func trinoColumn(t arrow.DataType) string {
	if _, ok := t.(*datatype.Char); ok {
		return "rtrim(CAST($1 AS varchar))"
	}
	if trinoType(t) == "" {
		return ""
	}
	return "$1"
}

// within is like fmt.Sprintf with type names as the arguments, but returns "" if any of the names is empty.
func within(format string, names ...any) string {
	for _, n := range names {
		if n == "" {
			return ""
		}
	}
	return fmt.Sprintf(format, names...)
}

func trinoLiteral(a arrow.Array, i int) string {
	if a.IsNull(i) || a.DataType().ID() == arrow.NULL {
		return "NULL"
	}
	if datatype.IsNested(a.DataType()) {
		return trinoNested(a, i)
	}
	t, text := a.DataType(), datatype.Text(a, i)
	switch {
	case datatype.IsText(t):
		if s, ok := a.(*array.String); ok {
			text = s.Value(i) // char without its padding
		}
		return ast.UnicodeText(text)
	case t.ID() == arrow.BINARY && datatype.Equal(t, datatype.Binary):
		return "X'" + hex.EncodeToString(a.(*array.Binary).Value(i)) + "'"
	case t.ID() == arrow.BOOL:
		return strings.ToUpper(text)
	case datatype.IsInteger(t) && text == "-9223372036854775808":
		return "BIGINT '" + text + "'"
	case datatype.IsInteger(t): // the engine widens it
		return text
	case t.ID() == arrow.FLOAT32:
		return "REAL '" + text + "'"
	case t.ID() == arrow.FLOAT64:
		v := a.(*array.Float64).Value(i)
		switch {
		case math.IsNaN(v):
			return "nan()"
		case math.IsInf(v, 1):
			return "infinity()"
		case math.IsInf(v, -1):
			return "-infinity()"
		}
		return strings.NewReplacer("E+0", "E", "E+", "E", "E-0", "E-").Replace(strconv.FormatFloat(v, 'E', -1, 64))
	case datatype.IsDecimal(t):
		return "CAST('" + text + "' AS " + trinoType(t) + ")"
	case t.ID() == arrow.DATE32:
		return "DATE '" + text + "'"
	case datatype.IsTimestamp(t):
		return "TIMESTAMP '" + text + "'"
	case datatype.IsTimeOfDay(t):
		return "TIME '" + text + "'"
	case datatype.Equal(t, datatype.YearMonth):
		return trinoInterval(text, "YEAR TO MONTH")
	case datatype.Equal(t, datatype.DayTime):
		if millis, ok := strings.CutSuffix(text, "000000"); ok {
			return trinoInterval(millis, "DAY TO SECOND")
		}
	}
	return ""
}

// trinoNested is trinoLiteral for arrays, maps and structs.
func trinoNested(a arrow.Array, i int) string {
	elements := func(values arrow.Array, from, to int64) string {
		parts := make([]string, 0, to-from)
		for j := from; j < to; j++ {
			part := trinoLiteral(values, int(j))
			if part == "" {
				return ""
			}
			parts = append(parts, part)
		}
		return "ARRAY[" + strings.Join(parts, ", ") + "]"
	}
	text := ""
	switch a := a.(type) {
	case *array.Map:
		from, to := a.ValueOffsets(i)
		text = within("map(%s, %s)", elements(a.Keys(), from, to), elements(a.Items(), from, to))
	case *array.List:
		from, to := a.ValueOffsets(i)
		text = elements(a.ListValues(), from, to)
	case *array.Struct:
		parts := make([]string, a.NumField())
		for f := range parts {
			if parts[f] = trinoLiteral(a.Field(f), i); parts[f] == "" {
				return ""
			}
		}
		text = "ROW(" + strings.Join(parts, ", ") + ")"
	}
	if name := trinoType(a.DataType()); text != "" && name != "" {
		return "CAST(" + text + " AS " + name + ")"
	}
	return ""
}

// trinoInterval writes an interval. The sign precedes the string.
func trinoInterval(text, unit string) string {
	text, negative := strings.CutPrefix(text, "-")
	if negative {
		return "INTERVAL -'" + text + "' " + unit
	}
	return "INTERVAL '" + text + "' " + unit
}
