package logical

import (
	"github.com/winnowdb/winnow/catalog"
)

// TableOf returns a table with this name that has only the columns of n.
func TableOf(n Node, name string) *catalog.Table {
	t := &catalog.Table{Name: name}
	for _, f := range n.Fields() {
		t.Columns = append(t.Columns, catalog.Column{Name: f.Name, Type: f.T})
	}
	return t
}
