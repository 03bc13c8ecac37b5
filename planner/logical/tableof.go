package logical

import (
	"github.com/winnowdb/winnow/catalog"
)

// TableOf returns a table definition that has the given name and the output columns of n, and nothing else.
func TableOf(n Node, name string) *catalog.Table {
	t := &catalog.Table{Name: name}
	for _, f := range n.Fields() {
		t.Columns = append(t.Columns, catalog.Column{Name: f.Name, Type: f.T})
	}
	return t
}
