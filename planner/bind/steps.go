package bind

import (
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// Steps runs plans with the same column types during binding, and keeps their rows. Steps are numbered from 0.
type Steps interface {
	// Run runs the next step, and returns the number of rows that are kept.
	Run(n logical.Node) (int64, error)
	// End is called when no step follows.
	End()
	// Inline returns the rows of the steps from first on, or nil if they are too large to be part of a plan.
	Inline(first int) (*array.Struct, error)
	// Table returns a table with the same rows.
	Table(first int) *catalog.Table
}

// newSteps returns the Steps that will begin with the plan first.
func (b *binder) newSteps(first logical.Node, distinct bool, at diag.Span) (Steps, error) {
	if b.env.Steps == nil {
		return nil, diag.At(at, diag.Unsupported, "a query whose plan depends on the data, such as WITH RECURSIVE or a PIVOT without a list of values, is not allowed here")
	}
	if err := checkStep(first, at); err != nil { // also if the statement is only planned
		return nil, err
	}
	return b.env.Steps(distinct)
}

func checkStep(n logical.Node, at diag.Span) error {
	if outer := decorrelate.OuterColumns(n); len(outer) > 0 {
		return diag.At(at, diag.Unsupported,
			"WITH RECURSIVE and PIVOT without a list of values cannot read %s of the enclosing query", outer[0].Name)
	}
	return nil
}

func (b *binder) runStep(steps Steps, n logical.Node, at diag.Span) (int64, error) {
	if err := checkStep(n, at); err != nil {
		return 0, err
	}
	n, err := b.finish(n)
	if err != nil {
		return 0, err
	}
	return steps.Run(n)
}

// fewRows runs n, the query for the values of a PIVOT, and returns its rows.
func (b *binder) fewRows(n logical.Node, at diag.Span) (*array.Struct, error) {
	steps, err := b.newSteps(n, false, at)
	if err != nil {
		return nil, err
	}
	defer steps.End()
	if _, err := b.runStep(steps, n, at); err != nil {
		return nil, err
	}
	rows, err := steps.Inline(0)
	if rows == nil && err == nil {
		return nil, diag.At(at, diag.Limit, "the values of PIVOT are too long to name columns").
			WithReason(diag.TooLarge).WithHint("pivot on a part of each value")
	}
	return rows, err
}
