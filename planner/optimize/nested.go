package optimize

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// shortenNested avoids building arrays, maps and JSON strings of which only parts are used.
func shortenNested(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	shortened, _ := rewrite(n, func(n logical.Node) (logical.Node, error) { // it returns no error
		for merged := n; merged != nil; merged = withNestedInput(n) {
			n = merged
		}
		shorten := func(e expr.Expr) expr.Expr { return joinChain(readJSONOnce(e)) }
		return logical.MapExprs(n, func(e expr.Expr) expr.Expr { return expr.Rewrite(e, shorten) }), nil
	})
	return joinExplodedChains(rewriteAll(shortened, joinItems), usesOf(n)), nil
}

// maxMergedParts limits the size of the expressions that withNestedInput builds, since each merge can double it.
const maxMergedParts = 500

// withNestedInput inlines the Project below n into n, which is a Project or an Aggregate. It does so if n uses only individual elements of the arrays
// and maps that the lower Project computes, and returns nil otherwise. After inlining, an element can be computed once for each distinct value of its
// source, and the whole array or map is not copied for each row.
func withNestedInput(n logical.Node) logical.Node {
	switch n.(type) {
	case *logical.Project, *logical.Aggregate:
	default:
		return nil
	}
	p, ok := n.Inputs()[0].(*logical.Project)
	if !ok || p.Barrier || slices.ContainsFunc(p.Exprs, expr.IsVolatile) {
		return nil
	}
	built := set{}
	for i, e := range p.Exprs {
		if _, ok := e.(*expr.Call); ok && datatype.IsNested(e.Type()) {
			built[p.Out[i].ID] = true
		}
	}
	if len(built) == 0 {
		return nil
	}
	isBuilt := func(e expr.Expr) bool { c, ok := e.(*expr.Column); return ok && built[c.ID] }
	uses, elements, parts := 0, 0, 0
	merged := logical.MapExprs(n.With(p.Input), func(e expr.Expr) expr.Expr {
		expr.Walk(e, func(e expr.Expr) bool {
			if isBuilt(e) {
				uses++
			} else if call, ok := e.(*expr.Call); ok && takesElement(call) && isBuilt(call.Args[0]) {
				elements++
			}
			return true
		})
		e = substitute(e, p.Out, p.Exprs)
		parts += expr.Size(e, maxMergedParts)
		return e
	})
	if uses == 0 || elements < uses || parts > maxMergedParts {
		return nil
	}
	return merged
}

func takesElement(call *expr.Call) bool {
	switch strings.TrimPrefix(call.Name, dialect.Athena.Functions) {
	case "index", "element_at", "size", "cardinality":
		return true
	}
	return false
}

// readJSONOnce replaces CAST(json_parse(s) AS t) by a single function, which avoids printing and reparsing the JSON text between the two steps. If only
// the keys of a map of JSON values are used, the values are left out.
func readJSONOnce(e expr.Expr) expr.Expr {
	call, ok := e.(*expr.Call)
	if !ok || len(call.Args) == 0 {
		return e
	}
	inner, ok := call.Args[0].(*expr.Call)
	if !ok {
		return e
	}
	b, athena := expr.Builder{At: call.At}, dialect.Athena.Functions
	var short expr.Expr
	switch m, isMap := inner.T.(*arrow.MapType); {
	case call.Name == athena+"cast" && inner.Name == athena+"json_parse" && datatype.IsNested(call.T):
		short = b.Call(funcs.ParseJSONAs, inner.Args[0], call.Args[1])
	case call.Name == "map_keys" && inner.Name == funcs.ParseJSONAs && isMap && datatype.Equal(m.ItemType(), datatype.JSON):
		keys := datatype.Map(m.KeyType(), datatype.Void)
		short = b.Call(call.Name, b.Call(inner.Name, inner.Args[0], expr.String(datatype.Name(keys))))
	}
	if short == nil || b.Err != nil {
		return e
	}
	return short
}
