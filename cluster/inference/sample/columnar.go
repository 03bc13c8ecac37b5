package sample

import (
	"context"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
)

// fileColumn is a column as one file has it.
type fileColumn struct {
	arrow.Field
	untyped int
	path    string
}

// guessColumnar infers a table from the footers of a sample of files. The table has the union of their columns, each with the widest type found.
func guessColumnar(ctx context.Context, format *columnar.Format, store connectors.Store, files []connectors.Object) (*infer.Guess, error) {
	g := infer.Columnar(format)
	var named, nameless [][]fileColumn
	for _, o := range spread(files) {
		f, err := format.OpenObject(ctx, store, o)
		if err != nil {
			return nil, err
		}
		g.Records += int(f.Rows())
		var columns []fileColumn
		for i, c := range f.Columns() {
			columns = append(columns, fileColumn{c, f.Untyped(i), o.Path})
		}
		if f.Nameless() {
			nameless = append(nameless, columns)
		} else {
			named = append(named, columns)
		}
	}
	var types []arrow.DataType // of the columns of g
	var untyped []int          // how many of their parts have had only NULL
	for file, columns := range slices.Concat(named, nameless) {
		for i, c := range columns {
			if byPosition := file >= len(named); byPosition && i < len(g.Columns) {
				c.Name = g.Columns[i].Name
			}
			typ := ast.TypeSQL(c.Type)
			at := slices.IndexFunc(g.Columns, func(known infer.Column) bool { return known.Name == c.Name })
			switch {
			case at < 0:
				g.Columns = append(g.Columns, infer.Column{Name: c.Name, Type: typ, Sure: 100})
				types, untyped = append(types, c.Type), append(untyped, c.untyped)
			case g.Columns[at].Type == typ || c.untyped > untyped[at]:
				untyped[at] = min(untyped[at], c.untyped)
			case c.untyped < untyped[at] || columnar.Holds(c.Type, types[at]):
				g.Columns[at].Type, types[at], untyped[at] = typ, c.Type, c.untyped
			case g.Columns[at].Note == "":
				g.Columns[at].Note = fmt.Sprintf("is %s in %s", typ, c.path)
			}
		}
	}
	return g, nil
}
