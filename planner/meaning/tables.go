package meaning

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// valueTypes has the types for the values of property.Mostly.
var valueTypes = map[string]arrow.DataType{
	"bigint": datatype.BigInt, "double": datatype.Double, "decimal": datatype.MixedDecimal, "boolean": datatype.Bool,
	"date": datatype.Date, "timestamp": datatype.Timestamp,
}

// logNotation is the value of property.Notation for the copy of a log's time.
const logNotation = "log"

// keyPath follows the path of a map to name its keys, which are stored in their canonical form.
const keyPath = ".$key"

// ColumnTypes returns a function that gives the type of a column of t in queries.
func ColumnTypes(t *catalog.Table) func(catalog.Column) arrow.DataType {
	hasProps := map[string]bool{} // by path: looking up the properties of each field of a wide table is slow
	for key := range t.Props {
		for _, pattern := range []string{property.Mostly.Key, property.Notation.Key, property.Order.Key} {
			if path, ok := strings.CutPrefix(strings.ToLower(key), strings.TrimSuffix(pattern, "*")); ok {
				hasProps[path] = true
			}
		}
	}
	props := sync.OnceValue(t.Properties)
	return func(c catalog.Column) arrow.DataType {
		typ := c.Type
		if len(hasProps) > 0 {
			typ = mapPaths(typ, c.Name, func(leaf arrow.DataType, path string) arrow.DataType {
				if !hasProps[strings.ToLower(path)] {
					return leaf
				}
				return declared(props(), leaf, path)
			})
		}
		namesTime := slices.Contains([]string{"time", "timestamp", "ts", "log_time"}, c.Name)
		isPlain := namesTime && datatype.Equal(typ, datatype.String) && asMixed(typ) == nil
		if isPlain && IsLog(props()) {
			typ = logTime(props(), c.Name)
		}
		if asOrdered(typ) != nil && (t.ColumnIndex(c.Name) < 0 || property.TimeColumn.Get(props()) == c.Name) {
			return c.Type // conditions on a partition key or the time column must stay as they are, to prune
		}
		return typ
	}
}

// IsLog is false for the tables that Hive could read, which keep Hive's results.
func IsLog(props map[string]string) bool {
	return property.Exact.Get(props) || props[property.RecordStart.Key] != "" ||
		props[property.LogFields.Key] != "" || props[property.RegexFurther.Key] != ""
}

// declared returns t, the type of the column or field at path, with the meaning that the table's properties give it.
func declared(props map[string]string, t arrow.DataType, path string) arrow.DataType {
	get := func(s settings.Setting[string]) string {
		if props[s.Key] == "" { // Get would search all keys for another spelling, but they are in lower case
			return ""
		}
		return s.Get(props)
	}
	mostly, own := get(property.Mostly.For(path)), get(property.Notation.For(path))
	value := valueTypes[mostly]
	switch {
	case own == logNotation && datatype.Equal(t, datatype.String):
		return logTime(props, path)
	case mostly == property.AnyType && datatype.Equal(t, datatype.String):
		return datatype.Untyped(path)
	case own == property.BoolNotation && datatype.Equal(t, datatype.String):
		return datatype.Untyped(path)
	case value == nil && datatype.Equal(t, datatype.String):
		return WithOrder(t, props, path)
	case value == nil || !datatype.IsText(t):
		return t
	}
	m := &datatype.Mixed{Value: value, Column: path, Blanks: true, Canonical: strings.HasSuffix(path, keyPath)}
	if !datatype.Equal(t, datatype.String) {
		m.Text = t
	}
	switch {
	case datatype.IsNumeric(value):
		m.Notation = cmp.Or(own, props[property.DecimalSeparator.Key])
	case datatype.IsMoment(value):
		m.Notation = cmp.Or(own, props[property.ColumnFormats.For(path).Key], props[property.TimestampFormats.Key])
	}
	return m
}

// WithOrder returns t, the type of the strings at path, with the order that the table's properties give them.
func WithOrder(t arrow.DataType, props map[string]string, path string) arrow.DataType {
	order := property.Order.For(path).Get(props)
	hasOwnOrder := asMixed(t) != nil && (!datatype.IsUntyped(t) || order == datatype.TextOrder || order == datatype.AnyOrder)
	if order == "" || hasOwnOrder {
		return t
	}
	return &datatype.Ordered{Column: path, Order: order, HasDefaults: order == datatype.AnyOrder}
}

func logTime(props map[string]string, path string) arrow.DataType {
	order := cmp.Or(property.Order.For(path).Get(props), datatype.TimeOrder)
	return &datatype.Ordered{Column: path, Order: order, OfLog: true}
}

// Declare is the reverse of ColumnTypes. It sets the properties by which the column c of the new table t has the
// meanings of source, the type of its values, unless the table states others.
func Declare(t *catalog.Table, c catalog.Column, source arrow.DataType) {
	if areTexts := datatype.IsText(c.Type) && datatype.IsText(source); !areTexts && !datatype.Equal(c.Type, source) {
		return
	}
	mapPaths(source, c.Name, func(leaf arrow.DataType, path string) arrow.DataType {
		isPlain := asMixed(leaf) == nil && asOrdered(leaf) == nil
		if _, stated := property.Mostly.For(path).Text(t.Props); stated || isPlain {
			return leaf
		}
		if t.Props == nil {
			t.Props = map[string]string{}
		}
		if o := asOrdered(leaf); o != nil {
			if _, stated := property.Order.For(path).Text(t.Props); !stated {
				t.Props[property.Order.For(path).Key] = o.Order
			}
			if o.OfLog {
				t.Props[property.Notation.For(path).Key] = logNotation
			}
			return leaf
		}
		m := asMixed(leaf)
		isKey := strings.HasSuffix(path, keyPath)
		if isKey && !m.Canonical {
			return leaf
		}
		t.Props[property.Mostly.For(path).Key] = mostlyName(m.Value)
		if m.Open {
			t.Props[property.Mostly.For(path).Key] = property.AnyType
		}
		if m.Notation != "" && (isKey || !m.Canonical) {
			t.Props[property.Notation.For(path).Key] = m.Notation
		}
		return leaf
	})
}

// mapPaths applies f to the parts of t that properties can name. The values in an array or map have its path.
func mapPaths(t arrow.DataType, path string, f func(leaf arrow.DataType, path string) arrow.DataType) arrow.DataType {
	switch t := t.(type) {
	case *arrow.MapType:
		return datatype.Map(mapPaths(t.KeyType(), path+keyPath, f), mapPaths(t.ItemType(), path, f))
	case *arrow.ListType:
		return datatype.Array(mapPaths(t.Elem(), path, f))
	case *arrow.StructType:
		fields := t.Fields()
		for i, field := range fields {
			fields[i].Type = mapPaths(field.Type, path+"."+strings.ToLower(field.Name), f)
		}
		return arrow.StructOf(fields...)
	}
	return f(t, path)
}
