package scan

import (
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file lets the tasks of a scan share what follows from its definition, which can have 100 KB if it is inferred.
// A task with another copy of the plan than the first computes its own. The wait is short, so tasks keep their slots.

// The keys in Env.Shared.
type (
	identityKey struct{ scanID uint32 }
	schemaKey   struct{ scanID uint32 }
)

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

// sharedSchema returns the output schema of the scan n.
func sharedSchema(env *op.Env, n *winnowpb.Node) (*arrow.Schema, error) {
	if env.Shared == nil {
		return op.SchemaOf(n.Schema)
	}
	type parsed struct {
		node   *winnowpb.Node
		schema *arrow.Schema
	}
	shared, err := env.Shared.Do(nil, schemaKey{n.GetScan().GetScanId()}, func() (any, error) {
		schema, err := op.SchemaOf(n.Schema)
		return parsed{n, schema}, err
	})
	if err != nil || shared.(parsed).node != n {
		return op.SchemaOf(n.Schema)
	}
	return shared.(parsed).schema, nil
}
