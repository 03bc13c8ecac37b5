package execution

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

// HideStatistics notes that the statement reads data that its user may only see in part: rows behind a filter, values behind a mask, tables below a
// view. Metrics, warnings and errors of files could reveal the rest. The user therefore gets only the rows, the time, and messages about the rows that
// they write. The history still records everything.
func (s *Statement) HideStatistics() {
	s.hidden = true
	if s.Tracked != nil {
		s.Tracked.HideStatistics()
	}
}

// Hidden reports whether HideStatistics was called.
func (s *Statement) Hidden() bool { return s.hidden }

// VisibleError returns the form of a statement's error that the user may see. Errors of the binder reveal nothing.
func (s *Statement) VisibleError(err error) error {
	if s.hidden && s.planned {
		return visibleError(err)
	}
	return err
}

// HideStatistics removes the metrics, warnings and errors from o that could reveal data.
func (o *Output) HideStatistics() { o.Rows, o.Plan, o.Cached = hiddenRows{o.Rows}, nil, false }

// hiddenRows are the rows of a plan with hidden statistics.
type hiddenRows struct{ of Rows }

// Next implements Rows.
func (h hiddenRows) Next(ctx context.Context) (arrow.Record, error) {
	rec, err := h.of.Next(ctx)
	return rec, visibleError(err)
}

// Close implements Rows.
func (h hiddenRows) Close() error { return visibleError(h.of.Close()) }

// Progress implements Rows.
func (h hiddenRows) Progress() dispatch.Progress {
	stats := &winnowpb.Stats{}
	for _, text := range h.of.Progress().Stats.GetWarnings() {
		if strings.HasPrefix(text, serde.WrittenPrefix) {
			stats.Warnings = append(stats.Warnings, text)
		}
	}
	return dispatch.Progress{Stats: stats}
}

// visibleError returns the error that the user of a plan with hidden statistics gets for err.
func visibleError(err error) error {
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
		return diag.Errorf(kind, "the statement failed; the reason is hidden, because you may see only part of a table that it reads").
			WithHint("an administrator can find the reason in sys.queries")
	}
}
