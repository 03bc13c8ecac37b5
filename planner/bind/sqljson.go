package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
)

// guardDefaults makes JSON_VALUE evaluate a DEFAULT that can fail only in the rows that need it. That takes another
// pass over the document, so other defaults are left alone.
func (b *binder) guardDefaults(call *expr.Call) (expr.Expr, error) {
	m, args, bare := build(call.At), slices.Clone(call.Args), slices.Clone(call.Args)
	bare[funcs.ByPathEmptyDefault], bare[funcs.ByPathErrorDefault] = expr.Null(call.T), expr.Null(call.T)
	for k, problem := range []string{"empty", "error"} {
		if value := &args[funcs.ByPathEmptyDefault+k]; expr.CanFail(expr.Fold(*value, b.env.Session)) {
			needed := m.Call(funcs.JSONProblem, append(slices.Clone(bare), expr.String(problem))...)
			*value = m.When(needed, *value, expr.Null(call.T))
		}
	}
	guarded := m.Call(call.Name, args...)
	return guarded, m.Err
}

// outerJSONTable returns the plan n of a JSON_TABLE with a row of NULLs for a document without rows. It returns nil if
// n is another plan.
func outerJSONTable(n logical.Node) logical.Node {
	columns, ok := n.(*logical.Project)
	if !ok {
		return nil
	}
	rows, ok := columns.Input.(*logical.Generate)
	if !ok || rows.Function != funcs.JSONTable {
		return nil
	}
	outer := *rows
	outer.Outer = true
	return columns.With(&outer)
}
