package optimize

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// The binder parses inferred JSON text once for each step of a chain such as a.b[0]['c']. This file turns the steps
// into one path: for the scan, which leaves out the rest of the text, and for the function that follows it.

// pathsInText returns the paths of JSON text that are read if it is parsed as t, and the given paths of t are used.
func pathsInText(t arrow.DataType, paths []string) (read []string) {
	switch t := t.(type) {
	case *arrow.MapType:
	case *arrow.ListType:
		if ofItems := pathsInText(t.Elem(), paths); ofItems != nil {
			return under(datatype.ItemStep, ofItems)
		}
	case *arrow.StructType:
		for _, f := range t.Fields() {
			if below, isUsed := colbuf.FieldsBelow(paths, f.Name); isUsed {
				read = append(read, extended(colbuf.StepOfKey(f.Name), ".", pathsInText(f.Type, below))...)
			}
		}
		return read
	}
	for _, path := range paths {
		read = append(read, strings.Replace(path, serde.IntoEntry, ".", 1))
	}
	return read
}

// joinChain replaces a lookup in parsed JSON text by funcs.JSONAt, which takes over the steps before it.
func joinChain(e expr.Expr) expr.Expr {
	lookup, ok := e.(*expr.Call)
	if !ok || len(lookup.Args) != 2 {
		return e
	}
	parsed, ok := lookup.Args[0].(*expr.Call)
	parsesWithoutWarning := ok && parsed.Name == funcs.JSONAs && len(parsed.Args) == 2
	if !parsesWithoutWarning || !datatype.Equal(lookup.T, datatype.String) {
		return e
	}
	step, ok := chainStep(lookup)
	if !ok {
		return e
	}
	args, watched := parsed.Args[:1], parsed // a watch examines the first argument
	if before, ok := args[0].(*expr.Call); ok && before.Name == funcs.JSONAt && !parsed.IsWatched() {
		args, watched = before.Args, before
	}
	b := expr.Builder{At: lookup.At}
	if chain := b.Call(funcs.JSONAt, append(slices.Clip(args), expr.String(step))...); b.Err == nil {
		chain.(*expr.Call).TakeWatch(watched)
		return chain
	}
	return e
}

// chainStep returns call as a step of funcs.JSONAt. Athena's subscript of an array is none, because it can fail.
func chainStep(call *expr.Call) (step string, ok bool) {
	if key, isKey := constantName(call); isKey {
		if call.Name == "getfield" {
			return funcs.NameStep + strings.ToLower(key), true
		}
		return funcs.KeyStep + key, isLookup(call)
	}
	literal, ok := call.Args[1].(*expr.Literal)
	if !ok || expr.IsNull(literal) || call.Args[0].Type().ID() != arrow.LIST {
		return "", false
	}
	switch index, isInteger := literal.Value.(*array.Int64); {
	case isInteger && call.Name == "index":
		return funcs.IndexStep + strconv.FormatInt(index.Value(0), 10), index.Value(0) >= 0
	case isInteger && dialect.PlainName(call.Name) == "element_at":
		return funcs.IndexStep + strconv.FormatInt(index.Value(0)-1, 10), index.Value(0) > 0
	}
	return "", false
}

// joinItems lets funcs.JSONAt split the array that it finds, so that the text of the array is read only once.
func joinItems(e expr.Expr) expr.Expr {
	parsed, ok := e.(*expr.Call)
	if !ok || parsed.Name != funcs.JSONAs || !datatype.Equal(parsed.T, datatype.Array(datatype.String)) {
		return e
	}
	chain := asChain(parsed.Args[0], datatype.String)
	if chain == nil || parsed.IsWatched() {
		return e
	}
	column := ""
	if len(parsed.Args) > 2 {
		column, _ = expr.LiteralText(parsed.Args[2])
	}
	return cmp.Or(withSteps(chain, expr.String(funcs.ItemsStep+column)), e)
}

// asChain returns e if it is a call of funcs.JSONAt that gives the type t, and else nil.
func asChain(e expr.Expr, t arrow.DataType) *expr.Call {
	if call, ok := e.(*expr.Call); ok && call.Name == funcs.JSONAt && datatype.Equal(call.T, t) {
		return call
	}
	return nil
}

// withSteps returns chain with further steps, or nil if it cannot take them.
func withSteps(chain *expr.Call, steps ...expr.Expr) expr.Expr {
	b := expr.Builder{At: chain.At}
	longer := b.Call(funcs.JSONAt, slices.Concat(chain.Args, steps)...)
	if b.Err != nil {
		return nil
	}
	longer.(*expr.Call).TakeWatch(chain)
	return longer
}

// joinExplodedChains lets funcs.JSONAt follow the steps in the items of an exploded array, if root uses nothing else of
// them. The items are then not copied and parsed again. u has the uses from before the chains were joined.
func joinExplodedChains(root logical.Node, u uses) logical.Node {
	// joined has the columns of items that now hold the results of their chains.
	joined := map[uint32]bool{}
	result, _ := rewrite(root, func(n logical.Node) (logical.Node, error) { // it returns no error
		if len(joined) > 0 {
			n = logical.MapExprs(n, func(e expr.Expr) expr.Expr {
				return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
					if column := columnOfChain(e); column != nil && joined[column.ID] {
						return column
					}
					return e
				})
			})
		}
		g, ok := n.(*logical.Generate)
		if !ok || (g.Function != "explode" && g.Function != "posexplode") {
			return n, nil
		}
		items, item := asChain(g.Args[0], datatype.Array(datatype.String)), g.Out[len(g.Out)-1].ID
		if items == nil || u.fields(item) == nil {
			return n, nil
		}
		if chain := soleChain(root, item); chain != nil {
			if values := withSteps(items, chain.Args[1:]...); values != nil {
				joined[item] = true
				n = logical.MapExprs(g, func(expr.Expr) expr.Expr { return values })
			}
		}
		return n, nil
	})
	return result
}

// columnOfChain returns the column that e reads, if e is an unwatched call of funcs.JSONAt that gives a string.
func columnOfChain(e expr.Expr) (column *expr.Column) {
	if chain := asChain(e, datatype.String); chain != nil && !chain.IsWatched() {
		column, _ = chain.Args[0].(*expr.Column)
	}
	return column
}

// soleChain returns the chain through which all expressions of root read a column, or nil if there is no such chain.
func soleChain(root logical.Node, id uint32) (sole *expr.Call) {
	otherUses := 0
	rewriteAll(root, func(e expr.Expr) expr.Expr {
		if column, ok := e.(*expr.Column); ok && column.ID == id {
			otherUses++
		} else if column := columnOfChain(e); column != nil && column.ID == id {
			if sole = cmp.Or(sole, e.(*expr.Call)); expr.Equal(sole, e) {
				otherUses--
			}
		}
		return e
	})
	if otherUses > 0 {
		return nil
	}
	return sole
}

// rewriteAll applies f to all parts of all expressions of root, from the leaves up.
func rewriteAll(root logical.Node, f func(expr.Expr) expr.Expr) logical.Node {
	root, _ = rewrite(root, func(n logical.Node) (logical.Node, error) { // it returns no error
		return logical.MapExprs(n, func(e expr.Expr) expr.Expr { return expr.Rewrite(e, f) }), nil
	})
	return root
}
