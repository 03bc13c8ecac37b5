package execution

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// streamsOpened reports whether a query can return rows while n still reads a temporary table that may be corrected.
// isOnlySource says that the query has no row before n has one.
func streamsOpened(n logical.Node, isOnlySource bool) bool {
	switch n := n.(type) {
	case *logical.Aggregate, *logical.Sort:
		if isOnlySource {
			return false
		}
	case *logical.Scan:
		return n.Table.Guessed && !n.Table.ByPath
	}
	isOnlySource = isOnlySource && len(n.Inputs()) == 1
	return slices.ContainsFunc(n.Inputs(), func(input logical.Node) bool { return streamsOpened(input, isOnlySource) })
}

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
			isOfPath := n.Table.Guessed && n.Table.ByPath
			if isOfPath && property.IsAnyType(key, value) && slices.ContainsFunc(n.Columns, isAbout) {
				return true
			}
		}
	}
	return slices.ContainsFunc(n.Inputs(), awaitsValues)
}
