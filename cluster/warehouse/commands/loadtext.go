package commands

import (
	"context"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// textFor returns t in Hive's default text format if LOAD DATA has to convert the files, and otherwise nil. A script
// that names no format expects a text table, even where winnow has chosen a columnar format.
func (s *Statement) textFor(ctx context.Context, t *catalog.Table, files []connectors.Object) (*catalog.Table, error) {
	if !ddl.ColumnarByDefault(t) {
		return nil, nil
	}
	text := ddl.AsText(t)
	if why, err := s.misfit(ctx, text, files, warning.Discard); why != "" || err != nil {
		return nil, err
	}
	return text, nil
}

// selection returns a location and a condition with which a recursive table reads exactly the given files.
func selection(files []connectors.Object, at ast.Pos) (location string, where ast.Expr, err error) {
	paths := make([]string, len(files))
	for i, o := range files {
		if paths[i], err = connectors.Absolute(o.Path); err != nil {
			return "", nil, err
		}
	}
	if len(paths) == 1 {
		return paths[0], nil, nil
	}
	location = connectors.Parent(paths[0])
	for _, p := range paths {
		for location != "" && !strings.HasPrefix(p, location+"/") {
			location = connectors.Parent(location)
		}
	}
	in := &ast.InList{Pos: at, X: &ast.Name{Pos: at, Parts: []ast.Ident{{Pos: at, Name: "$path"}}}}
	for _, p := range paths {
		if location == "" || visibility.Hidden(strings.TrimPrefix(p, location+"/")) {
			return "", nil, diag.At(at.Span(), diag.Unsupported, "cannot convert %s together with the other files", p).
				WithHint("load each folder with a statement of its own")
		}
		in.List = append(in.List, &ast.Literal{Pos: at, Kind: ast.LitString, Text: p})
	}
	return location, in, nil
}
