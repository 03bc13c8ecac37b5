package serde

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file finds the written values that need no round trip through readBack, because their format keeps them.

// copyProperties are the properties that COPY sets. Any other may change how values are read.
var copyProperties = []string{
	property.Export.Key, property.Partitions.Key, property.Compression.Key, property.Header.Key,
	property.SeparatorChar.Key, property.EscapeChar.Key, property.Typed.Key, property.Multiline.Key,
}

// isWrittenByCopy reports whether t is the JSON or CSV that COPY writes. These escape or quote whatever could shift a
// field or split a row, and have no text for NULL that a value could equal.
func (t *Table) isWrittenByCopy() bool {
	p := t.spec.props
	for key := range p {
		if !slices.Contains(copyProperties, key) {
			return false
		}
	}
	switch {
	case !property.Export.Get(p):
		return false
	case t.Format.Name == "json":
		return areDistinctKeys(t.spec.Columns, func(c Column) string { return c.Name })
	case t.Format.Name == "csv":
		chars, err := newCSVChars(p)
		isStandard := err == nil && csvSpark(p) && chars.escape == '"' && property.Multiline.Get(p)
		return isStandard && chars.sep != '\n' && chars.sep != '\r'
	}
	return false
}

// areDistinctKeys reports whether a JSON decoder, which ignores case, certainly finds each field by its name.
func areDistinctKeys[T any](fields []T, nameOf func(T) string) bool {
	seen := map[string]bool{}
	for _, f := range fields {
		name := nameOf(f)
		if !isASCII(name) || seen[strings.ToLower(name)] {
			return false
		}
		seen[strings.ToLower(name)] = true
	}
	return true
}

// mayHaveNullRow reports whether a row of rec may have only NULLs. In CSV it can be a blank line, which readers skip.
func mayHaveNullRow(rec arrow.Record) bool {
	return !slices.ContainsFunc(rec.Columns(), func(a arrow.Array) bool { return a.NullN() == 0 })
}

// hasNULByte reports whether a string of a has the byte 0, which textfile.QuotedLines can take for an escape.
func hasNULByte(a arrow.Array) bool {
	texts, isText := a.(*array.String)
	return isText && a.Len() > 0 && bytes.IndexByte(texts.ValueBytes(), 0) >= 0
}

// keptByCopy reports whether the JSON or CSV of COPY certainly keeps all values of a.
func keptByCopy(a arrow.Array, isJSON bool) bool {
	if a.Len() == 0 {
		return true
	}
	switch a := a.(type) {
	case *array.Boolean, *array.Int8, *array.Int16, *array.Int32, *array.Int64:
		return true
	case *array.String:
		return a.DataType() == datatype.String && (!isJSON || datatype.AreUTF8(a))
	case *array.Float64:
		return !slices.ContainsFunc(a.Float64Values(), func(v float64) bool { return !finite(v) })
	case *array.Date32:
		isOutside := func(day arrow.Date32) bool { return day < datatype.MinDay || day > datatype.MaxDay }
		return !slices.ContainsFunc(a.Date32Values(), isOutside)
	case *array.Decimal128:
		if t, isDecimal := a.DataType().(*arrow.Decimal128Type); isDecimal {
			return areBelow(a.Values(), decimalLimit(int(t.Precision)))
		}
		return a.DataType() == datatype.Timestamp && areBelow(a.Values(), math.MaxInt64) // the years 1678 to 2261
	case *array.List:
		return keptByCopy(a.ListValues(), isJSON)
	case *array.Struct:
		for f := range a.NumField() {
			if !keptByCopy(a.Field(f), isJSON) {
				return false
			}
		}
		return areDistinctKeys(a.DataType().(*arrow.StructType).Fields(), func(f arrow.Field) string { return f.Name })
	}
	return false
}

// areBelow reports whether the magnitudes of all values are below limit.
func areBelow(values []decimal128.Num, limit int64) bool {
	return !slices.ContainsFunc(values, func(v decimal128.Num) bool {
		low := int64(v.LowBits())
		return v.HighBits() != low>>63 || low >= limit || low <= -limit
	})
}
