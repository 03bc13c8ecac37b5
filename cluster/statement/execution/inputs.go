package execution

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
)

// Inputs describes the files that a statement would read now.
type Inputs struct {
	Fingerprint string // digest of their names, sizes and versions
	Missing     string // a partition that the statement asks for and that does not exist, or ""
}

// Inputs plans n and lists the files that it would read. Partitions of periods that end after now are not expected.
func (s *Statement) Inputs(ctx context.Context, n logical.Node, now time.Time) (files Inputs, err error) {
	// A day in a list that is joined to a table need not exist, so a report does not wait for it.
	p, err := s.planWith(ctx, n, nil, nil, optimize.DerivingRules()...)
	if err != nil {
		return files, err
	}
	for _, scan := range optimize.Partitions(p.Logical) {
		files.Missing, err = optimize.Missing(ctx, &optimize.Env{Session: s.Session, Source: s.Source}, scan, now)
		if err != nil || files.Missing != "" {
			return files, err
		}
	}
	if err := s.files.ListAll(ctx, p); err != nil {
		return files, err
	}
	listed, err := s.files.Splits(p.Plan)
	d := resultcache.FilesDigest(listed)
	files.Fingerprint = hex.EncodeToString(d[:])
	return files, err
}
