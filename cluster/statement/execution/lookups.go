package execution

import (
	"context"
	"errors"
	"slices"

	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/fragment"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
)

// A lookup is a plain scan for which the shared index is expected to leave few files. Only a listing shows the
// files that the index lacks, so the scan simply runs, and is stopped if they are many.

// ErrManyFiles ends a query that would exceed Options.LookupBytes.
var ErrManyFiles = dispatch.ErrManyFiles

// plannedLookupBytes is how much a lookup that the optimizer has chosen may read.
const plannedLookupBytes = 256 << 20

// HasFewMatches implements optimize.Files. An error is left to the plan that runs.
func (l lazyFiles) HasFewMatches(ctx context.Context, scan *logical.Scan, most int) bool {
	plan, err := fragment.Cut(scan, fragment.Config{Session: l.s.Session})
	if err != nil {
		return false
	}
	plan.Session = wire.SessionProto(l.s.Session)
	cfg := l.s.statisticsOf(&planner.Planned{Logical: scan, Plan: plan})
	for _, stage := range plan.Stages {
		for _, src := range stage.Scans { // there is one
			skip, err := skipping.New(ctx, cfg, stage, src, wire.ScanNode(stage, src))
			return err == nil && skip.HasFewMatches(most)
		}
	}
	return false
}

// MayTryLookup implements optimize.Files.
func (l lazyFiles) MayTryLookup() bool {
	mayStartAgain := l.s.restarts == 0 && !l.s.delivered && !l.s.Stores
	return mayStartAgain && l.s.LookupBytes == 0
}

// isLookup reports whether the optimizer has chosen a lookup for p.
func isLookup(p *planner.Planned) bool {
	return slices.ContainsFunc(optimize.Partitions(p.Logical), func(scan *logical.Scan) bool { return scan.Lookup })
}

// lookupLimit returns dispatch.Config.LookupBytes for p.
func (s *Statement) lookupLimit(p *planner.Planned) int64 {
	switch {
	case s.hidden:
		return 0
	case isLookup(p):
		return plannedLookupBytes
	}
	return s.LookupBytes
}

// isFailedLookup reports whether err has ended a lookup that the optimizer has chosen, and probes may do better. They
// may, for example, never come to a damaged file.
func (s *Statement) isFailedLookup(err error) bool {
	isOfOneFile := slices.Contains([]diag.Kind{diag.BadFile, diag.BadValue, diag.Denied}, diag.KindOf(err))
	return s.looksUp && (isOfOneFile || errors.Is(err, ErrManyFiles))
}
