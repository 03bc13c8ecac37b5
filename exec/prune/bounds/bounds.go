// Package bounds decides from summaries of zones, such as partitions and files, whether a condition can hold for their rows. It reads no rows and
// stores no summaries. It is conservative: anything that it cannot prove is reported as unknown.
//
// Read Test first, then Column.
package bounds

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/zonemap"
)

// The input and the result of Test.
type (
	Column  = zonemap.Column
	Verdict = zonemap.Verdict
)

// The verdicts.
const (
	Some = zonemap.Some
	None = zonemap.None
	All  = zonemap.All
)

// Test returns a Verdict for each zone, such as a file or partition. The Verdict states whether cond is true for all, none or possibly some of the
// zone's rows. The column callback returns the statistics of a column, or nil if there are none. cond must not be prepared (see expr.Prepare). A
// subexpression whose evaluation fails is treated as unknown.
func Test(c *funcs.Ctx, cond expr.Expr, zones int, column func(*expr.Column) *Column) []Verdict {
	return newTester(c, zones, column).verdicts(cond)
}

func (t *tester) verdicts(cond expr.Expr) []Verdict {
	verdicts := make([]Verdict, t.zones)
	if t.zones == 0 {
		return verdicts
	}
	defer t.release()
	for i, o := range t.outcomes(cond) {
		switch {
		case o&isTrue == 0:
			verdicts[i] = None
		case o == isTrue:
			verdicts[i] = All
		}
	}
	return verdicts
}

// Need is a bit set of the kinds of column statistics that a condition can use.
type Need uint8

// The kinds of column statistics.
const (
	Range  Need = 1 << iota // Least, Largest and Nulls
	Values                  // Has
	Words                   // HasWords
)

// Needs reports the columns whose statistics could decide cond, by calling the callback with each column and the kinds of statistics needed. It may
// report a column more than once.
func Needs(cond expr.Expr, each func(*expr.Column, Need)) {
	switch e := cond.(type) {
	case *expr.Column:
		each(e, Range)
	case *expr.Case:
		for _, part := range expr.Children(e) {
			Needs(part, each)
		}
	case *expr.Call:
		needsOfCall(e, each)
	}
}

func needsOfCall(e *expr.Call, each func(*expr.Column, Need)) {
	need := func(x expr.Expr, n Need) {
		if col := plainColumn(x); col != nil && n != 0 {
			each(col, n)
		} else if col := orderedColumn(x); col != nil && n&Range != 0 {
			each(col, Range)
		}
	}
	switch name := nameOf(e); name {
	case "and", "or", "not", "istrue", "isnottrue", "isfalse", "isnotfalse":
		for _, a := range e.Args {
			Needs(a, each)
		}
	case "isnull", "isnotnull":
		need(e.Args[0], Range)
	case "=", "<=>", "<>", "<", "<=", ">", ">=":
		for i, a := range e.Args {
			n := Range
			if other := e.Args[1-i]; (name == "=" || name == "<=>") && isConstant(other) {
				n |= Values
			}
			need(a, n)
		}
	case "in":
		if allConstant(e.Args[1:]) {
			need(e.Args[0], Range|Values)
		}
	case "like", "starts_with":
		if prefix, _, _ := prefixOf(e); prefix != "" {
			need(e.Args[0], Range)
		}
	}
	for _, s := range searchesOf(e) {
		if s.MayHaveTerms() {
			each(s.Column, Words)
		}
	}
}
