package ast

import "reflect"

// Equal reports whether a and b are the same tree. It ignores their spans, and whether names are quoted.
func Equal(a, b Node) bool {
	return equal(reflect.ValueOf(a), reflect.ValueOf(b))
}

var (
	posType   = reflect.TypeFor[Pos]()
	identType = reflect.TypeFor[Ident]()
	textType  = reflect.TypeFor[SourceText]()
)

func equal(a, b reflect.Value) bool {
	for {
		if a.IsValid() != b.IsValid() {
			return false
		}
		if !a.IsValid() {
			return true
		}
		if a.Type() != b.Type() {
			return false
		}
		if a.Type() == textType {
			return true
		}
		if a.Kind() != reflect.Pointer && a.Kind() != reflect.Interface {
			break
		}
		if a.IsNil() || b.IsNil() {
			return a.IsNil() && b.IsNil()
		}
		a, b = a.Elem(), b.Elem()
	}
	switch a.Kind() {
	case reflect.Struct:
		return equalStruct(a, b)
	case reflect.Slice:
		if a.Len() != b.Len() {
			return false
		}
		for i := range a.Len() {
			if !equal(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	}
	return a.Interface() == b.Interface()
}

// equalStruct compares all fields of two structs except their spans. It starts with the last field, so that in a left-deep chain such as a + b + c, a
// difference at the end is found without descending the chain.
func equalStruct(a, b reflect.Value) bool {
	switch a.Type() {
	case posType:
		return true
	case identType:
		return a.FieldByName("Name").String() == b.FieldByName("Name").String()
	}
	for i := a.NumField() - 1; i >= 0; i-- {
		if !equal(a.Field(i), b.Field(i)) {
			return false
		}
	}
	return true
}
