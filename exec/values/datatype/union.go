package datatype

import (
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
)

// unionMark is a key in the metadata of a uniontype's first field. It distinguishes the type from a struct.
const unionMark = "uniontype"

// Union returns the type uniontype<members>, which is stored as a struct. The first field is the tag, a tinyint that gives the index of the active
// member. The members follow as tag_0, tag_1 and so on; all but the active member are NULL.
func Union(members ...arrow.DataType) arrow.DataType {
	fields := []arrow.Field{{Name: "tag", Type: TinyInt, Nullable: true, Metadata: arrow.NewMetadata([]string{unionMark}, []string{""})}}
	for i, t := range members {
		fields = append(fields, arrow.Field{Name: "tag_" + strconv.Itoa(i), Type: t, Nullable: true})
	}
	return arrow.StructOf(fields...)
}

// UnionMembers returns the struct fields that hold the members of the union type t. ok is false if t is not a uniontype.
func UnionMembers(t arrow.DataType) (members []arrow.Field, ok bool) {
	s, ok := t.(*arrow.StructType)
	if !ok || !IsUnion(s) {
		return nil, false
	}
	return s.Fields()[1:], true
}

// IsUnion reports whether t stores a union. Unlike UnionMembers, it allocates nothing.
func IsUnion(t *arrow.StructType) bool {
	return t.NumFields() > 0 && t.Field(0).Metadata.FindKey(unionMark) >= 0
}

// HasUnion reports whether t is a uniontype or has one inside. Such values cannot be compared or written.
func HasUnion(t arrow.DataType) bool {
	return Contains(t, func(part arrow.DataType) bool {
		s, ok := part.(*arrow.StructType)
		return ok && IsUnion(s)
	})
}
