// Package estimator lists the files of a plan's scans before it runs. It gives the optimiser their sizes, and users an estimate of what a query would
// read. Only Sample reads rows.
//
// Read Lister first.
package estimator

import (
	"context"
	"sync"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Lister lists the files of the scans of one plan. The run of the plan reuses the listings made during planning.
type Lister struct {
	stores  *connectors.Set
	config  func() splits.Config
	found   map[uint32]*splits.Found        // by the ID of the scan
	sizes   map[sizeKey]*filesource.Size    // nil: the scan cannot be listed
	folders sync.Map                        // filesource.Size by foldersKey
	text    map[uint32]*optimize.Statistics // of joined scans of text, by ID
	planned map[uint32]filesource.Request   // of the scans of the finished plan
	footers map[string]columnar.File        // by path; nil: the file has none
}

// New returns a lister for a new plan. config specifies which files are visible and how they are cut into splits.
func New(stores *connectors.Set, config func() splits.Config) *Lister {
	return &Lister{
		stores: stores, config: config, found: map[uint32]*splits.Found{}, sizes: map[sizeKey]*filesource.Size{},
		text: map[uint32]*optimize.Statistics{}, footers: map[string]columnar.File{},
	}
}

// Reset discards the listings and size estimates. It is called before the same query is planned again.
func (l *Lister) Reset() {
	clear(l.found)
	clear(l.sizes)
	l.folders.Clear()
	clear(l.text)
}

// Planned tells l the plan that the following calls are about.
func (l *Lister) Planned(p *planner.Planned) {
	l.planned = l.config().For(optimize.Partitions(p.Logical)...).Requests
	clear(l.text) // frees the samples
}

// Config returns the configuration for listing the scans of the plan.
func (l *Lister) Config() splits.Config {
	cfg := l.config()
	cfg.Requests = l.planned
	return cfg
}

// ListAll lists the files of those scans of p that were not already listed during planning.
func (l *Lister) ListAll(ctx context.Context, p *planner.Planned) (err error) {
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			if l.found[src.ScanId] == nil {
				if l.found[src.ScanId], err = splits.Find(ctx, l.stores, src, l.Config()); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// Splits returns the splits of the scans of p whose files were listed so far.
func (l *Lister) Splits(p *winnowpb.Plan) (map[uint32]*splits.Listing, error) {
	listed := map[uint32]*splits.Listing{}
	scans := wire.ScanNodes(p.Stages...)
	for _, stage := range p.Stages {
		for _, src := range stage.Scans {
			f := l.found[src.ScanId]
			if f == nil {
				continue
			}
			packed, err := f.Pack(src, scans[src.ScanId], l.Config())
			if err != nil {
				return nil, err
			}
			listed[src.ScanId] = packed
		}
	}
	return listed, nil
}
