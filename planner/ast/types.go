package ast

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// TypeSQL returns t as it is written in a statement. It differs from datatype.Name only in the quotes around the names
// of fields.
func TypeSQL(t arrow.DataType) string {
	p := &printer{asDescribed: true}
	p.typ(TypeOf(t))
	return p.String()
}

// TypeOf returns the syntax tree of t. The parameters of a scalar type stay in its name, as in decimal(10,2).
func TypeOf(t arrow.DataType) *Type {
	if members, ok := datatype.UnionMembers(t); ok {
		out := &Type{Name: "uniontype"}
		for _, m := range members {
			out.Elems = append(out.Elems, TypeOf(m.Type))
		}
		return out
	}
	switch t := t.(type) {
	case *arrow.MapType:
		return &Type{Name: "map", Elems: []*Type{TypeOf(t.KeyType()), TypeOf(t.ItemType())}}
	case *arrow.ListType:
		return &Type{Name: "array", Elems: []*Type{TypeOf(t.Elem())}}
	case *arrow.StructType:
		out := &Type{Name: "struct"}
		for _, f := range t.Fields() {
			out.Fields = append(out.Fields, StructField{Name: IdentOf(f.Name), Type: TypeOf(f.Type)})
		}
		return out
	}
	return &Type{Name: datatype.Name(t)}
}

// CheckNames returns an error unless a statement can declare a column with this name and type.
func CheckNames(column string, t arrow.DataType) error {
	isBadName := func(f arrow.Field) bool { return !Quotable(f.Name) }
	isBadStruct := func(part arrow.DataType) bool {
		s, ok := part.(*arrow.StructType)
		return ok && (s.NumFields() == 0 || slices.ContainsFunc(s.Fields(), isBadName))
	}
	if Quotable(column) && !datatype.Contains(t, isBadStruct) {
		return nil
	}
	return diag.Errorf(diag.Unsupported, "SQL cannot express the name or the fields of column %q", column).
		WithHint("a name must be non-empty UTF-8 without a NUL character, and a struct needs at least one field")
}
