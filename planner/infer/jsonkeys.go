package infer

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
)

// All keys of a map share one shape. That misleads if the map is a payload whose keys hold different kinds of values,
// so its column gets a second shape, in which such maps are structs. meaning.Shapes.At combines the two.

// maxKeyShapeBytes limits the text of that shape, which tables store.
const maxKeyShapeBytes = 32 << 10

// keyShapes returns the second shape of the column at p, or "" if it needs none. A long one loses its deepest levels.
func (t *jsonTyper) keyShapes(p *jsonPlace) string {
	if !t.mayShareShapes(p) {
		return ""
	}
	shared := t.shapeOf(p)
	for levels := maxJSONDepth; levels > 0; levels = levels * 2 / 3 {
		shape, differs := t.ownShape(p, shared, levels)
		if !differs {
			break
		}
		if name := datatype.Name(shape); len(name) <= maxKeyShapeBytes {
			return name
		}
	}
	return ""
}

// mayShareShapes reports whether p or a path below it has maps with keys, or both objects and arrays.
func (t *jsonTyper) mayShareShapes(p *jsonPlace) bool {
	if len(p.fields) == 0 {
		return p.item != nil && t.mayShareShapes(p.item)
	}
	fields := distinct(p.fields)
	return p.item != nil || t.isMap(p, fields) ||
		slices.ContainsFunc(fields, func(f *jsonField) bool { return t.mayShareShapes(&f.jsonPlace) })
}

// ownShape returns the shape of the values at p alone, for the given number of levels of objects, and whether they are
// of another kind than the shape that they share with other keys. A map in the result leaves its keys to that shape.
func (t *jsonTyper) ownShape(p *jsonPlace, shared arrow.DataType, levels int) (_ arrow.DataType, differs bool) {
	if len(p.fields) == 0 && p.item == nil {
		differs = p.kinds&^jsonObject != 0 && datatype.IsNested(shared)
		if p.kinds != jsonText || datatype.IsText(shared) {
			return t.shapeOf(p), differs
		}
		if areWords := p.texts.words > p.texts.numbers && len(p.texts.someWords) == manyWords; areWords {
			return datatype.String, true
		}
		return datatype.Void, differs // numbers among them are ordered by value, like those of the other keys
	}
	var items arrow.DataType
	if p.item != nil {
		items, differs = t.ownShape(p.item, datatype.Below(shared, datatype.ItemStep), levels)
	}
	if len(p.fields) == 0 {
		return datatype.Array(items), differs || shared.ID() != arrow.LIST
	}
	unlisted := datatype.Map(datatype.String, datatype.Void)
	if levels == 0 {
		return unlisted, true
	}
	var parts []arrow.Field
	for _, f := range distinct(p.fields) {
		if !f.fitsShape() {
			continue
		}
		part, partDiffers := t.ownShape(&f.jsonPlace, datatype.Below(shared, f.name), levels-1)
		differs = differs || partDiffers
		if isData := p.more != nil && f.count < max(2, p.objects/manyKeys); !isData {
			parts = append(parts, arrow.Field{Name: f.name, Type: part})
		}
	}
	if shared.ID() == arrow.MAP && !differs {
		return unlisted, false
	}
	return p.objectShape(parts, items), differs
}

// fitsShape reports whether a field of a shape can stand for the key.
func (f *jsonField) fitsShape() bool {
	return ast.Quotable(f.name) && !f.first.clash && f.name != datatype.ItemStep
}
