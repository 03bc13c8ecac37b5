package columnar

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file combines the types that a column has in different files.

// StoredColumns returns the columns of f with the types of File.Stored.
func StoredColumns(f File) (columns []arrow.Field) {
	for i, name := range f.Names() {
		columns = append(columns, arrow.Field{Name: name, Type: f.Stored(i)})
	}
	return columns
}

// Declared returns a result of File.Stored as a table would declare it.
func Declared(stored arrow.DataType) arrow.DataType {
	if !datatype.Contains(stored, isVoid) {
		return stored
	}
	return datatype.MapLeaves(stored, func(leaf arrow.DataType) arrow.DataType {
		if isVoid(leaf) {
			return datatype.String
		}
		return leaf
	})
}

func isVoid(t arrow.DataType) bool { return t.ID() == arrow.NULL }

// Widened returns a type for the values of both types. Where there is none, it keeps that of t.
func Widened(t, other arrow.DataType) arrow.DataType {
	if Holds(other, t) { // its fields keep their order
		return other
	}
	return merged(t, other, Widened)
}

// Extended returns t with the fields that only other has, at any depth, and with room for its fractions.
func Extended(t, other arrow.DataType) arrow.DataType {
	if isVoid(t) {
		return other
	}
	if _, scale, isExact := digits(other); datatype.IsInteger(t) && datatype.IsNumeric(other) {
		if !isExact {
			return datatype.Double
		}
		if scale > 0 {
			return datatype.Decimal(datatype.MaxPrecision, int(scale))
		}
	}
	return merged(t, other, Extended)
}

// merged combines the parts of two containers of the same kind. For other types it returns t.
func merged(t, other arrow.DataType, combine func(t, other arrow.DataType) arrow.DataType) arrow.DataType {
	if t.ID() != other.ID() {
		return t
	}
	switch t := t.(type) {
	case *arrow.MapType:
		m := other.(*arrow.MapType)
		return datatype.Map(combine(t.KeyType(), m.KeyType()), combine(t.ItemType(), m.ItemType()))
	case *arrow.ListType:
		return datatype.Array(combine(t.Elem(), other.(*arrow.ListType).Elem()))
	case *arrow.StructType:
		if datatype.IsUnion(t) {
			return t
		}
		fields := t.Fields()
		for _, f := range other.(*arrow.StructType).Fields() {
			if i := slices.IndexFunc(fields, func(old arrow.Field) bool { return strings.EqualFold(old.Name, f.Name) }); i >= 0 {
				fields[i].Type = combine(fields[i].Type, f.Type)
			} else {
				fields = append(fields, f)
			}
		}
		return datatype.Struct(fields...)
	}
	return t
}
