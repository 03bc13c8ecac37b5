package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// A column that one use needs as text is read as text; see places.go. This file gives it its declared type back for all
// other uses. Each reference restores that type, unless a use of its value has asked for the text.

// reference is where a statement names a place.
type reference struct {
	table, steps string
	at           diag.Span
}

func (p place) referenceAt(at diag.Span) reference {
	return reference{p.table.key, p.name(), at}
}

// declaredType returns the type that p has unless its column is read as text. It is Void if there is nothing to restore.
func (p place) declaredType() arrow.DataType {
	t := p.table.declared[p.steps[0]]
	if t == nil || p.staysText {
		return datatype.Void
	}
	for _, step := range p.steps[1:] {
		t = datatype.Below(t, step)
	}
	return t
}

// typedAsWritten returns x, the value of e, restored if e is a reference.
func (b *binder) typedAsWritten(e ast.Expr, x expr.Expr) (expr.Expr, error) {
	switch e.(type) {
	case *ast.Name, *ast.Field, *ast.Index:
		return b.restored(x, e.Span())
	case *ast.Cast:
		hasStructure := func(p place) bool { return datatype.IsNested(b.shapeAt([]place{p})) }
		if datatype.Equal(x.Type(), datatype.String) && slices.ContainsFunc(b.placesOf(x), hasStructure) {
			return meaning.NewCall("concat", []expr.Expr{x, expr.String("")}, e.Span()) // it has no places, so it stays text
		}
	}
	return x, nil
}

// restored returns x, which the statement names at the given span, with its declared type.
func (b *binder) restored(x expr.Expr, at diag.Span) (expr.Expr, error) {
	if len(b.asText) == 0 || !datatype.IsText(x.Type()) {
		return x, nil
	}
	places := b.placesOf(x)
	if places == nil {
		return x, nil
	}
	t := places[0].declaredType()
	staysText := func(p place) bool { return b.keepsText[p.referenceAt(at)] || !datatype.Equal(p.declaredType(), t) }
	if t.ID() == arrow.NULL || slices.ContainsFunc(places, staysText) {
		return x, nil
	}
	if datatype.IsNested(t) {
		for _, p := range places {
			b.readWhole[p.referenceAt(at)] = append(b.readWhole[p.referenceAt(at)], p)
		}
	}
	b.meanings = true
	return meaning.Restored(x, t, places[0].name(), places[0].table.Properties(), at)
}

// restoration returns the call by which x has got its type back, or nil.
func (b *binder) restoration(x expr.Expr) *expr.Call {
	c, ok := x.(*expr.Call)
	switch {
	case !ok, len(b.asText) == 0:
		return nil
	case c.Name == funcs.JSONDeclared, c.Name == funcs.WrittenValue:
		return c
	case isCast(c) && datatype.Equal(c.T, c.Args[0].Type()):
		return b.restoration(c.Args[0])
	}
	return nil
}

// unrestored undoes restored.
func (b *binder) unrestored(x expr.Expr) expr.Expr {
	c := b.restoration(x)
	if c == nil {
		return x
	}
	for _, p := range b.placesOf(c) {
		delete(b.readWhole, p.restoredAt)
	}
	return c.Args[0]
}

// holderOf returns the form of x from which the member called name is read. A field of a struct comes from the text,
// so that the other fields need not fit their types.
func (b *binder) holderOf(x expr.Expr, name ast.Ident) (expr.Expr, error) {
	if len(b.asText) == 0 || !b.isJSON(x) {
		return x, nil
	}
	p := b.placesOf(x)[0]
	_, isRenamed := property.Mapping.For(name.Name).Text(p.table.Properties())
	if p.declaredType().ID() == arrow.STRUCT && !isRenamed {
		return b.unrestored(x), nil
	}
	return b.restored(x, name.Span())
}

// wantKeysAsText is called if c is used outside the keys. It may be the text from which one of them is restored.
func (g *grouping) wantKeysAsText(c *expr.Column) {
	for _, key := range g.keys {
		if g.s.restoration(key.raw) != nil && slices.Contains(expr.Columns(key.raw), c.ID) {
			g.s.wantText(g.s.placesOf(key.raw))
		}
	}
}

// closeShapes makes scans correct the types that are restored, as they would if they read them.
func (b *binder) closeShapes() {
	for _, places := range b.readWhole {
		for _, p := range places {
			if p.table.Guessed {
				p.table.Props[property.ClosedShape(p.steps[0])] = "true"
			}
		}
	}
}
