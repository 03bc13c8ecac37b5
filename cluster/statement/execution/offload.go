package execution

import (
	"context"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings"
)

// MayOffload reports whether the settings allow another engine to run queries.
func (s *Statement) MayOffload() bool {
	return !offload.IsLocal(settings.Engine.Get(s.Session.Settings))
}

// AlwaysOffloads reports whether the settings send all queries to a specific other engine, as opposed to choosing an engine automatically.
func (s *Statement) AlwaysOffloads() bool {
	return s.MayOffload() && settings.Engine.Get(s.Session.Settings) != offload.Auto
}

// RemoteOnly reports whether the binder has found a table that only another engine can read.
func (s *Statement) RemoteOnly() bool { return s.remoteOnly != nil }

// OffloadsDespite reports whether another engine may run a query whose planning failed with err.
func (s *Statement) OffloadsDespite(err error) bool { return s.MayOffload() && offload.IsForeign(err) }

// Offload sends n to another engine if the settings require it, and returns a query that reads the resulting rows. Otherwise it returns n, together with
// n's plan if the decision required planning.
func (s *Statement) Offload(ctx context.Context, n logical.Node) (logical.Node, *planner.Planned, error) {
	r, p, err := s.Route(ctx, n)
	if err != nil || r.Engine == nil {
		return n, p, err
	}
	s.reads.note(n) // the other engine reads the same files
	s.remote, n = s.executor.Engines.Prepare(ctx, r, n)
	return n, nil, nil
}

// Route decides which engine runs the bound query n. If it had to plan n to decide, it also returns that plan.
func (s *Statement) Route(ctx context.Context, n logical.Node) (r *offload.Route, p *planner.Planned, err error) {
	r, err = s.executor.Engines.Route(ctx, settings.Engine.Get(s.Session.Settings), &offload.Query{
		Plan: n, Session: s.Session, Source: s.Source, Replaced: s.replaced(ctx), Own: s.LocalOnly, Foreign: s.remoteOnly,
		MaxLocalBytes: settings.AutoBytes.Get(s.Session.Settings), Billed: settings.AutoBilled.Get(s.Session.Settings),
		HasOwnEndpoint: s.hasOwnEndpoint,
		Sample: func(t *catalog.Table, folders []string) (doctor.Unportable, error) {
			return s.Inspect(t).Unportable(ctx, folders)
		},
		Bytes: func() (sum int64, err error) {
			if p, err = s.Plan(ctx, n, nil); err != nil {
				return 0, err
			}
			estimates, err := s.Estimates(ctx, p)
			for _, e := range estimates {
				sum += e.Bytes
			}
			return sum, err
		},
	})
	return r, p, err
}

// endpointStore is a store whose buckets can be at several servers; see s3.Store.HasOwnEndpoint.
type endpointStore interface {
	HasOwnEndpoint(location string) (bool, error)
}

func (s *Statement) hasOwnEndpoint(location string) (bool, error) {
	if store, ok := s.Set.Stores[connectors.Scheme(location)].(endpointStore); ok {
		return store.HasOwnEndpoint(location)
	}
	return false, nil
}

// replaced returns a function that lists the folders with replaced files that have not been moved to the trash yet.
func (s *Statement) replaced(ctx context.Context) func() ([]string, error) {
	return sync.OnceValues(func() (folders []string, err error) {
		all, err := s.Source.Discarded(ctx)
		for _, d := range all {
			for _, f := range d.Folders {
				if len(f.Files) > 0 && (d.Stays || len(d.Trash) == 0) {
					folders = append(folders, catalog.Canonical(f.Path))
				}
			}
		}
		return folders, err
	})
}
