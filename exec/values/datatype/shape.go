package datatype

import "github.com/apache/arrow/go/v15/arrow"

// A shape is a type that describes the objects and arrays in JSON text; see property.Shape. Void stands for values of
// any type.

// ItemStep leads to the items of an array. A struct has a field of this name if there are both objects and arrays.
const ItemStep = "[]"

// IndexStep is like ItemStep in the paths that a scan reads, but an object in the place of the array is read whole.
// JSON functions can take an index for a key, count the members, or quote the object in an error.
const IndexStep = "[*]"

// Below returns the part of a shape to which step leads, which is ItemStep or a key in lower case.
func Below(shape arrow.DataType, step string) arrow.DataType {
	switch t := shape.(type) {
	case *arrow.MapType:
		if step != ItemStep {
			return t.ItemType()
		}
	case *arrow.ListType:
		if step == ItemStep {
			return t.Elem()
		}
	case *arrow.StructType:
		if i, ok := t.FieldIdx(step); ok {
			return t.Field(i).Type
		}
	}
	return Void
}
