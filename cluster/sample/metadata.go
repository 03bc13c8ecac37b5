package sample

import (
	"context"
	"errors"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/iceberg"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/planner/infer"
)

// hasMetadata reports whether a location stands for a whole table with readable metadata, given the error of its survey.
func hasMetadata(location string, o infer.Options, surveyed error) bool {
	if _, pattern := connectors.Glob(location); pattern != nil || o.Format != "" || len(o.Exclude) > 0 {
		return false
	}
	if found, ok := errors.AsType[*tableformat.Found](surveyed); ok && found.Format.Readable() {
		return catalog.Canonical(found.Root) == catalog.Canonical(location)
	}
	return surveyed == nil && iceberg.IsMetadataFile(location)
}

// fromMetadata returns the table at such a location. Nothing needs to be sampled.
func fromMetadata(ctx context.Context, set *connectors.Set, location string) (*Table, error) {
	m, err := iceberg.Storage{Set: set, Table: location}.Find(ctx, location)
	if err != nil {
		return nil, err
	}
	g := &infer.Guess{What: tableformat.Iceberg.ATable(), Handler: "iceberg"}
	for _, c := range m.Columns {
		g.Columns = append(g.Columns, infer.Column{Name: c.Name, Type: datatype.Name(c.Type), Sure: 100})
	}
	return &Table{Guess: g, Selection: filesource.Selection{Location: location}, Name: baseName(location), set: set}, nil
}
