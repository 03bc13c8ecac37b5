package optimize

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// mayBeQuoted reports whether a warning about strings that are no numbers may quote a part of e, an expression of n.
// Implicit casts and sum give such warnings, in which the user must recognize the statement.
func mayBeQuoted(n logical.Node, e expr.Expr) bool {
	if expr.ChecksCasts(e) {
		return true
	}
	a, ok := n.(*logical.Aggregate)
	isSummed := func(call logical.AggCall) bool { return call.Name == "sum" && slices.Contains(call.Args, e) }
	return ok && datatype.IsText(e.Type()) && slices.ContainsFunc(a.Calls, isSummed)
}

// extractLogField rewrites one field of a parsed log line, such as parse_clf(line)['status'], as a group of the pattern,
// so that no map is built. Like the map, Athena's regexp_extract gives NULL for a line or a group that does not match.
func extractLogField(e expr.Expr) expr.Expr {
	call, ok := e.(*expr.Call)
	if !ok || len(call.Args) != 2 {
		return e
	}
	if name := strings.TrimPrefix(call.Name, dialect.Athena.Functions); name != "index" && name != "element_at" {
		return e
	}
	parse, isCall := call.Args[0].(*expr.Call)
	field, isConstant := stringLiteral(call.Args[1])
	if !isCall || !isConstant || len(parse.Args) == 0 {
		return e
	}
	expression, _ := stringLiteral(parse.Args[len(parse.Args)-1])
	pattern, group, ok := funcs.LogField(parse.Name, expression, field)
	if !ok {
		return e
	}
	b := expr.Builder{At: call.At}
	extract := b.Call(dialect.Athena.Functions+"regexp_extract", parse.Args[0], expr.String(pattern), expr.BigInt(int64(group)))
	if b.Err != nil {
		return e
	}
	return extract
}
