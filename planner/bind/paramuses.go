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
	Inserted  ParamUse = "inserted"
	Compared  ParamUse = "compared"
	Threshold ParamUse = "threshold" // compared with a count or a sum
	Computed  ParamUse = "computed"  // an operand of arithmetic
	Chosen    ParamUse = "chosen"    // the expression adapts to its type, as CASE and coalesce do
)

var arithmetic = []ast.Op{ast.OpAdd, ast.OpSub, ast.OpMul, ast.OpDivide, ast.OpMod, ast.OpDiv}

// adapting lists the functions besides passThrough that convert their arguments to a common type.
var adapting = []string{"if", "nvl2", "array", "map", "mod", "pmod", "width_bucket"}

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
		if operands := comparedIn(e); slices.ContainsFunc(operands, isTotal) {
			u.note(Threshold, operands...)
		} else {
			u.note(Compared, operands...)
		}
	}
	switch n := n.(type) {
	case *ast.Insert:
		if values, ok := n.Query.Body.(*ast.Values); ok && n.Target.Partition == nil {
			u.note(Inserted, slices.Concat(values.Rows...)...)
		}
	case *ast.Unary:
		if n.Op == ast.OpNeg {
			u.note(Computed, n.X)
		}
	case *ast.Binary:
		if slices.Contains(arithmetic, n.Op) {
			u.note(Computed, n.L, n.R)
		}
	case *ast.Case:
		u.note(Chosen, n.Else)
		for _, w := range n.Whens {
			u.note(Chosen, w.Then)
		}
	case *ast.Call:
		if name := n.Name.Name(); slices.Contains(passThrough, name) || slices.Contains(adapting, name) {
			u.note(Chosen, n.Args...)
		}
	}
	return true
}

func isTotal(e ast.Expr) bool {
	call, ok := e.(*ast.Call)
	return ok && slices.Contains([]string{"count", "count_if", "sum"}, call.Name.Name())
}
