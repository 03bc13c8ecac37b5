package bind

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// aliasInWhere binds a name in WHERE that nothing else has as an alias of the select list. The item is computed a
// second time, so its value must depend on the row alone.
func (s *block) aliasInWhere(parts []ast.Ident) (expr.Expr, error) {
	var named []ast.Expr
	for _, it := range s.sel.Items {
		if it.Alias.Name == parts[0].Name {
			named = append(named, it.Expr)
		}
	}
	if len(named) != 1 {
		return nil, nil
	}
	ofRow := &exprContext{b: s.binder, clause: "WHERE", scope: s.scope, with: s.ctx.with}
	x, err := ofRow.expr(named[0])
	if err != nil {
		if kind := diag.KindOf(err); kind == diag.Syntax || kind == diag.Unsupported {
			return nil, nil // it is only allowed in the select list
		}
		return nil, err
	}
	if expr.IsVolatile(x) {
		return nil, nil
	}
	if s.paths > 0 {
		s.env.Guesses.Unseen(parts[0].Name)
	}
	return s.fieldsOf(x, parts[1:])
}
