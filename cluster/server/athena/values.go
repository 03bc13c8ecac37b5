package athena

import (
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/statement/systables"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// columnInfo describes a column of a result.
type columnInfo struct {
	CatalogName, SchemaName, TableName string
	Name, Label, Type                  string
	Precision, Scale                   int
	Nullable                           string
	CaseSensitive                      bool
}

// precisions has the precision that Athena reports for the types without parameters.
var precisions = map[string]int{
	"tinyint": 3, "smallint": 5, "integer": 10, "bigint": 19, "float": 17, "double": 17, "varchar": math.MaxInt32,
	"varbinary": 1 << 30, "timestamp": 3, "timestamp with time zone": 3, "time": 3, "time with time zone": 3,
}

func columnOf(f arrow.Field) columnInfo {
	c := columnInfo{CatalogName: "hive", Name: f.Name, Label: f.Name, Type: typeName(f.Type), Nullable: "UNKNOWN"}
	c.Precision, c.CaseSensitive = precisions[c.Type], c.Type == "varchar" || c.Type == "char"
	if digits, declared := datatype.Digits(f.Type); declared {
		c.Precision = max(c.Precision, digits)
	}
	switch t := f.Type.(type) {
	case *arrow.Decimal128Type:
		c.Precision, c.Scale = int(t.Precision), int(t.Scale)
	case *datatype.Varchar:
		c.Precision = t.N
	case *datatype.Char:
		c.Precision = t.N
	}
	return c
}

// typeName returns Trino's name of a type without its parameters.
func typeName(t arrow.DataType) string {
	name := datatype.TrinoName(t)
	if open := strings.IndexByte(name, '('); open >= 0 {
		name = name[:open] + name[strings.LastIndexByte(name, ')')+1:]
	}
	if name == "real" {
		return "float"
	}
	return name
}

// appendValue appends Athena's text of value i of a. Nested values have no quotes, as in [a, null] and {k=1}.
// digits is the precision of timestamps that declare none.
func appendValue(dst []byte, a arrow.Array, i, digits int) []byte {
	if _, void := a.(*array.Null); void || a.IsNull(i) {
		return append(dst, "null"...)
	}
	switch a := a.(type) {
	case *array.Map:
		from, to := a.ValueOffsets(i)
		dst = append(dst, '{')
		for j := int(from); j < int(to); j++ {
			dst = appendValue(appendComma(dst, j > int(from)), a.Keys(), j, digits)
			dst = appendValue(append(dst, '='), a.Items(), j, digits)
		}
		return append(dst, '}')
	case *array.List:
		from, to := a.ValueOffsets(i)
		dst = append(dst, '[')
		for j := int(from); j < int(to); j++ {
			dst = appendValue(appendComma(dst, j > int(from)), a.ListValues(), j, digits)
		}
		return append(dst, ']')
	case *array.Struct:
		t := a.DataType().(*arrow.StructType)
		named := hasNames(t)
		dst = append(dst, '{')
		for f := range a.NumField() {
			dst = appendComma(dst, f > 0)
			if named {
				dst = append(append(dst, t.Field(f).Name...), '=')
			}
			dst = appendValue(dst, a.Field(f), i, digits)
		}
		return append(dst, '}')
	}
	return appendScalar(dst, a, i, digits)
}

// hasNames reports whether t has other fields than col1, col2 and so on, which stand for fields without names.
func hasNames(t *arrow.StructType) bool {
	for f := range t.NumFields() {
		var buffer [24]byte
		if t.Field(f).Name != string(strconv.AppendInt(append(buffer[:0], "col"...), int64(f+1), 10)) {
			return true
		}
	}
	return false
}

func appendComma(dst []byte, needed bool) []byte {
	if needed {
		return append(dst, ", "...)
	}
	return dst
}

func appendScalar(dst []byte, a arrow.Array, i, digits int) []byte {
	switch t := a.DataType().(type) {
	case *arrow.BinaryType, *datatype.SketchType:
		return appendBytes(dst, a.(*array.Binary).Value(i))
	case *datatype.DayTimeType:
		return systables.TrinoFraction(datatype.AppendText(dst, a, i), len(dst), 3, 3)
	case *datatype.TimestampType, *datatype.TimestampTZType, *datatype.TimestampLTZType, *datatype.TimeType, *datatype.TimeTZType:
		if n, declared := datatype.Digits(t); declared {
			digits = max(n, 3) // PyAthena cannot parse a time without a fraction
		}
		return systables.TrinoFraction(datatype.AppendText(dst, a, i), len(dst), digits, digits)
	}
	return datatype.AppendText(dst, a, i)
}

// appendBytes appends two hexadecimal digits for each byte, with spaces between the bytes.
func appendBytes(dst, value []byte) []byte {
	const digits = "0123456789abcdef"
	for i, b := range value {
		if i > 0 {
			dst = append(dst, ' ')
		}
		dst = append(dst, digits[b>>4], digits[b&15])
	}
	return dst
}
