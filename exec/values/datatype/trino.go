package datatype

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
)

// TrinoName returns the name of t in Trino and Athena, such as row(a integer, b varchar). If sent is true, it returns the type that clients see, in
// which intervals and untyped NULLs are strings.
func TrinoName(t arrow.DataType, sent bool) string {
	scalar := func(t arrow.DataType) string {
		name := Name(t)
		if sent && (name == "void" || strings.HasPrefix(name, "interval")) {
			name = "string"
		}
		if known := byName[name]; known != nil && known.trino != "" {
			return known.trino
		}
		return name
	}
	return TrinoNameFunc(t, scalar, func(field string) string {
		if IsWord(field) {
			return field
		}
		return `"` + strings.ReplaceAll(field, `"`, `""`) + `"`
	})
}

// TrinoNameFunc is like TrinoName, but calls scalar to name each non-nested type and field to format each field name of a row. It returns "" if scalar
// returns "" for any part of t.
func TrinoNameFunc(t arrow.DataType, scalar func(arrow.DataType) string, field func(name string) string) string {
	var parts []string
	complete := true
	add := func(prefix string, part arrow.DataType) {
		name := TrinoNameFunc(part, scalar, field)
		parts, complete = append(parts, prefix+name), complete && name != ""
	}
	var kind string
	switch t := t.(type) {
	case *arrow.ListType:
		kind = "array"
		add("", t.Elem())
	case *arrow.MapType:
		kind = "map"
		add("", t.KeyType())
		add("", t.ItemType())
	case *arrow.StructType:
		kind = "row"
		for _, f := range t.Fields() {
			add(field(f.Name)+" ", f.Type)
		}
	default:
		return scalar(t)
	}
	if !complete {
		return ""
	}
	return kind + "(" + strings.Join(parts, ", ") + ")"
}
