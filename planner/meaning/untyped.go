package meaning

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file gives the strings of datatype.Untyped the type of what they meet.

func isUntyped(x expr.Expr) bool { return datatype.IsUntyped(x.Type()) }

func areUntyped(args []expr.Expr) bool {
	return !slices.ContainsFunc(args, func(x expr.Expr) bool { return !isUntyped(x) })
}

// like returns x, if it is untyped or extracted, as a string of values of the type t.
func (b *builder) like(x expr.Expr, t arrow.DataType) expr.Expr {
	switch _, isExtracted := x.Type().(*datatype.Extracted); {
	case isExtracted:
		return b.extractedLike(x, t)
	case !isUntyped(x):
		return x
	case t.ID() == arrow.BOOL:
		return b.labelled(x, &datatype.Mixed{Value: t, Column: asMixed(x.Type()).Column})
	case t.ID() == arrow.INT64: // a double would confuse long IDs
		return b.labelled(x, &datatype.Mixed{Value: datatype.MixedDecimal, Column: asMixed(x.Type()).Column})
	case datatype.IsNumeric(t):
		return b.labelled(x, &datatype.Mixed{Value: datatype.Double, Column: asMixed(x.Type()).Column})
	}
	return b.plain(x)
}

// likeOthers applies like to arguments that are compared with each other.
func (b *builder) likeOthers(args []expr.Expr) []expr.Expr {
	t := datatype.String
	if i := slices.IndexFunc(args, isTyped); i >= 0 {
		t = args[i].Type()
	}
	return logical.MapList(args, func(x expr.Expr) expr.Expr { return b.like(x, t) })
}
