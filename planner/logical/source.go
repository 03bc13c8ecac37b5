package logical

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
)

// Source finds the rows of a system table, once the optimizer knows what is wanted of them. It returns a node with the
// fields of scan that applies its filters.
type Source func(ctx context.Context, scan *Scan, wanted Demand) (Node, error)

// Demand tells a Source which rows it may leave out. It treats all columns of the table as partition columns.
type Demand struct {
	Keep       catalog.Pruner
	Conditions []catalog.KeyCondition
	// First, unless it is 0, is the number of rows that the plan needs: the first in Order among those that Keep keeps.
	First int64
	Order []ColumnOrder
	// WithFiles is set if the plan also reads files.
	WithFiles bool
}

// ColumnOrder is a SortKey that is a column of a table.
type ColumnOrder struct {
	Column     int
	Descending bool
	NullsFirst bool
}

// Values returns the only values that a column may have, or nil if the conditions do not list them.
func (d Demand) Values(column int) []string {
	for _, c := range d.Conditions {
		if c.Column == column && (c.Op == "=" || c.Op == "in") {
			return c.Values
		}
	}
	return nil
}
