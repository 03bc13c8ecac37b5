package expr

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
)

// Builder builds expressions that do not appear in the statement. It records the first error, after which its methods do nothing.
type Builder struct {
	At  diag.Span
	Err error
}

// Call returns a call of the function called name.
func (b *Builder) Call(name string, args ...Expr) Expr {
	if b.Err != nil {
		return nil
	}
	var e Expr
	e, b.Err = NewCall(name, args, b.At)
	return e
}

// Cast returns e as type t.
func (b *Builder) Cast(e Expr, t arrow.DataType) Expr {
	if b.Err != nil {
		return nil
	}
	e, b.Err = NewCast(e, t, b.At)
	return e
}

// When returns CASE WHEN cond THEN then ELSE els END.
func (b *Builder) When(cond, then, els Expr) Expr {
	if b.Err != nil {
		return nil
	}
	e, err := NewCase([]When{{Cond: cond, Then: then}}, els, b.At)
	b.Err = err
	return e
}

// All returns the conjunction of conds.
func (b *Builder) All(conds []Expr) Expr {
	switch len(conds) {
	case 0:
		return Bool(true)
	case 1:
		return conds[0]
	}
	return b.Call("and", conds...)
}
