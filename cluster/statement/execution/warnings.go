package execution

import (
	"slices"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Warn adds a warning for the user.
func (s *Statement) Warn(w warning.Warning) { s.Warnings.AddNew(w) }

// Quietly calls f, and drops the warnings that it causes. It is for checks that look at more than the statement reads.
func (s *Statement) Quietly(f func() error) error {
	planned, observed := slices.Clone(s.Warnings), s.Stats.WarningList()
	defer func() {
		s.Warnings = planned
		s.Stats.SetWarnings(observed)
	}()
	return f()
}

// warningsWith returns the warnings of the statement so far, followed by those of a run.
func (s *Statement) warningsWith(run *winnowpb.Stats) warning.List {
	all := slices.Clone(s.Warnings)
	all.AddNew(s.Stats.WarningList()...)
	all.AddNew(run.WarningList()...)
	return s.Tracked.RedactWarnings(all)
}

// VisibleWarnings returns the warnings so far, as the user may see them.
func (s *Statement) VisibleWarnings() warning.List {
	if s.hidden {
		return s.warningsWith(nil).Restricted()
	}
	return s.warningsWith(nil)
}

// AddStats adds the metrics and warnings of the statement so far to stats, and returns it.
func (s *Statement) AddStats(stats *winnowpb.Stats) *winnowpb.Stats {
	all := s.warningsWith(stats)
	op.MergeStats(stats, s.Stats)
	stats.SetWarnings(all)
	return stats
}

// Finish adds the metrics and warnings of a completed statement to its output, whose rows are in memory.
func (s *Statement) Finish(out *Output) {
	out.Remote = s.remote
	s.Tracked.SetWarnings(s.AddStats(out.Progress().Stats).WarningList())
}

// Refusal returns an error if the statement is strict and has a warning that strict mode does not accept. Whatever
// changes data or the catalog asks just before it commits.
func (s *Statement) Refusal() error { return s.RefusalWith(nil) }

// RefusalWith is like Refusal, but also considers the warnings of a run.
func (s *Statement) RefusalWith(run *winnowpb.Stats) error {
	if !s.strict() {
		return nil
	}
	return warning.Refusal(s.warningsWith(run))
}

func (s *Statement) strict() bool { return settings.Strict.Get(s.Session.Settings) }
