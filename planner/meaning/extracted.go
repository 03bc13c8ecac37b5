package meaning

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file has the rules for datatype.Extracted.

func isQuoted(x expr.Expr) bool {
	e, ok := x.Type().(*datatype.Extracted)
	return ok && e.Quoted
}

// extractedLike returns x, the result of a JSON arrow, as a string that can be converted to the type t.
func (b *builder) extractedLike(x expr.Expr, t arrow.DataType) expr.Expr {
	switch {
	case t.ID() == arrow.BOOL:
		return b.labelled(b.call(funcs.BooleanText, b.plain(x)), &datatype.Mixed{Value: t, Column: expr.Written(x)})
	case isQuoted(x) && (datatype.IsNumeric(t) || datatype.IsMoment(t)):
		return b.call("trim", b.call("nullif", b.plain(x), expr.String("null")), expr.String(`"`))
	}
	return b.plain(x)
}

// checkQuoted refuses j -> 'key' = 'word', which no row can satisfy, since a JSON string has quotes.
func (b *builder) checkQuoted(args []expr.Expr) {
	for _, x := range args {
		if text, isText := expr.LiteralText(x); isText && slices.ContainsFunc(args, isQuoted) && !json.Valid([]byte(text)) {
			b.err = cmp.Or[error](b.err, diag.At(x.Span(), diag.Type, "-> returns JSON, and %.60q is not JSON", text).
				WithHint("write ->> to get a string without its quotes"))
		}
	}
}
