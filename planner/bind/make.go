package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// exprBuilder is like expr.Builder, but follows the rules of package meaning.
type exprBuilder expr.Builder

// build returns a builder of expressions for the given span of the statement.
func build(at diag.Span) *exprBuilder { return &exprBuilder{At: at} }

// Call returns a call of the function called name. It compares parameters exactly.
func (m *exprBuilder) Call(name string, args ...expr.Expr) (x expr.Expr) {
	if m.Err != nil {
		return nil
	}
	if slices.Contains(comparisons, dialect.PlainName(name)) {
		args = exactParams(args)
	}
	x, m.Err = meaning.NewCall(name, args, m.At)
	return x
}

// Cast returns e as the type t.
func (m *exprBuilder) Cast(e expr.Expr, t arrow.DataType) (x expr.Expr) {
	if m.Err == nil {
		x, m.Err = meaning.NewCast(e, t, m.At)
	}
	return x
}

// When returns CASE WHEN cond THEN then ELSE els END.
func (m *exprBuilder) When(cond, then, els expr.Expr) (x expr.Expr) {
	if m.Err == nil {
		x, m.Err = meaning.NewCase([]expr.When{{Cond: cond, Then: then}}, els, m.At)
	}
	return x
}

// All returns the conjunction of conds.
func (m *exprBuilder) All(conds []expr.Expr) expr.Expr { return (*expr.Builder)(m).All(conds) }

// unpadded casts x to the char type of maximum length if x is a string literal and y is a char value. Hive ignores trailing spaces when it compares the
// two. In all other cases unpadded returns x.
func (m *exprBuilder) unpadded(x, y expr.Expr) expr.Expr {
	_, char := y.Type().(*datatype.Char)
	if l, ok := x.(*expr.Literal); ok && char && datatype.Equal(l.Type(), datatype.String) && !expr.IsNull(l) {
		return m.Cast(x, &datatype.Char{N: 255})
	}
	return x
}

// readField returns an expression that reads f, shown as table.column.
func readField(f logical.Field, at diag.Span) *expr.Column {
	e := f.Column(at)
	e.Name = column{Field: f}.label()
	return e
}

// functionNames returns the names of the functions of the given kinds; with no kinds, it returns all names.
func functionNames(kinds ...string) []string {
	var names []string
	for d := range funcs.Docs() {
		for _, k := range kinds {
			if d.Kind == k {
				names = append(append(names, d.Name), d.Aliases...)
			}
		}
		if len(kinds) == 0 {
			names = append(append(names, d.Name), d.Aliases...)
		}
	}
	return names
}

func isArrayOfStructs(e expr.Expr) bool {
	l, ok := e.Type().(*arrow.ListType)
	return ok && l.Elem().ID() == arrow.STRUCT
}

// hasUnion reports whether t is a uniontype or contains one. Such values have no order.
func hasUnion(t arrow.DataType) bool {
	switch t := t.(type) {
	case *arrow.MapType:
		return hasUnion(t.KeyType()) || hasUnion(t.ItemType())
	case *arrow.ListType:
		return hasUnion(t.Elem())
	case *arrow.StructType:
		_, union := datatype.UnionMembers(t)
		return union || slices.ContainsFunc(t.Fields(), func(f arrow.Field) bool { return hasUnion(f.Type) })
	}
	return false
}

// mustOrder returns an error if e cannot be a sort key. The second argument names the clause for the error message.
func mustOrder(e expr.Expr, what string) error {
	if hasUnion(e.Type()) {
		return diag.At(e.Span(), diag.Type, "%s cannot be applied to %s", what, datatype.Name(e.Type()))
	}
	return nil
}
