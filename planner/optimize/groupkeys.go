package optimize

import (
	"context"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// deriveGroupKeys computes the keys that divide no group after the grouping: constants, and functions of other keys.
// Queries have them because they group by all their plain result columns, labels included.
func deriveGroupKeys(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		if agg, ok := n.(*logical.Aggregate); ok && len(agg.Keys) > 1 && len(agg.Always) == 0 {
			return withoutDerivedKeys(agg), nil
		}
		return n, nil
	})
}

func withoutDerivedKeys(agg *logical.Aggregate) logical.Node {
	above := &logical.Project{Exprs: logical.Columns(agg.Fields()), Out: agg.Fields()}
	var sources []logical.Field
	var grouped []expr.Expr
	for i, key := range agg.Keys {
		// Equal values of other types can differ for a function, as 0.0 and -0.0 do.
		isExact := datatype.IsInteger(key.Type()) || datatype.Equal(key.Type(), datatype.String)
		if col, ok := key.(*expr.Column); ok && isExact {
			sources = append(sources, logical.Field{ID: col.ID, T: col.T})
			grouped = append(grouped, above.Exprs[i])
		}
	}
	known, value := logical.SchemaOf(sources), valuesOf(sources, grouped)
	narrow := &logical.Aggregate{Input: agg.Input, Calls: agg.Calls}
	for i, key := range agg.Keys {
		_, isColumn := key.(*expr.Column)
		isPure := !expr.IsVolatile(key) && !expr.MayComplain(key)
		if !isColumn && isPure && known.Covers(key) {
			above.Exprs[i], _ = expr.Inline(key, value)
			continue
		}
		narrow.Keys = append(narrow.Keys, key)
		narrow.Out = append(narrow.Out, agg.Out[i])
	}
	if len(narrow.Keys) == len(agg.Keys) || len(narrow.Keys) == 0 { // without keys, an empty input would give a row
		return agg
	}
	above.Input = narrow
	return above
}
