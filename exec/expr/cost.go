package expr

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// maxCost limits sums of costs, which are in the unit of funcs.Cost.
const maxCost = 1 << 20

// callCost returns the cost of e without its arguments.
func callCost(e *Call) int {
	fixed := func(t arrow.DataType) bool { _, ok := t.(arrow.FixedWidthDataType); return ok }
	if len(e.Lambdas) > 0 {
		return funcs.PatternCost
	}
	if fixed(e.T) && !slices.ContainsFunc(e.Args, func(a Expr) bool { return !fixed(a.Type()) }) {
		if funcs.IsOfTimes(e.Name) {
			return funcs.TimeCost
		}
		return funcs.CheapCost
	}
	return cmp.Or(int(e.Traits().Cost), funcs.ParseCost)
}

// lookupCost returns the per-row overhead of evaluating an expression only once per distinct value of type t. The overhead consists of looking up the
// row's value and copying the result. lookupCost returns 0 if the type does not support this strategy.
func lookupCost(t arrow.DataType) int {
	switch t.ID() {
	case arrow.STRING, arrow.BINARY:
		return 25
	case arrow.INT8, arrow.INT16, arrow.INT32, arrow.INT64, arrow.DATE32, arrow.DECIMAL128:
		return 15
	}
	return 0
}

// worthDistinct reports whether an expression is expensive enough to be evaluated only once per distinct value of its source (see notes). n describes
// the expression. Its cost must clearly exceed that of the lookup.
func worthDistinct(n *notes) bool {
	lookup := lookupCost(n.source.Type())
	if datatype.IsNested(n.of.Type()) { // copying an array costs about as much as splitting a string
		lookup *= 3
	}
	return lookup > 0 && n.cost >= 2*lookup
}

// worthRuns reports whether a cheaper expression should still be evaluated only once for each run of equal times.
func worthRuns(n *notes) bool {
	t := n.source.Type()
	mayBeTime := t.ID() == arrow.DATE32 || (t.ID() == arrow.DECIMAL128 && !datatype.IsDecimal(t))
	return mayBeTime && n.cost > funcs.TimeCost && n.of.Type().ID() != arrow.BOOL
}

// harmless reports whether e may also be evaluated for rows that do not need it. That is the case if e cannot fail or warn, and costs less than copying
// the selected rows of its columns.
func (in *input) harmless(e Expr) bool {
	call, ok := e.(*Call)
	if !ok {
		return isLeaf(e)
	}
	if _, ok := in.values[e]; ok {
		return true
	}
	if notesOf(e) == nil || !call.Traits().Trivial.Holds(call) {
		return false
	}
	return !slices.ContainsFunc(call.Args, func(a Expr) bool { return !in.harmless(a) })
}

func isLeaf(e Expr) bool {
	switch e.(type) {
	case *Column, *Literal:
		return true
	}
	return false
}
