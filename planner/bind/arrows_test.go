package bind_test

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
)

// TestParserKnowsLambdaFunctions: x -> 0 is a lambda exactly in the functions that take one.
func TestParserKnowsLambdaFunctions(t *testing.T) {
	for d := range funcs.Docs() {
		f := funcs.FindScalar(d.Name)
		if f == nil || f.Guards {
			continue
		}
		for _, name := range append([]string{f.Name}, f.Aliases...) {
			statement, err := parse.One(dialect.Hive, fmt.Sprintf("select `%s`(a, b, x -> 0)", name))
			if err != nil {
				t.Fatal(err)
			}
			hasLambda := false
			ast.Walk(statement, func(n ast.Node) bool {
				_, isLambda := n.(*ast.Lambda)
				hasLambda = hasLambda || isLambda
				return true
			})
			if takesOne := f.Params != nil; hasLambda != takesOne {
				t.Errorf("%s: a lambda is parsed: %t, and taken: %t", name, hasLambda, takesOne)
			}
		}
	}
}
