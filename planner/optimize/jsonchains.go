package optimize

import (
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
