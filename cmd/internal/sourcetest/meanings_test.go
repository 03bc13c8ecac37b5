package sourcetest

import (
	"go/ast"
	"slices"
	"testing"
)

// These constructors of package expr would treat numbers among words as text.
func TestBinderKeepsMeanings(t *testing.T) {
	sources(t, func(pkg, file string, f *ast.File) {
		ast.Inspect(f, func(n ast.Node) bool {
			s, ok := n.(*ast.SelectorExpr)
			if !ok || !slices.Contains([]string{"NewCall", "NewCast", "NewCase"}, s.Sel.Name) {
				return pkg == "planner/bind"
			}
			if from, ok := s.X.(*ast.Ident); ok && from.Name == "expr" {
				t.Errorf("%s: use meaning.%s instead of expr.%[2]s", file, s.Sel.Name)
			}
			return true
		})
	})
}
