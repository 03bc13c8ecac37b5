package logical

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
)

// MapTypes returns a copy of n with f applied to the type of each column that n creates.
func MapTypes(n Node, f func(arrow.DataType) arrow.DataType) Node {
	field := func(c *Field) { c.T = f(c.T) }
	n = n.With(n.Inputs()...)
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *Scan:
		edit(&n.Columns, func(c *ScanColumn) { field(&c.Field) })
	case *Values:
		edit(&n.Out, field)
	case *Project:
		edit(&n.Out, field)
	case *Aggregate:
		edit(&n.Out, field)
		edit(&n.Calls, func(c *AggCall) { field(&c.Out) })
	case *GroupingSets:
		edit(&n.Out, field)
	case *Window:
		edit(&n.Calls, func(c *WindowCall) { field(&c.Out) })
		if n.Pattern != nil {
			n.Pattern = new(*n.Pattern)
			edit(&n.Pattern.Measures, func(v *MatchValue) { field(&v.Out) })
		}
	case *Union:
		edit(&n.Out, field)
	case *SetOp:
		edit(&n.Out, field)
	case *Generate:
		edit(&n.Out, field)
	case *Transform:
		edit(&n.Out, field)
	case *Shared:
		edit(&n.Out, field)
	case *Filter, *Join, *Sort, *Limit, *EnforceSingleRow, *SampleRows, *Write:
	}
	return n
}

// edit replaces a list by a changed copy.
func edit[T any](list *[]T, change func(*T)) {
	*list = slices.Clone(*list)
	for i := range *list {
		change(&(*list)[i])
	}
}
