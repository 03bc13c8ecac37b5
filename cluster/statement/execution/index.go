package execution

import (
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file decides which shared index a table has.

// indexOf returns the place of the shared index of t, or nil if the statement uses none. The index has values of all
// rows and columns, so that is also the case for a user who sees only some.
func (s *Statement) indexOf(t *catalog.Table) *sharedindex.Place {
	if !settings.Cache.Get(s.Session.Settings) {
		return nil
	}
	return s.namedIndex(t)
}

// namedIndex is like indexOf, whatever the setting winnow.cache is.
func (s *Statement) namedIndex(t *catalog.Table) *sharedindex.Place {
	props := t.Properties()
	folder, ok := property.Index.Lookup(props)
	if !ok {
		folder = s.executor.Index
	}
	if folder == "" || s.hidden || !property.Cache.Get(props) {
		return nil
	}
	root, _ := connectors.Glob(t.Location)
	files := fmt.Sprint(strings.TrimSuffix(t.Location, "/"), t.Partition, property.Exclude.Get(props),
		property.Recursive.Get(props), property.Template.Get(props))
	place := &sharedindex.Place{
		Stores: s.Set, Folder: strings.TrimPrefix(folder, "file://"), Root: root, Files: files,
		Memory: s.executor.MemoryBytes, Spill: s.executor.Machine.Spill,
	}
	if looksForDamage := s.analyzes || s.ChecksFiles; s.cache() != nil && !looksForDamage {
		place.Cache = s.executor.sections
	}
	return place
}

// statisticsOf returns where the scans of p find and keep file statistics.
func (s *Statement) statisticsOf(p *planner.Planned) skipping.Config {
	cfg := skipping.Config{
		Cache: s.cache(), Session: p.Plan.Session, Hidden: s.hidden, Analysis: s.analysis,
		Indexes: map[uint32]*sharedindex.Place{},
	}
	for _, scan := range optimize.Partitions(p.Logical) {
		cfg.Indexes[scan.ID] = s.indexOf(scan.Table)
		if s.Scheduled { // max.bad.rows turns the setting off, and a search must then say why it reads everything
			cfg.Indexes[scan.ID] = s.namedIndex(scan.Table)
		}
	}
	return cfg
}
