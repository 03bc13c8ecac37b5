package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/meaning"
)

// Values of several types are inferred as JSON text. In this file, a use that is not about text sees them with the
// shape of most of their objects or arrays; see places.go.

// usualShape returns that shape. It is Void unless x is text of inferred JSON.
func (b *binder) usualShape(x expr.Expr) arrow.DataType {
	if !datatype.IsText(x.Type()) || !b.isJSON(x) {
		return datatype.Void
	}
	return commonerKind(b.shapeAt(b.placesOf(x)))
}

// wantShapes asks for a binding in which values have their usual shapes, unless another binding is due.
func (b *binder) wantShapes(values []expr.Expr) {
	if b.bindAgain {
		return
	}
	for _, x := range values {
		if datatype.IsNested(b.usualShape(x)) && !b.takesShape[b.referenceOf(x)] {
			b.takesShape[b.referenceOf(x)] = true
			b.bindAgain = true
		}
	}
}

func (b *binder) referenceOf(x expr.Expr) reference { return b.placesOf(x)[0].referenceAt(x.Span()) }

// shaped returns x with its usual shape, if its use has asked for that.
func (b *binder) shaped(x expr.Expr) (expr.Expr, error) {
	isWanted := len(b.takesShape) > 0 && datatype.IsNested(b.usualShape(x)) && b.takesShape[b.referenceOf(x)]
	if !isWanted {
		return x, nil
	}
	p := b.placesOf(x)[0]
	b.meanings = true
	return meaning.Restored(x, typeOfShape(b.usualShape(x)), p.name(), p.table.Properties(), x.Span())
}

func typeOfShape(shape arrow.DataType) arrow.DataType {
	switch t := commonerKind(shape).(type) {
	case *arrow.NullType:
		return datatype.String
	case *arrow.MapType:
		return datatype.Map(t.KeyType(), typeOfShape(t.ItemType()))
	case *arrow.ListType:
		return datatype.Array(typeOfShape(t.Elem()))
	case *arrow.StructType:
		fields := t.Fields()
		for i, f := range fields {
			fields[i].Type = typeOfShape(f.Type)
		}
		return datatype.Struct(fields...)
	}
	return shape
}

func hasField(shape arrow.DataType, key string) bool { return slices.Contains(fieldNames(shape), key) }

// isKeyOfItems reports whether a.key means the members of the items of a, which has the given shape.
func isKeyOfItems(shape arrow.DataType, key string) bool {
	items := datatype.Below(shape, datatype.ItemStep)
	if hasField(items, key) != hasField(shape, key) {
		return hasField(items, key)
	}
	mayBeObjects := items.ID() == arrow.STRUCT || items.ID() == arrow.NULL
	return mayBeObjects && commonerKind(shape).ID() == arrow.LIST
}

// asJSON returns x with the type json if it is the text of objects or arrays, which must not be put in quotes.
func (b *binder) asJSON(x expr.Expr) (expr.Expr, error) {
	if !datatype.IsNested(b.usualShape(x)) {
		return x, nil
	}
	m, name := build(x.Span()), expr.String(datatype.Name(datatype.JSON))
	x = m.Call("coalesce", m.Call(funcs.JSONAs, x, name), m.Call(dialect.Athena.Functions+"cast", x, name))
	return x, m.Err
}

// shapedForCast prepares x for a cast to t. Such a cast parses text, and would fail at the values of another kind.
func (b *binder) shapedForCast(x expr.Expr, t arrow.DataType, rule meaning.WordRule) (expr.Expr, error) {
	if datatype.Equal(t, datatype.JSON) {
		return b.asJSON(x)
	}
	shape := b.usualShape(x)
	if !datatype.IsNested(t) || !datatype.IsNested(shape) {
		return x, nil
	}
	kind := datatype.Map(datatype.String, datatype.String)
	if readsArrays := t.ID() == arrow.LIST || (t.ID() == arrow.STRUCT && shape.ID() == arrow.LIST); readsArrays {
		kind = datatype.Array(datatype.String)
	}
	parsed, err := b.parsedAs(x, kind, rule)
	if err != nil {
		return nil, err
	}
	m := build(x.Span())
	x = m.When(m.Call("isnull", parsed), expr.Null(datatype.Void), x)
	return x, m.Err
}

// withIntegers returns the operands of Trino's division with the type of their shape if both are integers, since
// the type decides whether the fraction is kept.
func (b *binder) withIntegers(args []expr.Expr) (_ []expr.Expr, err error) {
	isOther := func(x expr.Expr) bool { return !datatype.IsInteger(x.Type()) && !datatype.IsInteger(b.usualShape(x)) }
	if slices.ContainsFunc(args, isOther) {
		return args, nil
	}
	for i, x := range args {
		if err == nil && datatype.IsInteger(b.usualShape(x)) {
			args[i], err = meaning.Values(x)
		}
	}
	return args, err
}

// commonerKind returns the shape of either the objects or the arrays that a shape describes, whichever are more.
// Inference puts the field for the items first in the latter case, and else last.
func commonerKind(shape arrow.DataType) arrow.DataType {
	s, isStruct := shape.(*arrow.StructType)
	if !isStruct {
		return shape
	}
	switch i, hasArrays := s.FieldIdx(datatype.ItemStep); {
	case !hasArrays:
		return shape
	case i == 0:
		return datatype.Array(s.Field(i).Type)
	default:
		return datatype.Struct(s.Fields()[:i]...)
	}
}
