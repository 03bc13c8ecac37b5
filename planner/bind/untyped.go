package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
)

// The types of collections whose parts have no type yet.
var (
	untypedArray   = datatype.Array(datatype.Void)
	untypedMap     = datatype.Map(datatype.Void, datatype.Void)
	untypedEntries = datatype.Array(datatype.Struct(
		arrow.Field{Name: "col1", Type: datatype.Void}, arrow.Field{Name: "col2", Type: datatype.Void}))
)

// emptyCollection returns the value of e if it is ARRAY[] or map() in Athena's dialect, and otherwise nil. These take
// the type of what they are combined with, whereas Hive's hold strings.
func (b *binder) emptyCollection(e *ast.Call) expr.Expr {
	if b.d.Functions == "" || len(e.Args) > 0 || e.Star {
		return nil
	}
	t, ok := map[string]arrow.DataType{"array": untypedArray, "map": untypedMap}[e.Name.Name()]
	if !ok {
		return nil
	}
	return &expr.Literal{Value: funcs.Empty(t), At: e.Span()}
}

// typeNulls casts the untyped NULLs in args to the collections that the named function takes in their place. Hive
// refuses such arguments.
func (b *binder) typeNulls(name string, args []expr.Expr) (err error) {
	if b.d.Functions == "" {
		return nil
	}
	t, count := collectionParams(name, args)
	for i, a := range args[:min(count, len(args))] {
		if args[i], err = meaning.NewCast(a, funcs.WithRoomFor(a.Type(), t), a.Span()); err != nil {
			return err
		}
	}
	return nil
}

// collectionParams returns the kind of collection that the named function takes as its first count arguments.
func collectionParams(name string, args []expr.Expr) (t arrow.DataType, count int) {
	switch name {
	case "all_match", "any_match", "array_distinct", "array_first", "array_histogram", "array_join", "array_last",
		"array_max", "array_min", "array_position", "array_remove", "array_sort", "combinations", "filter", "ngrams",
		"none_match", "reduce", "shuffle", "slice", "transform", "trim_array":
		return untypedArray, 1
	case "array_except", "array_intersect", "array_union", "arrays_overlap", "contains_sequence", "zip", "zip_with":
		return untypedArray, len(args)
	case "flatten":
		return datatype.Array(untypedArray), 1
	case "map_from_entries", "multimap_from_entries":
		return untypedEntries, 1
	case "map_concat", "map_entries", "map_filter", "map_keys", "map_values", "map_zip_with", "transform_keys",
		"transform_values":
		return untypedMap, len(args)
	case "map":
		isScalar := func(a expr.Expr) bool { return a.Type().ID() != arrow.LIST && a.Type().ID() != arrow.NULL }
		if hivesForm := len(args) != 2 || slices.ContainsFunc(args, isScalar); !hivesForm {
			return untypedArray, 2
		}
	}
	return nil, 0
}
