package coord

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// A plan is closed if it reads data that its user may only see in part: rows behind a filter, values behind a mask, tables below a view. Metrics,
// warnings and errors of files could reveal the rest. The user therefore gets only the rows, the time, and what is said about the rows that they
// write. The history has everything.

// close notes that the plan is closed.
func (s *statement) close() {
	s.closed = true
	if s.run != nil {
		s.run.closed.Store(true)
	}
}

// Shown returns the part of the progress that the user may see: nothing for a closed plan.
func (r *Running) Shown() dispatch.Progress {
	if r.closed.Load() {
		return dispatch.Progress{}
	}
	return r.Progress()
}

// closePlan changes r into the result of a closed plan.
func (r *Result) closePlan() {
	r.source = closedRows{r.source}
	r.summary.Scans, r.summary.PartitionsKept, r.summary.PartitionsTotal, r.summary.Kept = 0, 0, 0, false
}

// closedRows are the rows of a closed plan.
type closedRows struct{ of rowSource }

// Next implements rowSource.
func (c closedRows) Next(ctx context.Context) (arrow.Record, error) {
	rec, err := c.of.Next(ctx)
	return rec, tellable(err)
}

// Close implements rowSource.
func (c closedRows) Close() error { return tellable(c.of.Close()) }

// Progress implements rowSource.
func (c closedRows) Progress() dispatch.Progress {
	stats := &winnowpb.Stats{}
	for _, text := range c.of.Progress().Stats.GetWarnings() {
		if strings.HasPrefix(text, serde.WrittenPrefix) {
			stats.Warnings = append(stats.Warnings, text)
		}
	}
	return dispatch.Progress{Stats: stats}
}

// tellable returns the error that the user of a closed plan gets for err.
func tellable(err error) error {
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if d := new(*diag.Error); errors.As(err, d) && (*d).Kind == diag.BadValue && strings.HasPrefix((*d).Msg, serde.WrittenPrefix) {
		return *d
	}
	switch kind := diag.KindOf(err); kind {
	case diag.Cancelled, diag.Timeout, diag.Limit, diag.Denied:
		return err
	default:
		return diag.Errorf(kind, "the statement failed on a table of which you may see only a part").
			WithHint("an administrator finds the reason in sys.queries")
	}
}
