package datatype

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
)

// UUID is the type that clients of Trino and Athena are shown for a string that is a UUID. No plan has it.
var UUID arrow.DataType = &uuidType{}

type uuidType struct{ arrow.StringType }

func (*uuidType) String() string { return "uuid" }

// WithDefaultDigits returns t with n fractional digits for each timestamp in it that declares none, as Trino's types
// require. A timestamp with local time zone becomes one with time zone.
func WithDefaultDigits(t arrow.DataType, n int) arrow.DataType {
	return MapLeaves(t, func(leaf arrow.DataType) arrow.DataType {
		if _, declared := Digits(leaf); declared {
			return leaf
		}
		if _, isLocal := leaf.(*TimestampLTZType); isLocal {
			leaf = TimestampTZ
		}
		return WithDigits(leaf, n)
	})
}

// TrinoName returns the name of t in Trino and Athena, such as row(a integer, b varchar).
func TrinoName(t arrow.DataType) string {
	scalar := func(t arrow.DataType) string {
		name := Name(t)
		if known := byName[name]; known != nil && known.trino != "" {
			return known.trino
		}
		return name
	}
	return TrinoNameFunc(t, scalar, TrinoField)
}

// TrinoField returns the name of a field as it is written in a row type.
func TrinoField(name string) string {
	if IsWord(name) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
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
