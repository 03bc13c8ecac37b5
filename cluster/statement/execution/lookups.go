package execution

import (
	"errors"
	"slices"

	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
)

// A lookup is a plain scan for which the shared index is expected to leave few files. Only a listing can tell, so the
// scan simply runs, and is stopped if the guess proves wrong.

// ErrManyFiles ends a query that would exceed Options.LookupBytes.
var ErrManyFiles = dispatch.ErrManyFiles

// plannedLookupBytes is how much a lookup that the optimizer has chosen may read.
const plannedLookupBytes = 256 << 20

// MayTryLookup implements optimize.Files.
func (l lazyFiles) MayTryLookup() bool {
	mayStartAgain := l.s.restarts == 0 && !l.s.delivered && !l.s.Stores
	return mayStartAgain && l.s.LookupBytes == 0
}

// lookupLimit returns dispatch.Config.LookupBytes for p.
func (s *Statement) lookupLimit(p *planner.Planned) int64 {
	switch {
	case s.hidden:
		return 0
	case slices.ContainsFunc(optimize.Partitions(p.Logical), func(scan *logical.Scan) bool { return scan.Lookup }):
		return plannedLookupBytes
	}
	return s.LookupBytes
}

// isFailedLookup reports whether err has ended a lookup that the optimizer has chosen.
func (s *Statement) isFailedLookup(err error) bool {
	return s.LookupBytes == 0 && errors.Is(err, ErrManyFiles)
}
