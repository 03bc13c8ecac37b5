// Package versions chooses the version in which a statement reads a table whose own metadata lists its files. All
// mentions of the table get the same one, also in views and after replanning.
//
// Read Pins first. Folders tells where all such tables keep their files.
package versions

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/iceberg"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Catalog is an attached catalog.
type Catalog interface {
	// Current returns the definition of t as it is now, whatever is cached. The error is catalog.ErrStale if t is gone.
	Current(ctx context.Context, t *catalog.Table) (*catalog.Table, error)
}

// Pins holds the versions of one statement.
type Pins struct {
	Set      *connectors.Set
	Attached Catalog // nil: there is none

	pinned map[key]*iceberg.Metadata
}

// key identifies a table. Without an attached catalog its location alone decides the version.
type key struct{ name, location string }

// Pin returns a copy of t with the Version and the columns that the statement reads. allow, which may be nil, is asked
// about each file that the metadata names. cache may be nil too.
func (p *Pins) Pin(
	ctx context.Context, t *catalog.Table, cache *diskcache.Cache, allow func(path string) error, warn warning.Func,
) (*catalog.Table, error) {
	storage := iceberg.Storage{Set: p.Set, Table: t.FullName(), Allow: allow}
	if property.Cache.Get(t.Properties()) {
		storage.Cache = cache
	}
	if t.ByPath {
		storage.Table = t.Location
	}
	m, err := p.metadata(ctx, t, storage)
	if err != nil {
		return nil, err
	}
	for _, w := range m.Warnings {
		warn(w)
	}
	out := t.Clone()
	out.Columns, out.Partition, out.LacksColumns = m.Columns, nil, false
	if out.Props[tableformat.MetadataProperty] != "" {
		out.Props[tableformat.MetadataProperty] = m.Path
	}
	out.Version = m.Version(storage)
	return out, nil
}

func (p *Pins) metadata(ctx context.Context, t *catalog.Table, storage iceberg.Storage) (m *iceberg.Metadata, err error) {
	k := key{location: catalog.Canonical(t.Location)}
	attached := t.Catalog != "" && !t.Temporary && !t.ByPath
	if attached {
		k.name = t.FullName()
	}
	if m = p.pinned[k]; m != nil {
		return m, nil
	}
	if attached {
		m, err = p.fromCatalog(ctx, t, storage)
	} else {
		m, err = storage.Find(ctx, t.Location)
	}
	if err != nil {
		return nil, err
	}
	if p.pinned == nil {
		p.pinned = map[key]*iceberg.Metadata{}
	}
	p.pinned[k] = m
	return m, nil
}

func (p *Pins) fromCatalog(ctx context.Context, t *catalog.Table, storage iceberg.Storage) (m *iceberg.Metadata, err error) {
	now, err := p.Attached.Current(ctx, t)
	away := connectors.IsOutage(err)
	if away {
		now = t
	} else if err != nil {
		return nil, err
	}
	if location := now.Props[tableformat.MetadataProperty]; location != "" {
		m, err = storage.Read(ctx, location)
	} else { // Hive can register a table that has no catalog
		m, err = storage.Find(ctx, now.Location)
	}
	if err == nil && away {
		m.Warnings.Add(warning.StaleCatalog.Newf("the metastore does not respond: %s is read as of %s", t.FullName(), m.Path).
			OnTable(t.FullName()))
	}
	return m, err
}
