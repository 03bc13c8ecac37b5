package expr

import (
	"slices"

	"github.com/winnowdb/winnow/exec/funcs"
)

// Traits returns what the function of c declares about itself.
func (c *Call) Traits() funcs.Traits {
	if c.Name == CastName {
		return funcs.CastTraits()
	}
	if f := funcs.FindScalar(c.Name); f != nil {
		return f.Traits
	}
	return funcs.Traits{}
}

// NumArgs implements funcs.Call.
func (c *Call) NumArgs() int { return len(c.Args) }

// Arg implements funcs.Call.
func (c *Call) Arg(i int) funcs.Arg { return argOf(c.Args[i]) }

// ReadsRow implements funcs.Call.
func (c *Call) ReadsRow(i int) bool { return len(Columns(c.Args[i])) > 0 }

// CanFail reports whether some values of its columns may make e fail. Such an expression must not be computed for rows
// that the statement keeps from it. Exceeded limits do not count.
func CanFail(e Expr) bool {
	if call, ok := e.(*Call); ok && call.failsItself() {
		return true
	}
	return slices.ContainsFunc(Children(e), CanFail)
}

// MayComplain reports whether a row can make e fail or warn.
func MayComplain(e Expr) bool { return CanFail(e) || ChecksCasts(e) }

func (c *Call) failsItself() bool {
	if !c.Traits().NeverFails.Holds(c) {
		return true
	}
	return !c.guards() && slices.ContainsFunc(c.Lambdas, func(l Lambda) bool { return CanFail(l.Body) })
}

func (c *Call) guards() bool { return len(c.Lambdas) > 0 && funcs.FindScalar(c.Name).Guards }

// Guarded returns x if c is TRY(x), and otherwise nil.
func (c *Call) Guarded() Expr {
	if !c.guards() || c.Traits().Order == nil { // other guards change the value
		return nil
	}
	return c.Lambdas[0].over(c.Args)
}

// NullingColumns returns columns whose NULL makes e NULL.
func NullingColumns(e Expr) (columns []Expr) {
	switch e := e.(type) {
	case *Column:
		return []Expr{e}
	case *Call:
		switch e.Traits().Nulls {
		case funcs.NullIfFirst:
			return NullingColumns(e.Args[0])
		case funcs.NullIfAny:
			for _, a := range e.Args {
				columns = append(columns, NullingColumns(a)...)
			}
		}
	}
	return columns
}
