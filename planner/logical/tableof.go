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

// ScanOf returns a scan of all columns of t.
func ScanOf(t *catalog.Table) *Scan {
	scan := &Scan{Table: t, ID: 1}
	for i, c := range t.Columns {
		scan.Columns = append(scan.Columns, ScanColumn{Field: Field{ID: uint32(i + 1), Name: c.Name, T: c.Type}, Index: i})
	}
	return scan
}
