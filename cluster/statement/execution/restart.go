package execution

import (
	"context"
	"errors"
	"time"

	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/connectors"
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

// MayRestart reports whether err means changed files or lost outputs, and the statement can still start again.
// If Rows.Next returns such an error, the statement has not ended: the caller restarts it or closes the rows.
func (s *Statement) MayRestart(err error) bool {
	changed := diag.KindOf(connectors.ExplainChange(err)) == diag.Changed
	mayPass := changed || errors.Is(err, dispatch.ErrIrreplaceable)
	return mayPass && !s.delivered && s.restarts < maxRestarts
}

// Correct removes the cause of a failure, so that the statement can run again, or returns the error for the user.
func (s *Statement) Correct(ctx context.Context, failed error, tookEffect bool) error {
	if errors.Is(failed, errNoRoom) {
		s.lacksRoom = true
		return nil
	}
	failed = s.Guesses.Correct(ctx, connectors.ExplainChange(failed))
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
