package execution

import (
	"context"
	"fmt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings"
)

// This file decides when a statement may guess which files have the rows that it wants.

// Explores implements optimize.Files.
func (l lazyFiles) Explores(scan *logical.Scan) bool { return l.s.explores(scan) }

func (s *Statement) explores(scan *logical.Scan) bool {
	isKept := s.Stores || s.Scheduled || scan.InView
	return !isKept && !s.mustBeExact(scan)
}

// NeedAllFiles makes the current attempt skip no closed files, as a statement whose outcome is stored must.
func (s *Statement) NeedAllFiles() { s.needsAllFiles = true }

// NeedFilesOf does so unless the query n explores all its paths.
func (s *Statement) NeedFilesOf(n logical.Node) {
	for _, scan := range optimize.Partitions(n) {
		if filesource.StandsForPath(scan.Table) && !s.explores(scan) {
			s.NeedAllFiles()
		}
	}
}

// SkipsClosed reports whether a path may leave out, with a warning, the files and folders that may not be opened.
func (s *Statement) SkipsClosed() bool { return !s.Complete && !s.Scheduled && !s.needsAllFiles }

func (s *Statement) skipsClosed(t *catalog.Table) bool {
	return s.SkipsClosed() && filesource.MaySkipClosed(t)
}

// mustBeExact reports whether no setting can allow a guess. A user who sees no warnings could not be told of it.
func (s *Statement) mustBeExact(scan *logical.Scan) bool { return scan.Strict || s.hidden }

// mayGuess reports whether the dates in paths may prune a table that declares no time column.
func (s *Statement) mayGuess(scan *logical.Scan) bool {
	if chosen, ok := settings.InferTime.Lookup(s.Session.Settings); ok {
		return chosen && !s.mustBeExact(scan)
	}
	return filesource.StandsForPath(scan.Table) && s.explores(scan)
}

// InferTime implements optimize.Files.
func (l lazyFiles) InferTime(ctx context.Context, scan *logical.Scan, byStatistics bool) (*timecolumn.Column, error) {
	s, t := l.s, scan.Table
	byStatistics = byStatistics && !s.ignoresStatistics
	if !s.mayGuess(scan) {
		return nil, nil
	}
	guesser := doctor.TimeGuesser{Set: s.stores, Index: s.timeIndex(t).With(s.indexOf(t).Open(ctx))}
	if settings.Cache.Get(s.Session.Settings) {
		guesser.Extents = &s.executor.extents
		// Statistics skip neither partitions, nor files in which a search finds records without a time.
		needsPaths := settings.MaxPartitions.Get(s.Session.Settings) > 0 || settings.PruneNullTimes.Get(s.Session.Settings)
		guesser.UnlessKnown = byStatistics && !needsPaths
	}
	key := fmt.Sprint(definitionKey(t), byStatistics)
	if _, ok := s.times[key]; !ok {
		// After an error all files are read, and the query reports it if it concerns them.
		s.times[key], _ = guesser.Guess(ctx, t, scan.Recursive)
	}
	return s.times[key], context.Cause(ctx)
}

func definitionKey(t *catalog.Table) string {
	return fmt.Sprint(t.FullName(), t.Location, t.Format.Reader(), t.Properties(), t.Columns, t.Partition)
}
