package tracker

import (
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/statement/profile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// The maximum lengths in bytes of a statement, its plan and its error in the history.
const (
	longestSQL   = 64 << 10
	longestPlan  = 256 << 10
	longestError = 4 << 10
)

// record writes the statement s to the history. The argument err is the error with which s ended, or nil.
func (t *Tracker) record(s *Statement, err error) {
	if s.Quiet {
		return
	}
	end := t.machine.Now()
	s.pending.End(func() *history.Statement {
		h := t.describe(s, end)
		h.State, h.Kind, h.Error = dispatch.Outcome(err)
		h.Reason = diag.ReasonOf(err)
		if h.State == history.Finished {
			h.Fraction = 1
		}
		h.Error = cut(s.RedactAll(h.Error)[0], longestError)
		if t.opts.Ended != nil {
			t.opts.Ended(h)
		}
		return h
	})
}

// SetWarnings records the warnings of s, which have no secrets. Those of its running plan need not be among them.
func (s *Statement) SetWarnings(list warning.List) { s.warnings.Store(&list) }

// identify returns a history record with the information about s that is available when it begins.
func (s *Statement) identify() *history.Statement {
	return &history.Statement{ID: s.ID, User: s.User, Client: s.Client, SQL: cut(s.SQL(), longestSQL), State: history.Running, Started: s.Started, Trace: s.trace}
}

// describe returns a history record with the state of s at the given time.
func (t *Tracker) describe(s *Statement, now time.Time) *history.Statement {
	t.mu.Lock()
	plan, queued := s.plan, s.queued
	t.mu.Unlock()
	h := s.identify()
	h.Wall, h.Rows, h.Closed, h.Counts = now.Sub(s.Started), s.Rows.Load(), s.hidden.Load(), s.counters.Counts()
	h.Requests = s.Meter.Usage()
	if queued {
		h.State = history.Queued
	}
	var warnings warning.List
	if known := s.warnings.Load(); known != nil {
		warnings = slices.Clone(*known)
	}
	if plan == nil {
		h.SetWarnings(warnings)
		return h
	}
	h.Engine, h.EngineID = plan.Engine()
	p := plan.Progress()
	st := p.Stats
	h.Splits, h.Done, h.Fraction = p.SplitsTotal, p.SplitsDone, s.advance(plan, p)
	h.CPU, h.RowsRead, h.Bytes, h.Files = time.Duration(st.CpuNanos), st.RowsRead, st.BytesRead, st.Files
	h.Spilled, h.Peak, h.Avoided = st.SpilledBytes, st.PeakMemory, history.AvoidedOf(st)
	h.BadRows, h.BadValues, h.BadTexts = st.BadRows, st.BadValues, st.BadUtf8
	_, h.Partitions, h.Of = plan.Planned.Count()
	h.Plan = cut(profile.Stages(plan.Planned.Plan, st), longestPlan)
	h.Tasks, h.ReadBy = plan.Query.Tasks(), plan.Query.ReadBy()
	warnings.AddNew(s.RedactWarnings(st.WarningList())...)
	h.SetWarnings(warnings)
	for i := range h.Tasks {
		h.Tasks[i].Error = s.RedactAll(h.Tasks[i].Error)[0]
	}
	return h
}

func cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + " …"
}
