package chart

import (
	"slices"
	"strings"
)

// totalLabels are the labels that queries commonly give to total rows.
var totalLabels = []string{"total", "totals", "subtotal", "grand total", "overall", "all"}

// withoutTotals returns the rows that are not totals of other rows. A row is a total if it has NULL or one of totalLabels in a key column that also has
// other values. The argument is the number of leading rows that come from earlier queries, and keptEarlier is how many of those remain.
func (r *result) withoutTotals(earlier int) (rows [][]Cell, keptEarlier int) {
	isTotal := func(c Cell) bool {
		return c.Null || slices.Contains(totalLabels, strings.ToLower(strings.Trim(c.Text, " ()")))
	}
	keys := slices.Concat(r.x, r.keys, r.free(func(c *column) bool { return !c.aggregate && (!c.isNumber() || c.namedAsKey()) }))
	keys = slices.DeleteFunc(keys, func(i int) bool { return !r.any(i, func(c Cell) bool { return !isTotal(c) }) })
	for n, row := range r.rows {
		if slices.ContainsFunc(keys, func(i int) bool { return isTotal(row[i]) }) {
			continue
		}
		if rows = append(rows, row); n < earlier {
			keptEarlier++
		}
	}
	return rows, keptEarlier
}
