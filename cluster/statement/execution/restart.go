package execution

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	// maxRestarts is how often a statement starts again because files have changed since they were listed.
	maxRestarts = 3
	// restartDelay lets the other program finish replacing files. It doubles with each restart.
	restartDelay = 50 * time.Millisecond
)

// MayRestart reports whether err means changed files, lost outputs or a failed lookup, and the statement can start again.
// If Rows.Next returns such an error, the statement has not ended: the caller restarts it or closes the rows.
func (s *Statement) MayRestart(err error) bool {
	changed := diag.KindOf(connectors.ExplainChange(err)) == diag.Changed
	mayPass := changed || errors.Is(err, dispatch.ErrIrreplaceable) || s.isFailedLookup(err)
	return mayPass && !s.delivered && s.restarts < maxRestarts
}

// Correct removes the cause of a failure, so that the statement can run again, or returns the error for the user.
func (s *Statement) Correct(ctx context.Context, failed error, tookEffect bool) error {
	if errors.Is(failed, errNoRoom) {
		s.lacksRoom = true
		return nil
	}
	// A shared scan also decodes rows that no branch selects, and their values must not change a type.
	if s.sharesGuess && isValueMisfit(failed) {
		s.unshared, s.listed.isWanted = true, true
		return nil
	}
	failed = s.Guesses.Correct(ctx, connectors.ExplainChange(failed), s.ReadsOf)
	s.listed.isWanted = failed == nil
	if s.MayRestart(failed) && !tookEffect {
		return s.ForgetFiles(ctx)
	}
	return failed
}

// ForgetFiles prepares a restart. It drops what was inferred from files, and the cached partitions of a metastore.
func (s *Statement) ForgetFiles(ctx context.Context) error {
	select {
	case <-time.After(restartDelay << s.restarts):
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	s.restarts++
	rotation.Shared(ctx).Reset()
	s.downloads.Reset()
	s.listed = keptListings{}
	for _, t := range s.attached {
		s.executor.metastore.Refresh(t)
	}
	s.fileFacts = s.executor.newFileFacts(s.Set)
	return nil
}

// Restart discards an attempt that has failed without any effect. The statement can then be bound again on the newest
// snapshot. warnings are those that it had before that attempt.
func (s *Statement) Restart(warnings warning.List) {
	s.Tracked.Rows.Store(0)
	s.Tracked.Meter.Abandon(meter.Count{})
	s.nextAttempt(warnings)
}

// keptListings are the listings of a plan, and the version of the catalog that tells which of their files are visible.
type keptListings struct {
	stores   *connectors.Set // nil: they cannot serve another plan
	version  uint64
	isWanted bool // the statement has restarted only to correct an inferred table
}

// beginListing gives the plan of n its listings. After a correction they are those of the abandoned plan, unless a
// write may have committed since, or the statement replaces files.
func (s *Statement) beginListing(ctx context.Context, n logical.Node) error {
	last := s.listed
	isAttached := func(scan *logical.Scan) bool {
		return scan.Table.Catalog != "" && !filesource.StandsForPath(scan.Table)
	}
	mayKeep := s.snap != nil && s.folders == nil && s.Guesses.Any() && !slices.ContainsFunc(optimize.Partitions(n), isAttached)
	isOffered := last.isWanted && last.stores != nil
	if mayKeep && isOffered && last.version == s.snap.Version {
		s.stores, s.listed.isWanted = last.stores, false
		return nil
	}
	view, err := visibility.NewView(ctx, s.Set, s.snap, s.view)
	if err != nil {
		return err
	}
	s.sharing.Begin() // the snapshot and the view must precede every request
	s.view, s.stores, s.listed = view, s.folders.ForQueries(listing.Once(ctx, s.Set)), keptListings{}
	if mayKeep {
		s.listed = keptListings{stores: s.stores, version: s.snap.Version}
	}
	return nil
}

// ShareListings returns a copy of ctx whose listings may use the requests that other queries send from now on. It is
// for one attempt of a statement that changes nothing, and has taken its snapshot.
func (s *Statement) ShareListings(ctx context.Context) context.Context {
	s.sharing.End()
	ctx, s.sharing = s.executor.listings.Join(ctx)
	return ctx
}

// KeepDownloads returns a copy of ctx in which the correction of an inferred table downloads no file again.
func (s *Statement) KeepDownloads(ctx context.Context) context.Context {
	ctx, s.downloads = prefetch.Keep(ctx, prefetch.KeptBytes(s.executor.MemoryBytes, s.executor.ProcessBytes))
	return ctx
}

// KeepLogs returns a copy of ctx in which the rotation of local logs needs no restart. They stay open until ctx ends.
func (s *Statement) KeepLogs(ctx context.Context) context.Context {
	scope := rotation.Shared(ctx)
	if scope == nil {
		s.logs = rotation.NewScope(ctx)
		scope = s.logs
	}
	cache := s.InferenceCache()
	return scope.Context(ctx, rotation.Cache{Disk: cache.Disk, Settled: cache.Settled})
}
