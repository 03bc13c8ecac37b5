package sample

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/iceberg"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
)

// hasMetadata reports whether a location stands for a whole table with readable metadata, given the error of its survey.
func hasMetadata(location string, o infer.Options, surveyed error) bool {
	if _, pattern := connectors.Glob(location); pattern != nil || o.Format != "" || len(o.Exclude) > 0 {
		return false
	}
	found, ok := errors.AsType[*tableformat.Found](surveyed)
	return ok && found.Format.Readable() && catalog.Canonical(found.Root) == catalog.Canonical(location)
}

// fromMetadata returns the table at such a location. Nothing needs to be sampled.
func fromMetadata(ctx context.Context, set *connectors.Set, location string) (*Table, error) {
	m, err := iceberg.Storage{Set: set, Table: location}.Find(ctx, location)
	if err != nil {
		return nil, err
	}
	g := &infer.Guess{What: tableformat.Iceberg.ATable(), Handler: "iceberg"}
	for _, c := range m.Columns {
		g.Columns = append(g.Columns, infer.Column{Name: c.Name, Type: ast.TypeSQL(c.Type), Sure: 100})
	}
	return &Table{Guess: g, Selection: filesource.Selection{Location: location}, Name: baseName(location), set: set}, nil
}

// survey sets p.tree. It leaves out the folders of table formats below the location, unless there is nothing else.
// A search gets the refusal of those that can hold text, so that it can read their lines instead.
func (p *place) survey(
	ctx context.Context, set *connectors.Set, location string, exclude []string, searches bool,
) (err error) {
	sel := filesource.Selection{Location: location, Exclude: slices.Clip(exclude)}
	var refusal error
	for {
		if p.tree, err = survey(ctx, set, sel); hasMetadata(location, infer.Options{}, err) {
			sel.Exclude = nil
			p.tree = &tree{Selection: sel} // it is one table, whatever files it has
			return nil
		}
		if err == nil && len(p.files) == 0 {
			return refusal
		}
		found, isMarked := errors.AsType[*tableformat.Found](err)
		if !isMarked || searches && found.Format.MayBeText() {
			return err
		}
		name, isBelow := strings.CutPrefix(found.Root, p.folder)
		if !isBelow || strings.ContainsAny(name, "*?[{,") || slices.Contains(sel.Exclude, name) {
			return err
		}
		refusal, sel.Exclude = err, append(sel.Exclude, name)
		p.marked = append(p.marked, "skipped, because "+found.Error())
	}
}
