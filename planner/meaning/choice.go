package meaning

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
)

// This file checks strings that are ordered as text only against those that they compete with: the strings of one
// group, one partition of a window, or one row. Elsewhere all strings of a statement are checked against each other.

// orderChoice collects the arguments among whose strings a function chooses.
type orderChoice struct {
	among  []expr.Expr // among has the strings, or one array of them
	column string
}

func isOrderedAsText(t arrow.DataType) bool { return asOrdered(t) != nil && !isTimeText(t) }

// checkArguments returns the arguments of a check of x. use is that of the function's last argument: max(x, 3) and
// sort_array choose more than one end of the order.
func (c *orderChoice) checkArguments(x expr.Expr, use funcs.Use) []expr.Expr {
	chosen := map[funcs.Use]string{funcs.Minimized: "min", funcs.Maximized: "max", funcs.ElementMaximized: "max"}
	return []expr.Expr{x, expr.String(c.column), expr.String(chosen[use])}
}

// AggregateArguments is like Arguments. If canCheck is set, it may also return the arguments of a
// funcs.GroupOrderCheck, which the caller computes over the same rows and passes to Checked.
func AggregateArguments(args []expr.Expr, uses funcs.Uses, casts Signature, canCheck bool) (_, check []expr.Expr, _ error) {
	var b builder
	if canCheck {
		b.choice = &orderChoice{}
	}
	args = b.arguments(args, uses, casts)
	if canCheck && b.choice.among != nil {
		check = b.choice.checkArguments(b.choice.among[0], uses(expr.Args(args), len(args)-1))
	}
	return args, check, b.err
}

// SortCheck returns the arguments of a funcs.GroupOrderCheck for rows that are sorted by x, or nil if x needs none. The
// first is the sort key.
func SortCheck(x expr.Expr) ([]expr.Expr, error) {
	if !isOrderedAsText(x.Type()) {
		return nil, nil
	}
	var b builder
	return (&orderChoice{column: b.named(x).Column}).checkArguments(b.plain(x), funcs.ElementsSorted), b.err
}

// Checked returns x, which now depends on the result of a check.
func Checked(x, check expr.Expr) expr.Expr {
	return &expr.Case{Whens: []expr.When{{Cond: check, Then: x}}, Else: expr.Null(x.Type()), T: x.Type(), At: x.Span()}
}

// checkedRow returns the scalar call x with the check of its choice, if it makes one.
func (b *builder) checkedRow(x expr.Expr, use funcs.Use) expr.Expr {
	if b.choice.among == nil {
		return x
	}
	all := b.choice.among[0]
	if !isNested(all) {
		all = b.call("array", b.choice.among...)
	}
	return Checked(x, b.call(funcs.ArrayOrderCheck, b.choice.checkArguments(all, use)...))
}

// checked returns x unchanged, but lets the statement check the order of the strings in it that are ordered as text.
func (b *builder) checked(x expr.Expr, use funcs.Use) expr.Expr {
	choosesElement := b.choice != nil && (use == funcs.ElementsSorted || use == funcs.ElementMaximized)
	if list, ok := x.Type().(*arrow.ListType); ok && choosesElement && isOrderedAsText(list.Elem()) {
		*b.choice = orderChoice{[]expr.Expr{b.plain(x)}, asOrdered(list.Elem()).Column}
		return x
	}
	return b.mapMeanings(x, func(x expr.Expr) expr.Expr {
		switch {
		case !isOrderedAsText(x.Type()):
			return x
		case b.choice == nil, use == funcs.Compared, b.inLambda, b.onlyArranges:
			return b.labelled(b.orderKey(x, b.named(x), ""), x.Type())
		}
		*b.choice = orderChoice{append(b.choice.among, b.plain(x)), b.named(x).Column}
		return x
	})
}
