package execution

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// awaitsValues reports whether n can return rows while it still reads a column that was empty in the sample.
func awaitsValues(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Aggregate, *logical.Sort:
		return false
	case *logical.Scan:
		for key, value := range n.Table.Props {
			isAbout := func(c logical.ScanColumn) bool {
				return c.Source == logical.Data &&
					strings.HasPrefix(key+".", property.Mostly.For(n.Table.Columns[c.Index].Name).Key+".")
			}
			if n.Table.Guessed && property.IsAnyType(key, value) && slices.ContainsFunc(n.Columns, isAbout) {
				return true
			}
		}
	}
	return slices.ContainsFunc(n.Inputs(), awaitsValues)
}
