package meaning

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file keeps the types of values that an inferred table reads as text.

// ShapeAt returns the shape of the values of t to which steps lead; see datatype.Below. The first step names a column.
func ShapeAt(t *catalog.Table, steps []string) arrow.DataType {
	shape := shapeOf(t.Properties(), t.Columns[t.ColumnIndex(steps[0])].Type, steps[0])
	for _, step := range steps[1:] {
		ofMap := shape.ID() == arrow.MAP
		shape = datatype.Below(shape, step)
		if ofMap && !datatype.IsNested(shape) && !datatype.IsText(shape) { // other keys say little about this one
			return datatype.Void
		}
	}
	return shape
}

// shapeOf returns the shape of the column or field at path, which has the type t.
func shapeOf(props map[string]string, t arrow.DataType, path string) arrow.DataType {
	return mapPaths(t, path, func(leaf arrow.DataType, path string) arrow.DataType {
		if !datatype.IsText(leaf) || strings.HasSuffix(path, keyPath) {
			return leaf
		}
		if shape, err := datatype.Parse(property.Shape.For(path).Get(props)); err == nil { // else it has none
			return shape
		}
		if property.Mostly.For(path).Get(props) != "" {
			return datatype.Void
		}
		return leaf
	})
}

// TextOf returns the type of strings that hold values of a shape. name says where they come from.
func TextOf(shape arrow.DataType, name string) arrow.DataType {
	switch {
	case datatype.IsText(shape):
		return datatype.String
	case datatype.IsNumeric(shape), shape.ID() == arrow.BOOL:
		return &datatype.Mixed{Value: shape, Column: name}
	}
	return datatype.Untyped(name)
}

// ReadAsText changes t so that the values to which steps lead are strings, and records their former type in its
// properties. It adds a field that a struct lacks.
func ReadAsText(t *catalog.Table, steps []string) {
	if t.Props == nil {
		t.Props = map[string]string{}
	}
	if i := t.ColumnIndex(steps[0]); i >= 0 {
		t.Columns[i].Type = withText(t, t.Columns[i].Type, steps[0], steps[1:])
	}
}

func withText(t *catalog.Table, typ arrow.DataType, path string, steps []string) arrow.DataType {
	switch {
	case datatype.IsText(typ):
		return typ
	case !datatype.IsNested(typ):
		t.Props[property.Mostly.For(path).Key] = mostlyName(typ)
		return datatype.String
	case len(steps) == 0:
		t.Props[property.Shape.For(path).Key] = datatype.Name(shapeOf(t.Properties(), typ, path))
		delete(t.Props, property.Mostly.For(path).Key) // it described the items
		return datatype.String
	}
	switch typ := typ.(type) {
	case *arrow.MapType:
		return datatype.Map(typ.KeyType(), withText(t, typ.ItemType(), path, steps[1:]))
	case *arrow.ListType:
		return datatype.Array(withText(t, typ.Elem(), path, steps[1:]))
	}
	fields := typ.(*arrow.StructType).Fields()
	i := slices.IndexFunc(fields, func(f arrow.Field) bool { return strings.EqualFold(f.Name, steps[0]) })
	if i < 0 {
		i = len(fields)
		fields = append(fields, arrow.Field{Name: steps[0], Type: datatype.Void})
	}
	fields[i].Type = withText(t, fields[i].Type, path+"."+steps[0], steps[1:])
	return datatype.Struct(fields...)
}

// mostlyName returns the value of property.Mostly for values of the type t.
func mostlyName(t arrow.DataType) string {
	name, _, _ := strings.Cut(datatype.Name(t), "(")
	switch {
	case datatype.IsInteger(t):
		return "bigint"
	case valueTypes[name] == nil:
		return property.AnyType
	}
	return name
}
