package scan

import (
	"sync"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file lets the tasks of a scan share what follows from its definition, which can have 100 KB if it is inferred.
// A task with another copy of the plan than the first computes its own. The wait is short, so tasks keep their slots.

// identityKey is the key of an Identity in Env.Shared.
type identityKey struct{ scanID uint32 }

// sharedIdentity is IdentityOf, with digests that are computed once.
func (s *scan) sharedIdentity(spec *winnowpb.Scan) Identity {
	shared, err := s.env.Shared.Do(nil, identityKey{spec.ScanId}, func() (any, error) {
		id := IdentityOf(spec)
		id.sums = new(sync.Map)
		return id, nil
	})
	if err != nil || shared.(Identity).spec != spec {
		return IdentityOf(spec)
	}
	return shared.(Identity)
}
