package execution

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file tells inference which files a query reads.

// checkGuesses calls Guesses.Check before n is planned. willRun is as in lazyFiles.
func (s *Statement) checkGuesses(ctx context.Context, n logical.Node, willRun bool) error {
	hasOtherPlans := s.preliminary || len(s.reads.later) > 0 // their names are searched for now as well
	reads := func() *sample.Reads {
		if hasOtherPlans {
			return nil
		}
		return s.ReadsOf(ctx, n)
	}
	// As with statistics, the cost would tell of hidden data. ANALYZE looks for corrections in the files themselves.
	return s.Guesses.Check(ctx, reads, willRun && !s.hidden && !s.analyzes)
}

// ReadsOf implements sample.Planner. After an error a search takes all files, and the query's own plan reports it.
func (s *Statement) ReadsOf(ctx context.Context, n logical.Node) *sample.Reads {
	part := *s
	part.isPart, part.ignoresStatistics, part.Warnings, part.Guesses = true, true, nil, sample.Guesses{}
	part.Once = func(string) bool { return false }
	part.NeedFilesOf(n)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, release := forOnePlan(ctx)
	defer release()
	part.planMemory = nil
	if part.stores == nil { // the statement has not bound
		part.stores, part.view = s.folders.ForQueries(listing.Once(ctx, s.Set)), nil
	}
	p, err := part.Plan(ctx, n, nil)
	if err != nil {
		return nil
	}
	digest, err := resultcache.PlanDigest(p.Plan)
	if err != nil {
		return nil
	}
	reads := &sample.Reads{Plan: digest[:]}
	logical.Walk(p.Logical, func(n logical.Node) bool {
		switch n := n.(type) {
		case *logical.Limit:
			reads.HasLimit = true
		case *logical.Sort:
			reads.HasLimit = reads.HasLimit || n.Limit > 0
		}
		return true
	})
	for _, scan := range optimize.Partitions(p.Logical) {
		reads.Scans = append(reads.Scans, part.filesOfScan(ctx, p, scan))
	}
	return reads
}

func (s *Statement) filesOfScan(ctx context.Context, p *planner.Planned, scan *logical.Scan) sample.ScanFiles {
	for _, stage := range p.Plan.Stages {
		at := slices.IndexFunc(stage.Scans, func(src *winnowpb.ScanSource) bool { return src.ScanId == scan.ID })
		if at < 0 {
			continue
		}
		most := listing.KeptFiles
		if mayReadLittle := !scan.Table.Guessed || (scan.Limit > 0 && len(scan.Filters) == 0); mayReadLittle {
			most = 2000
		}
		files, listed, err := s.keptFiles(ctx, p, stage, stage.Scans[at], most)
		pruned := scan.Pruned
		isPruned := len(files) < listed || (pruned != nil && (pruned.Conditions != nil || pruned.Filter.Times != nil))
		return sample.ScanFiles{Scan: scan, Files: files, IsListed: err == nil, IsPruned: isPruned}
	}
	return sample.ScanFiles{Scan: scan}
}

// keptFiles lists a scan, and returns the files that its conditions on $path and the like keep.
func (s *Statement) keptFiles(
	ctx context.Context, p *planner.Planned, stage *winnowpb.Stage, src *winnowpb.ScanSource, most int,
) (files []connectors.Object, listed int, _ error) {
	node, cfg := wire.ScanNode(stage, src), s.files.Config().Unconfirmed()
	found, err := splits.FindAtMost(ctx, s.stores, src, cfg, most)
	if err != nil {
		return nil, 0, err
	}
	packed, err := found.Pack(src, node.GetScan(), cfg)
	if err != nil {
		return nil, 0, err
	}
	skip, err := skipping.New(ctx, skipping.Config{Session: p.Plan.Session}, stage, src, node)
	if err != nil {
		return nil, 0, err
	}
	isKept := map[string]bool{}
	for _, split := range packed.Splits {
		rest, _, err := skip.Apply(split)
		if err != nil {
			return nil, 0, err
		}
		for _, f := range rest.GetFiles() {
			isKept[f.Path] = true
		}
	}
	for _, dir := range src.Partitions {
		files = append(files, found.Files(dir.Location)...)
	}
	listed = len(files)
	return slices.DeleteFunc(files, func(o connectors.Object) bool { return !isKept[o.Path] }), listed, nil
}
