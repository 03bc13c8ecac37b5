package meaning

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file keeps the types of values that an inferred table reads as text.

// AnyKey is the step to the values of a map whose keys are not known.
const AnyKey = "*"

// Shapes keeps the parsed shapes of columns while a statement is bound. The zero value is empty.
type Shapes struct{ byColumn map[tableColumn]columnShapes }

type tableColumn struct {
	table *catalog.Table
	name  string
}

// columnShapes holds the shape that the keys of maps share, and the one in which each has its own, which may be nil.
type columnShapes struct{ shared, own arrow.DataType }

func (s *Shapes) ofColumn(t *catalog.Table, name string) columnShapes {
	shapes, isKnown := s.byColumn[tableColumn{t, name}]
	if isKnown {
		return shapes
	}
	props := t.Properties()
	shapes.shared = shapeOf(props, t.Columns[t.ColumnIndex(name)].Type, name)
	shapes.own = parsedShape(props, name+serde.ByKey)
	if s.byColumn == nil {
		s.byColumn = map[tableColumn]columnShapes{}
	}
	s.byColumn[tableColumn{t, name}] = shapes
	return shapes
}

// parsedShape returns the property.Shape of path, or nil if it has no valid one.
func parsedShape(props map[string]string, path string) arrow.DataType {
	text := property.Shape.For(path).Get(props)
	if text == "" { // the error of Parse would search for a similar name
		return nil
	}
	shape, _ := datatype.Parse(text)
	return shape
}

// At returns the shape of the values of t to which steps lead; see datatype.Below. The first step names a column.
// All keys of a map share one shape, unless the table has their own shapes too; see serde.ByKey.
func (s *Shapes) At(t *catalog.Table, steps []string) arrow.DataType {
	column := s.ofColumn(t, steps[0])
	shared, own := column.shared, column.own
	hasOwn, isInMap := own != nil, false
	for _, step := range steps[1:] {
		hasOwn = hasOwn && step != AnyKey && own.ID() != arrow.MAP
		isInMap = isInMap || shared.ID() == arrow.MAP
		shared = sharedBelow(shared, step)
		own = datatype.Below(own, step)
	}
	if !hasOwn || !isInMap {
		return shared
	}
	return combined(own, shared, t.Guessed)
}

// sharedBelow is datatype.Below, except that numbers and booleans under other keys of a map say nothing of this key.
func sharedBelow(shape arrow.DataType, step string) arrow.DataType {
	part := datatype.Below(shape, step)
	if shape.ID() == arrow.MAP && !datatype.IsNested(part) && !datatype.IsText(part) {
		return datatype.Void
	}
	return part
}

// combined returns the own shape of a key with the leaves of the shared shape. Those decide the types of results,
// and are what scans check. Only if isChecked is set do they also apply to values that the sample lacks.
func combined(own, shared arrow.DataType, isChecked bool) arrow.DataType {
	if list, isList := own.(*arrow.ListType); isList {
		return datatype.Array(combined(list.Elem(), sharedBelow(shared, datatype.ItemStep), isChecked))
	}
	if datatype.IsNested(own) && shared.ID() == arrow.MAP {
		return shared
	}
	if object, isObject := own.(*arrow.StructType); isObject {
		fields := object.Fields()
		for i, f := range fields {
			fields[i].Type = combined(f.Type, sharedBelow(shared, f.Name), isChecked)
		}
		return datatype.Struct(fields...)
	}
	isKnown := own.ID() != arrow.NULL || (isChecked && !datatype.IsText(shared)) // any value passes for a string
	switch {
	case datatype.IsNested(own), datatype.IsText(own):
		return own
	case isKnown && !datatype.IsNested(shared):
		return shared
	}
	return datatype.Void
}

// shapeOf returns the shape of the column or field at path, which has the type t.
func shapeOf(props map[string]string, t arrow.DataType, path string) arrow.DataType {
	return mapPaths(t, path, func(leaf arrow.DataType, path string) arrow.DataType {
		if !datatype.IsText(leaf) || strings.HasSuffix(path, keyPath) {
			return leaf
		}
		if shape := parsedShape(props, path); shape != nil {
			return shape
		}
		if property.Mostly.For(path).Get(props) != "" {
			return datatype.Void
		}
		return leaf
	})
}

// VoidPaths returns the paths below a column at which its type t is Void.
func VoidPaths(t arrow.DataType) (paths []string) {
	mapPaths(t, "", func(leaf arrow.DataType, path string) arrow.DataType {
		if leaf.ID() == arrow.NULL {
			paths = append(paths, path)
		}
		return leaf
	})
	return paths
}

// SeenType returns the type of the column c of t, with Void for the strings that had no value in its sample.
func SeenType(t *catalog.Table, c catalog.Column) arrow.DataType {
	return mapPaths(c.Type, c.Name, func(leaf arrow.DataType, path string) arrow.DataType {
		if datatype.IsUntyped(declared(t.Props, leaf, path)) {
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

// ReadAsText makes column i of t a string, and records its former type in the properties.
func ReadAsText(t *catalog.Table, i int) {
	if t.Props == nil {
		t.Props = map[string]string{}
	}
	c := &t.Columns[i]
	if datatype.IsNested(c.Type) {
		t.Props[property.Shape.For(c.Name).Key] = datatype.Name(shapeOf(t.Properties(), c.Type, c.Name))
		delete(t.Props, property.Mostly.For(c.Name).Key) // it described the items
	} else {
		t.Props[property.Mostly.For(c.Name).Key] = mostlyName(c.Type)
	}
	c.Type = datatype.String
}

// Restored undoes ReadAsText for x, the column or a part of it. Its table has the properties props, and declares the
// type t for it. name is for warnings.
func Restored(x expr.Expr, t arrow.DataType, name string, props map[string]string, at diag.Span) (expr.Expr, error) {
	var b builder
	switch {
	case datatype.Equal(t, datatype.String) && !datatype.HasMeaning(t):
		return x, nil
	case datatype.IsText(t):
		return Labelled(x, t)
	case datatype.IsNested(t):
		args := []expr.Expr{x, expr.String(datatype.Name(t)), expr.String(name)}
		for _, key := range slices.Sorted(maps.Keys(props)) {
			if field, ok := strings.CutPrefix(key, property.Mapping.For("").Key); ok {
				args = append(args, expr.String(field), expr.String(props[key]))
			}
		}
		x = b.call(funcs.JSONDeclared, args...)
	default:
		x = b.parse(x, cmp.Or(asMixed(x.Type()), datatype.Untyped(name)), t, WarnOfWords)
	}
	if b.err != nil {
		return nil, b.err
	}
	x.(*expr.Call).At = at
	return Labelled(x, t)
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
