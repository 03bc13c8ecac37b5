package bind

import (
	"slices"

	"github.com/winnowdb/winnow/planner/ast"
)

// ParamUse is what a statement does with a parameter. It tells how far the value may differ from the type that
// Env.WantParam reports: n * ? wants an integer, and takes a fraction too.
type ParamUse string

// The uses of a parameter. Any other is "".
const (
	Inserted ParamUse = "inserted"
	Compared ParamUse = "compared"
	Counted  ParamUse = "counted"  // compared with a count
	Factor   ParamUse = "factor"   // or a divisor
	Summand  ParamUse = "summand"  // added to a column, or subtracted
	Argument ParamUse = "argument" // of a function whose other arguments are columns
	Computed ParamUse = "computed" // another operand of arithmetic
	Guessed  ParamUse = "guessed"  // it has the type of a sample; see WithSamples
)

// ParamUses returns the use of each parameter of st.
func ParamUses(st ast.Statement) []ParamUse {
	uses := make(paramUses, ast.CountParams(st))
	if len(uses) > 0 {
		ast.Walk(st, uses.visit)
	}
	return uses
}

type paramUses []ParamUse

func (u paramUses) note(use ParamUse, operands ...ast.Expr) {
	for _, e := range operands {
		if p, ok := e.(*ast.Param); ok {
			u[p.Index] = use
		}
	}
}

func (u paramUses) visit(n ast.Node) bool {
	if e, ok := n.(ast.Expr); ok {
		if operands := comparedIn(e); slices.ContainsFunc(operands, isCount) {
			u.note(Counted, operands...)
		} else {
			u.note(Compared, operands...)
		}
	}
	switch n := n.(type) {
	case *ast.Insert:
		if values, ok := n.Query.Body.(*ast.Values); ok && n.Target.Partition == nil {
			u.note(Inserted, slices.Concat(values.Rows...)...)
		}
	case *ast.Between:
		u.note("", n.X) // it wants the type of one bound, and the other may be wider
	case *ast.Case:
		u.note("", n.Operand) // likewise
	case *ast.Binary:
		switch n.Op {
		case ast.OpMul:
			u.note(Factor, n.L, n.R)
		case ast.OpDivide:
			u.note(Computed, n.L)
			u.note(Factor, n.R)
		case ast.OpAdd, ast.OpSub, ast.OpMod, ast.OpDiv:
			u.note(Computed, n.L, n.R)
		}
		if adds := n.Op == ast.OpAdd || n.Op == ast.OpSub; adds && typedByColumns(n.L, n.R) {
			u.note(Summand, n.L, n.R)
		}
	case *ast.Call:
		if typedByColumns(n.Args...) {
			u.note(Argument, n.Args...)
		}
	}
	return true
}

// typedByColumns reports whether the operands that are no parameters are columns. The type of a column tells how
// large its values can be, while that of a literal does not.
func typedByColumns(operands ...ast.Expr) (found bool) {
	for _, e := range operands {
		switch e.(type) {
		case *ast.Name:
			found = true
		case *ast.Param:
		default:
			return false
		}
	}
	return found
}

func isCount(e ast.Expr) bool {
	call, ok := e.(*ast.Call)
	return ok && slices.Contains([]string{"count", "count_if"}, call.Name.Name())
}
